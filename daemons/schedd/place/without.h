/* SPDX-License-Identifier: Apache-2.0
 *
 * without.h - predicts what would happen to a node's replicas if it failed now, by running the real
 * planner on a world in which the node has long been down.  Pure. */
#pragma once

#include "daemons/schedd/world/world.h"
#include "libjaco/base/arena.h"

struct without_row {
	const char *id, *deployment, *service;
	const char *to;             /* new node; NULL: the replica would be down */
	const char *code, *message; /* why it would be down */
};

/* Returns one row per replica on @host.  Modifies @world. */
struct without_row *without_node(struct world *world, const char *host, struct jaco_arena *arena,
				 size_t *out_n);

/* Only the replicas that would stay on the member @host after its handover.  Changes @world. */
struct without_row *without_node_planned(struct world *world, const char *host,
					 struct jaco_arena *arena, size_t *out_n);

/* Only the replicas that would block a drain of the member @host.  Changes @world. */
struct without_row *without_node_drained(struct world *world, const char *host,
					 struct jaco_arena *arena, size_t *out_n);
