/* SPDX-License-Identifier: Apache-2.0
 *
 * run.c - applies container observations to slots: the start of a run, its end, and the charge to
 * the restart budget for an unexpected exit. */
#include "daemons/runtimed/slot/run.h"

#include <string.h>

#include "daemons/runtimed/decide/ending.h"
#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/cgroup.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "daemons/runtimed/slot/hooks.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/port_watch.h"
#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/stopped.h"
#include "daemons/runtimed/slot/stray.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/kept_files.h"

#define STARTS_MAX 8   /* concurrent */
#define LINES      300 /* log lines read after an exit; a stack trace may follow the error */

/* Delay before restarting a container that was stopped externally. */
#define EXTERNAL_STOP_MS 1000

/* Delay between a failed inspection and the pass that schedules a new listing. */
#define LIST_MS 100

static bool slot_is_start_step(enum plan_step step)
{
	return step == PLAN_CREATE || step == PLAN_START;
}

bool slot_may_begin_start(const struct runtimed *rt)
{
	return rt->parts.slot->n_starting < STARTS_MAX;
}

bool slot_step_begins(struct slot *slot, enum plan_step step)
{
	if (slot_is_start_step(step)) {
		slot->is_queued = !slot_may_begin_start(slot->rt);
		if (slot->is_queued)
			return false;
		slot->rt->parts.slot->n_starting++;
	}
	slot->busy = step;
	if (step == PLAN_START || step == PLAN_RESTART)
		cgroup_reset(slot);
	return true;
}

void slot_step_over(struct slot *slot)
{
	if (slot_is_start_step(slot->busy))
		slot->rt->parts.slot->n_starting--;
	slot->busy = PLAN_NOTHING;
}

static void slot_cancel_all(struct slot *slot)
{
	probe_cancel(slot);
	hooks_cancel(slot);
	diagnose_end(slot);
	stray_end(slot);
	port_watch_end(slot);
	if (slot->end_outside)
		slot->end_outside(slot);
	if (slot->watcher)
		slot->watcher->end(slot);
	engine_cancel(slot->call);
	engine_cancel(slot->inspect);
	engine_cancel(slot->output_call);
	jaco_client_cancel(slot->rpc);
	jaco_client_cancel(slot->fence.call);
	jaco_client_cancel(slot->fence.probe);
	slot->fence.call = slot->fence.probe = NULL;
	slot->call = slot->inspect = slot->output_call = NULL;
	slot->rpc = NULL;
}

/* Cancel again: code that still held the slot may have started new operations. */
static void on_slot_over(struct jaco_life *life)
{
	struct slot *slot = JACO_CONTAINER_OF(life, struct slot, life);

	slot_cancel_all(slot);
	jaco_buf_fini(&slot->last_log);
	jaco_buf_fini(&slot->request);
	jaco_free(slot);
}

static void slot_on_timer(struct jaco_timer *timer, void *ctx)
{
	slot_poke(ctx);
}

static void slot_link(struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	struct slot *last = slot_first(rt, slot->id);

	while (last && last->sibling)
		last = last->sibling;
	if (last)
		last->sibling = slot;
	else
		jaco_strmap_put(&rt->parts.slot->by_id, slot->id, slot);
	TAILQ_INSERT_TAIL(&rt->slots, slot, entry);
	rt->n_slots++;
}

static void slot_unlink(struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	struct slot *first = jaco_strmap_remove(&rt->parts.slot->by_id, slot->id), **at = &first;

	while (*at != slot)
		at = &(*at)->sibling;
	*at = slot->sibling;
	if (first)
		jaco_strmap_put(&rt->parts.slot->by_id, first->id, first);
	if (slot->is_awake)
		TAILQ_REMOVE(&rt->awake, slot, awake);
	slot->is_awake = false;
	TAILQ_REMOVE(&rt->slots, slot, entry);
	rt->n_slots--;
}

struct slot *slot_new(struct runtimed *rt, const char *id, uint32_t generation)
{
	struct slot *slot = jaco_alloc(sizeof(*slot));
	const struct memory_item *item = memory_find(rt, id, generation);

