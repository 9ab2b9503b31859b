/* SPDX-License-Identifier: Apache-2.0
 *
 * journal.h - records changes of the cluster's state in two files of at most 8 MiB each.
 *
 * Each line has the time, the object and the event, separated by tabs. */
#pragma once

#include "libjaco/daemon/daemon.h"
#include "libjaco/status/shown.h"

struct journal {
	struct jaco_daemon *daemon; /* NULL: not open */
	struct jaco_pending *watch;
	struct jaco_timer again;
	struct jaco_shown *shown; /* last event of each object */
	bool has_state;           /* initial state received; later changes are recorded */
	int fd;
};

void journal_open(struct journal *journal, struct jaco_daemon *daemon);
void journal_close(struct journal *journal);

/* Answer events.list. */
void journal_on_list(const struct journal *journal, struct jaco_call *call,
		     const struct wire_past_query *req);
