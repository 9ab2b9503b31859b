/* SPDX-License-Identifier: Apache-2.0
 *
 * mounted.h - looks up what the deployed revision mounts at a path, so that the next revision can
 * use the same kind of mount. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* Refuse a deployment with another --name that would write to a volume or a directory of the one
 * that its jaco.yaml names.  Errors: CONFLICT. */
int mounted_check_copy(struct cli *cli, const struct jaco_resolved *resolved, struct jaco_err *err);

/* Callbacks for struct jaco_manifest_options; @cli is a struct cli.  A remote cluster is queried
 * only if the command is already connected to it. */
enum jaco_mounted mounted_at(void *cli, const char *deployment, const char *service,
			     const char *target);
const struct jaco_manifest *mounted_deployed(void *cli, const char *deployment);
