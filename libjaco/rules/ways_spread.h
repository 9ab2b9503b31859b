/* SPDX-License-Identifier: Apache-2.0
 *
 * ways_spread.h - decides which rules hold on each path of the routes: rules 1 to 5 of ways.h. */
#pragma once

#include "libjaco/rules/ways.h"

/* Append the ways of the @n @routes to @out. */
void jaco_ways_spread(const struct wire_route *const *routes, size_t n, struct jaco_ways *out,
		      struct jaco_arena *arena);

/* Does @route send some clients to @port of @service? */
bool jaco_ways_leads_to(const struct wire_route *route, const char *service, uint32_t port);
