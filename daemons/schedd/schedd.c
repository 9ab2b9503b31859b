/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/schedd.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <sysexits.h>

#include "daemons/schedd/commit.h"
#include "daemons/schedd/data/expected.h"
#include "daemons/schedd/data/standby.h"
#include "daemons/schedd/fill.h"
#include "daemons/schedd/forecast/forecast.h"
#include "daemons/schedd/release/remembered.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/standby.h"

#define TXN_DEADLINE_MS      5000
#define RETRY_MS             50
#define FAILED_RETRY_MS      1000
#define RESUBSCRIBE_MS       500
#define ROLLBACK_HOLD_MS     5000
#define ROLLBACK_DEADLINE_MS 10000

#include "libjaco/wire/pass_methods.h"
#define METHOD(d, m, n, in, out, r, f) JACO_THUNK(struct schedd, d, m, in)
#include "libjaco/wire/def/schedd.def"
#undef METHOD
#define METHOD(d, m, n, in, out, r, f) JACO_ROW(d, m)
const struct jaco_service_row schedd_methods[] = {
#include "libjaco/wire/def/schedd.def"
	{NULL, NULL}};
#include "libjaco/wire/pass_end.h"

static void say_status(struct schedd *schedd)
{
	struct jaco_daemon *daemon = schedd->daemon;

	if (!daemon->view.is_live)
		jaco_daemon_set_status(daemon, "waiting", "waiting for raftd");
	else if (!schedd->is_leader)
		jaco_daemon_set_status(daemon, "ready", "another node is the leader");
	else
		jaco_daemon_set_status(daemon, "ready", "leading: %zu replicas, %zu pending",
				       jaco_view_lower(&daemon->view, "/replica0") -
					       jaco_view_lower(&daemon->view, "/replica/"),
				       schedd->n_pending);
}

/* --- following the leader --- */

static void on_leadership(void *ctx, const void *event)
{
	const struct wire_leadership *leadership = event;
	struct schedd *schedd = ctx;

	if (schedd->is_leader != leadership->is_leader)
		jaco_log_notice(leadership->is_leader ? "scheduling started" : "scheduling stopped",
				KV_INT(term, leadership->term));
	schedd->is_leader = leadership->is_leader;
	say_status(schedd);
	if (schedd->is_leader)
		jaco_view_poke(&schedd->daemon->view);
}

static void on_leadership_lost(void *ctx, const void *out, const struct jaco_err *err)
{
	struct schedd *schedd = ctx;

	schedd->leader = NULL;
	schedd->is_leader = false;
	say_status(schedd);
	jaco_timer_arm(&schedd->resubscribe, RESUBSCRIBE_MS);
}

static void follow(struct schedd *schedd)
{
	struct wire_nothing nothing = {.has = 0};

	if (!schedd->leader)
		schedd->leader =
			jaco_client_stream(&schedd->daemon->raftd, &wire_raftd_leader_watch,
					   &nothing, on_leadership, on_leadership_lost, schedd);
}

static void on_resubscribe(struct jaco_timer *timer, void *ctx)
{
	follow(ctx);
}

int schedd_follow_leader(struct schedd *schedd, struct jaco_err *err)
{
	follow(schedd);
	return 0;
}

/* --- after the commit --- */

static void on_audited(void *ctx, const void *out, const struct jaco_err *err)
{
	if (err && err->code != JACO_OK)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot write audit event", err);
}

/* The first audit rode along with the transaction. */
static void write_audits(struct schedd *schedd)
{
	bool is_first = true;

	for (size_t i = 0; i < schedd->n_done; i++) {
		const struct plan_op *op = &schedd->plan.ops[i];
		struct wire_txn txn = {.has = 0};
		struct wire_audit audit;

		if (op->what != PLAN_AUDIT)
			continue;
		if (!is_first) {
			audit = commit_audit(op, &schedd->arena);
			txn.audit = &audit;
			(void)jaco_client_call(&schedd->daemon->raftd, &wire_raftd_kv_txn, &txn,
					       TXN_DEADLINE_MS, on_audited, NULL);
		}
		is_first = false;
	}
}

/* Will raftd say the same again?  A deployment that moved on is seen by the next plan. */
static bool is_final(enum jaco_code code)
{
	int status = jaco_code_exit(code);

	return code != JACO_CONFLICT && code != JACO_INTERNAL && code != JACO_TIMEOUT &&
	       status != EX_TEMPFAIL && status != EX_UNAVAILABLE;
}

