/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - builds the cluster state that the page shows, as JSON.  A pure function of a view. */
#pragma once

#include <jansson.h>

#include "cli/dashboard/calm.h"

/* Returns a new reference to {cluster, user, status, replicas, conditions, nodes, rollouts,
 * services}, with only the deployments in the scope of @caller.  replicas has a list for each of
 * them.  @view must have the prefixes of report.h.  It reads and extends @calm. */
json_t *state_make(const struct jaco_view *view, const struct wire_cluster_info *cluster,
		   const struct wire_caller *caller, struct calm *calm);

/* Returns a new reference to @state as older pages expect it: all replicas in status.replicas. */
json_t *state_flatten(json_t *state);
