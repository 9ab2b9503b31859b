/* SPDX-License-Identifier: Apache-2.0
 *
 * hookd.c - chooses the node that calls each hook: the first by name that has the hook, is
 * reachable, and delivers successfully.  Sent notifications are published on the observed plane, so
 * that the next caller does not repeat them.  This needs no quorum, whose loss is reported too. */
#include "daemons/hookd/hookd.h"

#include <string.h>

#include "daemons/hookd/notify/facts.h"
#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/life.h"

#include "libjaco/wire/faults.h"
#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct hookd, d, m, in)
#include "libjaco/wire/def/hookd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row hookd_methods[] = {
#include "libjaco/wire/def/hookd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

#define RAFTD_MS 5000

/* --- the cluster's hooks --- */

static void hookd_reopen_hooks(struct hookd *hookd)
{
	char known[HOOKD_HOOKS_MAX][HOOK_ID_BYTES];
	size_t n_known = hookd->n_hooks;

	for (size_t i = 0; i < n_known; i++)
		memcpy(known[i], hookd->hooks[i].id, HOOK_ID_BYTES);
	notify_close(hookd);
	notify_open(hookd);
	for (struct hook *hook = hookd->hooks; hook < hookd->hooks + hookd->n_hooks; hook++) {
		hook->is_new = true;
		for (size_t i = 0; i < n_known; i++)
			hook->is_new &= !jaco_str_eq(known[i], hook->id);
	}
}

