/* SPDX-License-Identifier: Apache-2.0
 *
 * How one replica is replaced.  Which one is next, and what becomes
 * of the rollout when one fails, is decided in rollout.c.
 *
 *   start-first   SETTLED -> STARTING -> YIELDING -> MONITORING -> SETTLED
 *   stop-first    SETTLED -> PREPARING -> STOPPING -> GATING -> MONITORING -> SETTLED
 *   going         any -> LEAVING -> the record is dropped
 *
 * The gap of a stop-first replacement is that of a start: its image is pulled and its container
 * made while the old one serves.  Only one that moves to another node is not prepared.
 *
 * In MONITORING the next replica has its turn already.  But the last that is not on trial stays
 * until another one has stood it: a revision that dies after three seconds must not take all along.
 * Nor one that dies after minutes: what has settled goes back as well, as long as others are yet to
 * be replaced.
 *
 * A healthy replica that fails its requests (serving.c) neither ends its predecessor nor settles.
 * With traffic, the first and the last replica stay in STARTING until they have been compared.
 *
 * Unless verdict.h forbids it, a failed gate returns the replica to what it was: in STARTING and
 * PREPARING the old container never stopped, in the others its spec is started again as a new
 * generation; that of a single one only when the failed one has ended, in RETURNING.  It never
 * starts again on volumes that were replaced.  Where a replica stands is in its record, so a new
 * leader goes on with the same step; nothing here remembers anything.
 *
 * A step never follows from acknowledgements that were counted before its phase was committed:
 * a replica that changed in this pass is looked at again in the next. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/absence.h"
#include "daemons/schedd/place/data.h"
#include "daemons/schedd/place/rebalance.h"
#include "daemons/schedd/release/evidence.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

/* How long a replica that serves in no reachable table yet holds up its predecessor's drain. */
#define USE_WAIT_MS 10000

#define DRAIN_DEFAULT_MS 10000 /* of a service that is no longer known */

/* After its drain, until a container on a node that is not heard is no longer waited for. */
#define STOP_MAX_MS 60000

/* Is what drains idle everywhere, or its time over? */
bool replace_is_drained(const struct plan_pass *pass, const struct world_replica *replica)
{
	int64_t drain_ms = pass->service ? pass->service->drain_ms : DRAIN_DEFAULT_MS;

	return (replica->acks_missing == 0 && replica->in_flight == 0) ||
	       plan_is_due(pass->plan, pass->world, replica->since_ms + drain_ms);
}

/* Does another container of the service have to wait for the word of the node that has this one? */
static bool is_alone(const struct plan_pass *pass)
{
	return pass->service && pass->service->is_single && !pass->service->is_retired &&
	       !pass->is_ending;
}

/* What never gets healthy has failed when its budget is used up, and runs on: of a single that is
 * one too many, and what leaves is told to have stopped.  A run of a job is not asked for its
 * health. */
static bool is_over(const struct plan_pass *pass, const struct world_replica *replica,
		    const struct world_observed *observed, const struct world_shape *shape)
{
	if (observed->state == JACO_REPLICA_FAILED)
		return !(shape->fence_ms || is_alone(pass) || replica->phase == WORLD_LEAVING) ||
		       (pass->service && pass->service->job);
	return observed->state == JACO_REPLICA_STOPPED || observed->state == JACO_REPLICA_COMPLETED;
}

/* However long a database writes its last pages: its node tells when that is over. */
static bool has_stopped(const struct plan_pass *pass, const struct world_replica *replica,
			const struct world_shape *shape)
{
	const struct world_observed *observed =
		world_observed(pass->world, replica->id, shape->generation);
	const struct world_node *node = world_node(pass->world, shape->host);
	int64_t drain_ms = pass->service ? pass->service->drain_ms : DRAIN_DEFAULT_MS;

	if (observed && is_over(pass, replica, observed, shape))
		return true;
	if (shape->fence_ms && !(node && node->is_reachable))
		return replica_is_fenced_off(pass, replica, shape);
	if (node && !node->has_engine && replica_is_disarmed(pass, shape))
		return true;
	if (node && is_alone(pass))
		return false;
	if (!observed)
		return true;
	if (node && node->is_reachable && node->has_engine)
		return false;
	return plan_is_due(pass->plan, pass->world, replica->since_ms + drain_ms + STOP_MAX_MS);
}

/* Has the generation that is replaced stopped?  The next may use its volume and its ports only
 * then. */
