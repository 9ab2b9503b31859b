/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/dead_server.h"

#include <string.h>

#include "libjaco/base/str.h"

/* The host of "[USER@]HOST[:PORT]"; an IPv6 address with a port is in brackets. */
static const char *dead_server_host(const char *address, struct jaco_arena *arena)
{
	const char *host = strchr(address, '@') ? strrchr(address, '@') + 1 : address;

	if (*host == '[')
		return jaco_arena_strndup(arena, host + 1, strcspn(host + 1, "]"));
	return strchr(host, ':') == strrchr(host, ':')
		       ? jaco_arena_strndup(arena, host, strcspn(host, ":"))
		       : host;
}

/* "" unless exactly one server matches: the wrong one must not be removed. */
static const char *dead_server_find(const struct wire_member *member, const char *const *servers,
				    size_t n_servers, struct jaco_arena *arena)
{
	const char *node = member->host, *found = "";
	const char *address = member->peer_addr ? dead_server_host(member->peer_addr, arena) : node;

	for (size_t i = 0; i < n_servers; i++) {
		const char *host = dead_server_host(servers[i], arena);

		if (!jaco_str_eq(host, node) && !jaco_str_eq(host, address))
			continue;
		if (*found)
			return "";
		found = servers[i];
	}
	return found;
}

struct wire_dict dead_server_list(const char *const *servers, size_t n_servers,
				  const struct wire_cluster_info *info, struct jaco_arena *arena)
{
	struct wire_dict list = {
		.v = jaco_arena_alloc_n(arena, info->members.n + 1, sizeof(*list.v))};

	for (size_t i = 0; n_servers && i < info->members.n; i++)
		if (info->members.v[i].state == JACO_NODE_UNREACHABLE)
			list.v[list.n++] = (struct wire_pair){
				info->members.v[i].host,
				dead_server_find(&info->members.v[i], servers, n_servers, arena)};
	return list;
}