/* A removed node drops them, since it would report the members as lost. */
static void hookd_set_shared(struct hookd *hookd, const struct wire_hook_list *list)
{
	jaco_auto(jaco_buf) struct jaco_buf urls = JACO_BUF_SECRET(0);
	struct jaco_daemon *daemon = hookd->daemon;
	bool is_removed = jaco_view_getf(&daemon->view, "/obs/node/%s/membership", daemon->host);
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; !is_removed && i < list->items.n && list->items.v[i].url; i++)
		jaco_buf_add(&urls, list->items.v[i].url, strlen(list->items.v[i].url) + 1);
	if (urls.n == hookd->shared.n &&
	    !memcmp(jaco_buf_str(&urls), jaco_buf_str(&hookd->shared), urls.n))
		return;
	jaco_buf_reset(&hookd->shared);
	jaco_buf_add(&hookd->shared, jaco_buf_str(&urls), urls.n);
	hookd_reopen_hooks(hookd);
	jaco_view_poke(&daemon->view);
	if (jaco_fs_replace(hookd->cache, jaco_buf_str(&urls), urls.n, 0600, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot save the hooks", &err);
}

static void hookd_on_shared(void *ctx, const void *list, const struct jaco_err *err)
{
	struct hookd *hookd = ctx;

	hookd->asking = NULL;
	if (!err)
		hookd_set_shared(hookd, list);
}

/* --- choosing the caller --- */

/* Does the hookd on @host have this hook, and does it appear to be up? */
static bool hookd_can_call(const struct hook *hook, const char *host, bool *out_is_working)
{
	const struct hookd *hookd = hook->hookd;
	const struct jaco_view *view = &hookd->daemon->view;
	const struct wire_obs_hooks *hooks = jaco_view_getf(view, "/obs/node/%s/hooks", host);
	const struct wire_obs_liveness *live = jaco_view_getf(view, "/obs/node/%s/liveness", host);

	if (jaco_str_eq(host, hookd->daemon->host)) {
		*out_is_working = !notify_is_failing(hook);
		return true;
	}
	if (!hooks || !wire_strs_has(&hooks->hooks, hook->id))
		return false;
	*out_is_working = !wire_strs_has(&hooks->failing, hook->id);
	return (!live || live->state != JACO_LIVENESS_UNREACHABLE) &&
	       !jaco_conditions_node_silent(view, host, "hookd");
}

static void hookd_choose_caller(struct hook *hook)
{
	const struct hookd *hookd = hook->hookd;
	const struct jaco_view_entry *entry;
	const char *first = NULL;
	bool is_best = false;

	hook->is_alone = true;
	JACO_VIEW_FOREACH(&hookd->daemon->view, "/node/", entry) {
		const char *host = entry->key + strlen("/node/");
		bool is_working;

		if (!hookd_can_call(hook, host, &is_working))
			continue;
		hook->is_alone &= jaco_str_eq(host, hookd->daemon->host);
		if (is_best || (first && !is_working))
			continue;
		first = host;
		is_best = is_working;
	}
	if (!hookd->daemon->view.is_live) /* other nodes, if any, report on this one */
		first = hook->is_alone ? hookd->daemon->host : NULL;
	(void)jaco_str_format(hook->caller, sizeof(hook->caller), "%s", first ? first : "");
}

/* "n1", or "n1, n2" if the hooks have different callers; NULL if there is no caller. */
static const char *hookd_list_callers(const struct hookd *hookd, struct jaco_arena *arena)
{
	const char *all = NULL;

	for (size_t i = 0; i < hookd->n_hooks; i++) {
		const char *one = hookd->hooks[i].caller;
		bool is_known = !*one;

		for (size_t k = 0; k < i; k++)
			is_known |= jaco_str_eq(hookd->hooks[k].caller, one);
		if (!is_known)
			all = all ? jaco_arena_printf(arena, "%s, %s", all, one) : one;
	}
	return all;
}

/* --- sent notifications --- */

static void hookd_merge_sent(struct hook *hook, const struct wire_obs_hooks *hooks)
{
	int64_t now = jaco_time_wall_ms();

	hook->is_new &= !wire_strs_has(&hooks->hooks, hook->id); /* or only new to this node */
	for (size_t i = 0; i < hooks->told.n; i++) {
		const struct wire_told_hook *one = &hooks->told.v[i];
		struct decide_alert sent = {.sent_ms = (int64_t)one->time,
					    .is_over = one->over,
					    .is_once = one->once,
					    .is_unnamed = one->unnamed,
					    .times = one->times};

		if (!wire_strs_has(&one->hooks, hook->id))
			continue;
		(void)jaco_str_format(sent.about, sizeof(sent.about), "%s", one->about);
		(void)jaco_str_format(sent.event, sizeof(sent.event), "%s", one->event);
		(void)jaco_str_format(sent.text, sizeof(sent.text), "%s", one->text);
		sent.summary_bytes = one->summary_bytes;
		(void)jaco_str_format(sent.begun, sizeof(sent.begun), "%.*s",
				      (int)JACO_MIN(sent.summary_bytes, sizeof(sent.text)),
				      sent.text);
		decide_mark_sent(&hook->decide, &sent, now);
	}
}

/* Find or add the published entry for @alert.  Hooks that got the same notification share one. */
static struct wire_told_hook *hookd_get_sent_entry(struct wire_obs_hooks *hooks,
						   const struct decide_alert *alert,
						   struct jaco_arena *arena)
{
	struct wire_told_hook *one;

	for (size_t i = 0; i < hooks->told.n; i++) {
		one = &hooks->told.v[i];
		if (one->over == alert->is_over && one->times == alert->times &&
		    one->unnamed == alert->is_unnamed && jaco_str_eq(one->about, alert->about))
			return one;
	}
	if (hooks->told.n == DECIDE_ALERTS_MAX)
		return NULL;
	one = &hooks->told.v[hooks->told.n++];
	*one = (struct wire_told_hook){.about = alert->about,
				       .event = alert->event,
				       .text = alert->begun,
				       .summary_bytes = (uint32_t)strlen(alert->begun),
				       .unnamed = alert->is_unnamed,
				       .times = alert->times,
				       .over = alert->is_over,
				       .once = alert->is_once};
	one->hooks.v = jaco_arena_alloc_n(arena, HOOKD_HOOKS_MAX, sizeof(*one->hooks.v));
	return one;
}

static void hookd_export_hook(struct wire_obs_hooks *hooks, const struct hook *hook,
			      struct jaco_arena *arena)
{
	hooks->hooks.v[hooks->hooks.n++] = hook->id;
	if (notify_is_failing(hook))
		hooks->failing.v[hooks->failing.n++] = hook->id;
	for (size_t i = 0; i < hook->decide.n; i++) {
		const struct decide_alert *alert = &hook->decide.v[i];
		struct wire_told_hook *one =
			alert->sent_ms ? hookd_get_sent_entry(hooks, alert, arena) : NULL;

		if (!one)
			continue;
		one->hooks.v[one->hooks.n++] = hook->id;
		one->time = JACO_MAX(one->time, (uint64_t)alert->sent_ms);
	}
}

/* Set @out for the first hook that keeps failing. */
static void hookd_find_failing(const struct hookd *hookd, struct jaco_err *out)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < hookd->n_hooks && !out->code; i++)
		if (notify_is_failing(&hookd->hooks[i]))
			(void)jaco_faults_set(
				out, JACO_FAULTS_HOOK_FAILS,
				JACO_VALUES("hook", jaco_config_shown(hookd->hooks[i].name, &arena),
					    "output", hookd->hooks[i].problem));
}

