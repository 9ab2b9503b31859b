/* SPDX-License-Identifier: Apache-2.0
 *
 * failure.c - decides what follows when a new replica has failed, whatever found it bad.
 *
 * Going back is safe only while the data is as the old release left it.  A release has migrated the
 * data once one of its migrations has completed, or a new image has served from a volume.  The
 * counter of that service keeps the revision, so later releases and leaders know it too. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/data.h"
#include "daemons/schedd/release/evidence.h"

#define WRONG_PORT_MS 45000

/* Does a rollback replace it?  If that fails, the newer release returns. */
static bool failure_is_rollback(const struct world_service *service,
				const struct world_replica *replica)
{
	return (service->restores || service->is_undo) && replica->old.generation &&
	       strcmp(replica->old.spec_hash, service->spec_hash) != 0;
}

/* Even a cache counts: its old release may not start on the files of the new one. */
static bool failure_has_data(const struct world *world, const struct world_service *service,
			     const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(world, replica);

	return service->is_stateful || (seen && seen->keeps_data);
}

bool failure_is_upgrade(const struct world *world, const struct world_service *service,
			const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(world, replica);

	return replica->old.generation && !service->is_job &&
	       !failure_is_rollback(service, replica) &&
	       failure_has_data(world, service, replica) &&
	       !data_is_replaced(service, &replica->old) && content_is_new(replica, seen);
}

static bool failure_is_in_state(const struct world *world, const struct world_replica *replica,
				enum jaco_replica_state state)
{
	const struct world_observed *seen = world_seen(world, replica);

	return seen && seen->state == state;
}

void failure_note_migration(struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_service *service = pass->service;

	if (failure_is_upgrade(pass->world, service, replica) &&
	    failure_is_in_state(pass->world, replica, JACO_REPLICA_RUNNING))
		pass->migrated = service->revision;
	if (!service->is_job)
		return;
	if (replica->is_done) /* older versions did not record when */
		pass->migrated = JACO_MAX(pass->migrated, UINT64_C(1));
	else if (failure_is_in_state(pass->world, replica, JACO_REPLICA_COMPLETED))
		pass->migrated = JACO_MAX(pass->migrated, replica->now.revision);
}

static uint64_t failure_last_migration(const struct plan_pass *pass,
				       const struct world_service *service)
{
	const struct world_counter *counter =
		world_counter(pass->world, service->deployment, service->name);

	return service == pass->service ? pass->migrated : counter ? counter->migrated : 0;
}

bool failure_is_crossing(const struct plan_pass *pass)
{
	if (!pass->service->restores)
		return false;
	ORDER_FOREACH(pass, service)
		if (failure_last_migration(pass, service) > pass->service->restores)
			return true;
	return false;
}

/* Could @service be changing the data right now?  A rollback would stop it in the middle. */
static bool failure_is_migrating(const struct world *world, const struct world_service *service)
{
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++) {
		const struct world_replica *replica = &replicas[i];

		if ((service->is_job ? !replica->is_done
				     : failure_is_upgrade(world, service, replica)) &&
		    (failure_is_in_state(world, replica, JACO_REPLICA_STARTING) ||
		     failure_is_in_state(world, replica, JACO_REPLICA_RUNNING) ||
		     failure_is_in_state(world, replica, JACO_REPLICA_COMPLETED)))
			return true;
	}
	return false;
}

/* A rollback takes back all services of the deployment, so any of them can forbid it. */
bool failure_has_migrated_since(const struct plan_pass *pass, uint64_t revision)
{
	if (!revision)
		return false;
	ORDER_FOREACH(pass, service)
		if (failure_last_migration(pass, service) > revision ||
		    (service != pass->service && failure_is_migrating(pass->world, service)))
			return true;
	return false;
}

bool failure_forbids_rollback(const struct plan_pass *pass)
{
	return !pass->service->is_on_failure_written &&
	       failure_has_migrated_since(pass, pass->rollout.from_revision);
}

/* Without a check, a container counts as healthy before its program has opened any port. */
int64_t failure_limit_ms(const struct plan_pass *pass, const struct world_observed *seen,
			 int64_t timeout_ms)
{
	const struct world_service *service = pass->service;
	bool is_timeout_written = service->timeout_ms == service->patience_ms;
	bool has_started = !seen->has_no_check || seen->listener;

	for (size_t i = 0; i < service->n_routes && !service->is_undo && !is_timeout_written; i++)
		if (seen->listens_elsewhere || (seen->is_unhealthy && service->is_stateful) ||
		    (has_started && seen->requests.closed_port == service->routes[i].port))
			return JACO_MIN(timeout_ms, WRONG_PORT_MS);
	return timeout_ms;
}

/* With the image that it had, a program that listens is not converting data.  A check that fails
 * after a change of the port probably still has the old one. */
