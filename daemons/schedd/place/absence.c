/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/place/absence.h"

#include "libjaco/base/str.h"

int64_t absence_due_ms(const struct world_node *node)
{
	return node && node->is_absent
		       ? JACO_MAX(node->drain_started_ms, node->drain_progress_ms) + JACO_ABSENCE_MS
		       : 0;
}

bool absence_has_data(const struct world *world, const struct world_service *service,
		      const struct world_replica *replica)
{
	const struct world_observed *seen = world_seen(world, replica);

	return service->is_stateful || (seen && seen->keeps_data && !service->is_disposable);
}

static bool absence_is_rollout_stopped(const struct world *world,
				       const struct world_service *service,
				       const struct world_replica *replica)
{
	const struct world_rollout *rollout =
		world_rollout(world, service->deployment, service->name);

	return rollout && !rollout->is_migrated &&
	       (rollout->state == JACO_ROLLOUT_PAUSED || rollout->state == JACO_ROLLOUT_ABORTED) &&
	       !jaco_str_eq(replica->now.spec_hash, service->spec_hash);
}

bool absence_has_elsewhere(struct placement *placement, const struct world_service *service,
			   const struct world_replica *replica,
			   struct placement_reasons *out_reasons)
{
	const struct world *world = placement->world;
	size_t n, from = (size_t)(world_node(world, replica->now.host) - world->nodes), to;
	const struct world_replica *all =
		world_replicas(world, service->deployment, service->name, &n);

	placement_begin(placement, service, all, n);
	placement_remove(placement, from);
	to = placement_choose(placement, replica->index, out_reasons);
	placement_add(placement, from);
	return to != PLACEMENT_NONE && to != from;
}

const char *absence_why_stays(struct placement *placement, const struct world_replica *replica)
{
	const struct world *world = placement->world;
	const struct world_service *service =
		world_service(world, replica->deployment, replica->service);
	struct placement_reasons reasons;

	if (!service || service->job || replica->phase == WORLD_LEAVING ||
	    !world_node(world, replica->now.host))
		return NULL;
	if (replica->is_global)
		return "each node runs its own replica";
	if (absence_has_data(world, service, replica))
		return service->is_promotable ? NULL : "its data has no usable second copy";
	if (world_has_old_container(replica) && !jaco_str_eq(replica->old.host, replica->now.host))
		return NULL; /* it is moving */
	if (absence_is_rollout_stopped(world, service, replica))
		return "its rollout is paused";
	return absence_has_elsewhere(placement, service, replica, &reasons)
		       ? NULL
		       : "no other node can take it";
}

size_t absence_find_return(struct placement *placement, const struct world_replica *replica)
{
	const struct world *world = placement->world;
	const struct world_node *node =
		replica->returns_to ? world_node(world, replica->returns_to) : NULL;

	if (!node || jaco_str_eq(node->name, replica->now.host) ||
	    !placement_is_eligible(placement, (size_t)(node - world->nodes)))
		return PLACEMENT_NONE;
	return (size_t)(node - world->nodes);
}
