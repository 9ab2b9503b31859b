/* SPDX-License-Identifier: Apache-2.0
 *
 * needed.h - finds what the failing containers of a release need, as jaco status does. */
#pragma once

#include "daemons/schedd/world/world.h"
#include "libjaco/daemon/view.h"

/* Set the needs of the containers in the sorted @world, which has their requests. */
void needed_fill(struct world *world, const struct jaco_view *view, struct jaco_arena *arena);