	jaco_life_begin(&slot->life, rt->loop, on_slot_over);
	jaco_life_timer(&slot->life, &slot->timer, slot_on_timer, slot);
	jaco_life_timer(&slot->life, &slot->probe_timer, probe_on_due, slot);
	slot->rt = rt;
	slot->generation = generation;
	slot->intent = PLAN_REMOVE; /* until a record says otherwise */
	slot->r.reason.code = "";
	slot->answered = MEMORY_UNKNOWN;
	jaco_str_copy(slot->id, sizeof(slot->id), id);
	if (item) {
		slot->answered = item->answered;
		slot->logged_ns = item->logged_ns;
		slot->r.restarts = item->restarts;
		slot->r.restart.count = item->backoff_count;
		slot->r.is_exhausted = item->is_exhausted;
		if (!rt->was_engine_up) /* else the engine's own report is newer */
			(void)jaco_str_copy(slot->group, sizeof(slot->group), item->group);
	}
	slot_link(slot);
	slot_wake(slot);
	return slot;
}

void slot_end(struct slot *slot)
{
	if (jaco_life_is_over(&slot->life))
		return;
	slot_cancel_all(slot);
	slot_step_over(slot);
	memory_detach(slot);
	slot_unlink(slot);
	jaco_life_end(&slot->life);
}

/* What a previous runtimed saved about the current or last run of @c; NULL: nothing. */
static const struct memory_item *run_find_saved(const struct slot *slot,
						const struct engine_container *c)
{
	const struct memory_item *item = memory_find(slot->rt, slot->id, slot->generation);

	return item && item->started_ms == c->started_ms && jaco_str_eq(item->container, c->id)
		       ? item
		       : NULL;
}

void slot_on_engine_lost(struct slot *slot)
{
	if (slot->is_watched)
		slot->has_lost_engine = !slot->is_exit_counted || slot->killed_ms;
	slot->is_watched = false;
	if (!slot->has_ended || runtimed_now(slot->rt) - slot->ended_ms > ENGINE_END_MS)
		return;
	slot->has_ended = false;
	memory_note(slot);
}

void slot_was_killed(struct slot *slot)
{
	slot->killed_ms = slot->rt->killed_ms = runtimed_now(slot->rt);
	if (!slot->has_ended)
		return;
	slot->has_ended = false;
	slot->is_cut_short = slot->service && slot->service->job;
	memory_note(slot);
	slot_poke(slot);
}

static void run_begin(struct slot *slot, const struct engine_container *c, bool is_adopted)
{
	const struct memory_item *known = is_adopted ? run_find_saved(slot, c) : NULL;
	struct runtimed *rt = slot->rt;

	probe_cancel(slot);
	hooks_cancel(slot);
	slot->has_health_begun = false; /* reconcile() begins health once the rule is known */
	slot->is_bad_counted = slot->is_exit_expected = slot->is_exit_counted = false;
	slot->has_ended = slot->is_cut_short = slot->has_lost_engine = false;
	slot->has_stop = false;
	slot->killed_ms = slot->load.ms = 0;
	slot->r.health = (struct health){
		.verdict = known && known->is_good ? HEALTH_GOOD : HEALTH_UNKNOWN};
	slot->up_since_ms = runtimed_now(rt);
}

/* Count a failure against the restart budget; the plan waits for the backoff. */
static void run_count_failure(struct slot *slot, int64_t ran_ms)
{
	int64_t now = runtimed_now(slot->rt);

	(void)backoff_forgive(&slot->r.restart, now - ran_ms, now);
	budget_spend(slot);
}

