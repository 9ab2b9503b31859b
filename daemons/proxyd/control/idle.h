/* SPDX-License-Identifier: Apache-2.0
 *
 * idle.h - reports which services with `idle` have no requests on this node, and starts a stopped
 * one when a request is waiting for it.
 *
 * Belongs to the control thread. */
#pragma once

#include "daemons/proxyd/control/proxy.h"
#include "daemons/proxyd/control/tables.h"
#include "libjaco/daemon/daemon.h"

#define IDLE_CHECK_MS 10000

struct idle_row;

struct idle {
	struct jaco_daemon *daemon; /* NULL: not open */
	struct proxy *proxy;
	struct jaco_io io;
	struct jaco_pending *txn; /* one service is woken at a time */
	struct idle_row *rows;
	size_t n, cap;
	int64_t checked_ms; /* monotonic */
	bool is_waking;     /* a service still needs to be woken */
	bool is_finishing;  /* a previous server still has connections, to any service */
};

void idle_open(struct idle *idle, struct jaco_daemon *daemon, struct proxy *proxy);
void idle_close(struct idle *idle);

/* Call periodically and when the view or table changes.  Wakes services with waiting requests and
 * lists the quiet ones in *@out, allocated from @arena.  Returns their number. */
size_t idle_follow(struct idle *idle, const struct tables *tables, struct jaco_arena *arena,
		   struct wire_quiet **out);
