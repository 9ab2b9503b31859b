/* SPDX-License-Identifier: Apache-2.0
 *
 * release.h - requests a revision and waits for its rollout, for the commands that create one. */
#pragma once

#include "cli/command/cli.h"
#include "cli/follow/traffic.h"
#include "libjaco/model/manifest/manifest.h"

/* A new revision from stored files.  @traffic: measured from now on; NULL: not at all. */
int release_request(struct cli *cli, const struct jaco_method *method, const void *req,
		    const char *deployment, struct wire_applied *got, struct traffic *traffic,
		    struct jaco_err *err);

/* Wait up to @wait_ms for the rollout of @got, print the result, and release @traffic.
 * @manifest: the applied files, or NULL. */
int release_finish(struct cli *cli, const struct wire_applied *got,
		   const struct jaco_manifest *manifest, int64_t wait_ms, struct traffic *traffic,
		   struct jaco_err *err);

/* The rest of release_finish(), for a caller that has waited itself.  Returns @rc, its result. */
int release_conclude(struct cli *cli, const struct wire_applied *got, int rc, int64_t wait_ms,
		     struct traffic *traffic);