/* A job that completed before runtimed restarted is not run again; one stopped by a reboot is. */
static struct ending_run run_describe_exit(const struct slot *slot,
					   const struct engine_container *c)
{
	const struct memory_item *known = run_find_saved(slot, c);
	bool is_since_boot = c->finished_ms >= jaco_time_boot_ms();
	/* An engine that was down reports exits late. */
	int64_t ended_ago_ms = JACO_MAX(jaco_time_wall_ms() - c->finished_ms, 0);

	return (struct ending_run){.service = slot->service,
				   .is_unwanted = slot->intent != PLAN_RUN,
				   .is_stopped = slot->is_exit_expected,
				   .is_watched = slot->is_watched,
				   .is_remembered = known && known->has_ended && is_since_boot,
				   .is_cut = known && known->is_cut_short,
				   .is_since_boot = is_since_boot,
				   .hides_kills = engine_info(slot->rt->engine)->is_podman,
				   .has_listened = slot->image_port.port,
				   .is_out_of_memory = c->oom_killed,
				   .exit_code = c->exit_code,
				   .killed_ms = slot->killed_ms,
				   .ended_ms = runtimed_now(slot->rt) - ended_ago_ms};
}

/* --- last output --- */

static void run_on_log_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct slot *slot = ctx;
	size_t prefix = demux_time_prefix(text);

	if (prefix > 0) {
		text += prefix + 1;
		n -= prefix + 1;
	}
	quote_take(slot->rt, slot->deployment, &slot->output, is_stderr, text, n);
}

static void run_on_log_end(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->output_call = NULL;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_DEBUG, "cannot read the last log lines", err,
				 KV_STR(replica, slot->id));
	slot_poke(slot);
}

static void run_fetch_last_lines(struct slot *slot)
{
	struct engine_logs_options options = {.tail = LINES,
					      .is_raw = slot->service && slot->service->tty};

	if (slot->output_call)
		return;
	slot->output = (struct last_output){.rank = 0};
	slot->output_call = engine_logs(slot->rt->engine, slot->c.id, &options, run_on_log_line,
					run_on_log_end, slot);
}

/* --- observations --- */

static void run_handle_exit(struct slot *slot, const struct engine_container *c)
{
	struct ending_run run;
	enum ending ending;
	int64_t ran_ms;

	if (slot->is_exit_counted || !c->is_inspected || !slot->is_read)
		return;
	run = run_describe_exit(slot, c);
	slot->is_exit_counted = true;
	slot->has_ended = ending_is_own(&run);
	slot->is_cut_short = ending_is_cut_short(&run);
	slot->ended_ms = runtimed_now(slot->rt);
	memory_note(slot);
	ending = ending_of(&run);
	slot->was_stopped_outside = ending == ENDING_EXTERNAL;
	if (ending == ENDING_EXTERNAL) {
		slot->r.restart.wait_ms = EXTERNAL_STOP_MS;
		slot->r.restart.next_ms = slot->ended_ms + EXTERNAL_STOP_MS;
	}
	if (ending != ENDING_FAILED)
		return;
	ran_ms = c->started_ms > 0 ? c->finished_ms - c->started_ms : 0;
	if (c->exit_code == 0 && ran_ms >= BUDGET_RECYCLE_MS)
		budget_recycle(slot);
	else
		run_count_failure(slot, ran_ms);
	run_fetch_last_lines(slot);
	jaco_log_warning("container exited", KV_STR(replica, slot->id), KV_STR(container, c->id),
			 KV_INT(status, c->exit_code), KV_INT(count, slot->r.restart.count));
}

static void run_end(struct slot *slot, const struct engine_container *c)
{
	probe_cancel(slot);
	slot->has_health_begun = false;
	slot->r.health.verdict = HEALTH_UNKNOWN;
	run_handle_exit(slot, c);
}

static bool run_has_ended(const struct engine_container *c)
{
	return !engine_container_is_up(c) && c->state != ENGINE_CREATED;
}

void slot_on_desired_known(struct slot *slot)
{
	slot->is_read = true;
	if (slot->has_container && run_has_ended(&slot->c))
		run_handle_exit(slot, &slot->c);
}

/* The slot's container was replaced or removed, so a pending reply would describe the wrong one. */
static void slot_cancel_inspect(struct slot *slot)
{
	engine_cancel(slot->inspect);
	slot->inspect = NULL;
	slot->inspect_again = false;
}

