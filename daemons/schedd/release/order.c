/* SPDX-License-Identifier: Apache-2.0
 *
 * order.c - orders updates and shutdowns according to depends_on.
 *
 * As in docker compose, dependencies are updated first: a dependent service is left untouched until
 * the revision's migration has completed or its new database is healthy.  If that never happens,
 * the revision is rolled back and the dependent is not replaced at all.  The node checks
 * dependencies again, because a container can also be started without an update.
 *
 * Shutdown runs in reverse, so a service can still save its work to its database while it stops.  A
 * dependency keeps running, with its DNS names, until all stopping dependents have exited. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "libjaco/base/str.h"

/* How long a drain waits for dependents to move first while no replica leaves the node. */
#define DEPENDENTS_WAIT_MS 30000

enum dependency_state {
	DEPENDENCY_PENDING, /* still moving towards the required state */
	DEPENDENCY_MET,
	DEPENDENCY_FAILED, /* past that state, or failed: waiting would not help */
};

static enum dependency_state order_dependency_state(const struct world *world,
						    const struct world_service *service,
						    const struct world_replica *replica,
						    enum jaco_depend_condition need)
{
	const struct world_observed *observed = world_seen(world, replica);
	bool is_job = need == JACO_DEPEND_COMPLETED;

	if (replica->phase == WORLD_PENDING)
		return DEPENDENCY_FAILED;
	if (!world_is_current(service, &replica->now))
		return DEPENDENCY_PENDING;
	if (need != JACO_DEPEND_HEALTHY && replica->is_done)
		return DEPENDENCY_MET;
	if (!observed)
		return DEPENDENCY_PENDING;
	switch (observed->state) {
	case JACO_REPLICA_COMPLETED:
		return need == JACO_DEPEND_HEALTHY ? DEPENDENCY_FAILED : DEPENDENCY_MET;
	case JACO_REPLICA_RUNNING:
		return is_job ? DEPENDENCY_PENDING : DEPENDENCY_MET;
	case JACO_REPLICA_FAILED: /* its rollout will revert it, and maybe the revision */
		return pass_is_under_way(replica->phase) ? DEPENDENCY_PENDING : DEPENDENCY_FAILED;
	case JACO_REPLICA_DEGRADED:
		return is_job ? DEPENDENCY_PENDING : DEPENDENCY_FAILED;
	case JACO_REPLICA_END:
	case JACO_REPLICA_PENDING:
	case JACO_REPLICA_PULLING:
	case JACO_REPLICA_STARTING:
	case JACO_REPLICA_UPDATING:
	case JACO_REPLICA_DRAINING:
	case JACO_REPLICA_STOPPED:
		break;
	}
	return DEPENDENCY_PENDING;
}

/* Does the replica belong to a deleted deployment of the same name? */
static bool order_is_of_deleted(const struct world_service *service,
				const struct world_replica *replica)
{
	return replica->now.generation && replica->now.revision < service->born;
}

static bool order_must_wait(const struct world *world, const struct world_service *service,
			    enum jaco_depend_condition need)
{
	bool is_pending = false;
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++) {
		if (order_is_of_deleted(service, &replicas[i])) {
			is_pending = true; /* a new replica follows this one */
			continue;
		}
		if (replicas[i].phase == WORLD_LEAVING)
			continue;
		switch (order_dependency_state(world, service, &replicas[i], need)) {
		case DEPENDENCY_MET:
			return false;
		case DEPENDENCY_PENDING:
			is_pending = true;
			break;
		case DEPENDENCY_FAILED:
			break;
		}
	}
	if (n == 0) /* this plan will place it */
		return service->replicas > 0 && service->placement != JACO_PLACE_GLOBAL;
	return is_pending;
}

/* Until each replica that can be reached has a new container, or the restart has failed. */
static bool order_is_restarting(const struct world *world, const struct world_service *service)
{
	const struct world_rollout *rollout =
		world_rollout(world, service->deployment, service->name);
	size_t n;
	const struct world_replica *replicas =
		world_replicas(world, service->deployment, service->name, &n);

	if (rollout && rollout->revision == service->revision &&
	    rollout->state != JACO_ROLLOUT_IN_PROGRESS && rollout->state != JACO_ROLLOUT_COMPLETED)
		return false;
	for (size_t i = 0; i < n; i++) {
		const struct world_node *node = world_node(world, replicas[i].now.host);

		if (replicas[i].nonce != service->nonce && replicas[i].now.generation && node &&
		    node->is_reachable && replicas[i].phase != WORLD_LEAVING &&
		    replicas[i].failed_revision != service->revision)
			return true;
	}
	return false;
}