static bool failure_has_wrong_port(const struct plan_pass *pass,
				   const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return pass->service->n_routes > 0 && seen &&
	       (seen->listens_elsewhere || seen->is_unhealthy) && !content_is_new(replica, seen);
}

/* Has the data changed since the predecessor of @replica was current?  Many compose files list a
 * migration only for some of the services that use the database, so any migration counts. */
static bool failure_pins_replica(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_service *own = pass->service;
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool was_healthy = (replica->phase != WORLD_STARTING && replica->phase != WORLD_GATING &&
			    replica->phase != WORLD_PREPARING) ||
			   (seen && seen->state == JACO_REPLICA_RUNNING);

	if (!replica->old.generation || own->is_job || failure_is_rollback(own, replica) ||
	    (pass_is_current(pass, &replica->old) && !content_is_new(replica, seen)))
		return false;
	if (pass->migrated > replica->old.revision ||
	    (was_healthy && failure_is_upgrade(pass->world, own, replica)))
		return true;
	ORDER_FOREACH(pass, service)
		if (service->is_job && failure_last_migration(pass, service) >
					       JACO_MIN(replica->old.revision, own->revision - 1))
			return true;
	return false;
}

bool failure_is_half_done(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	return pass->service->is_job && seen &&
	       (seen->failures || strcmp(seen->code, "container_exited") == 0);
}

bool failure_is_starting(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(pass->world, replica);

	if (replica->is_compared ||
	    (replica->phase != WORLD_STARTING && replica->phase != WORLD_GATING))
		return false;
	if (!seen) /* its node may only be cut off */
		return replica->phase == WORLD_GATING && pass->service->is_stateful;
	return seen->state == JACO_REPLICA_STARTING;
}

/* The container of the old release that @replica still has in service; or NULL. */
static const struct world_observed *failure_find_old(const struct plan_pass *pass,
						     const struct world_replica *replica)
{
	if (replica->phase == WORLD_STARTING || replica->phase == WORLD_PREPARING)
		return world_observed(pass->world, replica->id, replica->old.generation);
	return replica->phase == WORLD_SETTLED && replica_is_outdated(pass, replica)
		       ? world_seen(pass->world, replica)
		       : NULL;
}

/* After a migration, the old release is no better unless it is known to work with the data. */
static enum failure_action failure_weigh_requests(const struct plan_pass *pass,
						  const struct world_replica *replica,
						  bool is_old_up)
{
	const struct world_requests *own = &world_seen(pass->world, replica)->requests;
	bool is_any_left = false;

	for (size_t i = 0; i < pass->n_work; i++) {
		const struct world_observed *old = failure_find_old(pass, &pass->work[i]);

		if (!old || pass->is_dropped[i])
			continue;
		if (old->state == JACO_REPLICA_RUNNING && evidence_old_works(&old->requests, own))
			return is_old_up ? FAILURE_RETURN_AND_PAUSE : FAILURE_LEAVE_AND_PAUSE;
		is_any_left |= &pass->work[i] != replica;
	}
	return is_any_left ? FAILURE_GO_ON : FAILURE_SERVE_AND_PAUSE;
}

enum failure_action failure_decide(const struct plan_pass *pass,
				   const struct world_replica *replica, bool is_old_up)
{
	const struct world_service *service = pass->service;
	const struct world_observed *seen = world_seen(pass->world, replica);
	bool is_move = replica->old.generation && pass_is_current(pass, &replica->old) &&
		       strcmp(replica->old.host, replica->now.host) != 0;
	bool is_pinned;

	if ((service->is_on_failure_written && service->on_failure != JACO_ON_FAILURE_PAUSE) ||
	    service->on_failure == JACO_ON_FAILURE_CONTINUE ||
	    data_is_replaced(service, &replica->old))
		return FAILURE_RETURN;
	is_pinned = failure_pins_replica(pass, replica);
	if (failure_is_starting(pass, replica) && !is_move &&
	    (is_pinned || !failure_has_wrong_port(pass, replica)) &&
	    (service->is_undo || !failure_is_rollback(service, replica)) &&
	    (is_pinned || service->is_job || failure_has_data(pass->world, service, replica)))
		return FAILURE_WAIT;
	if (!is_pinned)
		return progress_is_active(pass) &&
				       failure_has_migrated_since(pass, pass->rollout.from_revision)
			       ? FAILURE_RETURN_AND_PAUSE
			       : FAILURE_RETURN;
	if (seen && seen->state == JACO_REPLICA_RUNNING)
		return failure_weigh_requests(pass, replica, is_old_up);
	return is_old_up ? FAILURE_RETURN_AND_PAUSE : FAILURE_LEAVE_AND_PAUSE;
}
