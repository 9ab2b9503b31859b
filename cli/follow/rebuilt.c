/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/rebuilt.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/conditions/conditions.h"

static const struct wire_replica_gen *rebuilt_last_generation(const struct wire_replica *replica)
{
	return replica->generations.n ? &replica->generations.v[replica->generations.n - 1] : NULL;
}

bool rebuilt_is_pending(const struct jaco_view *view, const struct wire_deployment *deployment,
			const struct wire_replica *replica)
{
	const struct wire_replica_gen *gen = rebuilt_last_generation(replica);
	const struct wire_obs_gen *now = gen ? jaco_view_seen(view, replica->id, gen) : NULL;

	return now && !replica->done && JACO_HAS(now, obs_gen, asked) &&
	       now->asked != deployment->asked;
}

static bool rebuilt_is_from_this_apply(const struct wire_deployment *deployment,
				       const struct wire_replica *replica, uint32_t generation)
{
	for (size_t i = 0; i < replica->generations.n; i++)
		if (replica->generations.v[i].generation == generation)
			return replica->generations.v[i].placed >= deployment->asked;
	return false;
}

bool rebuilt_may_retry(const struct jaco_view *view, const struct wire_deployment *deployment,
		       const struct wire_replica_row *row, struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/", deployment->name);
	const struct wire_rollout *rollout =
		jaco_view_getf(view, "/rollout/%s/%s", deployment->name, row->service);
	bool may_retry = rollout && rollout->state == JACO_ROLLOUT_IN_PROGRESS;

	if (row->state != JACO_REPLICA_FAILED)
		return false;
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		bool is_pending =
			rebuilt_is_pending(view, deployment, replica) &&
			!jaco_liveness_is_lost(view, rebuilt_last_generation(replica)->host);

		/* its own report counts first: the times come from the clocks of two nodes */
		if (!is_pending && jaco_str_eq(replica->id, row->id) &&
		    rebuilt_is_from_this_apply(deployment, replica, row->generation))
			return false;
		may_retry |= is_pending && jaco_str_eq(replica->service, row->service);
	}
	return may_retry;
}
