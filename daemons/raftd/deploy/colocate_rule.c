/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/colocate_rule.h"

#include "libjaco/base/str.h"

struct colocate_group {
	const struct colocate_mount *added, *home, *away;
	const char *first_node;
	bool is_scattered;
};

static size_t colocate_find_root(size_t *parents, size_t service)
{
	while (parents[service] != service)
		service = parents[service] = parents[parents[service]];
	return service;
}

/* For each service, the one that stands for its group. */
static size_t *colocate_join(const struct colocate *all, struct jaco_arena *arena)
{
	size_t *parents = jaco_arena_alloc_n(arena, all->n_services + 1, sizeof(*parents));
	const struct colocate_mount *first = all->mounts, *end = first + all->n_mounts;

	for (size_t i = 0; i < all->n_services; i++)
		parents[i] = i;
	for (const struct colocate_mount *mount = first; mount < end; mount++) {
		const struct colocate_mount *same = first;
		size_t root = colocate_find_root(parents, mount->service);

		while (same < mount && !(mount->place && jaco_str_eq(same->place, mount->place)))
			same++;
		parents[root] = colocate_find_root(parents, same->service);
	}
	for (size_t i = 0; i < all->n_services; i++)
		parents[i] = colocate_find_root(parents, i);
	return parents;
}

/* The first mount of its kind; one that cannot move takes precedence. */
static void colocate_prefer(const struct colocate_mount **best, const struct colocate_mount *mount)
{
	if (!*best || ((*best)->movable && !mount->movable))
		*best = mount;
}

static struct colocate_group *colocate_list_groups(const struct colocate *all, const size_t *roots,
						   struct jaco_arena *arena)
{
	struct colocate_group *groups =
		jaco_arena_alloc_n(arena, all->n_services + 1, sizeof(*groups));
	const struct colocate_mount *first = all->mounts, *end = first + all->n_mounts;

	for (const struct colocate_mount *mount = first; mount < end; mount++) {
		struct colocate_group *group = &groups[roots[mount->service]];

		group->is_scattered |= mount->site.is_scattered;
		if (mount->is_new && !group->added)
			group->added = mount;
		if (!group->first_node)
			group->first_node = all->services[mount->service].site.node;
		if (mount->site.node)
			colocate_prefer(&group->home, mount);
	}
	for (const struct colocate_mount *mount = first; mount < end; mount++) {
		struct colocate_group *group = &groups[roots[mount->service]];

		if (mount->site.node && !jaco_str_eq(mount->site.node, group->home->site.node))
			colocate_prefer(&group->away, mount);
	}
	return groups;
}

/* A group without data gathers where the first of its services runs. */
static void colocate_gather(struct colocate *all, const size_t *roots,
			    const struct colocate_group *groups)
{
	for (size_t i = 0; i < all->n_services; i++)
		all->services[i].goes_to = NULL;
	for (size_t i = 0; i < all->n_mounts; i++) {
		const struct colocate_group *group = &groups[roots[all->mounts[i].service]];
		struct colocate_service *service = &all->services[all->mounts[i].service];
		const char *node = group->home ? group->home->site.node : group->first_node;

		if (all->mounts[i].is_new && !group->is_scattered && !group->away &&
		    (service->site.is_scattered || !jaco_str_eq(service->site.node, node)))
			service->goes_to = node;
	}
}

struct colocate_conflict *colocate_rule_apply(struct colocate *all, struct jaco_arena *arena,
					      size_t *out_n)
{
	const size_t *roots = colocate_join(all, arena);
	const struct colocate_group *groups = colocate_list_groups(all, roots, arena);
	struct colocate_conflict *conflicts =
		jaco_arena_alloc_n(arena, all->n_services + 1, sizeof(*conflicts));

	colocate_gather(all, roots, groups);
	*out_n = 0;
	for (const struct colocate_group *group = groups; group < groups + all->n_services; group++)
		if (group->added && group->away && !group->is_scattered)
			conflicts[(*out_n)++] = (struct colocate_conflict){group->home, group->away,
									   group->added->service};
	return conflicts;
}
