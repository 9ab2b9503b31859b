/* SPDX-License-Identifier: Apache-2.0
 *
 * neighbours.h - which other deployments use a deployment's services, and under which names. */
#pragma once

#include "libjaco/wire/records.h"

/* Records of deployments. */
struct jaco_neighbours {
	const struct wire_deployment **v;
	size_t n;
};

/* The membership of @deployment, which may be NULL, in the shared @network; NULL: it has none. */
const struct wire_network *jaco_neighbours_find_membership(const struct wire_deployment *deployment,
							   const char *network);

/* The short names that the services of @deployment, which may be NULL, have in @network. */
struct wire_strs jaco_neighbours_list_names(const struct wire_deployment *deployment,
					    const char *network, struct jaco_arena *arena);

/* The service of @deployment that has the name or alias @name in the shared @network or, if that is
 * NULL, in any of its networks.  NULL: none. */
const struct wire_service *jaco_neighbours_find_service(const struct wire_deployment *deployment,
							const char *network, const char *name);

/* Which of @others and @own, which may be NULL, owns the short @name in @network; NULL: none. */
const char *jaco_neighbours_find_owner(const struct jaco_neighbours *others,
				       const struct wire_deployment *own, const char *network,
				       const char *name);

/* The members of @network among @others.  Nothing shows which names their programs look up, so each
 * counts as a user of every service there. */
struct wire_strs jaco_neighbours_list_members(const struct jaco_neighbours *others,
					      const char *network, struct jaco_arena *arena);

/* The service of @deployment that @route of another deployment asks for logins, or NULL. */
const char *jaco_neighbours_find_login(const struct wire_route *route, const char *deployment);

/* "shop, wiki", or "a, b, ... and 3 more" if that would not fit into a line of a plan. */
const char *jaco_neighbours_join(const struct wire_strs *names, struct jaco_arena *arena);
