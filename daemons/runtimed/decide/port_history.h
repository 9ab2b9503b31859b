/* SPDX-License-Identifier: Apache-2.0
 *
 * port_history.h - decides from repeated looks at its sockets whether a port has stopped answering.
 *
 * Pure.  Times are monotonic and above 0. */
#pragma once

#include "daemons/runtimed/decide/procfs.h"

/* Of one run of a container.  Zeroed: not looked at yet. */
struct port_history {
	bool was_open;
	bool is_closed, is_stuck; /* the verdict */
	int64_t closed_ms;        /* since when it is not open; 0: it is */
	struct procfs_port last;
	unsigned growths;           /* of the backlog, since it last shrank or stood still */
	int64_t first_ms, grown_ms; /* the first and the last of them */
};

/* A port that this run has not opened yet may stay closed for @start_ms.  Returns true if a verdict
 * is pending, so that the next look should come soon. */
bool port_history_add(struct port_history *history, struct procfs_port seen, int64_t start_ms,
		      int64_t now_ms);