static bool is_stopped_for_good(const struct plan_pass *pass, const struct world_replica *replica)
{
	return has_stopped(pass, replica,
			   replica->old.generation ? &replica->old : &replica->now);
}

bool replace_has_ended(const struct plan_pass *pass, const struct world_replica *replica)
{
	return (!replica->now.generation || has_stopped(pass, replica, &replica->now)) &&
	       (!replica->old.generation || has_stopped(pass, replica, &replica->old));
}

/* The spec of before, as a new generation where it was.  A number is left out, as if there had been
 * a later one: it tells that the next try has to wait. */
static void start_old_again(struct plan_pass *pass, size_t i, const char *why)
{
	struct world_replica *replica = &pass->work[i];

	replica->last_generation += 2;
	replica->now = replica->old;
	replica->now.generation = replica->last_generation - 1;
	replica->now.fence_ms = replica_fence_ms(pass);
	replica->now.fence_before_ms = 0;
	replica->is_done = pass->service->is_job && pass->migration.ran; /* it does not run twice */
	replica->old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_SETTLED, why);
}

static void return_to_old(struct plan_pass *pass, size_t i, const char *why)
{
	struct world_replica *replica = &pass->work[i];

	JACO_ASSERT(replica->phase == WORLD_STARTING || world_is_prepared(replica));
	replica->last_generation = JACO_MAX(replica->last_generation, replica->now.generation);
	replica->now = replica->old;
	replica->old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_SETTLED, why);
}

/* Is it replaced by the same, where it is? */
static bool is_restart(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->old.generation && pass_is_current(pass, &replica->old) &&
	       strcmp(replica->old.host, replica->now.host) == 0;
}

static struct pass_failure replace_add_work(const struct plan_pass *pass,
					    const struct world_replica *replica,
					    struct pass_failure reason)
{
	if (facts_may_write(pass, replica))
		reason.text = plan_text(
			pass->plan, jaco_arena_printf(pass->plan->arena,
						      "the new container may be changing data; %s",
						      reason.text));
	return reason;
}

/* Returns true if @action lets the new container continue as if nothing had happened. */
static bool replace_keep(struct plan_pass *pass, size_t i, enum verdict_action action,
			 struct pass_failure reason)
{
	struct world_replica *replica = &pass->work[i];

	switch (action) {
	case VERDICT_LOOK:
		return true;
	case VERDICT_WAIT:
		migration_note_slow(pass, replica);
		progress_pause(pass, replica->now.host, replace_add_work(pass, replica, reason),
			       true);
		return true;
	case VERDICT_KEEP_AND_PAUSE:
		progress_pause(pass, replica->now.host, replace_add_work(pass, replica, reason),
			       false);
		replica->fails = replica->now.generation;
		break;
	case VERDICT_SERVE_AND_PAUSE:
		progress_pause(pass, replica->now.host, reason, false);
		break;
	case VERDICT_GO_ON:
		pass->rollout.baseline.is_set = false;
		break;
	case VERDICT_RETURN:
	case VERDICT_RETURN_AND_PAUSE:
	case VERDICT_LEAVE_AND_PAUSE:
		return false;
	}
	replica->failure = NULL;
	plan_wake(pass->plan, pass->world->now_ms); /* for its next step */
	return true;
}

/* Rule 3 of rules/rollback.h.  Its node may not report a start before it goes down. */
static bool replace_has_converted(const struct plan_pass *pass, const struct world_replica *replica)
{
	uint64_t upgraded = pass->service->upgraded;

	return replica->old.revision < upgraded && replica->now.revision >= upgraded;
}

