/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/otlp/traces.h"

#include <string.h>

#include "daemons/hookd/hookd.h"
#include "daemons/hookd/otlp/otlp.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/otlp.h"

#define UPDATE_MS   50               /* resolution of locally observed times */
#define LINGER_MS   1000             /* wait for late reports before sending */
#define STALLED_MS  (10 * 60 * 1000) /* without progress; then send it unfinished */
#define MAX_AGE_MS  (10 * 60 * 1000) /* older changes are not traced */
#define LEADER_MS   5000
#define AGAIN_MS    1000 /* retry delay while there is no leader */
#define QUERIES_MAX 30
#define POSTS_MAX   8 /* about two minutes, unless the receiver asks for longer pauses */
#define NO_LEADER   "the leader is not known"

struct change {
	TAILQ_ENTRY(change) link;
	struct traces *traces;
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	uint64_t updated, revision;
	char id[TRACE_ID_BYTES]; /* copy of trace.id, which is cleared after sending */
	struct trace trace;
	const char *outcome; /* NULL: in progress */
	int64_t over_ms;     /* when it first looked finished; 0: not finished */
	struct jaco_pending *leader_call;
	struct jaco_timer again;
	unsigned n_queries, n_posts;
	struct jaco_http_call *post;
	size_t n_spans;
	bool is_done; /* kept only so that it is not traced again */
};

/* --- sending --- */

static void traces_mark_done(struct change *change)
{
	change->is_done = true;
	trace_fini(&change->trace);
}

static void traces_drop(struct change *change, const char *why)
{
	struct traces *traces = change->traces;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	traces->n_dropped += change->n_spans;
	(void)jaco_str_copy(traces->problem, sizeof(traces->problem), why);
	if (!traces->is_failing) /* log once until a trace is delivered */
		jaco_log_warning(
			"traces are dropped",
			KV_STR(path,
			       jaco_config_shown(traces->daemon->config.otlp_endpoint, &arena)),
			KV_STR(reason, why));
	traces->is_failing = true;
	jaco_view_poke(&traces->daemon->view); /* update the daemon's status */
}

static void traces_clear_failure(struct traces *traces)
{
	if (traces->is_failing) {
		jaco_log_notice("traces are delivered again");
		jaco_view_poke(&traces->daemon->view);
	}
	traces->is_failing = false;
}

static void traces_on_sent(void *ctx, const struct jaco_http_reply *reply,
			   const struct jaco_err *err)
{
	struct change *change = ctx;
	struct traces *traces = change->traces;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *why = jaco_otlp_check(reply, err, NULL, &arena);
	int64_t pause_ms = jaco_otlp_retry_ms(reply, err, change->n_posts);

	change->post = NULL;
	if (pause_ms >= 0 && change->n_posts < POSTS_MAX) {
		jaco_timer_arm(&change->again, CHAOS_NUMBER(again_ms, pause_ms));
		return;
	}
	if (why) {
		traces_drop(change, why);
	} else {
		traces->n_sent += change->n_spans;
		traces_clear_failure(traces);
	}
	traces_mark_done(change);
}

static void traces_send(struct change *change)
{
	struct traces *traces = change->traces;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;

	change->n_spans = otlp_print(&change->trace, change->outcome, traces->daemon->host, &body);
	change->n_posts++;
	change->post = jaco_otlp_post(traces->http, traces->daemon->config.otlp_endpoint,
				      JACO_OTLP_TRACES, &body, traces_on_sent, change);
}

static void traces_give_up(struct change *change)
{
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;

	change->n_spans =
		otlp_print(&change->trace, change->outcome, change->traces->daemon->host, &body);
	traces_drop(change, NO_LEADER);
	traces_mark_done(change);
}

/* All nodes with an endpoint have the same trace; only the leader sends it. */
static void traces_on_leader(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_cluster_info *info = out;
	struct change *change = ctx;
	struct traces *traces = change->traces;

	change->leader_call = NULL;
	if (info && info->is_leader) {
		traces_send(change);
	} else if (info && info->leader) {
		/* a follower never clears it by sending */
		if (jaco_str_eq(traces->problem, NO_LEADER))
			traces_clear_failure(traces);
		traces_mark_done(change);
	} else if (++change->n_queries < QUERIES_MAX) {
		jaco_timer_arm(&change->again, CHAOS_NUMBER(again_ms, AGAIN_MS));
	} else {
		traces_give_up(change);
	}
}

static void traces_query_leader(struct change *change)
{
	static const struct wire_nothing nothing;

	change->leader_call =
		jaco_client_call(&change->traces->daemon->raftd, &wire_raftd_cluster_status,
				 &nothing, LEADER_MS, traces_on_leader, change);
}

/* The node that made the first attempt also retries, since the others have dropped the trace. */
static void traces_on_again(struct jaco_timer *timer, void *ctx)
{
	struct change *change = ctx;

	if (change->n_posts)
		traces_send(change);
	else
		traces_query_leader(change);
}

static void traces_finish(struct change *change, const char *outcome)
{
	change->outcome = outcome;
	traces_query_leader(change);
}

/* --- following changes --- */

