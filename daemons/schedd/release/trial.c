/* SPDX-License-Identifier: Apache-2.0
 *
 * trial.c - rolls back a release that keeps crashing in the five minutes after its rollout.
 *
 * 1. Only a forward release is on trial, and only if its predecessor was not crashing too.
 * 2. A restart or a switch of data continues the trial.  The next release ends it.
 * 3. It fails if half of the replicas keep crashing, although their dependencies are up.
 * 4. It never fails if the data may have changed its form or place, whatever on_failure says.  The
 *    data has been in use for minutes, so any doubt counts. */
#include "daemons/schedd/pass.h"

#define TRIAL_MS    (5 * 60 * 1000)
#define UNSTEADY_RESTARTS 3
#define RECOVERY_MS 30000 /* after the return of a dependency, a crash may still be its result */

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

		if (seen && seen->restarts >= UNSTEADY_RESTARTS &&
		    pass->world->now_ms - seen->since_ms < TRIAL_MS)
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

static bool trial_is_down(const struct world_observed *seen)
{
	return seen->state == JACO_REPLICA_DEGRADED || seen->state == JACO_REPLICA_FAILED;
}

/* After a run of a minute, a container is restarted so quickly that it is never seen down. */
static const char *trial_describe(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return jaco_arena_printf(pass->plan->arena, "%s on %s did not keep running: %s",
				 replica->id, replica->now.host,
				 trial_is_down(seen) ? seen->message
						     : "it exited or became unhealthy three times");
}

/* A replica that keeps crashing, by no fault of a dependency; or NULL. */
static const struct world_replica *trial_find_witness(const struct plan_pass *pass)
{
	int64_t up_ms = serving_dependencies_since(pass, false);

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_replica *replica = &pass->work[i];
		const struct world_observed *seen = world_seen(pass->world, replica);

		if (!seen || !seen->is_crashing || replica->phase != WORLD_SETTLED)
			continue;
		if (up_ms <= pass->rollout.trial.began_ms ||
		    (trial_is_down(seen) && up_ms < seen->since_ms - RECOVERY_MS))
			return replica;
	}
	return NULL;
}

/* A task may be a migration although nothing waits for it, and a rollback runs its old one. */
static bool trial_has_run_task(const struct plan_pass *pass, const struct world_service *task)
{
	const struct world_rollout *rollout =
		world_rollout(pass->world, task->deployment, task->name);
	size_t n;
	const struct world_replica *first =
		world_replicas(pass->world, task->deployment, task->name, &n);

	return n > 0 && !task->job && first->is_done &&
	       ((rollout && rollout->revision > task->previous_revision) ||
		first->now.placed_ms >= pass->rollout.started_ms);
}

/* Rule 4. */
static bool trial_may_return(const struct plan_pass *pass)
{
	const struct world_service *service = pass->service;

	ORDER_FOREACH(pass, other)
		if (trial_has_run_task(pass, other))
			return false;
	return service->previous_revision && !service->converts &&
	       !failure_has_migrated_since(pass, service->previous_revision);
}

void trial_pass(struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	struct world_rollout *rollout = &pass->rollout;
	const struct world_replica *witness;

	if (!pass->has_rollout || rollout->state != JACO_ROLLOUT_COMPLETED ||
	    !rollout->trial.release || rollout->trial.release != service->release)
		return;
	if (!rollout->trial.began_ms)
		rollout->trial.began_ms = pass->world->now_ms;
	if (pass->world->now_ms - rollout->trial.began_ms >= TRIAL_MS ||
	    service->on_failure != JACO_ON_FAILURE_ROLLBACK || !trial_is_crashing(pass) ||
	    !trial_may_return(pass))
		return;
	witness = trial_find_witness(pass);
	if (!witness)
		return;
	rollout->revision = service->revision;
	rollout->from_revision = service->previous_revision;
	rollout->state = JACO_ROLLOUT_ROLLED_BACK;
	rollout->host = witness->now.host;
	rollout->code = "health_gate_failed";
	rollout->message = plan_text(pass->plan, trial_describe(pass, witness));
}