static void fail(struct plan_pass *pass, size_t i)
{
	const struct world_service *service = pass->service;
	struct world_replica *replica = &pass->work[i];
	/* A look that the decision asks for excuses failed requests until it ends. */
	struct pass_failure failure = facts_describe(pass, replica);
	enum verdict_action action = facts_decide(
		pass, replica, progress_is_active(pass) ? pass->rollout.from_revision : 0);
	struct pass_failure reason = facts_add_change(pass, facts_name_failure(pass, replica));
	const char *host = replica->now.host;
	bool was_restart = is_restart(pass, replica);
	bool is_old_up = replica->phase == WORLD_STARTING || replica->phase == WORLD_PREPARING;
	bool goes_on = progress_is_active(pass) && service->on_failure == JACO_ON_FAILURE_CONTINUE;
	bool is_kept = replica_keeps_release(pass, replica); /* no verdict on the new release */

	if (action == VERDICT_LOOK && !replica->failure && !facts_is_starting(pass, replica)) {
		replica->failure = plan_text(pass->plan, failure.text);
		replica->fault = failure.fault;
		pass->why[i] = "failed; the nodes look at the data";
	}
	if (replace_keep(pass, i, action, reason))
		return;
	if (!is_old_up &&
	    (goes_on || action == VERDICT_LEAVE_AND_PAUSE || !replica->old.generation ||
	     data_is_replaced(service, &replica->old) || replace_has_converted(pass, replica))) {
		replica->old = (struct world_shape){.host = ""};
		pass_enter(pass, i, WORLD_SETTLED, "failed, continuing");
	} else if (is_old_up) {
		return_to_old(pass, i, "health gate failed");
	} else if (service->is_single && !has_stopped(pass, replica, &replica->now)) {
		pass_enter(pass, i, WORLD_RETURNING, "health gate failed");
	} else {
		start_old_again(pass, i, "health gate failed");
	}
	if (!progress_is_active(pass) || is_kept)
		return;
	/* A restart that failed has not happened: who asks once more gets it. */
	if (was_restart && service->on_failure != JACO_ON_FAILURE_CONTINUE)
		replica->nonce--;
	progress_fail(pass, i, host, reason, action != VERDICT_RETURN);
}

/* Is every other replica that runs still on trial, or about to be? */
static bool is_last_proven(const struct plan_pass *pass, size_t self)
{
	bool is_any_watched = false;

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *other = &pass->work[i];

		if (i == self || pass->is_dropped[i])
			continue;
		if (other->phase == WORLD_SETTLED && replica_is_running(pass, other))
			return false;
		is_any_watched |=
			other->phase == WORLD_MONITORING ||
			(other->phase == WORLD_YIELDING && pass->service->monitor_ms > 0);
	}
	return is_any_watched;
}

/* Only its engine ends a container.  What must have ended before the next one starts serves on
 * until that answers, or the container has ended without it: taken out it would be missed for as
 * long. */
static bool must_serve_on(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->now.host);
	const struct world_observed *observed = world_seen(pass->world, replica);

	return pass->service->is_single && node && !node->has_engine &&
	       !(observed && observed->is_gone) && !is_stopped_for_good(pass, replica);
}

/* The old one ends, as soon as enough others run.  On a shared copy that was replaced, all end. */
static bool stop_old(struct plan_pass *pass, size_t i, const char *why)
{
	const struct world_replica *replica = &pass->work[i];
	bool is_urgent = pass->service->is_together &&
			 data_is_replaced(pass->service,
					  replica->old.generation ? &replica->old : &replica->now);

	if (must_serve_on(pass, replica) ||
	    (!is_urgent && (is_last_proven(pass, i) || hold_must_wait(pass, i))))
		return false;
	pass_enter(pass, i, WORLD_STOPPING, why);
	return true;
}

/* It may still have to go back: not to what an undo took away, though. */
static bool is_on_trial(const struct plan_pass *pass, const struct world_replica *replica)
{
	return progress_is_active(pass) && !pass->service->is_undo &&
	       !replica_is_outdated(pass, replica);
}

static void settle(struct plan_pass *pass, size_t i)
{
	if (!is_on_trial(pass, &pass->work[i]))
		pass->work[i].old = (struct world_shape){.host = ""};
	pass_enter(pass, i, WORLD_SETTLED, "replaced");
}

static void watch_or_settle(struct plan_pass *pass, size_t i, const char *why)
{
	if (progress_is_active(pass))
		pass->rollout.since_ms = pass->world->now_ms;
	if (pass->service->monitor_ms > 0)
		pass_enter(pass, i, WORLD_MONITORING, why);
	else
		settle(pass, i);
}

/* Another one has failed meanwhile: what is about to be taken back, or waits for a person, replaces
 * nobody else.  A replica that goes elsewhere since then has its own reason. */
static bool is_called_off(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_rollout *rollout = &pass->rollout;

	return pass->has_rollout && rollout->revision == pass->service->revision &&
	       rollout->n_failed > 0 &&
	       (rollout->state == JACO_ROLLOUT_ROLLED_BACK ||
		rollout->state == JACO_ROLLOUT_PAUSED) &&
	       replica->since_ms <= rollout->since_ms;
}

