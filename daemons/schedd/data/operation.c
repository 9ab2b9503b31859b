/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/data/operation.h"

#include <string.h>

#include "daemons/schedd/data/operation_node.h"
#include "daemons/schedd/data/single.h"
#include "daemons/schedd/data/step.h"
#include "daemons/schedd/pass.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/takeover.h"

#define ORPHAN_MS 60000 /* for a command that follows it to learn why it ended */
#define SIBLING_MS 10000 /* for the other promotions of its deployment to be prepared */

bool operation_has_ended(const struct world_operation *operation)
{
	return operation->phase == JACO_PHASE_DONE || operation->phase == JACO_PHASE_FAILED;
}

bool operation_delays_job(const struct world *world, const struct world_service *job)
{
	bool reads_backups = job->job->is_backup || jaco_str_starts(job->name, JACO_DRILL_JOB);

	for (size_t i = 0; reads_backups && i < world->n_operations; i++) {
		const struct world_operation *operation = &world->operations[i];

		if (!operation_has_ended(operation) &&
		    world_is_user(operation, job->deployment, job->name))
			return true;
	}
	return false;
}

/* --- before the switch --- */

/* Why @host cannot work, and since when; NULL if it can. */
static const char *step_find_trouble(const struct step *step, const struct world_node *node,
				     int64_t *out_since_ms)
{
	const struct world_operation *one = step->one;
	bool is_target = jaco_str_eq(node->name, one->node);

	*out_since_ms = !node->is_reachable ? node->unreachable_since_ms
			: !node->has_engine ? node->no_engine_since_ms
					    : one->silent_ms;
	if (!node->is_reachable)
		return "is unreachable";
	if (!node->has_engine)
		return "has no responding container engine";
	return is_target && (one->silent_ms || (!one->worker && one->source != JACO_SOURCE_STANDBY))
		       ? "has no responding jaco-runtimed"
		       : NULL;
}

/* A standby cannot take over until the operation has ended. */
static bool step_blocks_takeover(const struct step *step, const struct world_node *node)
{
	const struct world_operation *one = step->one;

	if (!node || node->is_reachable || node->is_absent || one->database ||
	    (one->from_node && !jaco_str_eq(one->from_node, node->name)))
		return false;
	for (size_t i = 0; i < one->n_services; i++) {
		const struct world_service *service = step_service(step, i);

		if (service && (service->needs_takeover || service->is_promotable))
			return true;
	}
	return false;
}

/* The first operation of the same rollback that is in @phase, or with @is_in false is not. */
static const struct world_operation *step_find_in_group(const struct step *step,
							enum jaco_operation_phase phase, bool is_in)
{
	for (size_t i = 0; step->one->group && i < step->world->n_operations; i++)
		if (step->all[i].group == step->one->group &&
		    (step->all[i].phase == phase) == is_in)
			return &step->all[i];
	return NULL;
}

static bool step_stops_deployment(const struct step *step)
{
	return step->one->group && (step->one->phase == JACO_PHASE_SWITCH ||
				    !step_find_in_group(step, JACO_PHASE_HOLD, false));
}

/* Fail if @host stays away.  While directories are exchanged, only its removal ends the wait: the
 * services must not start on half of them. */
static void step_check_node(struct step *step, const char *host)
{
	const struct world_operation *one = step->one;
	const struct world_node *node = world_node(step->world, host);
	bool is_promotion = one->source == JACO_SOURCE_STANDBY;
	bool is_holding = is_promotion || (one->has_hold && one->phase != JACO_PHASE_FILL) ||
			  step_stops_deployment(step) || step_blocks_takeover(step, node);
	bool has_directory = is_promotion ? one->volumes[one->n_volumes - 1][0] == '/'
					  : one->is_directory;
	int64_t since_ms = 0;
	const char *trouble =
		node ? step_find_trouble(step, node, &since_ms) : "is no longer a member";

	if (!trouble || (node && has_directory && one->phase == JACO_PHASE_SWITCH))
		return;
	if (!node || (node->is_down && is_holding && !one->abandons) ||
	    step_is_due(step, JACO_MAX(since_ms, one->since_ms),
			is_holding ? OPERATION_HOLD_AWAY_MS : OPERATION_AWAY_MS))
		step_fail(step, jaco_arena_printf(step->plan->arena, "%s %s", host, trouble));
}

