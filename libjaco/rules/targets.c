/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/targets.h"

#include "libjaco/base/str.h"

const char *jaco_targets_get_service(const struct wire_route *route)
{
	for (size_t i = 0; i < route->former.n; i++)
		if (!jaco_str_eq(route->former.v[i].service, route->service))
			return route->former.v[i].service;
	return route->service;
}

uint32_t jaco_targets_get_port(const struct wire_route *route, const char *service,
			       uint64_t revision, bool is_healthy)
{
	const struct wire_route_target *first = NULL, *last = NULL;

	for (size_t i = 0; i < route->former.n; i++) {
		if (!jaco_str_eq(route->former.v[i].service, service))
			continue;
		last = &route->former.v[i];
		first = first ? first : last;
		if (revision <= last->until)
			return is_healthy ? last->port : first->port;
	}
	if (!first || (is_healthy && jaco_str_eq(service, route->service)))
		return route->port;
	return is_healthy ? last->port : first->port;
}

bool jaco_targets_is_tried(const struct wire_route *route, uint64_t revision)
{
	return route->pending && revision >= (route->kept ? route->kept : route->revision);
}
