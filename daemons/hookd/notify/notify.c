/* SPDX-License-Identifier: Apache-2.0
 *
 * notify.c - delivers the queued notifications of each hook in order.  A failed delivery is retried
 * with exponential backoff, and dropped after a day. */
#include <string.h>

#include "daemons/hookd/hookd.h"
#include "daemons/hookd/notify/outage.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/report/report.h"

#define QUEUE_MAX     10 /* queued per hook; further alerts are combined into one */
#define BRIEF_BYTES   300 /* a longer text names no second alert of the same fault */
#define MORE_BYTES    80  /* of a text are kept for the count of the rest */
#define GIVE_UP_MS    (24 * 60 * 60 * 1000)
#define PAUSE_PART    6  /* first retry delay is hooks.settle / 6: 5 s */
#define PAUSE_TIMES   60 /* longest retry delay, as a multiple of the first: 5 min */
#define FAILING_TIMES 2  /* another node takes over after 2 * hooks.settle */

/* --- one notification --- */

static void notify_dequeue(struct hook *hook, struct notification *item)
{
	TAILQ_REMOVE(&hook->queue, item, link);
	hook->n_queued--;
	jaco_arena_fini(&item->arena);
	jaco_free(item);
}

static void notify_mark_sent(struct hook *hook, struct decide_alert *alert, bool is_over,
			     bool is_unnamed)
{
	int64_t now = jaco_time_wall_ms();
	struct decide_alert sent = *alert;

	/* the end of an earlier notification is still owed */
	sent.is_unnamed = is_unnamed && (!alert->sent_ms || alert->is_over || alert->is_unnamed);
	sent.times += alert->sent_ms && !is_over;
	sent.is_over = is_over;
	sent.sent_ms = JACO_MAX(now, alert->sent_ms + 1);
	alert->is_queued = alert->is_combined = false;
	decide_mark_sent(&hook->decide, &sent, now);
}

/* Mark the notification's alerts as sent, and check whether more notifications are due. */
static void notify_complete(struct hook *hook, const struct notification *item, bool has_arrived)
{
	struct decide *decide = &hook->decide;
	struct decide_alert *alert = decide_find(decide, item->call.about);

	if (alert)
		notify_mark_sent(hook, alert, jaco_str_eq(item->call.state, "over"), !has_arrived);
	for (size_t i = 0; !alert && i < decide->n; i++) /* a combined notification */
		if (decide->v[i].is_combined)
			notify_mark_sent(hook, &decide->v[i], !decide->v[i].is_active, true);
	for (size_t i = 1; i < item->call.faults.n; i++) {
		alert = decide_find(decide, item->call.faults.v[i].about);
		if (alert && alert->is_final && !alert->sent_ms)
			notify_mark_sent(hook, alert, false, true);
	}
	jaco_timer_arm(&hook->hookd->wake, 0);
}

/* A node that was cut off could not call, and the others have reported that same outage. */
static bool notify_is_other_side(struct hook *hook, const struct decide_alert *alert)
{
	char about[DECIDE_ABOUT_MAX + 1];
	const struct decide_alert *self;

	(void)jaco_str_format(about, sizeof(about), "node %s", hook->hookd->daemon->host);
	self = decide_find(&hook->decide, about);
	return alert->is_outage && !alert->is_active && (!alert->sent_ms || alert->is_over) &&
	       self && self->sent_ms >= alert->first_ms - hook->decide.settle_ms;
}

/* Has another node sent this notification since it was queued? */
static bool notify_is_stale(struct hook *hook, const struct notification *item)
{
	struct decide_alert *alert = decide_find(&hook->decide, item->call.about);

	if (!alert || (alert->sent_ms == item->sent_ms && !notify_is_other_side(hook, alert)))
		return false;
	alert->is_queued = false;
	return true;
}

/* --- one hook --- */

static void notify_on_delivered(void *ctx, const struct jaco_err *err);

