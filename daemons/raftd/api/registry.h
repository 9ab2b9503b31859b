/* SPDX-License-Identifier: Apache-2.0
 *
 * registry.h - alarms for registry logins that could not be renewed. */
#pragma once

#include "daemons/raftd/raftd.h"

/* Append an alarm for each such login to @info, which has room for @max.  Errors: INTERNAL. */
int registry_add_alarms(struct raftd *raftd, struct jaco_arena *arena,
			struct wire_cluster_info *info, size_t max, struct jaco_err *err);
