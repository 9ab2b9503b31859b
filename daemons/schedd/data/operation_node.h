/* SPDX-License-Identifier: Apache-2.0
 *
 * operation_node.h - chooses the node that gets the data of a restore.  Pure. */
#pragma once

#include "daemons/schedd/plan.h"

#define OPERATION_REBOOT_MS INT64_C(60000)

/* Set @operation->node, unless the user chose it, and for a restore @operation->from_node.
 *
 * Data stays on its node, unless that is lost or has been unreachable for OPERATION_REBOOT_MS.  It
 * then goes to the least used node that all its services may run on.  @all are the world's
 * operations, with the choices of this pass.
 *
 * Returns NULL, or why no node can take it. */
const char *operation_node_choose(struct world_operation *operation, const struct world *world,
				  const struct world_operation *all, struct jaco_arena *arena);