/* An empty queue clears the failing state, so that the next notification is sent at once. */
static void notify_send_next(struct hook *hook)
{
	struct notification *item;

	if (hook->delivery)
		return;
	while ((item = TAILQ_FIRST(&hook->queue)) && notify_is_stale(hook, item))
		notify_dequeue(hook, item);
	if (item)
		hook->delivery = delivery_start(&hook->hookd->daemon->loop, hook->hookd->http,
						hook->name, &item->call, notify_on_delivered, hook);
	else
		hook->failing_ms = 0;
}

static void notify_on_retry(struct jaco_timer *timer, void *ctx)
{
	notify_send_next(ctx);
}

static void notify_record_failure(struct hook *hook, const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	hook->hookd->n_failures++;
	if (!hook->failing_ms)
		hook->failing_ms = jaco_time_wall_ms();
	(void)jaco_str_format(hook->problem, sizeof(hook->problem), "%s", err->text);
	jaco_log_warning("hook call failed", KV_STR(path, jaco_config_shown(hook->name, &arena)),
			 KV_STR(reason, err->text));
}

static void notify_on_delivered(void *ctx, const struct jaco_err *err)
{
	struct hook *hook = ctx;
	struct notification *item = TAILQ_FIRST(&hook->queue);

	hook->delivery = NULL;
	/* the clock may be set back */
	item->begun_ms = JACO_MIN(item->begun_ms, jaco_time_wall_ms());
	hook->failing_ms = JACO_MIN(hook->failing_ms, jaco_time_wall_ms());
	if (err)
		notify_record_failure(hook, err);
	if (err && jaco_time_wall_ms() - item->begun_ms < GIVE_UP_MS) {
		jaco_timer_arm(&hook->retry, hook->pause_ms);
		hook->pause_ms = jaco_time_backoff(
			hook->pause_ms, hook->decide.settle_ms / PAUSE_PART * PAUSE_TIMES);
		jaco_timer_arm(&hook->hookd->wake, 0);
		return;
	}
	if (!err) {
		hook->hookd->n_sent++;
		hook->failing_ms = 0;
		hook->pause_ms = JACO_MAX(hook->decide.settle_ms / PAUSE_PART, 1);
	}
	notify_complete(hook, item, !err);
	notify_dequeue(hook, item);
	notify_send_next(hook);
}

bool notify_is_failing(const struct hook *hook)
{
	int64_t until = jaco_time_wall_ms() - FAILING_TIMES * hook->decide.settle_ms;

	return hook->failing_ms && hook->failing_ms < until;
}

/* --- queueing --- */

static void notify_add_fault(struct notification *item, const struct decide_alert *alert)
{
	struct jaco_arena *arena = &item->arena;
	const char *text = jaco_arena_strdup(arena, alert->text);

	*JACO_ARENA_APPEND(arena, item->call.faults.v,
			   item->call.faults.n) = (struct wire_hook_fault){
		.event = jaco_arena_strdup(arena, alert->event),
		.about = jaco_arena_strdup(arena, alert->about),
		.text = text,
		.remedy = text[alert->summary_bytes] ? text + alert->summary_bytes + 2 : NULL,
		.since = (uint64_t)alert->since_ms};
}

/* An end repeats the words of its beginning, since the cause may have changed meanwhile. */
static const char *notify_describe_end(const struct decide_alert *alert,
				       const struct jaco_daemon *daemon, struct jaco_arena *arena)
{
	if (jaco_str_eq(alert->event, "node"))
		return outage_describe_end(&daemon->view, alert->about + strlen("node "), arena);
	if (alert->is_outage)
		return "the cluster has a majority again";
	return jaco_arena_printf(arena, "over: %s", alert->begun);
}

