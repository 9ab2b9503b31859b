/* SPDX-License-Identifier: Apache-2.0
 *
 * hold.c - decides whether another replica may stop: at most `parallel` may be down at once. */
#include "daemons/schedd/pass.h"

#define RESTART_MS 60000 /* time allowed for a reboot if reschedule_after is off */

/* Should the replica be running, but is not? */
static bool hold_is_down(const struct plan_pass *pass, size_t i)
{
	return !pass->is_dropped[i] && pass->work[i].phase != WORLD_LEAVING &&
	       !replica_is_running(pass, &pass->work[i]);
}

/* Why the replica's node cannot run it, such as "is unreachable"; NULL if it can. */
static const char *hold_node_problem(const struct plan_pass *pass,
				     const struct world_replica *replica)
{
	const struct world_node *node = world_node(pass->world, replica->now.host);

	if (!replica->now.generation)
		return NULL;
	return !node                 ? "is no longer a member"
	       : !node->is_reachable ? "is unreachable"
	       : !node->has_engine   ? "has no responding container engine"
				     : NULL;
}

bool hold_is_node_lost(const struct plan_pass *pass, const char *host)
{
	const struct world *world = pass->world;
	const struct world_node *node = world_node(world, host);
	int64_t grace_ms = world->reschedule_after_ms;

	if (!node || node->lost_ms || node->is_reachable)
		return !node || node->lost_ms;
	return plan_is_due(pass->plan, world,
			   node->unreachable_since_ms + (grace_ms < 0 ? RESTART_MS : grace_ms));
}

struct down {
	unsigned n, n_unavailable, n_lost;
	const struct world_replica *first; /* prefers one on an unavailable node */
};

/* Count the replicas that are down, excluding @self. */
static struct down hold_count_down(const struct plan_pass *pass, size_t self)
{
	struct down down = {.n = 0};

	for (size_t i = 0; i < pass->n_work; i++) {
		bool is_unavailable = hold_node_problem(pass, &pass->work[i]) != NULL;

		if (i == self || !hold_is_down(pass, i))
			continue;
		/* A global replica serves its own node, so no other one has to stand in for it. */
		if (pass->service->placement == JACO_PLACE_GLOBAL && pass->work[i].now.generation &&
		    hold_is_node_lost(pass, pass->work[i].now.host))
			continue;
		if (!down.first || (is_unavailable && !down.n_unavailable))
			down.first = &pass->work[i];
		down.n++;
		down.n_unavailable += is_unavailable;
		down.n_lost += pass->work[i].now.generation &&
			       hold_is_node_lost(pass, pass->work[i].now.host);
	}
	return down;
}

static const char *hold_describe(const struct plan_pass *pass, const struct down *down)
{
	const char *why = hold_node_problem(pass, down->first), *id = down->first->id;

	return why ? jaco_arena_printf(pass->plan->arena, "%s does not run: %s %s", id,
				       down->first->now.host, why)
		   : jaco_arena_printf(pass->plan->arena, "%s does not run", id);
}

bool hold_must_wait(struct plan_pass *pass, size_t i)
{
	struct down down = hold_count_down(pass, i);
	bool is_blocked = down.n >= pass->service->parallel;

	progress_hold(pass, is_blocked ? hold_describe(pass, &down) : NULL);
	return is_blocked;
}

bool hold_passes_volumes(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *observed = world_seen(pass->world, replica);

	return observed && observed->keeps_data;
}

bool hold_needs_lost_node(const struct plan_pass *pass, size_t i)
{
	const struct world_replica *replica = &pass->work[i];
	bool stops_first = pass->service->is_stop_first || hold_passes_volumes(pass, replica);

	return (replica->phase == WORLD_PREPARING ||
		(replica->phase == WORLD_SETTLED && stops_first &&
		 replica_is_running(pass, replica))) &&
	       hold_count_down(pass, i).n_lost >= pass->service->parallel;
}
