/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback_data.h - jaco rollback --with-data: finds the backups for the cluster's plan, asks, and
 * follows the operations.  The cluster runs them, so the command may be killed at any moment. */
#pragma once

#include "cli/command/cli.h"

/* @to is 0 for the default.  @wait_ms is for the services; the switch is always awaited. */
int rollback_data_run(struct cli *cli, const char *deployment, uint64_t to, int64_t wait_ms,
		      struct jaco_err *err);
