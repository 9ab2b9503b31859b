/* SPDX-License-Identifier: Apache-2.0
 *
 * withhold.c - takes the requests from a replica that fails them while another one serves.
 *
 * No rollout replaces such a replica if its release has paused, or if it is a canary.  It keeps
 * running, and the ingress and DNS treat it as unhealthy.  Without requests it cannot show that it
 * has recovered, so the mark stays until its container is replaced or its rollout continues. */
#include "daemons/schedd/pass.h"
#include "daemons/schedd/release/evidence.h"

/* The containers that would get the requests of a withheld one. */
struct withhold_others {
	bool is_any_healthy;
	struct world_requests requests;
};

static void withhold_add_container(const struct world *world, const struct world_replica *replica,
				   const struct world_shape *shape, struct withhold_others *others)
{
	const struct world_observed *seen = world_observed(world, replica->id, shape->generation);
	const struct world_node *node = world_node(world, shape->host);

	if (!seen || seen->state != JACO_REPLICA_RUNNING || !node || !node->is_reachable ||
	    replica->fails == shape->generation || replica->phase == WORLD_LEAVING)
		return;
	others->is_any_healthy = true;
	world_add_requests(&others->requests, &seen->requests);
}

/* Those of the main service for a canary, and else all of its service but @pass->work[@self]. */
static struct withhold_others withhold_sum_others(const struct plan_pass *pass, size_t self)
{
	const char *main_service = pass->service->canary_of;
	struct withhold_others others = {.is_any_healthy = false};
	size_t n = pass->n_work;
	const struct world_replica *replicas =
		main_service ? world_replicas(pass->world, pass->deployment, main_service, &n)
			     : pass->work;

	for (size_t i = 0; i < n; i++) {
		if (replicas[i].phase == WORLD_STARTING || replicas[i].phase == WORLD_PREPARING)
			withhold_add_container(pass->world, &replicas[i], &replicas[i].old,
					       &others);
		if (&replicas[i] != &pass->work[self])
			withhold_add_container(pass->world, &replicas[i], &replicas[i].now,
					       &others);
	}
	if (main_service && pass->work[self].phase == WORLD_STARTING)
		withhold_add_container(pass->world, &pass->work[self], &pass->work[self].old,
				       &others);
	return others;
}

bool withhold_spares_old(const struct world_replica *replica)
{
	return replica->phase == WORLD_STARTING && replica->fails == replica->now.generation;
}

/* Nothing judges a container in a paused rollout, so without its mark it would end its predecessor.
 * The ingress and DNS use it anyway while no other one is healthy. */
static bool withhold_lacks_others(const struct plan_pass *pass, size_t i)
{
	const struct world_replica *replica = &pass->work[i];

	return replica->fails == replica->now.generation && !withhold_spares_old(replica) &&
	       !withhold_sum_others(pass, i).is_any_healthy;
}

static bool withhold_is_paused(const struct plan_pass *pass)
{
	return pass_is_stopped(pass) && pass->rollout.state == JACO_ROLLOUT_PAUSED;
}

/* A mark also lasts while a rollback or a fix is replacing its container. */
static bool withhold_keeps_mark(const struct plan_pass *pass, const struct world_replica *replica)
{
	if (replica->fails != replica->now.generation)
		return world_has_old_container(replica) &&
		       replica->fails == replica->old.generation;
	return pass->service->canary_of || withhold_is_paused(pass) ||
	       replica_is_outdated(pass, replica);
}

/* A rollout in progress needs the requests of a canary for its own verdict. */
static bool withhold_is_due(const struct plan_pass *pass, size_t i)
{
	const struct world_replica *replica = &pass->work[i];
	const struct world_observed *seen = world_seen(pass->world, replica);
	struct withhold_others others;

	if (!seen || !seen->requests.is_failing || replica->phase != WORLD_SETTLED ||
	    !(withhold_is_paused(pass) || (pass->service->canary_of && !progress_is_active(pass))))
		return false;
	others = withhold_sum_others(pass, i);
	return evidence_fails_alone(&seen->requests, &others.requests);
}

void withhold_pass(struct plan_pass *pass)
{
	for (size_t i = 0; i < pass->n_work; i++) {
		struct world_replica *replica = &pass->work[i];

		if (pass->is_dropped[i])
			continue;
		if (replica->fails &&
		    (!withhold_keeps_mark(pass, replica) || withhold_lacks_others(pass, i))) {
			replica->fails = 0;
			pass->why[i] = pass->why[i] ? pass->why[i] : "gets requests again";
		} else if (!replica->fails && withhold_is_due(pass, i)) {
			replica->fails = replica->now.generation;
			pass->why[i] =
				pass->why[i] ? pass->why[i] : "fails requests that others serve";
		}
	}
}
