/* SPDX-License-Identifier: Apache-2.0
 *
 * targets.h - says where a route leads while a release changes its service or port.
 *
 * 1. The earlier service serves the route until the new one has answered.
 * 2. A container gets requests at the port that the route had in the container's revision.
 * 3. A new container that is not healthy gets them at the earlier port: the new one may be wrong.
 * 4. The new port is tried on each container that will serve it, without sending it requests. */
#pragma once

#include "libjaco/wire/wire.h"

/* Rule 1. */
const char *jaco_targets_get_service(const struct wire_route *route);

/* Rules 2 and 3, for a container of @service. */
uint32_t jaco_targets_get_port(const struct wire_route *route, const char *service,
			       uint64_t revision, bool is_healthy);

/* Rule 4, for a container of the route's own service. */
bool jaco_targets_is_tried(const struct wire_route *route, uint64_t revision);
