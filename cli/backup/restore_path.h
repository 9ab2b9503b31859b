/* SPDX-License-Identifier: Apache-2.0
 *
 * restore_path.h - jaco backup restore --path: restores one file or directory while its service
 * runs, or downloads it. */
#pragma once

#include "cli/command/cli.h"

int restore_path_run(struct cli *cli, struct jaco_err *err);
