/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/notify/decide.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define ONCE_MS     (60 * 60 * 1000)      /* older one-time events are not reported */
#define REMEMBER_MS (24 * 60 * 60 * 1000) /* keep ended alerts and their recurrence count */
#define OVER_FACTOR 4                     /* times settle_ms; doubles with each recurrence */
#define DOUBLINGS   5
#define TOGETHER    2 /* times settle_ms after a notification; an alert that begins later is news */
#define UNNAMED     10 /* times settle_ms; so is a symptom that it did not name, and that lasts */

struct decide_alert *decide_find(struct decide *decide, const char *about)
{
	for (size_t i = 0; i < decide->n; i++)
		if (strcmp(decide->v[i].about, about) == 0)
			return &decide->v[i];
	return NULL;
}

/* Is there nothing left to report about this alert? */
static bool decide_is_closed(const struct decide_alert *one)
{
	return !one->is_active && !one->is_queued &&
	       (one->is_over || one->is_once || !one->sent_ms);
}

/* Return a free slot or, if the table is full, the oldest closed alert; NULL if there is none. */
static struct decide_alert *decide_make_room(struct decide *decide)
{
	struct decide_alert *oldest = NULL;

	if (decide->n == decide->cap && decide->cap < DECIDE_ALERTS_MAX) {
		decide->cap = JACO_MIN(decide->cap ? decide->cap * 2 : 16, DECIDE_ALERTS_MAX);
		decide->v = jaco_realloc(decide->v, decide->cap * sizeof(*decide->v));
	}
	if (decide->n < decide->cap)
		return &decide->v[decide->n++];
	for (size_t i = 0; i < decide->n; i++)
		if (decide_is_closed(&decide->v[i]) &&
		    (!oldest || decide->v[i].last_ms < oldest->last_ms))
			oldest = &decide->v[i];
	return oldest;
}

static struct decide_alert *decide_get(struct decide *decide, const char *about)
{
	struct decide_alert *alert = decide_find(decide, about);

	if (alert || !(alert = decide_make_room(decide)))
		return alert;
	*alert = (struct decide_alert){.is_active = false};
	(void)jaco_str_format(alert->about, sizeof(alert->about), "%s", about);
	return alert;
}

