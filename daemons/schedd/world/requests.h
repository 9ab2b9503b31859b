/* SPDX-License-Identifier: Apache-2.0
 *
 * requests.h - sums up what the ingresses of all nodes report about each container. */
#pragma once

#include "daemons/schedd/world/world.h"
#include "libjaco/daemon/view.h"

/* Set the requests of each observed container of @world, which must be sorted. */
void requests_fill(struct world *world, const struct jaco_view *view, struct jaco_arena *arena);