static void replace_call_off(struct plan_pass *pass, size_t i, const char *why)
{
	struct world_replica *replica = &pass->work[i];
	bool was_restart = is_restart(pass, replica);

	return_to_old(pass, i, why);
	if (was_restart)
		replica->nonce--;
}

/* Does the old container of @replica still exist, and has the new one no data of its own? */
static bool replace_can_repeat(const struct plan_pass *pass, const struct world_replica *replica)
{
	if (world_is_prepared(replica))
		return true;
	return replica->phase == WORLD_STARTING &&
	       (pass->service->has_standby ||
		!absence_has_data(pass->world, pass->service, replica)) &&
	       (!pass->service->is_job || !world_seen(pass->world, replica));
}

void replace_leave_down_nodes(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];
		const struct world_node *node =
			replica->old.generation ? world_node(pass->world, replica->now.host) : NULL;

		if (node && node->is_down && replace_can_repeat(pass, replica))
			replace_call_off(pass, i, "the new one's node is down");
	}
}

/* Both containers serve until the verdict, so a bad one only has to leave the ingress. */
static void replace_compare(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (serving_awaits_check(pass, replica) || drain_doubts_successor(pass, replica))
		return;
	if (serving_needs_old(pass, replica)) {
		if (!replica->is_compared)
			pass->why[i] = "healthy, compared with the old one";
		replica->is_compared = true;
	} else if (!is_last_proven(pass, i)) {
		serving_conclude(pass, replica);
		pass_enter(pass, i, WORLD_YIELDING, "healthy");
	}
}

/* Fails @pass->work[i] if it is bad. */
static enum verdict_finding replace_judge(struct plan_pass *pass, size_t i,
					  enum verdict_stage stage)
{
	enum verdict_finding finding = facts_judge(pass, &pass->work[i], stage);

	if (finding == VERDICT_BAD)
		fail(pass, i);
	return finding;
}

/* Was @replica prepared only for anonymous volumes, which its new container does not mount?  An
 * image may declare them, so only the node can tell. */
static bool replace_drops_volumes(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return seen && seen->keeps_none && !pass->service->is_stop_first &&
	       !pass->service->is_single;
}

/* The old one is let go when the new one beside it is healthy, or in PREPARING ready to start. */
static void advance_starting(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_node *node = world_node(pass->world, replica->now.host);

	if (!pass_is_current(pass, &replica->now) && pass_is_current(pass, &replica->old)) {
		return_to_old(pass, i, "the change was rolled back");
		replica->nonce = pass->service->nonce;
		return;
	}
	if (is_called_off(pass, replica)) {
		replace_call_off(pass, i, "another one failed");
		return;
	}
	if (withhold_spares_old(replica) && pass_is_stopped(pass) &&
	    replica->nonce != pass->service->nonce) {
		return_to_old(pass, i, "a restart keeps the release that serves");
		return;
	}
	if (replica_is_superseded(pass, replica) && node) {
		replica_place(pass, i, (size_t)(node - pass->world->nodes));
		pass_enter(pass, i, replica->phase, "superseded");
		return;
	}
	if (replace_judge(pass, i, VERDICT_START) != VERDICT_GOOD ||
	    replica->fails == replica->now.generation)
		return;
	if (replica->phase == WORLD_PREPARING) {
		if (replace_drops_volumes(pass, replica))
			pass_enter(pass, i, WORLD_STARTING, "it takes over no volume");
		else
			(void)stop_old(pass, i, "prepared");
		return;
	}
	if (replica->uses_missing && pass->world->now_ms < replica->since_ms + USE_WAIT_MS) {
		plan_wake(pass->plan, replica->since_ms + USE_WAIT_MS);
		return;
	}
	replace_compare(pass, i);
}

/* On trial since it is healthy, as its node says: the old one may have taken its time to go.  A
 * clock that differs never makes that longer, nor begin before the new one was placed. */
static int64_t trial_ends(const struct plan_pass *pass, const struct world_replica *replica,
			  const struct world_observed *observed)
{
	int64_t from = replica->since_ms;

	if (observed && observed->state == JACO_REPLICA_RUNNING && observed->since_ms > 0)
		from = JACO_MIN(from, JACO_MAX(observed->since_ms, replica->now.placed_ms));
	return from + evidence_monitor_ms(pass->service, observed);
}

