/* SPDX-License-Identifier: Apache-2.0
 *
 * gone.h - waits until a stopped or deleted deployment has no replicas. */
#pragma once

#include "cli/command/cli.h"

typedef int gone_remove_fn(struct cli *cli, const char *deployment, struct jaco_err *err);

/* Until no replica of @deployment is left.  If only unreachable nodes still have some,
 * @remove_volumes is called once meanwhile.  It may be NULL. */
int gone_wait(struct cli *cli, const char *deployment, int64_t timeout_ms,
	      gone_remove_fn *remove_volumes, struct jaco_err *err);