static void hookd_publish(struct hookd *hookd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_hooks hooks = {.has = 0};
	struct jaco_err err = JACO_ERR_INIT, fault = JACO_ERR_INIT;

	hookd_find_failing(hookd, &fault);
	hooks.message = jaco_faults_export(&fault, &hooks.fault, &arena);
	hooks.told.v = jaco_arena_alloc_n(&arena, DECIDE_ALERTS_MAX, sizeof(*hooks.told.v));
	hooks.hooks.v = jaco_arena_alloc_n(&arena, HOOKD_HOOKS_MAX, sizeof(*hooks.hooks.v));
	hooks.failing.v = jaco_arena_alloc_n(&arena, HOOKD_HOOKS_MAX, sizeof(*hooks.failing.v));
	for (size_t i = 0; i < hookd->n_hooks; i++)
		hookd_export_hook(&hooks, &hookd->hooks[i], &arena);
	if (jaco_daemon_publish_topic(hookd->daemon, "hooks", &wire_obs_hooks_desc, &hooks, &err) <
	    0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "not published", &err);
}

/* Failing hooks are in the observed record. */
void hookd_fault(void *self, struct jaco_err *out)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct hookd *hookd = self;
	const char *traces = traces_problem(&hookd->traces);
	const char *problem = traces ? traces : meter_problem(&hookd->meter);

	if (problem)
		(void)jaco_faults_set(
			out, JACO_FAULTS_OTLP_FAILS,
			JACO_VALUES("signal", traces ? "traces" : "metrics", "node",
				    hookd->daemon->host, "endpoint",
				    jaco_config_shown(hookd->daemon->config.otlp_endpoint, &arena),
				    "output", problem));
}

static void hookd_set_status(struct hookd *hookd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *caller = hookd_list_callers(hookd, &arena);
	struct jaco_err fault = JACO_ERR_INIT;

	hookd_find_failing(hookd, &fault);
	if (!fault.code)
		hookd_fault(hookd, &fault);
	if (fault.code)
		jaco_daemon_set_status(hookd->daemon, "degraded", "%s", fault.text);
	else if (!hookd->n_hooks)
		jaco_daemon_set_status(hookd->daemon, "ready", "no hooks");
	else
		jaco_daemon_set_status(hookd->daemon, "ready", "%s calls",
				       caller ? caller : "nobody");
}

/* Remove this node's record: other nodes treat any node that has one as a possible caller. */
static void hookd_withdraw(struct hookd *hookd)
{
	char key[JACO_KEY_MAX];

	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/hooks", hookd->daemon->host);
	if (jaco_view_get(&hookd->daemon->view, key))
		jaco_daemon_withdraw(hookd->daemon, key);
}

/* --- checking for alerts --- */

/* A new hook gets the faults that last, but no past events.  Those count as sent, so that the other
 * nodes skip them too. */