/* False if it has not affected any service. */
static bool notify_describe_outage(struct notification *item, const struct decide_alert *alert,
				   const struct jaco_daemon *daemon)
{
	bool has_majority = jaco_str_eq(alert->event, "node");
	struct jaco_arena *arena = &item->arena;
	const char *summary =
		outage_describe(&daemon->view, daemon->host, has_majority, 0, arena).summary;

	if (!summary)
		return false;
	item->call.remedy = has_majority && item->call.remedy
				    ? jaco_arena_printf(arena, "%s; `jaco status` has details",
							item->call.remedy)
				    : jaco_arena_printf(arena,
							"start the missing nodes or fix the "
							"network; if they stay off, see `jaco "
							"status` on %s",
							daemon->host);
	item->call.text = jaco_arena_printf(arena, "%s; %s", summary, item->call.remedy);
	return true;
}

/* Name the other alerts that the notification of @root stands for, as far as it stays brief. */
static void notify_name_covered(struct notification *item, const struct decide_alert *root)
{
	const char *text = item->call.text;
	size_t n_named = 0, n_more = 0;

	for (size_t i = 1; i < item->call.faults.n; i++) {
		const struct wire_hook_fault *one = &item->call.faults.v[i];
		size_t n = one->remedy ? (size_t)(one->remedy - 2 - one->text) : strlen(one->text);

		if (strlen(text) + n > (n_named ? BRIEF_BYTES : JACO_TEXT_MAX - MORE_BYTES)) {
			n_more++;
			continue;
		}
		text = jaco_arena_printf(&item->arena, "%s. Also: %.*s", text, (int)n, one->text);
		n_named++;
	}
	if (n_more && strlen(text) + MORE_BYTES / 2 <= JACO_TEXT_MAX)
		text = jaco_arena_printf(&item->arena, "%s. `jaco status` lists %zu more", text,
					 n_more);
	item->call.text = text;
	if (item->call.remedy)
		item->call.remedy = text + root->summary_bytes + 2;
}

static void notify_describe(struct notification *item, const struct hook *hook,
			    const struct decide_alert *alert)
{
	const struct jaco_daemon *daemon = hook->hookd->daemon;
	const struct decide *decide = &hook->decide;

	item->call.event = jaco_arena_strdup(&item->arena, alert->event);
	item->call.about = jaco_arena_strdup(&item->arena, alert->about);
	item->call.since = (uint64_t)alert->since_ms;
	item->call.state = alert->is_once ? "done" : alert->is_active ? "begun" : "over";
	if (!alert->is_active && !alert->is_once) {
		item->call.text = notify_describe_end(alert, daemon, &item->arena);
		return;
	}
	notify_add_fault(item, alert);
	for (size_t i = 0; i < decide->n; i++)
		if (decide_covers(decide, alert, &decide->v[i]))
			notify_add_fault(item, &decide->v[i]);
	item->call.text = item->call.faults.v[0].text;
	item->call.remedy = item->call.faults.v[0].remedy;
	if (!alert->is_outage || !notify_describe_outage(item, alert, daemon))
		notify_name_covered(item, alert);
}

static void notify_describe_combined(const struct hook *hook, struct notification *item)
{
	size_t n = 0;

	for (size_t i = 0; i < hook->decide.n; i++)
		n += hook->decide.v[i].is_combined;
	item->call.event = "alarm";
	item->call.state = "begun";
	item->call.about = "more";
	item->call.remedy = "jaco status lists them";
	item->call.text =
		jaco_arena_printf(&item->arena, "and %zu more changes; jaco status lists them", n);
}

/* The queued "and N more" notification, unless it is being delivered; otherwise NULL. */
static struct notification *notify_find_combined(struct hook *hook)
{
	struct notification *item;

	TAILQ_FOREACH(item, &hook->queue, link)
		if (jaco_str_eq(item->call.about, "more") &&
		    !(hook->delivery && item == TAILQ_FIRST(&hook->queue)))
			return item;
	return NULL;
}

