/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/needed.h"

#include "libjaco/daemon/keys.h"
#include "libjaco/status/explain/needs.h"

static bool needed_is_judged(const struct world *world, const struct wire_obs_replica *replica)
{
	const struct world_rollout *rollout =
		world_rollout(world, replica->deployment, replica->service);

	return rollout && (rollout->state == JACO_ROLLOUT_IN_PROGRESS ||
			   world->now_ms < rollout->trial.began_ms + WORLD_TRIAL_MS);
}

static void needed_list(struct world *world, struct world_observed *seen, const struct chain *chain,
			const struct wire_replica_row *row, const char *errors)
{
	size_t n;
	const struct jaco_need *needs = jaco_needs_list(chain, row, errors, &n);

	for (size_t i = 0; i < n; i++) {
		const struct world_service *service =
			world_service(world, needs[i].owner->name, needs[i].service->name);

		if (service)
			*JACO_ARENA_APPEND(chain->arena, seen->needs, seen->n_needs) = service;
	}
	for (size_t i = 0; i < row->addresses.n; i++)
		seen->has_neighbours |= jaco_needs_find_network(chain->view, row, i) != NULL;
	world->needs_neighbours |= seen->has_neighbours;
}

void needed_fill(struct world *world, const struct jaco_view *view, struct jaco_arena *arena)
{
	const struct chain chain = {.view = view, .arena = arena};

	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, replica)
		for (size_t i = 0; i < replica->generations.n; i++) {
			const struct wire_obs_gen *gen = &replica->generations.v[i];
			const struct world_observed *seen =
				world_observed(world, replica->id, gen->generation);
			const struct wire_replica_row row = {
				.deployment = replica->deployment,
				.service = replica->service,
				.node = replica->host,
				.addresses = {gen->addresses.v, gen->addresses.n}};

			if (seen && (gen->failures || gen->crashes || seen->requests.is_failing) &&
			    needed_is_judged(world, replica))
				needed_list(world, &world->observed[seen - world->observed], &chain,
					    &row,
					    gen->diagnosis && gen->diagnosis->errors
						    ? gen->diagnosis->errors
					    : gen->fault ? gen->fault->output
							 : NULL);
		}
}
