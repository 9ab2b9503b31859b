/* SPDX-License-Identifier: Apache-2.0
 *
 * From one revision of a service to the next: which replica is
 * replaced when, what a failure stops, and where it leads.  How one replica is replaced is in
 * replace.c.  A revision is never changed from here: raftd is asked for one that goes back. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/release/hourly.h"
#include "daemons/schedd/place/data.h"

/* After a failed move, before the next try. */
#define RETRY_MS 30000

/* Before a replica that goes is looked at again. */
#define LEAVING_MS 10000

/* Equal hash: the container is left alone, its record follows the revision so that old revisions
 * can be forgotten. */
static void follow_revision(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (replica->phase != WORLD_SETTLED || replica_is_outdated(pass, replica) ||
	    !replica->now.generation || replica->now.revision == pass->service->revision ||
	    routes_holds_back(pass, replica))
		return;
	replica->now.revision = pass->service->revision;
	replica->now.image = pass->service->image;
	pass->why[i] = pass->why[i] ? pass->why[i] : "same spec";
}

/* A new container that waits at a wrong port gets the corrected one, and its time again. */
static void rollout_follow_port(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];

	if (pass->service->n_routes == 0 || pass->is_dropped[i] || pass->why[i] ||
	    !facts_is_starting(pass, replica) || !pass_is_current(pass, &replica->now) ||
	    replica->now.revision == pass->service->revision)
		return;
	replica->now.revision = pass->service->revision;
	pass_enter(pass, i, replica->phase, "its route has another port");
}

/* What has completed is not run again because its node goes; its node's word goes with it. */
static void note_done(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_observed *observed = world_seen(pass->world, replica);

	/* Its node can learn after the exit that the container was stopped, and restart it. */
	if (replica->is_done && observed && observed->state == JACO_REPLICA_RUNNING &&
	    observed->restarts > 0) {
		replica->is_done = false;
		pass->why[i] = pass->why[i] ? pass->why[i] : "runs again";
	}
	if (replica->is_done || replica->phase != WORLD_SETTLED || !observed ||
	    observed->state != JACO_REPLICA_COMPLETED)
		return;
	replica->is_done = true;
	pass->why[i] = pass->why[i] ? pass->why[i] : "completed";
}

/* The migration of an earlier release has run before, and may not know the data as it is now.  So
 * it is also skipped after a stop, if the data was migrated since, and after a switch while a
 * later release is paused. */
static void rollout_skip_migration(struct plan_pass *pass, size_t i)
{
	const struct world_service *service = pass->service;
	struct world_replica *replica = &pass->work[i];
	const struct world_node *node = world_node(pass->world, replica->now.host);
	bool is_held = replica->is_done && data_is_replaced(service, &replica->now) &&
		       replica_keeps_release(pass, replica);

	if (!service->is_job || !(service->restores || is_held) || pass->is_dropped[i] || !node ||
	    !replica->now.generation || replica->phase == WORLD_LEAVING)
		return;
	if (data_is_gone_from(pass->placement, &replica->now)) /* for the next run */
		node = data_find_new_node(pass->world, service, &replica->now);
	if (!pass_is_current(pass, &replica->now))
		replica_place(pass, i, (size_t)(node - pass->world->nodes));
	else if (i < pass->n_before || pass->migration.ran <= service->restores)
		return;
	replica->old = (struct world_shape){.host = ""};
	replica->is_done = true;
	pass_enter(pass, i, WORLD_SETTLED, "a rollback runs no migration");
}

/* With the revision that is brought now, so that it has been tried. */
static bool has_failed(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->failed_revision == pass->service->revision;
}

static bool is_retry_due(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->last_generation == replica->now.generation ||
	       plan_is_due(pass->plan, pass->world, replica->since_ms + RETRY_MS);
}