/* If @alert is NULL, queue one notification for all alerts marked is_combined. */
static void notify_enqueue(struct hook *hook, const struct decide_alert *alert)
{
	const struct jaco_daemon *daemon = hook->hookd->daemon;
	const struct wire_cluster_meta *meta = jaco_view_getf(&daemon->view, "/cluster/meta");
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct notification *item = alert ? NULL : notify_find_combined(hook);

	if (item) {
		notify_describe_combined(hook, item);
		return;
	}
	item = jaco_alloc(sizeof(*item));
	*item = (struct notification){.arena = JACO_ARENA_INIT, .begun_ms = jaco_time_wall_ms()};
	if (alert)
		notify_describe(item, hook, alert);
	else
		notify_describe_combined(hook, item);
	item->sent_ms = alert ? alert->sent_ms : 0;
	item->call.node = daemon->host;
	if (meta)
		item->call.cluster = jaco_arena_strdup(&item->arena, meta->name);
	jaco_log_notice("calls", KV_STR(path, jaco_config_shown(hook->name, &arena)),
			KV_STR(reason, item->call.text));
	TAILQ_INSERT_TAIL(&hook->queue, item, link);
	hook->n_queued++;
	if (!hook->failing_ms) /* otherwise the retry timer sends it */
		notify_send_next(hook);
}

void notify_queue_due(struct hook *hook, int64_t now_ms, int64_t *next_ms)
{
	struct decide_alert *alert;
	bool is_combined = false;
	/* Until the nodes have announced a new hook, each takes itself for its only caller. */
	int64_t wait_ms = hook->decide.settle_ms / PAUSE_PART -
			  jaco_time_diff_ms(jaco_time_now(), hook->opened);

	if (wait_ms > 0) {
		*next_ms = JACO_MIN(*next_ms, now_ms + wait_ms);
		return;
	}
	while ((alert = decide_next(&hook->decide, now_ms, next_ms))) {
		if (hook->n_queued < QUEUE_MAX)
			notify_enqueue(hook, alert);
		else
			alert->is_combined = is_combined = true;
	}
	if (is_combined)
		notify_enqueue(hook, NULL);
}

/* --- all hooks --- */

/* A URL that is configured twice is called once. */
static void notify_add_hook(struct hookd *hookd, const char *name)
{
	struct hook *hook = &hookd->hooks[hookd->n_hooks];
	int64_t settle_ms = hookd->daemon->config.hooks_settle;
	char digest[JACO_SHA256_TEXT_BYTES];

	for (size_t i = 0; i < hookd->n_hooks; i++)
		if (jaco_str_eq(hookd->hooks[i].name, name))
			return;
	hookd->n_hooks++;
	*hook = (struct hook){.hookd = hookd,
			      .name = name,
			      .opened = jaco_time_now(),
			      .decide = {.settle_ms = settle_ms},
			      .pause_ms = JACO_MAX(settle_ms / PAUSE_PART, 1)};
	jaco_sha256_text(name, strlen(name), digest);
	(void)jaco_str_format(hook->id, sizeof(hook->id), "%.8s", digest);
	TAILQ_INIT(&hook->queue);
	jaco_timer_init(&hookd->daemon->loop, &hook->retry, notify_on_retry, hook);
}

void notify_open(struct hookd *hookd)
{
	const struct jaco_config *config = &hookd->daemon->config;

	if (*config->hooks_command)
		notify_add_hook(hookd, config->hooks_command);
	for (size_t i = 0; i < config->hooks_url.n; i++)
		notify_add_hook(hookd, jaco_config_url(&config->hooks_url, i));
	for (size_t at = 0; at < hookd->shared.n && hookd->n_hooks < HOOKD_HOOKS_MAX;
	     at += strlen(hookd->shared.data + at) + 1)
		notify_add_hook(hookd, hookd->shared.data + at);
}

void notify_close(struct hookd *hookd)
{
	struct notification *item;

	for (size_t i = 0; i < hookd->n_hooks; i++) {
		struct hook *hook = &hookd->hooks[i];

		delivery_cancel(hook->delivery);
		jaco_timer_fini(&hook->retry);
		while ((item = TAILQ_FIRST(&hook->queue)))
			notify_dequeue(hook, item);
		decide_fini(&hook->decide);
	}
	hookd->n_hooks = 0;
}