/* A report about an earlier attempt is one that gossip delivered late. */
static bool step_has_new_worker(const struct world_operation *one)
{
	return one->work.worker && !jaco_str_eq(one->work.worker, one->worker) &&
	       (one->work.attempt == 0 || one->work.attempt >= one->attempt);
}

static void step_name_worker(struct step *step)
{
	struct world_operation *one = step->one;

	if (one->attempt >= OPERATION_ATTEMPTS) {
		step_fail(step, jaco_arena_printf(step->plan->arena,
						  "jaco-runtimed on %s was restarted %u times",
						  one->node, one->attempt));
		return;
	}
	one->worker = one->work.worker;
	one->attempt++;
	step_enter(step, JACO_PHASE_FILL, "its node takes it");
}

/* Stopping the service would make that backup fail. */
static bool step_has_running_backup(const struct step *step)
{
	for (size_t i = 0; i < step->one->n_services; i++) {
		const struct world_service *job = step_service(step, i);
		const struct world_replica *runs;
		size_t n;

		if (!job || !job->job || !job->job->is_backup)
			continue;
		runs = world_replicas(step->world, job->deployment, job->name, &n);
		for (size_t k = 0; k < n; k++) {
			const struct world_observed *seen = world_seen(step->world, &runs[k]);
			const struct world_node *node = world_node(step->world, runs[k].now.host);

			if (runs[k].phase == WORLD_SETTLED && node && node->is_reachable && seen &&
			    (seen->state == JACO_REPLICA_RUNNING ||
			     seen->state == JACO_REPLICA_STARTING))
				return true;
		}
	}
	return false;
}

/* Directories are exchanged in a container of the backup job, after the services have stopped. */
static bool step_can_exchange(const struct step *step)
{
	for (size_t i = 0; i < step->one->n_services; i++) {
		const struct world_service *job = step_service(step, i);

		if (job && job->job && job->job->is_backup && !job->is_retired)
			return true;
	}
	return step->one->is_clone;
}

static bool operation_is_restore(const struct world_operation *operation)
{
	return !operation->database &&
	       (operation->source == JACO_SOURCE_FILES || operation->source == JACO_SOURCE_DUMP);
}

/* The promotions of a deployment pause together, since the ingress holds all of its requests.  Its
 * restores switch together, or a service with newer data would write to one with older data. */
static bool step_awaits_sibling(const struct step *step)
{
	bool is_restore = operation_is_restore(step->one);

	for (size_t i = 0; i < step->world->n_operations; i++) {
		const struct world_operation *other = &step->all[i];

		if ((is_restore ? operation_is_restore(other)
				: other->source == JACO_SOURCE_STANDBY) &&
		    other->phase == JACO_PHASE_FILL && !other->work.is_finished &&
		    jaco_str_eq(other->deployment, step->one->deployment))
			return !step_is_due(step, step->one->since_ms,
					    is_restore ? OPERATION_BACKUP_MS : SIBLING_MS);
	}
	return false;
}

static void step_on_finished(struct step *step)
{
	struct world_operation *one = step->one;
	bool is_filled = one->phase == JACO_PHASE_FILL;

	if (one->is_directory && operation_is_restore(one) && !step_can_exchange(step)) {
		step_fail(step, "its data was removed from backup: in jaco.yaml");
		return;
	}
	if (is_filled && step_has_running_backup(step) &&
	    !step_is_due(step, one->since_ms, OPERATION_BACKUP_MS))
		return;
	if (is_filled && operation_is_restore(one) && !one->group && step_awaits_sibling(step))
		return;
	one->bytes = one->work.bytes;
	one->copied = one->work.copied;
	one->result = one->work.result;
	step_enter(step,
		   is_filled && (one->has_hold || one->group) ? JACO_PHASE_HOLD : JACO_PHASE_SWITCH,
		   "its node has the data");
}

static void step_fill(struct step *step)
{
	struct world_operation *one = step->one;
	const struct world_work *work = &one->work;

	if (step_has_new_worker(one)) {
		step_name_worker(step);
		return;
	}
	if (!one->worker || !jaco_str_eq(work->worker, one->worker) ||
	    work->attempt != one->attempt)
		return;
	if (work->snapshot && !one->snapshot) { /* another attempt reads the same backup */
		one->snapshot = work->snapshot;
		step->why = "its node has found the backup";
	}
	if (work->error)
		step_fail_with_node(step, work);
	else if (work->is_finished && work->phase == one->phase)
		step_on_finished(step);
}

