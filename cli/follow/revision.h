/* SPDX-License-Identifier: Apache-2.0
 *
 * revision.h - reads the revisions of a deployment, and the state of the current one. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* cli_get() for the record of @deployment. */
int revision_find(struct cli *cli, const char *deployment, bool is_latest,
		  struct wire_deployment *out, struct jaco_err *err);

/* The same; false if it is missing or unreadable. */
bool revision_current(struct cli *cli, const char *deployment, bool is_latest,
		      struct wire_deployment *out);

/* @out may be NULL.  Errors: REVISION_NOT_FOUND; as jaco_manifest_load(). */
int revision_read(struct cli *cli, const char *deployment, uint64_t number,
		  struct wire_revision *out, const struct jaco_manifest **out_manifest,
		  struct jaco_err *err);

/* The same for the current revision.  Errors: also DEPLOYMENT_NOT_FOUND. */
int revision_read_current(struct cli *cli, const char *deployment, bool is_latest,
			  struct wire_revision *out, const struct jaco_manifest **out_manifest,
			  struct jaco_err *err);

struct revision_deployed {
	const struct jaco_manifest *manifest; /* NULL: nothing is deployed, or it cannot be read */
	struct jaco_findings warnings;        /* about its files */
};

/* The current revision, for a command that can continue without it. */
struct revision_deployed revision_read_deployed(struct cli *cli, const char *deployment);