/* A migration passes its dependencies on: it may have completed long ago, or have been skipped. */
static const char *order_find_wait(const struct plan_pass *pass,
				   const struct world_service *dependent, bool is_change,
				   bool *is_visited)
{
	for (size_t i = 0; i < dependent->n_depends; i++) {
		const struct world_depend *depend = &dependent->depends[i];
		const struct world_service *service =
			world_service(pass->world, pass->deployment, depend->service);
		const char *what;

		if (!service || (!is_change && !depend->restarts))
			continue;
		if (order_must_wait(pass->world, service, depend->need) ||
		    (depend->restarts && order_is_restarting(pass->world, service)))
			return jaco_arena_printf(
				pass->plan->arena, "%s (%s)", depend->service,
				jaco_enum_word(&jaco_depend_condition_enum, depend->need));
		if (!is_change || depend->need != JACO_DEPEND_COMPLETED ||
		    is_visited[service - pass->world->services])
			continue;
		is_visited[service - pass->world->services] = true;
		what = order_find_wait(pass, service, true, is_visited);
		if (what)
			return what;
	}
	return NULL;
}

const char *order_waits_for(const struct plan_pass *pass, bool is_change)
{
	return order_find_wait(
		pass, pass->service, is_change,
		jaco_arena_alloc_n(pass->plan->arena, pass->world->n_services, sizeof(bool)));
}

bool order_delays(const struct plan_pass *pass, const struct world_service *service)
{
	return order_find_wait(
		pass, service, true,
		jaco_arena_alloc_n(pass->plan->arena, pass->world->n_services, sizeof(bool)));
}

bool order_is_paused(const struct plan_pass *pass)
{
	ORDER_FOREACH(pass, service) {
		const struct world_rollout *rollout =
			world_rollout(pass->world, service->deployment, service->name);

		if (rollout && rollout->revision == service->revision &&
		    rollout->state == JACO_ROLLOUT_PAUSED && !rollout->is_overdue)
			return true;
	}
	return false;
}

static bool order_is_stopping(const struct world_service *service,
			      const struct world_replica *replica)
{
	return service->is_deleted || service->is_stopped || service->is_retired ||
	       replica->phase == WORLD_LEAVING || order_is_of_deleted(service, replica) ||
	       (service->replicas == 0 && service->placement != JACO_PLACE_GLOBAL);
}

bool order_needs(const struct world_service *service, const char *name)
{
	return JACO_FIND(service->depends, service->n_depends, .service, name);
}

const struct world_service *order_first_service(const struct plan_pass *pass)
{
	const struct world_service *service = pass->service;

	while (service > pass->world->services &&
	       strcmp(service[-1].deployment, pass->deployment) == 0)
		service--;
	return service;
}

const struct world_service *order_next_service(const struct plan_pass *pass,
					       const struct world_service *service)
{
	service++;
	return service < pass->world->services + pass->world->n_services &&
			       strcmp(service->deployment, pass->deployment) == 0
		       ? service
		       : NULL;
}

bool order_is_needed(const struct plan_pass *pass)
{
	size_t n;

	if (!pass->service)
		return false;
	ORDER_FOREACH(pass, service) {
		const struct world_replica *replicas =
			world_replicas(pass->world, pass->deployment, service->name, &n);

		for (size_t i = 0; i < n && order_needs(service, pass->name); i++)
			if (order_is_stopping(service, &replicas[i]))
				return true;
	}
	return false;
}

static bool order_runs_on(const struct world_replica *replica, const char *host)
{
	return !replica->is_done &&
	       (strcmp(replica->now.host, host) == 0 ||
		(world_has_old_container(replica) && strcmp(replica->old.host, host) == 0));
}

bool order_must_move_later(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->now.host);
	int64_t due;
	size_t n;

	if (!node || node->intent != JACO_NODE_INTENT_DRAINING)
		return false;
	/* a dependent that cannot move must not block the drain for long */
	due = JACO_MAX(node->drain_started_ms, node->drain_progress_ms) + DEPENDENTS_WAIT_MS;
	if (pass->world->now_ms >= due)
		return false;
	ORDER_FOREACH(pass, service) {
		const struct world_replica *replicas =
			world_replicas(pass->world, pass->deployment, service->name, &n);

		if (service->network_of && strcmp(service->network_of, pass->name) == 0)
			continue; /* it moves with this service */
		for (size_t i = 0; i < n && order_needs(service, pass->name); i++)
			if (order_runs_on(&replicas[i], node->name)) {
				plan_wake(pass->plan, due);
				return true;
			}
	}
	return false;
}
