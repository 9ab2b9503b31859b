/* SPDX-License-Identifier: Apache-2.0
 *
 * trial.c - rolls back a release that keeps crashing in the five minutes after its rollout.
 *
 * 1. Only a forward release is on trial, and only if its predecessor was not crashing too.
 * 2. A restart or a switch of data continues the trial.  The next release ends it.
 * 3. It fails if half of the replicas keep crashing, and verdict.h blames one of them.
 * 4. It never fails if the data has changed its form or place, whatever on_failure says.  The data
 *    has been in use for minutes, so any doubt counts. */
#include "daemons/schedd/pass.h"
#include "daemons/schedd/release/evidence.h"

#define UNSTEADY_RESTARTS 3
#define LOOK_AGE_MS       10000

static bool trial_is_crashing(const struct plan_pass *pass)
{
	size_t n = 0, n_crashing = 0;

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_observed *seen = world_seen(pass->world, &pass->work[i]);

		if (!seen || pass->is_dropped[i] || pass->work[i].phase == WORLD_LEAVING)
			continue;
		n++;
		/* A task that has failed once may be a migration that nothing waits for. */
		n_crashing += seen->is_crashing && (seen->restarts || !pass->service->is_one_shot);
	}
	return n_crashing > 0 && n_crashing * 2 >= n;
}

/* Each apply resets the count of crashes, but not that of restarts. */
static bool trial_was_unsteady(const struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_observed *seen = world_seen(pass->world, &pass->work[i]);

		if (seen && seen->restarts >= UNSTEADY_RESTARTS && !seen->is_revived &&
		    pass->world->now_ms - seen->since_ms < WORLD_TRIAL_MS)
			return true;
	}
	return trial_is_crashing(pass);
}

struct world_trial trial_begin(const struct plan_pass *pass, uint64_t from_revision)
{
	const struct world_service *service = pass->service;

	if (pass->has_rollout && pass->rollout.trial.release == service->release)
		return pass->rollout.trial;
	if (!from_revision || service->restores || service->is_job || trial_was_unsteady(pass))
		return (struct world_trial){.release = 0};
	return (struct world_trial){.release = service->release};
}

/* After a run of a minute, a container is restarted so quickly that it is never seen down. */
static struct pass_failure trial_describe(const struct plan_pass *pass,
					  const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool is_down = seen->state == JACO_REPLICA_DEGRADED || seen->state == JACO_REPLICA_FAILED;

	return (struct pass_failure){
		jaco_arena_printf(pass->plan->arena, "%s on %s did not keep running: %s",
				  replica->id, replica->now.host,
				  is_down ? seen->message
					  : "it exited or became unhealthy three times"),
		is_down ? seen->fault : NULL};
}

/* A replica that keeps crashing by the fault of its release; or NULL. */
static const struct world_replica *trial_find_witness(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++)
		if (pass->work[i].phase == WORLD_SETTLED &&
		    facts_judge(pass, &pass->work[i], VERDICT_TRIAL) == VERDICT_BAD)
			return &pass->work[i];
	return NULL;
}

/* Rule 4.  A change that is known needs no further look; any other follows the last crash. */
static bool trial_may_return(struct plan_pass *pass, const struct world_replica *witness)
{
	const struct world_observed *seen = world_seen(pass->world, witness);
	int64_t now_ms = pass->world->now_ms, crashed_ms = JACO_MAX(seen->since_ms, seen->ended_ms);
	int64_t since_ms = JACO_MAX(now_ms - LOOK_AGE_MS, crashed_ms <= now_ms ? crashed_ms : 0);
	uint64_t revision = pass->service->previous_revision;

	return revision && !pass->service->converts && !migration_find(pass, revision).change &&
	       !migration_awaits_look(pass, since_ms) && !migration_find(pass, revision).is_found &&
	       !migration_suspects_task(pass, revision);
}

/* The requests of a backend arrive at the services in front of it. */
static bool trial_fails_requests(const struct plan_pass *pass)
{
	ORDER_FOREACH(pass, service)
	{
		size_t n;
		const struct world_replica *replicas =
			world_replicas(pass->world, service->deployment, service->name, &n);

		for (size_t i = 0; i < n; i++) {
			const struct world_observed *seen = world_seen(pass->world, &replicas[i]);

			if (seen && evidence_has_symptoms(&seen->requests))
				return true;
		}
	}
	return false;
}

/* Alarms that are read later offer the rollback only then. */
static void trial_note_trouble(struct plan_pass *pass)
{
	struct world_trial *trial = &pass->rollout.trial;
	bool fails_requests = !trial->is_troubled && trial_fails_requests(pass);

	for (size_t i = 0; i < pass->n_work && !trial->is_troubled; i++)
		trial->is_troubled =
			facts_is_troubled(pass, &pass->work[i], fails_requests && i == 0);
}

void trial_pass(struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	struct world_rollout *rollout = &pass->rollout;
	const struct world_replica *witness;
	struct pass_failure failure;

	if (!pass->has_rollout || rollout->state != JACO_ROLLOUT_COMPLETED ||
	    !rollout->trial.release)
		return;
	if (!rollout->trial.began_ms && rollout->trial.release == service->release)
		rollout->trial.began_ms = pass->world->now_ms;
	if (pass->world->now_ms - rollout->trial.began_ms >= WORLD_TRIAL_MS)
		return;
	trial_note_trouble(pass);
	if (rollout->trial.release != service->release ||
	    service->on_failure != JACO_ON_FAILURE_ROLLBACK || !trial_is_crashing(pass))
		return;
	witness = trial_find_witness(pass);
	if (!witness || !trial_may_return(pass, witness))
		return;
	rollout->revision = service->revision;
	rollout->from_revision = service->previous_revision;
	rollout->state = JACO_ROLLOUT_ROLLED_BACK;
	rollout->host = witness->now.host;
	rollout->code = "health_gate_failed";
	failure = trial_describe(pass, witness);
	rollout->message = migration_add_extension(pass, plan_text(pass->plan, failure.text));
	rollout->fault = failure.fault;
}