static void on_rolled_back(void *ctx, const void *out, const struct jaco_err *err)
{
	struct schedd *schedd = ctx;

	schedd->rollback = NULL;
	if (out)
		return;
	JACO_LOG_FAILURE(JACO_LOG_ERR, "rollback refused", err);
	if (!is_final(err->code))
		return;
	schedd->rollback_refused = schedd->rollback_asked;
	jaco_str_copy(schedd->rollback_refused.why, sizeof(schedd->rollback_refused.why),
		      err->text);
	jaco_timer_arm(&schedd->retry, 0);
}

static void ask_rollback(struct schedd *schedd)
{
	struct jaco_time now = jaco_loop_now(&schedd->daemon->loop);

	if (schedd->rollback || jaco_time_before(now, schedd->rollback_hold))
		return;
	for (size_t i = 0; i < schedd->plan.n; i++) {
		const struct plan_op *op = &schedd->plan.ops[i];
		struct wire_rollback req = {.deployment = op->rollout.deployment};

		if (op->what != PLAN_ROLLBACK)
			continue;
		JACO_SET(&req, rollback, to, op->rollout.from_revision);
		JACO_SET(&req, rollback, undoes, op->rollout.revision);
		jaco_log_warning("rolling back", KV_STR(deployment, op->rollout.deployment),
				 KV_STR(service, op->rollout.service),
				 KV_STR(reason, op->rollout.message));
		schedd->rollback_hold = jaco_time_add_ms(now, ROLLBACK_HOLD_MS);
		schedd->rollback_asked = (struct world_refusal){.revision = op->rollout.revision};
		jaco_str_copy(schedd->rollback_asked.deployment,
			      sizeof(schedd->rollback_asked.deployment), op->rollout.deployment);
		schedd->rollback = jaco_client_call(&schedd->daemon->raftd,
						    &wire_raftd_deploy_rollback, &req,
						    ROLLBACK_DEADLINE_MS, on_rolled_back, schedd);
		return;
	}
}

static void on_forgotten(void *ctx, const void *out, const struct jaco_err *err)
{
	struct schedd *schedd = ctx;

	schedd->deletion = NULL;
	if (!out && err->code != JACO_CONFLICT) /* applied again */
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove a deleted deployment", err);
	jaco_timer_arm(&schedd->retry, out ? 0 : FAILED_RETRY_MS);
}

/* One after the other: the next plan has the others again. */
static void ask_deletion(struct schedd *schedd)
{
	for (size_t i = 0; i < schedd->plan.n && !schedd->deletion; i++) {
		struct wire_delete req = {.deployment = schedd->plan.ops[i].forgotten};

		if (schedd->plan.ops[i].what == PLAN_FORGET)
			schedd->deletion = jaco_client_call(
				&schedd->daemon->raftd, &wire_raftd_deploy_delete, &req,
				TXN_DEADLINE_MS, on_forgotten, schedd);
	}
}

static void on_switched(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_changed *changed = out;
	struct schedd *schedd = ctx;

	schedd->switching = NULL;
	if (changed)
		jaco_view_await(&schedd->daemon->view, changed->revision);
	else
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot switch to new volumes", err);
	jaco_timer_arm(&schedd->retry, changed ? 0 : FAILED_RETRY_MS);
}

static void ask_switch(struct schedd *schedd)
{
	for (size_t i = 0; i < schedd->plan.n && !schedd->switching; i++) {
		const struct plan_op *op = &schedd->plan.ops[i];

		if (op->what == PLAN_SWITCH)
			schedd->switching = jaco_client_call(
				&schedd->daemon->raftd, &wire_raftd_operation_switch,
				&(struct wire_operation_ref){.deployment = op->operation.deployment,
							     .id = op->operation.id},
				TXN_DEADLINE_MS, on_switched, schedd);
	}
}

static void ask_raftd(struct schedd *schedd)
{
	ask_rollback(schedd);
	ask_deletion(schedd);
	ask_switch(schedd);
}

