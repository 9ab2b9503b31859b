/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/inspect/dead_server.h"

#include <string.h>

#include "libjaco/base/str.h"

#define REMOVE "`jaco node remove "
#define FORCE  " --force`"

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

/* NULL unless exactly one server matches: the wrong one must not be removed. */
static const char *dead_server_find(const char *node, const char *const *servers, size_t n_servers,
				    const struct wire_cluster_info *info, struct jaco_arena *arena)
{
	const char *address = node, *found = NULL;

	for (size_t i = 0; i < info->members.n; i++)
		if (jaco_str_eq(info->members.v[i].host, node) && info->members.v[i].peer_addr)
			address = dead_server_host(info->members.v[i].peer_addr, arena);
	for (size_t i = 0; i < n_servers; i++) {
		const char *host = dead_server_host(servers[i], arena);

		if (!jaco_str_eq(host, node) && !jaco_str_eq(host, address))
			continue;
		if (found)
			return NULL;
		found = servers[i];
	}
	return found;
}

const char *dead_server_advice(const char *text, const char *const *servers, size_t n_servers,
			       const struct wire_cluster_info *info, struct jaco_arena *arena)
{
	const char *command = n_servers ? strstr(text, REMOVE) : NULL;
	const char *node, *rest, *server;

	if (!command)
		return text;
	node = command + strlen(REMOVE);
	rest = node + strcspn(node, " `");
	/* "--force` on n1" is for a node that answers, and joins again. */
	if (!jaco_str_starts(rest, FORCE) || jaco_str_starts(rest, FORCE " on "))
		return text;
	server = dead_server_find(jaco_arena_strndup(arena, node, (size_t)(rest - node)), servers,
				  n_servers, info, arena);
	if (!server)
		return jaco_arena_printf(arena,
					 "%s; then use jaco server remove for the server that "
					 "`jaco server list` shows as unreachable",
					 text);
	return jaco_arena_printf(arena, "%.*s`jaco server remove %s%s", (int)(command - text), text,
				 server, rest);
}
