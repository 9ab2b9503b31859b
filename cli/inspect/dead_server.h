/* SPDX-License-Identifier: Apache-2.0
 *
 * dead_server.h - finds the servers of lost nodes, for a machine that manages them over SSH.
 *
 * `jaco node remove` would leave the server in the context, where it fails every later `jaco
 * server` command. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

/* Returns jaco_facts.servers: each unreachable member of @info, with the one of @servers
 * ("[USER@]HOST[:PORT]") that has its name or address.  Empty without servers.  Pure. */
struct wire_dict dead_server_list(const char *const *servers, size_t n_servers,
				  const struct wire_cluster_info *info, struct jaco_arena *arena);
