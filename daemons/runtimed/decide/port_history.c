/* SPDX-License-Identifier: Apache-2.0
 *
 * port_history.c - see port_history.h. */
#include "daemons/runtimed/decide/port_history.h"

#define REOPEN_MS     10000 /* a program may close its port for a reload */
#define STUCK_MS      30000
#define STUCK_GROWTHS 5

/* A busy program also has a backlog, but that shrinks or stays level.  Stray packets to a socket
 * that nobody reads are too far apart. */
static void port_history_add_backlog(struct port_history *history, struct procfs_port seen,
				     int64_t now_ms)
{
	if (!seen.backlog || seen.backlog < history->last.backlog ||
	    (!history->is_stuck && now_ms - history->grown_ms > STUCK_MS))
		history->growths = 0;
	if (seen.backlog > history->last.backlog ||
	    (seen.backlog && seen.backlog == history->last.backlog &&
	     seen.drops > history->last.drops)) {
		if (history->growths++ == 0)
			history->first_ms = now_ms;
		history->grown_ms = now_ms;
	}
	history->is_stuck =
		history->growths >= STUCK_GROWTHS && now_ms - history->first_ms >= STUCK_MS;
	history->last = seen;
}

bool port_history_add(struct port_history *history, struct procfs_port seen, int64_t start_ms,
		      int64_t now_ms)
{
	history->was_open |= seen.is_open;
	if (seen.is_open || !history->closed_ms)
		history->closed_ms = seen.is_open ? 0 : now_ms;
	history->is_closed = !seen.is_open && now_ms - history->closed_ms >=
						      (history->was_open ? REOPEN_MS : start_ms);
	port_history_add_backlog(history, seen, now_ms);
	return seen.is_open ? history->growths && !history->is_stuck : !history->is_closed;
}
