/* SPDX-License-Identifier: Apache-2.0
 *
 * users.h - names the deployments that lose something when another one stops. */
#pragma once

#include "cli/command/cli.h"

/* Warn of those that share a network with @deployment, or ask it for logins.  Best effort. */
void users_warn(struct cli *cli, const char *deployment);
