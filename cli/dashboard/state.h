/* SPDX-License-Identifier: Apache-2.0
 *
 * state.h - builds the cluster state that the page shows, as JSON.  A pure function of a view. */
#pragma once

#include <jansson.h>

#include "libjaco/daemon/view.h"
#include "libjaco/status/conditions.h"

/* Returns a new reference to {status, conditions, nodes, rollouts, services}.  @view must have the
 * prefixes of report.h. */
json_t *state_make(const struct jaco_view *view, const struct jaco_facts *facts);
