/* SPDX-License-Identifier: Apache-2.0
 *
 * gone.h - waits until a stopped or deleted deployment has no replicas. */
#pragma once

#include "cli/command/cli.h"

/* Until no replica of @deployment is left. */
int gone_wait(struct cli *cli, const char *deployment, int64_t timeout_ms, struct jaco_err *err);
