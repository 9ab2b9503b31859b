/* SPDX-License-Identifier: Apache-2.0
 *
 * absent.h - names the unreachable servers that a command waits for. */
#pragma once

#include "cli/command/cli.h"

/* Print a line for each unreachable node that has a replica of @what and is not in @told yet.
 * @outlook says what happens when it returns. */
void absent_tell(struct cli *cli, const struct jaco_view *view,
		 const struct wire_deployment_ref *what, const char *outlook,
		 struct wire_strs *told);
