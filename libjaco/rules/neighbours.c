/* SPDX-License-Identifier: Apache-2.0
 *
 * neighbours.c - looks up the names of services in shared networks.
 *
 * A service has its own name and its aliases in each network that it joins; a job has none.  If
 * several deployments claim a short name, the lowest rank wins (model/short_name.h), and of equal
 * ranks the first in the alphabet. */
#include "libjaco/rules/neighbours.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/short_name.h"

#define JOINED_BYTES 500

const char *jaco_neighbours_join(const struct wire_strs *names, struct jaco_arena *arena)
{
	const char *text = "";

	for (size_t i = 0; i < names->n; i++) {
		if (strlen(text) > JOINED_BYTES)
			return jaco_arena_printf(arena, "%s and %zu more", text, names->n - i);
		text = jaco_arena_printf(arena, "%s%s%s", text, i ? ", " : "", names->v[i]);
	}
	return text;
}

const struct wire_network *jaco_neighbours_find_membership(const struct wire_deployment *deployment,
							   const char *network)
{
	return deployment
		       ? JACO_FIND(deployment->networks.v, deployment->networks.n, .shared, network)
		       : NULL;
}

static const struct wire_service_network *
neighbours_find_link(const struct wire_service *service, const struct wire_network *membership)
{
	return !service->job ? JACO_FIND(service->networks.v, service->networks.n, .name,
					 membership->name)
			     : NULL;
}

struct wire_strs jaco_neighbours_list_names(const struct wire_deployment *deployment,
					    const char *network, struct jaco_arena *arena)
{
	const struct wire_network *membership =
		jaco_neighbours_find_membership(deployment, network);
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; membership && i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		const struct wire_service_network *link = neighbours_find_link(service, membership);

		if (link)
			wire_strs_add(&names, service->name, arena);
		for (size_t k = 0; link && k < link->aliases.n; k++)
			wire_strs_add(&names, link->aliases.v[k], arena);
	}
	return names;
}

static bool neighbours_has_name(const struct wire_service *service,
				const struct wire_network *membership, const char *name)
{
	bool is_own = jaco_str_eq_nocase(service->name, name);

	for (size_t i = 0; i < service->networks.n; i++) {
		const struct wire_service_network *link = &service->networks.v[i];

		if (membership && !jaco_str_eq(link->name, membership->name))
			continue;
		if (is_own || wire_strs_has(&link->aliases, name))
			return true;
	}
	return is_own && !membership;
}

const struct wire_service *jaco_neighbours_find_service(const struct wire_deployment *deployment,
							const char *network, const char *name)
{
	const struct wire_network *membership =
		network ? jaco_neighbours_find_membership(deployment, network) : NULL;

	for (size_t i = 0; (membership || !network) && i < deployment->services.n; i++)
		if (!deployment->services.v[i].job &&
		    neighbours_has_name(&deployment->services.v[i], membership, name))
			return &deployment->services.v[i];
	return NULL;
}

static bool neighbours_claims(const struct wire_deployment *deployment,
			      const struct wire_network *membership, const char *name)
{
	return !strchr(name, '.') &&
	       jaco_short_name_may_own(name, deployment->name, membership->copy) &&
	       jaco_neighbours_find_service(deployment, membership->shared, name);
}

const char *jaco_neighbours_find_owner(const struct jaco_neighbours *others,
				       const struct wire_deployment *own, const char *network,
				       const char *name)
{
	const char *owner = NULL;
	uint64_t lowest = 0;

	for (size_t i = 0; i <= others->n; i++) {
		const struct wire_deployment *one = i < others->n ? others->v[i] : own;
		const struct wire_network *membership =
			jaco_neighbours_find_membership(one, network);
		uint64_t rank;

		if (!membership || !neighbours_claims(one, membership, name))
			continue;
		rank = jaco_short_name_rank(membership->external, membership->joined);
		if (!owner || rank < lowest || (rank == lowest && strcmp(one->name, owner) < 0)) {
			owner = one->name;
			lowest = rank;
		}
	}
	return owner;
}

struct wire_strs jaco_neighbours_list_members(const struct jaco_neighbours *others,
					      const char *network, struct jaco_arena *arena)
{
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; i < others->n; i++)
		if (!others->v[i]->deleting &&
		    jaco_neighbours_find_membership(others->v[i], network))
			wire_strs_add(&names, others->v[i]->name, arena);
	return names;
}

const char *jaco_neighbours_find_login(const struct wire_route *route, const char *deployment)
{
	const struct wire_route_auth *auth = route->forward_auth;

	return auth && jaco_str_eq(auth->deployment, deployment) &&
			       !jaco_str_eq(route->deployment, deployment)
		       ? auth->service
		       : NULL;
}
