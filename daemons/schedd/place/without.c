/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/place/without.h"

#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/absence.h"
#include "daemons/schedd/plan.h"

/* The plan's operation on the replica @id, or NULL. */
static const struct plan_op *without_find_op(const struct plan *plan, const char *id)
{
	for (size_t i = 0; i < plan->n; i++)
		if ((plan->ops[i].what == PLAN_PUT_REPLICA ||
		     plan->ops[i].what == PLAN_DROP_REPLICA) &&
		    strcmp(plan->ops[i].replica.id, id) == 0)
			return &plan->ops[i];
	return NULL;
}

static void without_fill_row(const struct world *world, const struct world_replica *before,
			     const struct plan_op *op, struct without_row *row)
{
	const struct world_replica *after =
		op && op->what == PLAN_PUT_REPLICA ? &op->replica : NULL;

	*row = (struct without_row){
		.id = before->id, .deployment = before->deployment, .service = before->service};
	if (after && after->phase != WORLD_PENDING && after->now.generation &&
	    strcmp(after->now.host, before->now.host) != 0) {
		row->to = after->now.host;
	} else if (before->is_global) {
		row->code = "global";
		row->message = "each node runs its own replica";
	} else if (after && after->code[0]) {
		row->code = after->code;
		row->message = after->message;
	} else if (world->reschedule_after_ms < 0) {
		row->code = "reschedule_off";
		row->message = "reschedule_after is off, so no replica moves automatically";
	} else {
		row->code = "no_eligible_node";
		row->message = "no other node can take it";
	}
}

/* Stable partition, so that a truncated list shows the rows that matter. */
static struct without_row *without_sort_missing_first(const struct without_row *rows, size_t n,
						      struct jaco_arena *arena)
{
	struct without_row *sorted = jaco_arena_alloc_n(arena, n + 1, sizeof(*sorted));
	size_t used = 0;

	for (size_t i = 0; i < n; i++)
		if (!rows[i].to)
			sorted[used++] = rows[i];
	for (size_t i = 0; i < n; i++)
		if (rows[i].to)
			sorted[used++] = rows[i];
	return sorted;
}

struct without_row *without_node(struct world *world, const char *host, struct jaco_arena *arena,
				 size_t *out_n)
{
	struct without_row *rows = jaco_arena_alloc_n(arena, world->n_replicas + 1, sizeof(*rows));
	struct world_node *node = world_node(world, host);
	struct plan plan;

	*out_n = 0;
	if (!node)
		return rows;
	/* ignore fences: only the new node matters, not the delay */
	world->replicas = jaco_arena_memdup(arena, world->replicas,
					    world->n_replicas * sizeof(*world->replicas));
	for (size_t i = 0; i < world->n_replicas; i++)
		world->replicas[i].now.fence_ms = world->replicas[i].now.fence_before_ms = 0;
	world->services = jaco_arena_memdup(arena, world->services,
					    world->n_services * sizeof(*world->services));
	for (size_t i = 0; i < world->n_services; i++)
		world->services[i].is_single = world->services[i].has_standby = false;
	node->is_reachable = false;
	node->unreachable_since_ms = world->now_ms - world->reschedule_after_ms - 1;
	plan_make(&plan, world, arena);
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const struct world_service *service =
			world_service(world, replica->deployment, replica->service);

		if (replica->now.generation && !replica->is_done && !(service && service->job) &&
		    replica->phase != WORLD_LEAVING && strcmp(replica->now.host, host) == 0)
			without_fill_row(world, replica, without_find_op(&plan, replica->id),
					 &rows[(*out_n)++]);
	}
	return without_sort_missing_first(rows, *out_n, arena);
}

struct without_row *without_node_planned(struct world *world, const char *host,
					 struct jaco_arena *arena, size_t *out_n)
{
	struct without_row *rows = jaco_arena_alloc_n(arena, world->n_replicas + 1, sizeof(*rows));
	struct placement placement;

	*out_n = 0;
	world_node(world, host)->intent = JACO_NODE_INTENT_DRAINING;
	placement_init(&placement, world, arena);
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const char *why = !replica->is_done && strcmp(replica->now.host, host) == 0
					  ? absence_why_stays(&placement, replica)
					  : NULL;

