/* SPDX-License-Identifier: Apache-2.0
 *
 * operation_record.h - converts the records of operations to values of the world, and back. */
#pragma once

#include "daemons/schedd/world/world.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Fill @world->operations, which borrow from @view and @arena. */
void operation_record_fill(struct world *world, const struct jaco_view *view,
			   struct jaco_arena *arena);

/* @stored with what the planner has decided about @operation. */
struct wire_operation operation_record_update(const struct wire_operation *stored,
					      const struct world_operation *operation);