static void hookd_skip_past_events(struct hook *hook, int64_t now)
{
	for (size_t i = 0; hook->is_new && i < hook->decide.n; i++)
		if (hook->decide.v[i].is_once && !hook->decide.v[i].sent_ms)
			hook->decide.v[i].sent_ms = now;
	hook->is_new = false;
}

static void hookd_check_hook(struct hook *hook, const struct decide_fact *facts, size_t n,
			     int64_t now, int64_t *next)
{
	const struct jaco_view *view = &hook->hookd->daemon->view;
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/obs/node/", entry)
		if (entry->desc == &wire_obs_hooks_desc)
			hookd_merge_sent(hook, entry->msg);
	decide_update(&hook->decide, facts, n, now);
	hookd_skip_past_events(hook, now);
	hookd_choose_caller(hook);
	if (jaco_str_eq(hook->caller, hook->hookd->daemon->host))
		notify_queue_due(hook, now, next);
}

/* If the local raftd is down, assume that everything else is unchanged since the last view. */
static void hookd_check(struct hookd *hookd)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_daemon *daemon = hookd->daemon;
	int64_t now = jaco_time_wall_ms(), next = INT64_MAX;
	const char *raftd_down = daemon->raftd.is_up ? NULL : daemon->host;
	struct jaco_conditions list;
	struct decide_fact *facts;
	size_t n;

	if (!hookd->n_hooks || (!daemon->view.is_live && !raftd_down)) {
		if (daemon->view.is_live)
			hookd_withdraw(hookd);
		hookd_set_status(hookd);
		return;
	}
	list = survey_list(&hookd->survey, &daemon->view, &hookd->doubts.cluster, jaco_time_now(),
			   &arena);
	facts = facts_list(&list, raftd_down, daemon->config.hooks_settle, &hookd->releases, &n);
	for (size_t i = 0; i < hookd->n_hooks; i++)
		hookd_check_hook(&hookd->hooks[i], facts, n, now, &next);
	hookd_publish(hookd);
	hookd_set_status(hookd);
	if (next != INT64_MAX)
		jaco_timer_arm(&hookd->wake, JACO_MAX(next - now, 1));
}

static void hookd_on_wake(struct jaco_timer *timer, void *ctx)
{
	hookd_check(ctx);
}

static void hookd_on_doubts(void *ctx)
{
	struct hookd *hookd = ctx;

	journal_schedule_check(&hookd->journal);
	hookd_check(hookd);
}

void hookd_on_view(struct jaco_view *view, void *ctx)
{
	struct hookd *hookd = ctx;
	struct jaco_time now = jaco_loop_now(view->loop);

	if (view->is_live && !hookd->asking) /* the local raftd answers without a majority */
		hookd->asking = jaco_client_call(&hookd->daemon->raftd, &wire_raftd_hooks_list,
						 NULL, RAFTD_MS, hookd_on_shared, hookd);
	traces_update(&hookd->traces);
	journal_schedule_check(&hookd->journal);
	if (jaco_time_diff_ms(now, hookd->last_check) < hookd->daemon->spec->debounce_ms) {
		jaco_timer_arm(&hookd->wake, hookd->daemon->spec->debounce_ms);
		return; /* traces need every update at once; notifications can be debounced */
	}
	hookd->last_check = now;
	if (hookd->n_hooks && view->is_live)
		jaco_doubts_ask(&hookd->doubts);
	hookd_check(hookd);
}

/* --- hooks.test --- */

struct test {
	struct hookd *hookd;
	struct jaco_pending *asking;
	struct jaco_call *call;
	struct jaco_time begun;
	struct wire_hook_results results;
	struct probe {
		struct test *test;
		struct hook *hook;
		struct delivery *delivery;
		struct wire_hook_result *result;
	} probes[HOOKD_HOOKS_MAX];
	size_t n_awaited;
};

/* The hook works again, so send its queued notifications without waiting for the retry timer. */
static void hookd_retry_now(struct hook *hook)
{
	const struct hookd *hookd = hook->hookd;

	if (hook < hookd->hooks + hookd->n_hooks && hook->failing_ms)
		jaco_timer_arm(&hook->retry, 0);
}