static void on_committed(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_txn_result *result = out;
	struct schedd *schedd = ctx;

	CHAOS(schedd_committed);
	schedd->txn = NULL;
	if (!result) {
		schedd->n_failures++;
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot write plan", err);
		jaco_timer_arm(&schedd->retry, FAILED_RETRY_MS);
	} else if (!result->succeeded) {
		schedd->n_conflicts++;
		jaco_log_debug("the state changed during planning",
			       KV_STR(key, result->failed_key));
		jaco_timer_arm(&schedd->retry, RETRY_MS);
	} else {
		jaco_view_await(&schedd->daemon->view, result->revision);
		schedd->n_ops += schedd->n_done;
		if (schedd->world.refusal.revision) /* is written in the rollout */
			schedd->rollback_refused.revision = 0;
		write_audits(schedd);
		ask_raftd(schedd);
		if (!jaco_view_is_behind(&schedd->daemon->view))
			jaco_timer_arm(&schedd->retry, 0);
	}
}

/* --- one pass --- */

static int64_t schedd_read_clock(struct schedd *schedd)
{
	int64_t now_ms = jaco_time_wall_ms();
	bool is_first = !schedd->clock.steady_ms;
	int64_t step_ms = clock_observe(&schedd->clock, now_ms, jaco_time_now_ms());

	if (step_ms)
		jaco_log_notice("the clock was stepped", KV_INT(ms, step_ms));
	schedd->is_clock_new |= is_first || step_ms;
	return now_ms;
}

static void schedd_fill_world(struct schedd *schedd, struct world *world, struct jaco_arena *arena)
{
	struct jaco_daemon *daemon = schedd->daemon;

	fill_world(world, &daemon->view, daemon->host, schedd_read_clock(schedd),
		   daemon->config.reschedule_after, arena);
	clock_correct_world(&schedd->clock, world);
}

static void make_plan(struct schedd *schedd)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct jaco_time before = jaco_time_now();
	struct focus_input in = {.self = daemon->host,
				 .now_ms = schedd_read_clock(schedd),
				 .reschedule_after_ms = daemon->config.reschedule_after,
				 .clock = &schedd->clock,
				 .refusal = schedd->rollback_refused};

	in.is_clock_new = schedd->is_clock_new;
	schedd->is_clock_new = false;
	jaco_arena_reset(&schedd->arena);
	schedd->planned = focus_plan(&schedd->focus, &daemon->view, &in, &schedd->world,
				     &schedd->plan, &schedd->arena);
	jaco_histogram_add(&schedd->plan_us,
			   (uint64_t)(jaco_time_now().ns - before.ns) / 1000);
	if (schedd->planned != &daemon->view)
		return;
	schedd->n_pending = 0;
	for (size_t i = 0; i < schedd->world.n_replicas; i++)
		schedd->n_pending += schedd->world.replicas[i].phase == WORLD_PENDING;
}

static void log_plan(const struct schedd *schedd)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	char *save = NULL;

	if (!jaco_log_enabled(JACO_LOG_DEBUG))
		return;
	plan_render(&schedd->plan, &buf);
	for (char *line = strtok_r(buf.data, "\n", &save); line; line = strtok_r(NULL, "\n", &save))
		jaco_log_debug("plan", KV_STR(reason, line));
}

static void set_wake(struct schedd *schedd)
{
	if (schedd->plan.next_ms == INT64_MAX)
		jaco_timer_disarm(&schedd->wake);
	else
		jaco_timer_arm(&schedd->wake,
			       JACO_MAX(schedd->plan.next_ms - jaco_time_wall_ms(), 1));
}

static void schedd_on_promoted(void *ctx, const void *out, const struct jaco_err *err)
{
	struct schedd *schedd = ctx;

	schedd->promoting = NULL;
	if (!out)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot promote a standby", err);
}

/* Promotions take turns, so that one which raftd keeps refusing does not block the others. */
static bool schedd_plan_standbys(struct schedd *schedd, struct wire_txn *out)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct standby_plan plan;
	bool has_changes =
		standby_plan(&plan, &daemon->view, schedd->planned, &schedd->world, &schedd->arena);

	if (plan.n_promotions > 0) {
		plan.next_ms = JACO_MIN(plan.next_ms, schedd->world.now_ms + FAILED_RETRY_MS);
		if (!schedd->promoting)
			schedd->promoting = jaco_client_call(
				&daemon->raftd, &wire_raftd_operation_submit,
				&plan.promotions[schedd->n_promotions++ % plan.n_promotions],
				TXN_DEADLINE_MS, schedd_on_promoted, schedd);
	}
	schedd->focus.full_ms = JACO_MIN(schedd->focus.full_ms, plan.next_ms);
	schedd->plan.next_ms = JACO_MIN(schedd->plan.next_ms, plan.next_ms);
	set_wake(schedd);
	*out = plan.txn;
	return has_changes;
}

