/* SPDX-License-Identifier: Apache-2.0
 *
 * job.h - runs a scheduled job on demand. */
#pragma once

#include "cli/command/cli.h"

/* Run the job @ref ("shop/backup") now, print its output and return its exit code. */
int job_run(struct cli *cli, const char *ref, struct jaco_err *err);