static void advance_yielding(struct plan_pass *pass, size_t i)
{
	if (replace_judge(pass, i, VERDICT_WATCH) != VERDICT_BAD &&
	    replace_is_drained(pass, &pass->work[i]))
		watch_or_settle(pass, i, "old one drained");
}

static void advance_monitoring(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_observed *observed = world_seen(pass->world, replica);
	/* it may have got its first request only when the old one left */
	int64_t due = serving_awaits_requests(pass, replica)
			      ? replica->since_ms + pass->service->monitor_ms
			      : trial_ends(pass, replica, observed);

	if (replica_is_outdated(pass, replica) || /* something else is wanted by now */
	    (replace_judge(pass, i, VERDICT_WATCH) == VERDICT_GOOD &&
	     plan_is_due(pass->plan, pass->world, due)))
		settle(pass, i);
}

/* Others are yet to be replaced. */
static void advance_settled(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (replica->old.generation && is_on_trial(pass, replica))
		(void)replace_judge(pass, i, VERDICT_REST);
	else
		replica->failure = NULL;
}

/* The node that @replica would get if it left @from; that may be @from again, or PLACEMENT_NONE. */
static size_t replace_choose_node(struct plan_pass *pass, const struct world_replica *replica,
				  size_t from)
{
	struct placement_reasons reasons;
	size_t node;

	placement_remove(pass->placement, from);
	node = absence_find_return(pass->placement, replica);
	if (node == PLACEMENT_NONE)
		node = placement_choose(pass->placement, replica->index, &reasons);
	placement_add(pass->placement, from);
	return node;
}

/* A release may have ended what tied the replicas to one node, so it spreads those without data
 * over the nodes that have none.  Returns such a node, or @from. */
static size_t replace_find_unused(struct plan_pass *pass, const struct world_replica *replica,
				  size_t from)
{
	const struct placement_load *loads = pass->placement->loads;
	size_t node;

	if (pass->n_work < 2 || pass->service->is_undo || pass_is_current(pass, &replica->now) ||
	    !rebalance_may_move(pass->world, pass->service, replica))
		return from;
	node = replace_choose_node(pass, replica, from);
	return node != PLACEMENT_NONE && loads[node].n_of_service == 0 &&
			       loads[from].n_of_service > 1
		       ? node
		       : from;
}

/* Where a replacement goes: where it was, unless that node is to be left or shared, and another
 * takes it.  PLACEMENT_NONE: it has to wait. */
static size_t replace_find_target(struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->now.host);
	size_t from, target;
	const char *why;

	if (!node)
		return PLACEMENT_NONE;
	from = (size_t)(node - pass->world->nodes);
	target = drain_must_move(pass, replica, &why) ? replace_choose_node(pass, replica, from)
						      : replace_find_unused(pass, replica, from);
	if (target == from)
		return from;
	if (target == PLACEMENT_NONE) /* without its data it would begin with nothing */
		return data_is_gone_from(pass->placement, &replica->now) ? PLACEMENT_NONE : from;
	placement_remove(pass->placement, from);
	placement_add(pass->placement, target);
	return target;
}

static void replace_alone(struct plan_pass *pass, size_t i)
{
	struct world_shape old = content_keep(pass, &pass->work[i]);
	size_t target = replace_find_target(pass, &pass->work[i]);

	if (target == PLACEMENT_NONE)
		return;
	if (pass->service->is_job && !pass->work[i].is_done)
		old = (struct world_shape){.host = ""}; /* nothing to return to */
	replica_place(pass, i, target);
	pass->work[i].old = old;
	pass_enter(pass, i, WORLD_GATING, "stopped");
}

/* What was prepared has its turn, unless something else is wanted by now. */
static void replace_stopped(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_node *node = world_node(pass->world, replica->now.host);
	size_t target = node ? (size_t)(node - pass->world->nodes) : PLACEMENT_NONE;

	if (replica->old.generation == 0) {
		replace_alone(pass, i);
		return;
	}
	if (replica_is_superseded(pass, replica) && node) {
		if (data_is_gone_from(pass->placement, &replica->now))
			target = replace_find_target(pass, replica);
		if (target == PLACEMENT_NONE)
			return;
		replica_place(pass, i, target);
	}
	pass_enter(pass, i, WORLD_GATING, "stopped");
}

/* Something else is wanted before the new one was healthy.  On its node that waits for its end, and
 * a single also elsewhere. */