static void step_switch(struct step *step)
{
	const struct world_operation *one = step->one;
	const struct world_node *node = world_node(step->world, one->node);
	bool is_reported = one->work.worker && one->work.phase == one->phase;

	if (one->exchanges && is_reported && one->work.error)
		step_fail(step, one->work.error);
	else if (node && node->is_reachable &&
		 (!one->exchanges || (is_reported && one->work.is_finished)))
		plan_op(step->plan, PLAN_SWITCH, "its node has the data")->operation = *one;
}

/* The choice is checked again until the node takes the operation: it may have just died. */
static void step_choose_node(struct step *step)
{
	struct world_operation chosen = *step->one;
	const struct world_node *node = chosen.node ? world_node(step->world, chosen.node) : NULL;
	const char *why;

	if (!chosen.node || (chosen.is_chosen && (!node || !node->is_reachable))) {
		chosen.node = NULL;
		chosen.is_chosen = true;
		step->one->node = NULL;
	}
	why = operation_node_choose(&chosen, step->world, step->all, step->plan->arena);
	*step->one = chosen;
	if (why) {
		step_fail(step, why);
	} else if (!jaco_str_eq(chosen.node, node ? node->name : NULL) && chosen.is_chosen) {
		step->one->work = (struct world_work){.worker = NULL};
		step_enter(step, JACO_PHASE_FILL, "its node is chosen");
	}
}

/* --- a rollback with data: deployd's operation/rollback_data.h --- */

/* A replica that still runs, or NULL.  One on an unreachable node stops when that returns. */
static const struct world_replica *step_find_running(const struct step *step)
{
	for (size_t i = 0; i < step->world->n_replicas; i++) {
		const struct world_replica *replica = &step->world->replicas[i];
		const struct world_node *node = world_node(step->world, replica->now.host);

		if (jaco_str_eq(replica->deployment, step->one->deployment) && node &&
		    node->is_reachable)
			return replica;
	}
	return NULL;
}

/* The operation that got its data last asks for the revision. */
static void step_hold_group(struct step *step)
{
	const struct world_operation *one = step->one;
	const struct world_replica *running = step_find_running(step);

	for (size_t i = 0; i < step->world->n_operations; i++)
		if (step->all[i].group == one->group && step->all[i].since_ms > one->since_ms)
			return;
	if (!running)
		plan_op(step->plan, PLAN_SWITCH, "its deployment has stopped")->operation = *one;
	else if (step_is_due(step, one->since_ms, OPERATION_HOLD_MS))
		step_fail(step,
			  jaco_arena_printf(step->plan->arena, "%s did not stop within 15 minutes",
					    running->id));
}

/* Before the revision, all operations fail together.  jaco status reports only the cause. */
static bool step_fails_with_group(struct step *step)
{
	if (step->one->phase == JACO_PHASE_SWITCH ||
	    !step_find_in_group(step, JACO_PHASE_FAILED, true))
		return false;
	step_fail(step, "another part of the rollback has failed");
	step->one->is_dismissed = true;
	return true;
}

static void step_pending(struct step *step)
{
	struct world_operation *one = step->one;

	if (step_fails_with_group(step))
		return;
	if (one->attempt == 0)
		step_choose_node(step);
	if (!operation_has_ended(one))
		step_check_node(step, one->node);
	if (!operation_has_ended(one) && one->source == JACO_SOURCE_NODE &&
	    one->phase != JACO_PHASE_SWITCH)
		step_check_node(step, one->from_node);
	if (one->phase == JACO_PHASE_HOLD && one->source == JACO_SOURCE_NODE &&
	    step_is_due(step, one->since_ms, OPERATION_HOLD_MS))
		step_fail(step, "copying the last changes took longer than 15 minutes");
	if (one->phase == JACO_PHASE_SWITCH)
		step_switch(step);
	else if (!operation_has_ended(one))
		step_fill(step);
	if (one->phase == JACO_PHASE_HOLD && !step->why && step_stops_deployment(step))
		step_hold_group(step);
}

static void step_single(struct step *step)
{
	struct world_operation *one = step->one;

	if (!single_follow(step))
		return;
	if (one->phase == JACO_PHASE_SWITCH) {
		single_switch(step);
		return;
	}
	step_check_node(step, one->node);
	if (!operation_has_ended(one))
		step_fill(step);
}