static bool is_candidate(const struct plan_pass *pass, size_t i, const char **out_why)
{
	const struct world_replica *replica = &pass->work[i];
	const struct world_node *node = world_node(pass->world, replica->now.host);

	if (pass->is_dropped[i] || pass->why[i] || replica->phase != WORLD_SETTLED ||
	    !replica->now.generation || !node || !node->is_reachable)
		return false;
	*out_why = "its data was switched";
	if (data_is_replaced(pass->service, &replica->now))
		return !has_failed(pass, replica) || is_retry_due(pass, replica);
	if (replica_keeps_release(pass, replica)) {
		*out_why = "restart";
		if (replica->nonce != pass->service->nonce)
			return true;
	} else if (replica_is_outdated(pass, replica)) {
		bool is_restart = pass_is_current(pass, &replica->now);

		*out_why = is_restart ? "restart" : "spec changed";
		if (!pass->has_rollout || pass->rollout.state == JACO_ROLLOUT_IN_PROGRESS)
			return !has_failed(pass, replica) || is_retry_due(pass, replica);
		if (!is_restart)
			return false;
		if (pass->rollout.is_migrated && replica->nonce != pass->service->nonce &&
		    pass->rollout.state == JACO_ROLLOUT_PAUSED)
			return true; /* a restart leaves that pause in place */
	}
	return drain_must_move(pass, replica, out_why) && is_retry_due(pass, replica) &&
	       !(pass->service->is_stop_first && order_must_move_later(pass, replica));
}

/* Broken ones first: replacing them costs nobody anything.  What failed before comes last. */
static size_t next_candidate(const struct plan_pass *pass, const bool *is_tried,
			     const char **out_why)
{
	size_t best = PLACEMENT_NONE;
	const char *why;

	for (size_t i = 0; i < pass->n_work; i++) {
		if (is_tried[i] || !is_candidate(pass, i, &why))
			continue;
		if (!replica_is_running(pass, &pass->work[i]) &&
		    !has_failed(pass, &pass->work[i])) {
			*out_why = why;
			return i;
		}
		if (best == PLACEMENT_NONE ||
		    (has_failed(pass, &pass->work[best]) && !has_failed(pass, &pass->work[i]))) {
			best = i;
			*out_why = why;
		}
	}
	return best;
}

/* Do the replicas get another spec, or are they merely started again? */
static bool is_change(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++)
		if (pass->work[i].now.generation &&
		    strcmp(pass->work[i].now.spec_hash, pass->service->spec_hash) != 0)
			return true;
	return false;
}

static bool rollout_has_withheld(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i] && withhold_spares_old(&pass->work[i]))
			return true;
	return false;
}

/* What did not run before is nothing to return to. */
static bool has_run(const struct plan_pass *pass)
{
	const struct world_sleep *sleep = world_sleep(pass->world, pass->deployment, pass->name);

	for (size_t i = 0; i < pass->n_work; i++)
		if (replica_is_running(pass, &pass->work[i]))
			return true;
	return pass->has_woken || pass->service->is_retry || routes_has_predecessor(pass) ||
	       (pass->service->n_routes > 0 && sleep && sleep->last.generation);
}

/* Such a container must not keep running while its dependencies start: its writes would be lost. */
static bool rollout_has_replaced_data(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++)
		if (!pass->is_dropped[i] && pass->work[i].phase != WORLD_LEAVING &&
		    data_is_replaced(pass->service, &pass->work[i].now))
			return true;
	return false;
}

/* Where a failure leads: to the last revision that came up.  An undo that fails does not go further
 * back, nor does a mere restart or a switch of volumes. */
static uint64_t revision_to_return_to(const struct plan_pass *pass)
{
	bool is_release =
		is_change(pass) || pass->service->n_routes > 0 || rollout_has_withheld(pass);

	return is_release && has_run(pass) && !pass->service->is_undo &&
			       !rollout_has_replaced_data(pass)
		       ? pass->service->previous_revision
		       : 0;
}

/* If nothing ran before, any release is an improvement. */
static struct world_baseline rollout_baseline(const struct plan_pass *pass)
{
	return has_run(pass) && !pass->service->is_undo ? serving_baseline(pass)
							: (struct world_baseline){.is_set = false};
}

