/* SPDX-License-Identifier: Apache-2.0
 *
 * facts.h - lists what administrators should be notified of, in the words of jaco status. */
#pragma once

#include "daemons/hookd/notify/decide.h"
#include "libjaco/status/report.h"

/* @cluster may be NULL.  @raftd_down: this node's name if its raftd is down, which makes
 * @view stale; otherwise NULL. */
struct decide_fact *facts_list(const struct jaco_view *view,
			       const struct wire_cluster_info *cluster, const char *raftd_down,
			       struct jaco_arena *arena, size_t *out_n);