/* Keep the text on one line: it may quote a container, and a hook may put it in a mail header. */
static void decide_set_text(struct decide_alert *alert, const char *event, const char *text,
			    size_t summary_bytes)
{
	(void)jaco_str_format(alert->event, sizeof(alert->event), "%s", event);
	(void)jaco_str_format(alert->text, sizeof(alert->text), "%s", text);
	jaco_str_make_utf8(alert->text); /* truncation may split a character */
	alert->summary_bytes = summary_bytes && summary_bytes + 2 < strlen(alert->text) &&
					       alert->text[summary_bytes] == ';'
				       ? summary_bytes
				       : strlen(alert->text);
	for (char *c = alert->text; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			*c = ' ';
}

static bool decide_is_unreported(const struct decide_alert *one)
{
	return one->is_active && !one->is_queued && (!one->sent_ms || one->is_over);
}

static bool decide_shares(const struct decide_alert *a, const struct decide_alert *b, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (a->kin.groups[i] && a->kin.groups[i] == b->kin.groups[i])
			return true;
	return false;
}

static bool decide_may_cause(const struct decide_alert *root, const struct decide_alert *one)
{
	return root != one && !root->is_once && !(root->is_unnamed && !root->is_over) &&
	       root->kin.depth <= one->kin.depth && decide_shares(root, one, DECIDE_GROUPS);
}

/* A fault that spreads to another subject is news unless the notification has named it.  A process
 * that has just started sees both alerts begin after the notification, so since_ms decides. */
bool decide_covers(const struct decide *decide, const struct decide_alert *root,
		   const struct decide_alert *one)
{
	int64_t until_ms = JACO_MAX(root->sent_ms, root->first_ms), grace_ms = 0;

	if (!decide_is_unreported(one) || !decide_may_cause(root, one))
		return false;
	if (!root->sent_ms || root->is_over)
		return root->is_queued && root->is_active;
	if (root->is_outage && one->kin.is_apart &&
	    one->last_ms - root->sent_ms >= UNNAMED * decide->settle_ms)
		return false;
	if (decide_shares(root, one, DECIDE_GROUPS - 1) && !one->kin.is_grave &&
	    (root->kin.depth == one->kin.depth ||
	     one->last_ms - one->first_ms < UNNAMED * decide->settle_ms))
		grace_ms = TOGETHER * decide->settle_ms;
	return one->first_ms <= until_ms + grace_ms &&
	       (root->has_returned ||
		JACO_MIN(one->since_ms, one->first_ms) <= root->sent_ms + grace_ms);
}

static void decide_mark_covered(struct decide *decide, const struct decide_alert *root)
{
	for (size_t i = 0; i < decide->n && (root->sent_ms || root->is_queued); i++)
		decide->v[i].is_covered |= decide_covers(decide, root, &decide->v[i]);
}

/* Will a likelier cause of @one be reported soon? */
static bool decide_awaits_root(const struct decide *decide, const struct decide_alert *one)
{
	for (size_t i = 0; i < decide->n && decide_is_unreported(one); i++) {
		const struct decide_alert *root = &decide->v[i];

		if (decide_is_unreported(root) && !root->is_covered &&
		    root->kin.depth < one->kin.depth && decide_may_cause(root, one))
			return true;
	}
	return false;
}

/* A symptom may outlast its cause, so it keeps its groups until it begins anew. */
static void decide_set_kin(struct decide_alert *alert, const struct decide_kin *kin, bool is_new)
{
	alert->kin.depth = kin->depth;
	alert->kin.is_grave = kin->is_grave;
	alert->kin.is_apart = kin->is_apart;
	for (size_t i = 0; i < DECIDE_GROUPS; i++)
		if (is_new || kin->groups[i])
			alert->kin.groups[i] = kin->groups[i];
}

/* A node that stays lost when another node or the majority has returned is an outage of its own. */
static void decide_restart_outages(struct decide *decide, const struct decide_alert *ended)
{
	if (!ended->is_outage || ended->is_active || !ended->sent_ms || ended->is_over)
		return;
	for (struct decide_alert *one = decide->v; one < decide->v + decide->n; one++)
		if (one->is_outage && decide_is_unreported(one) && one->first_ms <= ended->sent_ms)
			one->first_ms = JACO_MAX(ended->last_ms, ended->sent_ms + 1);
}

void decide_update(struct decide *decide, const struct decide_fact *facts, size_t n, int64_t now_ms)
{
	for (size_t i = 0; i < decide->n;) {
		struct decide_alert *one = &decide->v[i];

		one->first_ms = JACO_MIN(one->first_ms, now_ms); /* the clock may be set back */
		if (one->is_active || one->last_ms > now_ms)
			one->last_ms = now_ms;
		one->is_active = one->is_covered = false;
		if (decide_is_closed(one) && now_ms - one->last_ms > REMEMBER_MS)
			*one = decide->v[--decide->n];
		else
			i++;
	}
	for (size_t i = 0; i < n; i++) {
		bool is_recent = !facts[i].is_once || now_ms - facts[i].since_ms < ONCE_MS;
		struct decide_alert *alert = is_recent ? decide_get(decide, facts[i].about) : NULL;

		if (!alert)
			continue; /* later facts may match existing alerts */
		if (facts[i].is_excused) {
			alert->is_active |= alert->sent_ms && !alert->is_over;
			continue;
		}
		if (alert->first_ms && now_ms - alert->last_ms > decide->settle_ms)
			alert->has_returned = jaco_str_eq(facts[i].event, "alarm");
		if (!alert->first_ms || now_ms - alert->last_ms > decide->settle_ms)
			alert->first_ms = now_ms;
		decide_set_text(alert, facts[i].event, facts[i].text, facts[i].summary_bytes);
		alert->since_ms = facts[i].since_ms ? facts[i].since_ms : alert->first_ms;
		decide_set_kin(alert, &facts[i].kin, alert->first_ms == now_ms);
		alert->is_once = facts[i].is_once;
		alert->is_outage = facts[i].is_outage;
		alert->is_unfolding = facts[i].is_unfolding;
		alert->is_final = facts[i].is_final;
		alert->is_active = true;
		alert->last_ms = now_ms;
	}
	for (size_t i = 0; i < decide->n; i++)
		decide_restart_outages(decide, &decide->v[i]);
	for (size_t i = 0; i < decide->n; i++)
		decide_mark_covered(decide, &decide->v[i]);
}

void decide_mark_sent(struct decide *decide, const struct decide_alert *sent, int64_t now_ms)
{
	struct decide_alert *alert = decide_get(decide, sent->about);

	if (!alert || sent->sent_ms <= alert->sent_ms)
		return;
	if (!alert->last_ms) {
		decide_set_text(alert, sent->event, sent->text, sent->summary_bytes);
		alert->last_ms = now_ms; /* start the delay for its end now */
	}
	(void)jaco_str_copy(alert->begun, sizeof(alert->begun), sent->begun);
	alert->sent_ms = sent->sent_ms;
	alert->is_unnamed = sent->is_unnamed;
	alert->is_over = sent->is_over;
	alert->is_once |= sent->is_once;
	alert->has_returned = false;
	alert->times = sent->times;
	decide_mark_covered(decide, alert);
}

/* When a notification is due; INT64_MAX if none is due in the current state. */
static int64_t decide_due_ms(const struct decide *decide, const struct decide_alert *one,
			     int64_t now_ms)
{
	int64_t quiet_ms = decide->settle_ms * OVER_FACTOR << JACO_MIN(one->times, DOUBLINGS);
	int64_t settled_ms =
		one->first_ms + decide->settle_ms * (one->is_unfolding ? DECIDE_HOLD : 1);

	if (one->is_queued || one->is_covered)
		return INT64_MAX;
	if (one->is_once)
		return one->is_active && !one->sent_ms && now_ms - one->since_ms < ONCE_MS
			       ? now_ms
			       : INT64_MAX;
	if (!one->sent_ms || one->is_over)
		return one->is_active ? settled_ms : INT64_MAX;
	if (!one->is_active)
		return one->last_ms + quiet_ms;
	if (!one->has_returned)
		return INT64_MAX;
	return one->times ? JACO_MAX(settled_ms, one->sent_ms + quiet_ms) : settled_ms;
}

struct decide_alert *decide_next(struct decide *decide, int64_t now_ms, int64_t *out_next_ms)
{
	for (size_t i = 0; i < decide->n; i++) {
		struct decide_alert *one = &decide->v[i];
		int64_t due = decide_due_ms(decide, one, now_ms);

		if (due > now_ms) {
			*out_next_ms = JACO_MIN(*out_next_ms, due);
			continue;
		}
		if (decide_awaits_root(decide, one))
			continue;
		if (!one->is_active && one->is_unnamed) {
			one->is_over = true;
			one->sent_ms = JACO_MAX(now_ms, one->sent_ms + 1);
			continue;
		}
		if (one->is_active)
			(void)jaco_str_format(one->begun, sizeof(one->begun), "%.*s",
					      (int)one->summary_bytes, one->text);
		one->is_queued = true;
		decide_mark_covered(decide, one);
		return one;
	}
	return NULL;
}

void decide_fini(struct decide *decide)
{
	jaco_free(decide->v);
	*decide = (struct decide){.settle_ms = decide->settle_ms};
}