static void hookd_on_test_result(void *ctx, const struct jaco_err *err)
{
	struct probe *probe = ctx;
	struct test *test = probe->test;
	const char *reply = err ? jaco_err_get_detail(err, "reply") : NULL;

	probe->delivery = NULL;
	JACO_SET(probe->result, hook_result, told, err == NULL);
	JACO_SET(probe->result, hook_result, ms,
		 (uint32_t)jaco_time_diff_ms(jaco_time_now(), test->begun));
	if (err)
		probe->result->message = jaco_arena_printf(test->call->arena, "%s%s%s", err->text,
							   reply ? ": " : "", reply ? reply : "");
	else
		hookd_retry_now(probe->hook);
	if (--test->n_awaited)
		return;
	jaco_call_reply(test->call, hookd_test, &test->results);
}

static void hookd_on_test_cancel(struct jaco_call *call, void *ctx)
{
	struct test *test = ctx;

	jaco_client_cancel(test->asking);
	for (size_t i = 0; i < test->results.results.n; i++)
		delivery_cancel(test->probes[i].delivery);
}

/* Without an answer from raftd, test the hooks that are known. */
static void hookd_start_test(void *ctx, const void *list, const struct jaco_err *why)
{
	struct test *test = ctx;
	struct hookd *hookd = test->hookd;
	struct jaco_call *call = test->call;
	const struct wire_cluster_meta *meta =
		jaco_view_getf(&hookd->daemon->view, "/cluster/meta");
	struct wire_hook_call what = {.event = "test",
				      .state = "done",
				      .about = "test",
				      .text = jaco_arena_printf(call->arena,
								"this is a test of the hooks of %s",
								hookd->daemon->host),
				      .cluster = meta ? meta->name : NULL,
				      .node = hookd->daemon->host};
	struct jaco_err err = JACO_ERR_INIT;

	test->asking = NULL;
	if (!why)
		hookd_set_shared(hookd, list);
	if (!hookd->n_hooks) {
		(void)jaco_err_set(&err, JACO_VALIDATION_FAILED,
				   "%s has no hooks. Run: jaco hooks add", hookd->daemon->host);
		jaco_call_fail(call, &err);
		return;
	}
	test->begun = jaco_time_now();
	test->n_awaited = test->results.results.n = hookd->n_hooks;
	test->results.results.v =
		jaco_arena_alloc_n(call->arena, hookd->n_hooks, sizeof(*test->results.results.v));
	for (size_t i = 0; i < hookd->n_hooks; i++) {
		struct probe *probe = &test->probes[i];

		*probe = (struct probe){.test = test,
					.hook = &hookd->hooks[i],
					.result = &test->results.results.v[i]};
		*probe->result = (struct wire_hook_result){
			.hook = jaco_config_shown(hookd->hooks[i].name, call->arena)};
		probe->delivery =
			delivery_start(&hookd->daemon->loop, hookd->http, hookd->hooks[i].name,
				       &what, hookd_on_test_result, probe);
	}
}

/* Ask raftd first: a hook may have been added since the last pass. */
int hookd_on_test(struct hookd *hookd, struct jaco_call *call, const struct wire_nothing *req,
		  struct jaco_err *err)
{
	struct test *test = jaco_arena_alloc(call->arena, sizeof(*test));

	*test = (struct test){.hookd = hookd, .call = call};
	test->asking = jaco_client_call(&hookd->daemon->raftd, &wire_raftd_hooks_list, NULL,
					RAFTD_MS, hookd_start_test, test);
	jaco_call_on_cancel(call, hookd_on_test_cancel, test);
	return 0;
}

int hookd_on_events_list(struct hookd *hookd, struct jaco_call *call,
			 const struct wire_past_query *req, struct jaco_err *err)
{
	journal_on_list(&hookd->journal, call, req);
	return 0;
}

