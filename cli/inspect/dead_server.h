/* SPDX-License-Identifier: Apache-2.0
 *
 * dead_server.h - adapts the advice for a lost node to a machine that manages servers over SSH.
 *
 * `jaco node remove` would leave the server in the context, where it fails every later `jaco
 * server` command. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

/* Replace `jaco node remove NODE --force` in @text by `jaco server remove`, for the one of
 * @servers ("[USER@]HOST[:PORT]") that has the node's name or address in @info.  If none has,
 * add how to find it.  Without servers, returns @text.  Pure. */
const char *dead_server_advice(const char *text, const char *const *servers, size_t n_servers,
			       const struct wire_cluster_info *info, struct jaco_arena *arena);
