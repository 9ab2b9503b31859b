/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/ipamd/route.h"

#include <net/if.h>
#include <string.h>

#include "libjaco/io/route.h"

int route_list(struct jaco_arena *arena, struct pool_route **out_routes, size_t *out_n,
	       struct jaco_err *err)
{
	struct jaco_routes all = {.arena = arena};
	char name[IF_NAMESIZE] = "";
	unsigned named = 0; /* most routes lead to the mesh, and a lookup opens a socket */

	if (jaco_route_list(&all, AF_INET, RT_TABLE_UNSPEC) < 0)
		return jaco_err_errno(err, "rtnetlink");
	*out_routes = jaco_arena_alloc_n(arena, all.n, sizeof(**out_routes));
	*out_n = 0;
	for (size_t i = 0; i < all.n; i++) {
		const uint8_t *b = all.v[i].to.ip.b + 12;
		struct pool_route *route = &(*out_routes)[*out_n];

		if (all.v[i].is_local)
			continue;
		route->cidr.addr = (uint32_t)b[0] << 24 | (uint32_t)(b[1] << 16 | b[2] << 8 | b[3]);
		route->cidr.bits = (uint8_t)(all.v[i].to.bits - 96);
		if (all.v[i].iface != named && !if_indextoname(all.v[i].iface, name))
			name[0] = '\0';
		named = all.v[i].iface;
		memcpy(route->iface, name, sizeof(name));
		++*out_n;
	}
	return 0;
}
