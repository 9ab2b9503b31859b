/* SPDX-License-Identifier: Apache-2.0
 *
 * reversal.c - after a promotion, the two nodes swap their roles.
 *
 * The old primary's data becomes the new standby's copy, so only the differences are sent.  The id
 * derives from the promotion alone, so deployd and the promoted node arrive at the same one. */
#include "libjaco/rules/reversal.h"

#include <inttypes.h>
#include <string.h>

const char *jaco_reversal_name_copy(const char *deployment, const char *name, const char *data,
				    uint64_t id, struct jaco_arena *arena)
{
	const char *base = strrchr(data, '/');

	return base ? jaco_arena_printf(arena, "%.*s/.%s.standby-%" PRIu64, (int)(base - data),
					data, base + 1, id)
		    : jaco_arena_printf(arena, "jaco_%s_%s.0.%" PRIu64, deployment, name, id);
}

/* The id has three digits more than those that schedd chooses. */
struct wire_standby jaco_reversal_make(const struct wire_standby *standby,
				       const struct wire_operation *promotion,
				       struct jaco_arena *arena)
{
	struct wire_standby next = {.deployment = standby->deployment,
				    .service = standby->service,
				    .id = promotion->started * 1000 + promotion->id % 1000,
				    .kind = standby->kind,
				    .tail = standby->tail,
				    .from_node = standby->node,
				    .node = standby->from_node,
				    .created = standby->created,
				    .started = promotion->started,
				    .round = 1,
				    .reuses = promotion->id};

	next.volumes.v = jaco_arena_alloc_n(arena, standby->volumes.n + 1, sizeof(*next.volumes.v));
	for (size_t i = 0; i < standby->volumes.n; i++) {
		const struct wire_operation_volume *old = &standby->volumes.v[i];
		bool is_directory = old->from[0] == '/';

		next.volumes.v[next.volumes.n++] = (struct wire_operation_volume){
			.name = old->name,
			.from = is_directory ? old->from : old->to,
			.to = is_directory ? jaco_reversal_name_copy(next.deployment, old->name,
								     old->from, next.id, arena)
					   : old->from};
	}
	return next;
}
