/* SPDX-License-Identifier: Apache-2.0
 *
 * decide.h - decides when to notify a hook.  Pure: it compares the current facts with the
 * notifications already sent.
 *
 * An alert must last for settle_ms before it is reported, and stay clear for longer before its end
 * is reported.  An alarm that returns in between is reported again; a node is not.  Each reported
 * recurrence lengthens the delays, so flapping causes few calls.
 *
 * Alerts that share a group and begin together are one fault.  The one nearest to the root cause is
 * reported, and covers the others until its end has been reported.  It waits while the fault is
 * still unfolding, so that its notification can tell the outcome.  Only an alert whose beginning
 * had a notification of its own gets one for its end. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/limits.h"

#define DECIDE_ALERTS_MAX 500
#define DECIDE_ABOUT_MAX  256
#define DECIDE_GROUPS     4
#define DECIDE_HOLD       5 /* times settle_ms: the longest wait for a fault that is unfolding */

/* As struct jaco_kinship. */
struct decide_kin {
	uint64_t groups[DECIDE_GROUPS]; /* its subjects, and last its kind */
	unsigned depth;
	bool is_grave, is_apart;
};

/* A current condition, or a one-time event (is_once). */
struct decide_fact {
	const char *about; /* stable key while it lasts: "node n2" */
	const char *event; /* "alarm", "node", "certificate", "rollout" */
	const char *text;  /* "problem; remedy" */
	size_t summary_bytes; /* of the problem; 0: all of the text */
	int64_t since_ms;  /* wall clock; 0: unknown */
	bool is_once;
	bool is_excused; /* it only keeps a reported alert from ending */
	bool is_outage;  /* a lost node or majority */
	bool is_unfolding; /* its outcome will soon be known */
	bool is_final;     /* once a notification has covered it, it needs none of its own */
	struct decide_kin kin;
};

struct decide_alert {
	char about[DECIDE_ABOUT_MAX + 1];
	char event[16];
	char text[JACO_TEXT_MAX + 1];
	size_t summary_bytes; /* of the text before "; remedy" */
	char begun[JACO_TEXT_MAX + 1]; /* that part of the text when its beginning was reported */
	int64_t since_ms;
	int64_t first_ms, last_ms; /* first and last seen by this process */
	int64_t sent_ms;           /* 0: never */
	unsigned times;            /* recurrences */
	bool is_active, is_once;
	bool is_outage, is_unfolding, is_final;
	bool is_unnamed;  /* it was reported without a notification of its own */
	bool is_over;     /* the last notification reported its end */
	bool has_returned; /* after that notification, it was clear for settle_ms */
	bool is_queued;   /* a notification is queued or in progress */
	struct decide_kin kin;
	bool is_covered;  /* by the notification of another alert */
	bool is_combined; /* part of the "and N more" notification */
};

struct decide {
	struct decide_alert *v; /* owned */
	size_t n, cap;
	int64_t settle_ms; /* how long an alert must last */
};

void decide_fini(struct decide *decide);

/* Returns NULL if there is no such alert.  The pointer is valid until the next call. */
struct decide_alert *decide_find(struct decide *decide, const char *about);

/* Update the alerts from the @facts that hold at @now_ms. */
void decide_update(struct decide *decide, const struct decide_fact *facts, size_t n,
		   int64_t now_ms);

/* Record that this or another node reported the alert, or its end (is_over), at @sent->sent_ms. */
void decide_mark_sent(struct decide *decide, const struct decide_alert *sent, int64_t now_ms);

/* Return the next alert whose start (is_active) or end is due, and mark it is_queued.  If none is
 * due, return NULL and lower @out_next_ms to the time of the next check. */
struct decide_alert *decide_next(struct decide *decide, int64_t now_ms, int64_t *out_next_ms);

/* Does the notification of @root stand for @one too? */
bool decide_covers(const struct decide *decide, const struct decide_alert *root,
		   const struct decide_alert *one);