static void traces_follow(struct change *change, int64_t now)
{
	const struct jaco_view *view = &change->traces->daemon->view;
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, change->deployment);
	struct trace *trace = &change->trace;

	trace_update(trace, view, now);
	if (!deployment || deployment->deleting) {
		traces_finish(change, "removed");
	} else if (deployment->updated != change->updated) {
		traces_finish(change,
			      deployment->undoes == change->revision ? "failed" : "replaced");
	} else if (!trace_is_over(trace, view, deployment)) {
		change->over_ms = 0;
		if (now - trace->progress_ms > STALLED_MS)
			traces_finish(change, "unfinished");
	} else if (!change->over_ms) {
		change->over_ms = now;
		jaco_timer_arm_if_idle(&change->traces->wake, LINGER_MS);
	} else if (now - change->over_ms >= LINGER_MS) {
		traces_finish(change, trace->problem ? "failed" : "done");
	} else {
		jaco_timer_arm_if_idle(&change->traces->wake, LINGER_MS);
	}
}

/* The newest change of @deployment, or NULL. */
static struct change *traces_find(struct traces *traces, const char *deployment)
{
	struct change *change;

	TAILQ_FOREACH_REVERSE(change, &traces->changes, change_list, link)
	if (jaco_str_eq(change->deployment, deployment))
		return change;
	return NULL;
}

static void traces_start(struct traces *traces, const struct wire_deployment *deployment,
			 int64_t now)
{
	const struct jaco_view *view = &traces->daemon->view;
	const struct change *before = traces_find(traces, deployment->name);
	struct change *change;

	if (deployment->deleting || now - (int64_t)deployment->updated > MAX_AGE_MS ||
	    (before && before->updated == deployment->updated) || traces->n_changes == TRACES_MAX)
		return;
	change = jaco_alloc(sizeof(*change));
	*change = (struct change){
		.traces = traces, .updated = deployment->updated, .revision = deployment->revision};
	jaco_timer_init(&traces->daemon->loop, &change->again, traces_on_again, change);
	(void)jaco_str_copy(change->deployment, sizeof(change->deployment), deployment->name);
	trace_begin(&change->trace, view, deployment, now);
	memcpy(change->id, change->trace.id, sizeof(change->id));
	if (before && deployment->undoes && deployment->undoes == before->revision)
		memcpy(change->trace.failed_id, before->id, sizeof(before->id));
	TAILQ_INSERT_TAIL(&traces->changes, change, link);
	traces->n_changes++;
	trace_update(&change->trace, view, now);
	/* The change finished before tracing started here, so an earlier hookd has sent it. */
	if ((int64_t)deployment->updated < traces->began_ms &&
	    trace_is_over(&change->trace, view, deployment))
		traces_mark_done(change);
	else
		jaco_timer_arm_if_idle(&traces->wake, UPDATE_MS); /* it may be finished already */
}

static void traces_remove(struct change *change)
{
	struct traces *traces = change->traces;

	jaco_client_cancel(change->leader_call);
	jaco_http_cancel(change->post);
	jaco_timer_fini(&change->again);
	trace_fini(&change->trace);
	TAILQ_REMOVE(&traces->changes, change, link);
	traces->n_changes--;
	jaco_free(change);
}

void traces_update(struct traces *traces)
{
	struct jaco_view *view = &traces->daemon->view;
	int64_t now = jaco_time_wall_ms();
	const struct jaco_view_entry *entry;
	struct change *change, *next;
	bool is_busy = false;

	if (!traces->is_on || !view->is_live)
		return;
	traces->began_ms = JACO_MIN(traces->began_ms, now); /* the clock may be set back */
	for (change = TAILQ_FIRST(&traces->changes); change; change = next) {
		next = TAILQ_NEXT(change, link);
		if (change->is_done && now - (int64_t)change->updated > MAX_AGE_MS)
			traces_remove(change);
		else if (!change->is_done && !change->outcome)
			traces_follow(change, now);
	}
	JACO_VIEW_FOREACH(view, "/deployment/", entry)
		traces_start(traces, entry->msg, now);
	TAILQ_FOREACH(change, &traces->changes, link)
		is_busy |= !change->outcome && !change->is_done;
	view->pace.distance_ms = is_busy ? UPDATE_MS : traces->daemon->spec->debounce_ms;
}

static void traces_on_wake(struct jaco_timer *timer, void *ctx)
{
	traces_update(ctx);
}

/* --- lifetime --- */

void traces_open(struct traces *traces, struct jaco_daemon *daemon, struct jaco_http *http)
{
	*traces = (struct traces){.daemon = daemon, .http = http};
	TAILQ_INIT(&traces->changes);
	jaco_timer_init(&daemon->loop, &traces->wake, traces_on_wake, traces);
	traces_reload(traces);
}

void traces_reload(struct traces *traces)
{
	bool was_on = traces->is_on;

	traces->is_on = *traces->daemon->config.otlp_endpoint != '\0';
	traces->is_failing = false;
	if (traces->is_on && !was_on)
		traces->began_ms = jaco_time_wall_ms();
	if (traces->is_on)
		return;
	while (!TAILQ_EMPTY(&traces->changes))
		traces_remove(TAILQ_FIRST(&traces->changes));
}

void traces_close(struct traces *traces)
{
	while (!TAILQ_EMPTY(&traces->changes))
		traces_remove(TAILQ_FIRST(&traces->changes));
	jaco_timer_fini(&traces->wake);
}

const char *traces_problem(const struct traces *traces)
{
	return traces->is_on && traces->is_failing ? traces->problem : NULL;
}

void traces_metrics(const struct traces *traces, struct jaco_buf *out)
{
	jaco_metrics_value(out, "jaco_hookd_spans_total", "counter",
			   "Trace spans delivered to otlp_endpoint.", (double)traces->n_sent);
	jaco_metrics_value(out, "jaco_hookd_dropped_spans_total", "counter",
			   "Trace spans that could not be delivered.", (double)traces->n_dropped);
}