static void begin_rollout(struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	bool is_undo = (service->is_undo || service->is_retry) &&
		       (is_change(pass) || service->n_routes > 0) && pass->has_rollout &&
		       pass->rollout.state == JACO_ROLLOUT_ROLLED_BACK;
	struct world_rollout rollout = {
		.deployment = pass->deployment,
		.service = pass->name,
		.revision = service->revision,
		.epoch = service->next_epoch,
		.from_revision = revision_to_return_to(pass),
		.state = JACO_ROLLOUT_IN_PROGRESS,
		.started_ms = pass->world->now_ms,
		.code = is_undo ? pass->rollout.code : "",
		.message = is_undo ? pass->rollout.message : "",
		.fault = is_undo ? pass->rollout.fault : NULL,
		.host = is_undo ? pass->rollout.host : NULL,
		.baseline = rollout_baseline(pass),
		.trial = trial_begin(pass, revision_to_return_to(pass)),
		.mod = pass->has_rollout ? pass->rollout.mod : 0,
	};

	pass->rollout = rollout;
	pass->has_rollout = true;
	for (size_t i = 0; i < pass->n_work; i++) {
		struct world_replica *replica = &pass->work[i];

		replica->failed_revision = 0;
		if (!withhold_spares_old(replica))
			continue;
		/* It gets requests again, and the comparison with the old one starts over. */
		replica->fails = 0;
		replica->is_compared = false;
		replica->now.placed_ms = pass->world->now_ms;
		pass_enter(pass, i, WORLD_STARTING, "is compared again");
	}
}

struct progress {
	bool any_differs;
	unsigned in_flight; /* being replaced */
	unsigned n_watched; /* replaced: the next need not wait for them, the rollout does */
};

/* Its first requests may arrive only after its monitor time, when the last old replica leaves. */
static bool rollout_doubts_settled(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	return replica->phase == WORLD_SETTLED && serving_compare(pass, replica) == VERDICT_DOUBTED;
}

static struct progress count(struct plan_pass *pass)
{
	struct progress progress = {.any_differs = routes_are_awaited(pass)};
	unsigned n_total = 0, n_done = 0;

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];

		if (pass->is_dropped[i] || replica->phase == WORLD_LEAVING)
			continue;
		n_total++;
		progress.any_differs |= replica_is_outdated(pass, replica);
		if (replica->phase == WORLD_MONITORING &&
		    serving_compare(pass, replica) == VERDICT_GOOD)
			progress.n_watched++;
		else if (rollout_doubts_settled(pass, replica))
			progress.in_flight++;
		else
			progress.in_flight += pass_is_under_way(replica->phase);
		n_done += replica->phase == WORLD_SETTLED && !replica_is_outdated(pass, replica);
	}
	if (pass->has_rollout && pass->rollout.state == JACO_ROLLOUT_IN_PROGRESS) {
		pass->rollout.n_total = n_total;
		pass->rollout.n_done = n_done;
	}
	return progress;
}

/* `jaco restart`, of a service that depends on another with `restart: true`. */
static bool rollout_follows_restart(const struct plan_pass *pass)
{
	bool follows = false;

	for (size_t i = 0; i < pass->service->n_depends; i++)
		follows |= pass->service->depends[i].restarts;
	for (size_t i = 0; follows && i < pass->n_work; i++)
		if (pass->work[i].now.generation && pass->work[i].nonce != pass->service->nonce)
			return true;
	return false;
}

