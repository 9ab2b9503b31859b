/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_idle.c - applies idle: to the services that something can wake: a request through the
 * ingress, or the start of a service or job that depends on them. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

static bool idle_gets_requests(const struct resolve *resolve, const struct jaco_service *s)
{
	for (size_t i = 0; i < resolve->overlay->n_routes; i++) {
		const struct jaco_route *route = &resolve->overlay->routes[i];

		if (route->wake != JACO_TRI_FALSE &&
		    (jaco_str_eq(route->service, s->name) ||
		     jaco_str_eq(route->forward_auth.host, s->name)))
			return true;
	}
	for (size_t i = 0; i < s->n_ports; i++)
		if (s->ports[i].mode == JACO_PORT_CLUSTER && s->ports[i].proto == JACO_PROTO_TCP)
			return true;
	return false;
}

static bool idle_depends_on(const struct jaco_service *s, const char *name)
{
	const struct jaco_dependency *all = s->job ? s->job->needs : s->depends_on;
	size_t n = s->job ? s->job->n_needs : s->n_depends_on;

	return JACO_FIND(all, n, .service, name);
}

static void idle_check_dependents(struct resolve *resolve, struct jaco_service *s,
				  struct jaco_pos pos)
{
	const struct jaco_manifest *manifest = resolve->manifest;
	const struct jaco_service *awake = NULL;

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *other = &manifest->services[i];

		if (!idle_depends_on(other, s->name))
			continue;
		s->sleeps_with_dependents = true;
		if (!other->sleep_ms && !other->is_one_shot && other->replicas > 0)
			awake = other;
	}
	if (!s->sleeps_with_dependents) {
		s->sleep_ms = 0;
		jaco_resolve_warn(resolve, pos, s->name, "idle",
				  "idle is ignored: nothing would start the service again. It "
				  "needs a route, a published TCP port, or a dependent service");
	} else if (awake) {
		jaco_resolve_warn(resolve, pos, s->name, "idle",
				  "the service never sleeps: %s depends on it, and has no idle",
				  awake->name);
	}
}

static struct jaco_service *idle_find_service(const struct resolve *resolve,
					      const struct overlay_service *entry)
{
	return entry->sleep_ms ? JACO_FIND(resolve->manifest->services,
					   resolve->manifest->n_services, .name, entry->name)
			       : NULL;
}

void jaco_resolve_idle(struct resolve *resolve)
{
	const struct overlay *overlay = resolve->overlay;
	struct jaco_service *s;

	for (size_t i = 0; i < overlay->n_services; i++) {
		s = idle_find_service(resolve, &overlay->services[i]);
		if (s)
			s->sleep_ms = overlay->services[i].sleep_ms;
	}
	for (size_t i = 0; i < overlay->n_services; i++) {
		s = idle_find_service(resolve, &overlay->services[i]);
		if (s && !idle_gets_requests(resolve, s))
			idle_check_dependents(resolve, s, overlay->services[i].sleep_pos);
	}
}