int hookd_on_load_history(struct hookd *hookd, struct jaco_call *call,
			  const struct wire_load_query *req, struct jaco_err *err)
{
	load_record_refresh(&hookd->recorder);
	return load_query_start(&hookd->queries, hookd->daemon, call, req, err);
}

/* --- lifetime --- */

int hookd_open(struct hookd *hookd, struct jaco_daemon *daemon, struct jaco_err *err)
{
	hookd->daemon = daemon;
	(void)jaco_str_format(hookd->cache, sizeof(hookd->cache), "%s/hooks", daemon->cache_dir);
	(void)jaco_fs_read(hookd->cache, JACO_HOOKS_MAX * JACO_CONFIG_URL, &hookd->shared, NULL);
	jaco_doubts_init(&hookd->doubts, &daemon->raftd, hookd_on_doubts, hookd);
	hookd->http = jaco_http_new(&daemon->loop);
	jaco_timer_init(&daemon->loop, &hookd->wake, hookd_on_wake, hookd);
	notify_open(hookd);
	traces_open(&hookd->traces, daemon, hookd->http);
	meter_open(&hookd->meter, daemon, hookd->http);
	journal_open(&hookd->journal, daemon, &hookd->doubts, &hookd->survey);
	load_record_open(&hookd->recorder, daemon);
	LIST_INIT(&hookd->queries);
	login_open(&hookd->login, daemon);
	hookd_set_status(hookd);
	return 0;
}

void hookd_reloaded(void *self)
{
	struct hookd *hookd = self;

	notify_close(hookd);
	notify_open(hookd);
	traces_reload(&hookd->traces);
	meter_reload(&hookd->meter);
	jaco_view_poke(&hookd->daemon->view);
	hookd_set_status(hookd);
}

void hookd_cleanup(struct hookd *hookd)
{
	if (!hookd->daemon)
		return;
	jaco_doubts_fini(&hookd->doubts);
	jaco_client_cancel(hookd->asking);
	notify_close(hookd);
	jaco_buf_fini(&hookd->shared);
	traces_close(&hookd->traces);
	meter_close(&hookd->meter);
	journal_close(&hookd->journal);
	survey_fini(&hookd->survey);
	jaco_shown_fini(&hookd->releases);
	load_record_close(&hookd->recorder);
	load_query_end_all(&hookd->queries);
	login_close(&hookd->login);
	jaco_life_settle(&hookd->daemon->loop);
	jaco_http_free(hookd->http);
	jaco_timer_fini(&hookd->wake);
	hookd->daemon = NULL;
}

static size_t hookd_count_queued(const struct hookd *hookd)
{
	size_t n = 0;

	for (size_t i = 0; i < hookd->n_hooks; i++)
		n += hookd->hooks[i].n_queued;
	return n;
}

void hookd_metrics(void *self, struct jaco_buf *out)
{
	const struct hookd *hookd = self;

	jaco_metrics_value(out, "jaco_hookd_told_total", "counter", "Events delivered to hooks.",
			   (double)hookd->n_sent);
	jaco_metrics_value(out, "jaco_hookd_failures_total", "counter",
			   "Calls of a hook that failed.", (double)hookd->n_failures);
	jaco_metrics_value(out, "jaco_hookd_waiting", "gauge",
			   "Events that hooks have not received yet.",
			   (double)hookd_count_queued(hookd));
	traces_metrics(&hookd->traces, out);
}

void hookd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	const struct hookd *hookd = self;
	const char *caller = hookd_list_callers(hookd, arena);
	struct wire_pair *pairs = jaco_arena_alloc_n(arena, 3, sizeof(*pairs));

	pairs[0] = (struct wire_pair){"hooks", jaco_arena_printf(arena, "%zu", hookd->n_hooks)};
	pairs[1] = (struct wire_pair){"caller", caller ? caller : "-"};
	pairs[2] = (struct wire_pair){"waiting",
				      jaco_arena_printf(arena, "%zu", hookd_count_queued(hookd))};
	status->facts = (struct wire_dict){pairs, 3};
}
