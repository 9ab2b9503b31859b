/* SPDX-License-Identifier: Apache-2.0
 *
 * profiles.h - keeps a forgotten --profile from removing services; docker compose leaves them. */
#pragma once

#include "cli/deploy/manifest.h"

/* If @files choose no profile, add the deployed services that need one, as they are deployed.  It
 * warns once for each @request.
 *
 * --yes removes them, and so do a preview and a push, which has no option to forget.  --plan does
 * what its plan has shown.  They are also removed if the apply would fail only because of them.
 * Errors: those of a call. */
int profiles_keep(struct cli *cli, struct manifest_request *request, struct jaco_resolved *files,
		  struct jaco_err *err);