static void replace_gated(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (is_alone(pass) && data_is_gone_from(pass->placement, &replica->now) &&
	    !has_stopped(pass, replica, &replica->now)) {
		replica->old = (struct world_shape){.host = ""};
		pass_enter(pass, i, WORLD_STOPPING, "its data was moved");
		return;
	}
	replace_stopped(pass, i);
}

void replace_advance(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (replica->is_suspended)
		return;
	switch (replica->phase) {
	case WORLD_STARTING:
	case WORLD_PREPARING:
		if (!drain_awaits_successor(pass, replica))
			advance_starting(pass, i);
		else if (progress_is_active(pass) && !pass_is_current(pass, &replica->old))
			(void)replace_judge(pass, i, VERDICT_START); /* it may be a bad release */
		return;
	case WORLD_YIELDING:
		advance_yielding(pass, i);
		return;
	case WORLD_STOPPING:
		if (is_stopped_for_good(pass, replica))
			replace_stopped(pass, i);
		return;
	case WORLD_GATING:
		if (replica_is_superseded(pass, replica))
			replace_gated(pass, i);
		else if (replace_judge(pass, i, VERDICT_START) == VERDICT_GOOD)
			watch_or_settle(pass, i, "healthy");
		return;
	case WORLD_MONITORING:
		advance_monitoring(pass, i);
		return;
	case WORLD_RETURNING:
		if (has_stopped(pass, replica, &replica->now))
			start_old_again(pass, i, "the failed one has stopped");
		return;
	case WORLD_SETTLED:
		advance_settled(pass, i);
		return;
	case WORLD_PENDING:
	case WORLD_LEAVING:
		return;
	}
}

/* Has a replica that must leave its node anywhere to go? */
static bool has_elsewhere(struct plan_pass *pass, const struct world_replica *replica)
{
	size_t from = (size_t)(world_node(pass->world, replica->now.host) - pass->world->nodes);
	size_t target = replace_choose_node(pass, replica, from);

	return target != PLACEMENT_NONE && target != from;
}

/* The new container is made while the old one serves. */
static void replace_beside(struct plan_pass *pass, size_t i, enum world_phase phase,
			   const char *why)
{
	struct world_replica *replica = &pass->work[i];
	struct world_shape old = content_keep(pass, replica);

	replica_place(pass, i, replace_find_target(pass, replica));
	replica->old = old;
	pass_enter(pass, i, phase, why);
}

/* Only the newest generation counts as completed.  One without a container would therefore run
 * again beside its successor.  That must never happen to a migration, whatever its node reports. */
static bool replace_may_repeat(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return replica->is_done && (pass->service->is_job || !seen || seen->lacks_container);
}

/* The containers of a service with a standby may overlap only on one copy of their data. */
static bool replace_may_overlap(const struct plan_pass *pass, const struct world_replica *replica,
				bool moves)
{
	const struct world_service *service = pass->service;

	if (service->is_stop_first ||
	    (service->is_single && (moves || data_is_replaced(service, &replica->now))))
		return false;
	return moves || !hold_passes_volumes(pass, replica);
}

/* Returns whether the step was begun. */
bool replace_begin(struct plan_pass *pass, size_t i, const char *why)
{
	struct world_replica *replica = &pass->work[i];
	const char *move_why;
	bool moves = drain_must_move(pass, replica, &move_why);

	replica->old = (struct world_shape){.host = ""};
	if (moves && !has_elsewhere(pass, replica)) {
		if (replica->moves)
			pass->why[i] = "no better node is available now";
		replica->moves = false;
		if (!replica_is_superseded(pass, replica) ||
		    data_is_gone_from(pass->placement, &replica->now))
			return false; /* it stays */
		moves = false;
	}
	if (pass->service->is_single && !has_stopped(pass, replica, &replica->now) &&
	    !replica_is_running(pass, replica)) {
		if (must_serve_on(pass, replica))
			return false;
		pass_enter(pass, i, WORLD_STOPPING, why); /* it may be up, and merely not well */
		return true;
	}
	/* Of one that does not run it is not known whether it keeps data, and nobody misses it. */
	if (!replica_is_running(pass, replica) || replace_may_repeat(pass, replica)) {
		replace_alone(pass, i);
		return pass->why[i] != NULL;
	}
	if (replace_may_overlap(pass, replica, moves))
		replace_beside(pass, i, WORLD_STARTING, why);
	else if (moves)
		return stop_old(pass, i, why);
	else
		replace_beside(pass, i, WORLD_PREPARING, why);
	return true;
}