		if (why)
			rows[(*out_n)++] = (struct without_row){
				.id = replica->id,
				.deployment = replica->deployment,
				.service = replica->service,
				.code = replica->is_global ? "global" : "stays",
				.message = why};
	}
	return rows;
}

/* --- a drain --- */

static bool without_has_promotion(const struct world *world, const char *deployment,
				  const char *host)
{
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const struct world_service *service =
			world_service(world, replica->deployment, replica->service);

		if (service && service->is_promotable && strcmp(replica->now.host, host) == 0 &&
		    strcmp(replica->deployment, deployment) == 0)
			return true;
	}
	return false;
}

/* Move @replica in @placement, so that it takes up room there; or return why no node takes it.
 * Readers of data follow its standby. */
static const char *without_move(struct placement *placement, const struct world_service *service,
				const struct world_replica *replica)
{
	const struct world *world = placement->world;
	size_t n, from = (size_t)(world_node(world, replica->now.host) - world->nodes), to;
	const struct world_replica *all =
		world_replicas(world, service->deployment, service->name, &n);
	struct placement_reasons reasons;

	placement_begin(placement, service, all, n);
	placement_remove(placement, from);
	to = placement_choose(placement, replica->index, &reasons);
	placement_add(placement, to == PLACEMENT_NONE ? from : to);
	if (to != PLACEMENT_NONE ||
	    (reasons.rejected[PLACEMENT_DATA] &&
	     without_has_promotion(world, replica->deployment, replica->now.host)))
		return NULL;
	return jaco_arena_printf(placement->arena, "no other node can take it (%s)",
				 placement_explain(placement, &reasons));
}

static bool without_is_listed(const struct without_row *rows, size_t n, const char *deployment,
			      const char *service)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(rows[i].deployment, deployment) == 0 &&
		    strcmp(rows[i].service, service) == 0)
			return true;
	return false;
}

static bool without_is_guest(const struct world_service *service)
{
	return service->network_of && service->network_of[0];
}

/* A job's run ends by itself, and a service in the network of another one follows that. */
static const char *without_why_blocks(struct placement *placement,
				      const struct world_service *service,
				      const struct world_replica *replica, bool owner_stays)
{
	if (drain_is_bound(placement->world, replica) && service->rare_need)
		return jaco_arena_printf(placement->arena, "no other node has %s",
					 service->rare_need);
	if (drain_is_bound(placement->world, replica))
		return (service->is_stateful && !service->is_rescheduled) || service->is_tied
			       ? "its data is on that node"
			       : "it may run on no other node";
	if (service->job || service->is_promotable)
		return NULL;
	if (!without_is_guest(service))
		return without_move(placement, service, replica);
	return owner_stays ? jaco_arena_printf(placement->arena, "it runs next to %s",
					       service->network_of)
			   : NULL;
}

struct without_row *without_node_drained(struct world *world, const char *host,
					 struct jaco_arena *arena, size_t *out_n)
{
	struct without_row *rows = jaco_arena_alloc_n(arena, world->n_replicas + 1, sizeof(*rows));
	struct placement placement;

	*out_n = 0;
	world_node(world, host)->intent = JACO_NODE_INTENT_DRAINING;
	placement_init(&placement, world, arena);
	for (size_t i = 0; i < 2 * world->n_replicas; i++) { /* those that follow come second */
		const struct world_replica *replica =
			&world->replicas[i < world->n_replicas ? i : i - world->n_replicas];
		const struct world_service *service =
			world_service(world, replica->deployment, replica->service);
		const char *why;

		if (!service || replica->is_done || replica->is_global ||
		    !replica->now.generation || replica->phase == WORLD_LEAVING ||
		    strcmp(replica->now.host, host) != 0 ||
		    without_is_guest(service) != (i >= world->n_replicas))
			continue;
		why = without_why_blocks(&placement, service, replica,
					 without_is_guest(service) &&
						 without_is_listed(rows, *out_n,
								   replica->deployment,
								   service->network_of));
		if (why)
			rows[(*out_n)++] = (struct without_row){.id = replica->id,
								.deployment = replica->deployment,
								.service = replica->service,
								.code = "blocks",
								.message = why};
	}
	return rows;
}
