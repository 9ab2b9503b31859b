/* SPDX-License-Identifier: Apache-2.0
 *
 * journal.h - records the cluster's state changes and faults in two files of at most 8 MiB each.
 *
 * Each line has the time, the object and the event, separated by tabs.  That of a summary begins
 * with "KIND BEGAN ". */
#pragma once

#include "daemons/hookd/history/faults.h"
#include "daemons/hookd/survey.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/status/conditions/integrity_alarms.h"
#include "libjaco/status/report/shown.h"
#include "libjaco/status/report/summary.h"

struct journal {
	struct jaco_daemon *daemon; /* NULL: not open */
	struct jaco_pending *watch;
	struct jaco_timer again;
	struct jaco_shown *shown; /* last event of each object */
	struct jaco_shown *owners; /* for jaco_report_event_owner() */
	bool has_state;           /* initial state received; later changes are recorded */
	struct jaco_summary summary;
	int fd;
	struct jaco_doubts *doubts;
	struct survey *survey;
	struct faults faults;
	struct jaco_timer check; /* armed when the faults may have changed */
	int64_t check_ms;        /* its delay */
};

/* @doubts and @survey are borrowed until journal_close(). */
void journal_open(struct journal *journal, struct jaco_daemon *daemon, struct jaco_doubts *doubts,
		  struct survey *survey);
void journal_close(struct journal *journal);

/* Call when the view or the doubts have changed. */
void journal_schedule_check(struct journal *journal);

/* Answer events.list. */
void journal_on_list(const struct journal *journal, struct jaco_call *call,
		     const struct wire_past_query *req);