/* A synchronous standby has all that a primary acknowledged before it died. */
static void step_check_primary(struct step *step)
{
	struct world_operation *one = step->one;
	const struct world_node *node = world_node(step->world, one->from_node);

	if (!one->is_synchronous || (node && node->is_reachable)) {
		step_check_node(step, one->from_node);
	} else if (!node || node->is_down ||
		   step_is_due(step, node->unreachable_since_ms, JACO_TAKEOVER_MS)) {
		one->abandons = one->is_lossless = true;
		step->why = "its primary is gone";
	}
}

static void step_promote(struct step *step)
{
	struct world_operation *one = step->one;
	const struct world_node *node = world_node(step->world, one->node);

	step_check_node(step, one->node);
	if (operation_has_ended(one))
		return;
	if (one->work.error) {
		step_fail(step, one->work.error);
	} else if (one->phase == JACO_PHASE_SWITCH) {
		if (one->is_exchanged && node && node->is_reachable)
			plan_op(step->plan, PLAN_SWITCH, "its node has the data")->operation = *one;
	} else if (one->work.is_finished && one->phase == JACO_PHASE_HOLD) {
		step_enter(step, JACO_PHASE_SWITCH, "its standby is ready");
	} else if (one->work.is_finished && !step_awaits_sibling(step)) {
		step_enter(step, JACO_PHASE_HOLD, "its standby is prepared");
	} else if (one->abandons && one->phase == JACO_PHASE_FILL) {
		step_enter(step, JACO_PHASE_HOLD, "no further pass can prepare it");
	} else if (step_is_due(step, one->since_ms, OPERATION_HOLD_MS)) {
		step_fail(step, "the standby was not ready within 15 minutes");
	} else if (!one->abandons) {
		step_check_primary(step);
	}
}

/* --- after the switch --- */

enum outcome { OUTCOME_UP, OUTCOME_STARTING, OUTCOME_DOWN };

/* A service that waits for something else says nothing about this data. */
static bool operation_is_waiting(const char *code)
{
	return jaco_str_eq(code, "depends_on_unmet");
}

/* While there is a way back, a replica must last as long as it would in a release. */
static enum outcome step_judge_trial(const struct step *step, const struct world_service *service,
				     const struct world_observed *seen, const char **out_why)
{
	if ((seen->is_crashing && seen->ended_ms > step->one->since_ms) ||
	    (seen->is_unhealthy && seen->since_ms > step->one->since_ms)) {
		*out_why = *seen->message ? seen->message : "it keeps failing";
		return OUTCOME_DOWN;
	}
	if (seen->state != JACO_REPLICA_RUNNING)
		return OUTCOME_STARTING;
	return step_is_due(step, seen->since_ms, service->monitor_ms) ? OUTCOME_UP
								      : OUTCOME_STARTING;
}

static enum outcome step_judge_replica(const struct step *step, const struct world_service *service,
				       const struct world_replica *replica, const char **out_why)
{
	const struct world_observed *seen = world_seen(step->world, replica);

	if (replica->phase == WORLD_LEAVING || replica->is_done ||
	    (seen && operation_is_waiting(seen->code)))
		return OUTCOME_UP;
	if (seen && !step->one->is_directory &&
	    !world_is_before(&replica->now, step->one->switched) &&
	    jaco_str_eq(seen->code, JACO_REPLICA_DATA_MISSING))
		return OUTCOME_UP; /* another volume of it is missing */
	if (!seen || world_is_before(&replica->now, service->epoch) ||
	    (pass_is_under_way(replica->phase) && replica->phase != WORLD_MONITORING))
		return OUTCOME_STARTING;
	if (step->one->patience_ms && step->one->phase == JACO_PHASE_WATCH &&
	    seen->state != JACO_REPLICA_COMPLETED && seen->state != JACO_REPLICA_FAILED)
		return step_judge_trial(step, service, seen, out_why);
	if (seen->state == JACO_REPLICA_RUNNING || seen->state == JACO_REPLICA_COMPLETED)
		return OUTCOME_UP;
	if (seen->state != JACO_REPLICA_FAILED || seen->since_ms < step->one->since_ms)
		return OUTCOME_STARTING;
	*out_why = seen->message;
	return OUTCOME_DOWN;
}