/* Write the records of standbys, expected data and remembered addresses in place of the plan, which
 * the next pass makes again. */
static bool schedd_record_data(struct schedd *schedd)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct wire_txn txn;

	if (!schedd_plan_standbys(schedd, &txn) &&
	    !expected_build(&txn, schedd->planned, &schedd->arena) &&
	    !remembered_build(&txn, schedd->planned, schedd->world.now_ms, &schedd->arena))
		return false;
	focus_keep(&schedd->focus, schedd->planned);
	schedd->plan.n = schedd->n_done = 0;
	schedd->world.refusal.revision = 0; /* not written by this transaction */
	schedd->txn = jaco_client_call(&daemon->raftd, &wire_raftd_kv_txn, &txn, TXN_DEADLINE_MS,
				       on_committed, schedd);
	return true;
}

static void pass(struct schedd *schedd)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct wire_txn txn;

	say_status(schedd);
	if (!schedd->is_leader)
		schedd->clock = (struct clock){.steady_ms = 0};
	if (!schedd->is_leader || !daemon->view.is_live || schedd->txn ||
	    jaco_view_is_behind(&daemon->view))
		return;
	make_plan(schedd);
	say_status(schedd);
	if (schedd_record_data(schedd) || schedd->plan.n == 0)
		return;
	log_plan(schedd);
	if (!commit_build(&txn, &schedd->n_done, &schedd->plan, &schedd->world, &daemon->view,
			  &schedd->arena)) {
		ask_raftd(schedd);
		return;
	}
	commit_keep(&schedd->plan, &schedd->arena);
	schedd->txn = jaco_client_call(&daemon->raftd, &wire_raftd_kv_txn, &txn, TXN_DEADLINE_MS,
				       on_committed, schedd);
}

void schedd_sift(struct jaco_view *view, const struct jaco_view_entry *before,
		 const struct jaco_view_entry *after)
{
	focus_sift(&((struct schedd *)view->ctx)->focus, view, before, after);
}

void schedd_on_view(struct jaco_view *view, void *ctx)
{
	pass(ctx);
}

static void on_timer(struct jaco_timer *timer, void *ctx)
{
	pass(ctx);
}

/* --- methods --- */

/* What would be written now, on any node: the plan is a function of the view. */
int schedd_on_plan(struct schedd *schedd, struct jaco_call *call, const struct wire_nothing *req,
		   struct jaco_err *err)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct wire_plan_text answer = {.is_leader = schedd->is_leader,
					.revision = daemon->view.revision};
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_BOUND(500000);
	struct world world;
	struct plan plan;

	if (!daemon->view.is_loaded)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "the state has not been received from raftd yet");
	schedd_fill_world(schedd, &world, call->arena);
	plan_make(&plan, &world, call->arena);
	plan_render(&plan, &buf);
	answer.text = jaco_buf_str(&buf);
	jaco_call_reply(call, schedd_plan, &answer);
	return 0;
}

int schedd_on_without(struct schedd *schedd, struct jaco_call *call,
		      const struct wire_without_query *req, struct jaco_err *err)
{
	struct jaco_daemon *daemon = schedd->daemon;
	struct forecast_input in = {&daemon->view, daemon->host, schedd_read_clock(schedd),
				    daemon->config.reschedule_after};
	struct wire_without_answer answer;

	if (!daemon->view.is_loaded)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "the state has not been received from raftd yet");
	if (!jaco_keys_find_node(&daemon->view, req->host))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "there is no node %s", req->host);
	answer = forecast_answer(&in, req, call->arena);
	jaco_call_reply(call, schedd_without, &answer);
	return 0;
}

int schedd_open(struct schedd *schedd, struct jaco_daemon *daemon, struct jaco_err *err)
{
	schedd->daemon = daemon;
	schedd->arena = JACO_ARENA_INIT;
	jaco_timer_init(&daemon->loop, &schedd->wake, on_timer, schedd);
	jaco_timer_init(&daemon->loop, &schedd->retry, on_timer, schedd);
	jaco_timer_init(&daemon->loop, &schedd->resubscribe, on_resubscribe, schedd);
	say_status(schedd);
	return 0;
}

