/* SPDX-License-Identifier: Apache-2.0
 *
 * pauses.h - names the services that pause in a planned switch to a standby. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/daemon/view.h"

/* The running services that use the data of @standby; none if it cannot take over. */
struct wire_strs pauses_list(const struct jaco_view *view, const struct wire_standby *standby,
			     struct jaco_arena *arena);

/* Print a line for each of them, and return their number. */
size_t pauses_print(const struct cli *cli, const struct jaco_view *view,
		    const struct wire_standby *standby);
