/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - builds the cluster state that the page shows, as JSON.  A pure function of a view. */
#pragma once

#include <jansson.h>

#include "libjaco/base/strmap.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* The rows of deployments that have no condition, kept until a change concerns them.  The next
 * state then costs only the other deployments.  Zeroed: empty. */
struct calm {
	struct jaco_strmap rows; /* as jaco_facts.calm */
};

/* Returns the rows of the replicas of @deployment, borrowed; NULL if it is not calm. */
json_t *calm_find_replicas(const struct calm *calm, const char *deployment);

/* @changes are those of a view with jaco_conditions_sift(). */
void calm_forget(struct calm *calm, const struct jaco_changes *changes);
void calm_fini(struct calm *calm);

/* Returns a new reference to {cluster, user, status, replicas, conditions, nodes, rollouts,
 * services}, with only the deployments in the scope of @caller.  replicas has a list for each of
 * them.  @view must have the prefixes of report.h.  It reads and extends @calm. */
json_t *state_make(const struct jaco_view *view, const struct wire_cluster_info *cluster,
		   const struct wire_caller *caller, struct calm *calm);