static void begin_steps(struct plan_pass *pass, unsigned in_flight)
{
	bool *is_tried = jaco_arena_alloc_n(pass->plan->arena, pass->n_work + 1, sizeof(bool));
	int64_t due =
		progress_is_active(pass) ? pass->rollout.since_ms + pass->service->delay_ms : 0;
	bool is_release = is_change(pass), is_switch = rollout_has_replaced_data(pass);
	bool is_saving = is_release && !is_switch && hourly_holds_release(pass);
	const char *why = NULL;

	(void)progress_wait(pass, "backing_up",
			    is_saving ? "waits for a backup of the data" : NULL);
	if (is_saving || !plan_is_due(pass->plan, pass->world, due) ||
	    (is_release && !is_switch && migration_awaits_schemas(pass)))
		return;
	if (is_release || is_switch || rollout_follows_restart(pass)) {
		/* a release that was waiting before the switch keeps waiting */
		bool was_waiting = is_release && pass->service->next_epoch && pass->has_rollout &&
				   strcmp(pass->rollout.code, "depends_on_unmet") == 0;
		const char *what =
			is_switch && !was_waiting ? NULL : order_waits_for(pass, is_release);

		(void)progress_wait(
			pass, "depends_on_unmet",
			what ? jaco_arena_printf(pass->plan->arena, "waits for %s", what) : NULL);
		/* after a failed migration, replicas still move and restart with their release */
		if (what && !is_switch && (!is_release || !order_is_paused(pass)))
			return;
	}
	/* replicas that share their data leave a replaced copy at once: writes to it are lost */
	while (in_flight < pass->service->parallel ||
	       (pass->service->is_together && rollout_has_replaced_data(pass))) {
		size_t i = next_candidate(pass, is_tried, &why);

		if (i == PLACEMENT_NONE)
			return;
		is_tried[i] = true;
		in_flight += replace_begin(pass, i, why);
	}
}

/* A failure that ended a rollout of this very revision stays in force until the next.  Other data
 * gets a new attempt, unless that would continue a release or call off its rollback. */
static bool is_stopped(const struct plan_pass *pass)
{
	const struct world_rollout *rollout = &pass->rollout;

	return pass_is_stopped(pass) &&
	       (JACO_MAX(rollout->epoch, rollout->revision) >= pass->service->epoch ||
		is_change(pass) || rollout->from_revision);
}

/* A rollout that has paused for a slow start continues when that has ended, in whatever way. */
static void rollout_end_overdue(struct plan_pass *pass)
{
	struct world_rollout *rollout = &pass->rollout;

	if (!pass->has_rollout || rollout->state != JACO_ROLLOUT_PAUSED || !rollout->is_overdue)
		return;
	for (size_t i = 0; i < pass->n_work && rollout->revision == pass->service->revision; i++)
		if (facts_is_starting(pass, &pass->work[i]))
			return;
	rollout->state = JACO_ROLLOUT_IN_PROGRESS;
	rollout->is_overdue = rollout->is_migrated = false;
	rollout->code = rollout->message = "";
}

/* A new apply goes on from where the rollout of the last one is. */
static void supersede(struct plan_pass *pass)
{
	struct world_rollout *rollout = &pass->rollout;

	if (!pass->has_rollout || rollout->state != JACO_ROLLOUT_IN_PROGRESS)
		return;
	rollout->epoch = pass->service->next_epoch;
	if (rollout->revision == pass->service->revision)
		return;
	rollout->revision = pass->service->revision;
	rollout->from_revision = pass->service->is_undo   ? 0
				 : rollout->from_revision ? pass->service->previous_revision
							  : revision_to_return_to(pass);
	if (!rollout->baseline.is_set)
		rollout->baseline = rollout_baseline(pass);
	rollout->trial = trial_begin(pass, rollout->from_revision);
	rollout->n_failed = 0;
	rollout->code = rollout->message = "";
	rollout->needs = NULL;
}

/* The revision goes back by raftd's own hand, as `jaco rollback` would do it; asked for as long as
 * the bad one is current, so that a leader that dies in between changes nothing. */
static void ask_rollback(struct plan_pass *pass)
{
	const struct world_refusal *refusal = &pass->world->refusal;
	struct world_rollout *rollout = &pass->rollout;

	if (!pass->has_rollout || rollout->state != JACO_ROLLOUT_ROLLED_BACK ||
	    !rollout->from_revision || rollout->revision != pass->service->revision)
		return;
	if (refusal->revision == rollout->revision &&
	    strcmp(refusal->deployment, pass->deployment) == 0) {
		rollout->state = JACO_ROLLOUT_PAUSED;
		rollout->message = plan_text(
			pass->plan,
			jaco_arena_printf(pass->plan->arena, "it could not be rolled back: %s; %s",
					  refusal->why, rollout->message));
		return;
	}
	plan_op(pass->plan, PLAN_ROLLBACK, "health gate failed")->rollout = *rollout;
}

