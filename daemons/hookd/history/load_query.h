/* SPDX-License-Identifier: Apache-2.0
 *
 * load_query.h - answers load.history with the series of this node; raftd merges those of all. */
#pragma once

#include "libjaco/daemon/daemon.h"

LIST_HEAD(load_queries, load_query);

/* Send the series as fast as the caller reads them, and end @call.
 * Errors: TOO_MANY_REQUESTS. */
int load_query_start(struct load_queries *queries, struct jaco_daemon *daemon,
		     struct jaco_call *call, const struct wire_load_query *req,
		     struct jaco_err *err);

/* At shutdown, before jaco_life_settle(). */
void load_query_end_all(struct load_queries *queries);
