/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - builds the cluster state that the page shows, as JSON.  A pure function of a view. */
#pragma once

#include <jansson.h>

#include "libjaco/daemon/view.h"
#include "libjaco/status/conditions.h"

/* Returns a new reference to {cluster, user, status, conditions, nodes, rollouts, services}, with
 * only the deployments in the scope of @facts.  @view must have the prefixes of report.h. */
json_t *state_make(const struct jaco_view *view, const struct jaco_facts *facts,
		   const struct wire_caller *caller);