void schedd_cleanup(struct schedd *schedd)
{
	if (!schedd->daemon)
		return;
	jaco_client_cancel(schedd->leader);
	jaco_client_cancel(schedd->txn);
	jaco_client_cancel(schedd->rollback);
	jaco_client_cancel(schedd->deletion);
	jaco_client_cancel(schedd->switching);
	jaco_client_cancel(schedd->promoting);
	jaco_timer_fini(&schedd->wake);
	jaco_timer_fini(&schedd->retry);
	jaco_timer_fini(&schedd->resubscribe);
	focus_fini(&schedd->focus);
	jaco_arena_fini(&schedd->arena);
	*schedd = SCHEDD_INIT;
}

/* Every node has this metric, so it outlives any of them. */
static void render_backups(const struct schedd *schedd, struct jaco_buf *out)
{
	static const char name[] = "jaco_schedd_backup_age_seconds";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n;
	const struct wire_backup_row *rows =
		jaco_report_backups(&schedd->daemon->view, NULL, &arena, &n);

	if (n > 0)
		jaco_metrics_family(out, name, "gauge", "Time since the last complete backup.");
	for (size_t i = 0; i < n; i++) {
		int64_t now_ms = jaco_time_wall_ms(), age_ms = now_ms - (int64_t)rows[i].complete;

		if (age_ms < 0) /* a negative age would silence alerts */
			age_ms = now_ms -
				 clock_correct(&schedd->clock, (int64_t)rows[i].complete, now_ms);
		jaco_metrics_sample(out, name,
				    jaco_arena_printf(&arena, "backup=\"%s\"", rows[i].part),
				    rows[i].complete ? (double)age_ms / 1000 : INFINITY);
	}
}

static void schedd_render_standbys(const struct schedd *schedd, struct jaco_buf *out)
{
	static const char name[] = "jaco_schedd_standby_lag_seconds";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n;
	const struct wire_standby_row *rows =
		jaco_standby_rows(&schedd->daemon->view, NULL, &arena, &n);

	if (n > 0)
		jaco_metrics_family(out, name, "gauge", "Age of the data of a standby.");
	for (size_t i = 0; i < n; i++) {
		int64_t age_ms = JACO_MAX(jaco_time_wall_ms() - (int64_t)rows[i].copied, 0);
		bool is_live = jaco_str_eq(rows[i].state, "synchronous") ||
			       jaco_str_eq(rows[i].state, "current");

		jaco_metrics_sample(out, name,
				    jaco_arena_printf(&arena, "deployment=\"%s\",service=\"%s\"",
						      rows[i].deployment, rows[i].service),
				    rows[i].copied ? (double)age_ms / 1000
				    : is_live      ? 0
						   : INFINITY);
	}
}

void schedd_metrics(void *self, struct jaco_buf *out)
{
	const struct schedd *schedd = self;

	jaco_histogram_render(out, "jaco_schedd_plan_seconds", "Time taken to compute a plan.",
			      &schedd->plan_us);
	jaco_metrics_value(out, "jaco_schedd_leader", "gauge", "1 on the node that schedules.",
			   schedd->is_leader);
	jaco_metrics_value(out, "jaco_schedd_full_plans_total", "counter",
			   "Plans for all deployments.", (double)schedd->focus.n_full);
	jaco_metrics_value(out, "jaco_schedd_planned_services_total", "counter",
			   "Services in all plans.", (double)schedd->focus.n_services);
	jaco_metrics_value(out, "jaco_schedd_operations_total", "counter",
			   "Operations written to the store.", (double)schedd->n_ops);
	jaco_metrics_value(out, "jaco_schedd_conflicts_total", "counter",
			   "Plans discarded because the state had changed.",
			   (double)schedd->n_conflicts);
	jaco_metrics_value(out, "jaco_schedd_failures_total", "counter",
			   "Plans that could not be written.", (double)schedd->n_failures);
	jaco_metrics_value(out, "jaco_schedd_pending_replicas", "gauge", "Replicas without a node.",
			   (double)schedd->n_pending);
	render_backups(schedd, out);
	schedd_render_standbys(schedd, out);
}

void schedd_facts(void *self, struct jaco_arena *arena, struct wire_daemon_status *status)
{
	const struct schedd *schedd = self;

	wire_dict_add(&status->facts, "leader", schedd->is_leader ? "yes" : "no", arena);
	wire_dict_add(&status->facts, "pending", jaco_arena_printf(arena, "%zu", schedd->n_pending),
		      arena);
	wire_dict_add(&status->facts, "operations",
		      jaco_arena_printf(arena, "%" PRIu64, schedd->n_ops), arena);
}
