/* SPDX-License-Identifier: Apache-2.0
 *
 * promote.h - follows the promotion of a standby. */
#pragma once

#include "cli/command/cli.h"

/* Wait for the switch of @record, and then up to @ms for its services. */
int promote_follow(struct cli *cli, struct wire_operation *record, int64_t ms,
		   struct jaco_err *err);
