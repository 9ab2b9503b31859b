/* SPDX-License-Identifier: Apache-2.0
 *
 * removed_names.c - a name counts as removed from the release that drops it until one brings it
 * back.  If the list is full, the oldest names are forgotten. */
#include "libjaco/rules/removed_names.h"

#include <string.h>

#include "libjaco/rules/neighbours.h"

#define REMOVED_MAX 32 /* limit of deployment.removed_names */

static void removed_add(struct wire_deployment *now, struct wire_removed_name one)
{
	if (now->removed_names.n < REMOVED_MAX && strlen(one.name) <= JACO_NAME_MAX &&
	    !jaco_neighbours_find_service(now, one.shared, one.name))
		now->removed_names.v[now->removed_names.n++] = one;
}

static void removed_add_all(struct wire_deployment *now, struct wire_strs names, const char *shared)
{
	for (size_t i = 0; i < names.n; i++)
		removed_add(now, (struct wire_removed_name){.name = names.v[i],
							    .revision = now->revision,
							    .shared = shared});
}

static struct wire_strs removed_list_names(const struct wire_service *service,
					   struct jaco_arena *arena)
{
	struct wire_strs names = {.n = 0};

	wire_strs_add(&names, service->name, arena);
	for (size_t i = 0; i < service->networks.n; i++)
		for (size_t k = 0; k < service->networks.v[i].aliases.n; k++)
			wire_strs_add(&names, service->networks.v[i].aliases.v[k], arena);
	return names;
}

void jaco_removed_names_update(struct wire_deployment *now, const struct wire_deployment *old,
			       struct jaco_arena *arena)
{
	now->removed_names.v =
		jaco_arena_alloc_n(arena, REMOVED_MAX, sizeof(*now->removed_names.v));
	now->removed_names.n = 0;
	for (size_t i = 0; i < old->services.n; i++)
		if (!old->services.v[i].job)
			removed_add_all(now, removed_list_names(&old->services.v[i], arena), NULL);
	for (size_t i = 0; i < old->networks.n; i++) {
		const char *shared = old->networks.v[i].shared;

		if (shared)
			removed_add_all(now, jaco_neighbours_list_names(old, shared, arena),
					shared);
	}
	for (size_t i = 0; i < old->removed_names.n; i++)
		removed_add(now, old->removed_names.v[i]);
}
