/* SPDX-License-Identifier: Apache-2.0
 *
 * project.h - lets "web" stand for "shop/web" in the directory with the jaco.yaml of shop. */
#pragma once

#include "cli/command/cli.h"

/* Is the first argument of @command a service or a job, or may it be one? */
bool project_applies_to(const struct cli_command *command);

/* Returns DEPLOYMENT/@name if the deployment of this directory has such a service, and @name means
 * nothing else to the command.  Otherwise, and after any error, returns @name. */
const char *project_qualify(struct cli *cli, const char *name);

/* Do that with the first argument, if the command takes a service there. */
void project_qualify_argument(struct cli *cli);