static enum outcome step_judge_service(const struct step *step, const struct world_service *service,
				       const char **out_why)
{
	const struct world_rollout *rollout =
		world_rollout(step->world, service->deployment, service->name);
	size_t n;
	const struct world_replica *replicas =
		world_replicas(step->world, service->deployment, service->name, &n);
	enum outcome worst = n == 0 && service->replicas > 0 ? OUTCOME_STARTING : OUTCOME_UP;

	if (service->job || service->is_stopped || service->is_retired ||
	    (rollout && operation_is_waiting(rollout->code)))
		return OUTCOME_UP;
	if (!step->one->is_directory && rollout && rollout->revision == service->revision &&
	    JACO_MAX(rollout->epoch, rollout->revision) >= step->one->switched &&
	    jaco_str_eq(rollout->code, "health_gate_failed")) {
		*out_why = rollout->message;
		return OUTCOME_DOWN;
	}
	for (size_t i = 0; i < n; i++) {
		enum outcome outcome = step_judge_replica(step, service, &replicas[i], out_why);

		worst = JACO_MAX(worst, outcome);
	}
	return worst;
}

/* @out_message is set with OUTCOME_DOWN. */
static enum outcome step_judge(const struct step *step, const char **out_message)
{
	enum outcome worst = OUTCOME_UP;

	for (size_t i = 0; worst != OUTCOME_DOWN && i < step->one->n_services; i++) {
		const struct world_service *service = step_service(step, i);
		const char *why = "";
		enum outcome outcome =
			service ? step_judge_service(step, service, &why) : OUTCOME_UP;

		if (outcome == OUTCOME_DOWN)
			*out_message = jaco_arena_printf(
				step->plan->arena, "%s does not start on the new data: %.*s",
				step->one->services[i], (int)strcspn(why, "\n"), why);
		worst = JACO_MAX(worst, outcome);
	}
	return worst;
}

static bool step_is_later(const struct step *step, const struct world_operation *other)
{
	return other->id > step->one->id && jaco_str_eq(other->deployment, step->one->deployment);
}

static bool step_is_superseded(const struct step *step)
{
	const struct world_operation *one = step->one;

	for (size_t i = 0; i < step->world->n_operations; i++) {
		const struct world_operation *other = &step->all[i];

		if (operation_is_restore(one) && other->source == JACO_SOURCE_STANDBY)
			continue; /* the data is still not restored */
		if (one->database && step_is_later(step, other) && single_replaces(other, one))
			return true;
		for (size_t k = 0; step_is_later(step, other) && k < one->n_volumes; k++)
			if (jaco_str_is_in(one->names[k], other->names, other->n_volumes))
				return true;
	}
	return false;
}

/* Does a writer run on the new data?  @is_steady: it has not failed in the last minute.  An import
 * may still have a replica on the old volume. */
static bool step_has_writer(const struct step *step, bool is_steady)
{
	const struct world_operation *one = step->one;

	for (size_t i = 0; i < step->world->n_services; i++) {
		const struct world_service *service = &step->world->services[i];
		bool writes =
			jaco_str_eq(service->deployment, one->deployment)
				? jaco_str_is_in(service->name, one->writers, one->n_writers)
				: service->is_stateful &&
					  world_is_user(one, service->deployment, service->name);
		size_t n = 0;
		const struct world_replica *replicas =
			writes ? world_replicas(step->world, service->deployment, service->name, &n)
			       : NULL;

		for (size_t k = 0; k < n; k++) {
			const struct world_observed *seen = world_seen(step->world, &replicas[k]);

			if (seen && !seen->is_crashing && jaco_str_eq(seen->host, one->node) &&
			    (one->has_hold || seen->since_ms >= one->since_ms) &&
			    (seen->state == JACO_REPLICA_RUNNING
				     ? !is_steady || !seen->failures
				     : seen->state == JACO_REPLICA_DEGRADED && !seen->failures))
				return true;
		}
	}
	return false;
}

static bool step_can_reach(const struct step *step, const char *host)
{
	const struct world_node *node = host ? world_node(step->world, host) : NULL;

	return node && node->is_reachable;
}

/* A node that is unreachable may have a writer that has not been reported. */
static bool step_may_revert(const struct step *step)
{
	const struct world_operation *one = step->one;

	return one->patience_ms && step_can_reach(step, one->node) &&
	       step_can_reach(step, one->from_node) && !step_is_superseded(step) &&
	       !step_has_writer(step, true);
}