/* Will any other replica get the revision soon, and be spared when it is bad?  A node that
 * restarts comes back; one that is off may be so for weeks, whoever waits for it as well, and what
 * has failed with it is tried again for ever. */
static bool is_any_to_come(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];

		if (pass->is_dropped[i] || has_failed(pass, replica) ||
		    hold_needs_lost_node(pass, i))
			continue;
		if (pass_is_under_way(replica->phase) || rollout_doubts_settled(pass, replica))
			return true;
		if (replica->phase != WORLD_LEAVING && replica_is_outdated(pass, replica) &&
		    !hold_is_node_lost(pass, replica->now.host))
			return true;
	}
	return false;
}

/* What has settled stays. */
static void end_trials(struct plan_pass *pass, const char *why)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		struct world_replica *replica = &pass->work[i];

		if (replica->phase != WORLD_SETTLED || !replica->old.generation)
			continue;
		replica->old = (struct world_shape){.host = ""};
		pass->why[i] = pass->why[i] ? pass->why[i] : why;
	}
}

/* A later rollback warns of what the release has changed, such as a migration at its start. */
static void rollout_complete(struct plan_pass *pass)
{
	struct world_rollout *rollout = &pass->rollout;
	bool is_undo = strcmp(rollout->code, "health_gate_failed") == 0 && rollout->n_failed == 0;

	rollout->state = is_undo ? JACO_ROLLOUT_ROLLED_BACK : JACO_ROLLOUT_COMPLETED;
	if (rollout->from_revision && !pass->service->is_job && !pass->service->restores)
		migration_ask(pass);
	if (is_undo) /* a retry has worked */
		rollout->from_revision = 0;
}

void rollout_pass(struct plan_pass *pass)
{
	struct progress progress;
	bool was_active;

	rollout_end_overdue(pass);
	supersede(pass);
	was_active = progress_is_active(pass);
	migration_note(pass);
	cause_note(pass);
	/* After a pause, nothing else would judge the replacement that is under way. */
	if (!was_active && !is_stopped(pass) && rollout_has_withheld(pass))
		begin_rollout(pass);
	for (size_t i = 0; i < pass->n_work; i++) {
		rollout_skip_migration(pass, i);
		rollout_follow_port(pass, i);
		if (!pass->is_dropped[i] && !pass->why[i])
			replace_advance(pass, i);
		follow_revision(pass, i);
		note_done(pass, i);
	}
	serving_note_doubt(pass);
	progress = count(pass);
	if (progress.any_differs && !is_stopped(pass) && !progress_is_active(pass)) {
		begin_rollout(pass);
		progress = count(pass);
	}
	begin_steps(pass, progress.in_flight);
	progress = count(pass);
	if (progress_is_active(pass) && !progress.any_differs && progress.in_flight == 0 &&
	    progress.n_watched == 0)
		rollout_complete(pass);
	if (!progress_is_active(pass))
		end_trials(pass, "the rollout is over");
	else if (!is_any_to_come(pass))
		end_trials(pass, "no other replica can be updated yet");
	routes_pass(pass);
	progress_note_symptom(pass, was_active);
	trial_pass(pass);
	ask_rollback(pass);
}

/* The record of what needs others stays until its container has ended: they wait for that.  So does
 * one of a deployment that was deleted, for the next of that name, and one whose successor must not
 * run beside it. */
static bool may_go(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_service *service = pass->service;

	if (replica->now.generation == 0)
		return true;
	if (pass->is_ending ||
	    (service && (service->n_depends || service->is_single || service->is_stateful)))
		return replace_has_ended(pass, replica);
	return replace_is_drained(pass, replica);
}

void rollout_leaving(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		struct world_replica *replica = &pass->work[i];

		if (replica->phase != WORLD_LEAVING || pass->is_dropped[i])
			continue;
		if (pass->why[i]) {
			plan_wake(pass->plan, pass->world->now_ms + LEAVING_MS);
			continue;
		}
		if (may_go(pass, replica)) {
			pass->is_dropped[i] = true;
			pass->why[i] = "drained";
		}
	}
}
