/* SPDX-License-Identifier: Apache-2.0
 *
 * profiles.h - keeps a forgotten --profile from removing services; docker compose leaves them. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/model/manifest/manifest.h"

/* Ask if @files choose no profile, and a service that needs one is deployed.
 * A push has no option to forget, and a plan has shown the removal.
 * Errors: VALIDATION_FAILED - not confirmed. */
int profiles_confirm(struct cli *cli, const struct jaco_resolved *files, struct jaco_err *err);
