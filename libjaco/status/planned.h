/* SPDX-License-Identifier: Apache-2.0
 *
 * planned.h - decides what a planned absence of a node, such as a reboot, excuses.
 *
 * Pure over a view.  It excuses the node until it is overdue, and its containers until they have
 * had time to start again. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Has @node handed over, and is it not overdue? */
bool jaco_planned_is_absent(const struct wire_node *node);

/* Is @host absent in that way, or has it just returned? */
bool jaco_planned_is_rebooting(const struct jaco_view *view, const char *host);

/* The rebooting node that has kept all replicas of a service of @deployment, or NULL. */
const char *jaco_planned_find_outage(const struct jaco_view *view,
				     const struct wire_deployment *deployment,
				     struct jaco_arena *arena);