/* Without a way back, a service that neither runs nor fails in time is left to jaco status. */
static void step_watch(struct step *step)
{
	struct world_operation *one = step->one;
	const char *message = "its services have not started in time";
	enum outcome outcome = step_judge(step, &message);
	bool is_late = outcome == OUTCOME_STARTING &&
		       step_is_due(step, one->since_ms,
				   one->patience_ms ? one->patience_ms : OPERATION_WATCH_MS);

	if ((outcome == OUTCOME_DOWN || is_late) && step_may_revert(step)) {
		if (step_has_writer(step, false))
			return; /* until it fails again, or is steady */
		step_enter(step, JACO_PHASE_REVERT, "its services do not start");
		one->message = plan_text(step->plan, message);
	} else if (outcome == OUTCOME_DOWN) {
		step_fail(step, message);
	} else if (outcome == OUTCOME_UP || is_late) {
		step_enter(step, JACO_PHASE_DONE, "the new data is in use");
	}
}

/* As in phase switch, only the removal of its node ends the wait for an exchange. */
static void step_revert(struct step *step)
{
	const struct world_operation *one = step->one;

	if (one->exchanges ? world_node(step->world, one->node) != NULL
			   : step_can_reach(step, one->node) && !step_has_writer(step, true))
		step_switch(step);
	else
		step_enter(step, JACO_PHASE_FAILED, "it cannot switch back");
}

/* --- ended records --- */

/* jaco status finds the data that a takeover has left behind by its record. */
static bool step_has_kept_data(const struct step *step)
{
	const struct world_operation *one = step->one;
	const struct world_node *node = one->abandons && !one->is_lossless && one->switched
						? world_node(step->world, one->from_node)
						: NULL;

	for (size_t i = 0; node && i < one->n_volumes; i++)
		if (jaco_str_is_in(one->volumes[i], node->volumes, node->n_volumes))
			return true;
	return false;
}

static bool step_is_old(const struct step *step)
{
	size_t n = 0;

	if (step->one->is_orphan)
		return step_is_due(step, step->one->since_ms, ORPHAN_MS);
	for (size_t i = 0; i < step->world->n_operations; i++)
		n += step_is_later(step, &step->all[i]) && operation_has_ended(&step->all[i]);
	return n >= (step->one->has_open_loss || step_has_kept_data(step) ? 5 * OPERATION_KEPT
									  : OPERATION_KEPT);
}

/* The record stays until its node has removed the new volumes, however long that is away. */
static void step_ended(struct step *step)
{
	struct world_operation *one = step->one;
	bool is_failed = one->phase == JACO_PHASE_FAILED;
	const char *ignored;

	if (is_failed && !one->is_dismissed &&
	    (step_is_superseded(step) ||
	     (one->switched && !one->is_reverted && step_judge(step, &ignored) == OUTCOME_UP))) {
		one->is_dismissed = true;
		step->why = "its failure no longer matters";
	}
	if (is_failed && !one->switched && !one->is_cleaned) {
		one->is_cleaned = (one->database && !single_follow_failed(step)) ||
				  one->attempt == 0 || one->source == JACO_SOURCE_STANDBY ||
				  !world_node(step->world, one->node) ||
				  (one->work.worker && one->work.phase == JACO_PHASE_FAILED &&
				   one->work.is_finished);
		if (one->is_cleaned)
			step->why = "its volumes are removed";
	} else if (!step->why && step_is_old(step)) {
		plan_op(step->plan, PLAN_DROP_OPERATION, "it ended long ago")->operation = *one;
	}
}

static void step_take(struct step *step)
{
	struct world_operation *one = step->one;

	if (jaco_skew_is_future(one->since_ms, step->world->now_ms))
		step_enter(step, one->phase, "the clock was ahead");
	if (operation_has_ended(one))
		step_ended(step);
	else if (one->is_orphan && one->switched)
		step_enter(step, JACO_PHASE_DONE, "its deployment was deleted");
	else if (one->is_orphan)
		step_fail(step, "the deployment was deleted");
	else if (one->phase == JACO_PHASE_WATCH)
		step_watch(step);
	else if (one->phase == JACO_PHASE_REVERT)
		step_revert(step);
	else if (one->source == JACO_SOURCE_STANDBY)
		step_promote(step);
	else if (one->database)
		step_single(step);
	else
		step_pending(step);
}

void operation_pass(struct plan *plan, const struct world *world)
{
	struct world_operation *all;

	if (world->n_operations == 0)
		return;
	all = jaco_arena_memdup(plan->arena, world->operations, world->n_operations * sizeof(*all));
	for (size_t i = 0; i < world->n_operations; i++) {
		struct step step = {.plan = plan, .world = world, .all = all, .one = &all[i]};

		step_take(&step);
		if (step.why)
			plan_op(plan, PLAN_PUT_OPERATION, step.why)->operation = all[i];
	}
}