void slot_listed(struct slot *slot, const char *container_id)
{
	if (!jaco_str_eq(slot->c.id, container_id))
		slot_cancel_inspect(slot);
	slot->has_container = slot->is_made_here = false;
	slot->is_listed = true;
	slot_wake(slot);
	jaco_str_copy(slot->c.id, sizeof(slot->c.id), container_id);
}

void slot_on_engine_health(struct slot *slot, enum engine_health health, const char *output)
{
	bool is_excused = health == ENGINE_HEALTH_BAD && pressure_is_high();

	if (slot->fence.is_paused)
		return;
	if (slot->rule.kind == HEALTH_ENGINE && health == ENGINE_HEALTH_BAD &&
	    !slot->r.health.is_overruled)
		slot->r.health.is_late = slot->c.is_health_late;
	health_on_engine(&slot->r.health, &slot->rule, health, is_excused, output,
			 runtimed_now(slot->rt));
}

void slot_observe(struct slot *slot, const struct engine_container *c)
{
	bool was_up = slot->has_container && engine_container_is_up(&slot->c) &&
		      jaco_str_eq(slot->c.id, c->id);
	bool is_up = engine_container_is_up(c);
	bool is_other_run = was_up && c->is_inspected && slot->c.is_inspected &&
			    slot->c.started_ms != c->started_ms;
	bool is_adopted = !slot->is_made_here && !slot->has_container;

	if (is_up && (!was_up || is_other_run))
		run_begin(slot, c, is_adopted);
	if (is_up)
		slot->is_watched = true;
	if (run_has_ended(c) && is_adopted)
		stopped_recall(slot, c, run_find_saved(slot, c));
	if (run_has_ended(c))
		run_end(slot, c);
	slot->c = *c;
	slot->has_container = true;
	slot->is_listed = false;
	if (is_up && slot->has_health_begun)
		slot_on_engine_health(slot, c->health, c->health_output);
	slot_poke(slot);
}

void slot_lost(struct slot *slot)
{
	bool was_up = slot->has_container && engine_container_is_up(&slot->c);

	probe_cancel(slot);
	slot_cancel_inspect(slot);
	slot->has_container = slot->is_listed = slot->has_health_begun = slot->is_made_here = false;
	slot->is_misplaced = slot->has_stop = false;
	slot->c = (struct engine_container){.state = ENGINE_DEAD};
	if (was_up && slot->intent == PLAN_RUN && !slot->is_exit_expected)
		run_count_failure(slot, 0); /* removed externally: recreate it, with backoff */
	slot_poke(slot);
}

bool slot_is_retained(const struct engine_container *c)
{
	return c->state == ENGINE_EXITED && jaco_str_starts(c->name, JACO_KEPT_CONTAINER);
}

static void slot_on_inspected(void *ctx, const struct engine_container *c,
			      const struct jaco_err *err)
{
	struct slot *slot = ctx;
	bool again = slot->inspect_again;

	slot->inspect = NULL;
	slot->inspect_again = false;
	if (err) {
		JACO_LOG_FAILURE(JACO_LOG_DEBUG, "cannot inspect", err, KV_STR(replica, slot->id));
		slot->rt->needs_relisting = true;
		jaco_timer_arm_if_idle(&slot->rt->later, LIST_MS);
	} else if (c && !slot_is_retained(c)) {
		slot_observe(slot, c);
	} else {
		slot_lost(slot);
	}
	if (again && (slot->has_container || slot->is_listed))
		slot_inspect(slot);
}

void slot_inspect(struct slot *slot)
{
	if (slot->inspect) {
		slot->inspect_again = true;
		return;
	}
	slot->inspect =
		engine_container_inspect(slot->rt->engine, slot->c.id, slot_on_inspected, slot);
}

static void slot_end_all(struct runtimed *rt, const struct jaco_err *why)
{
	while (!TAILQ_EMPTY(&rt->slots))
		slot_end(TAILQ_FIRST(&rt->slots));
	jaco_strmap_fini(&rt->parts.slot->by_id);
}

const struct part slot_part = {.size = sizeof(struct slots), .stop = slot_end_all};
