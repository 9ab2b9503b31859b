/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/routes/retarget.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/rules/targets.h"

#define FORMER_MAX 8 /* of the list in the record */

static bool retarget_is_served(const struct wire_route *route)
{
	return route && route->service && !route->redirect_to && !route->maintenance;
}

static void retarget_pack_terms(const struct wire_route *route, struct jaco_buf *out)
{
	const struct wire_route terms = {.deployment = route->deployment,
					 .domain = route->domain,
					 .path = route->path,
					 .basic_auth = route->basic_auth,
					 .allow = route->allow,
					 .forward_auth = route->forward_auth,
					 .identity_headers = route->identity_headers,
					 .strip_path = route->strip_path,
					 .h2c = route->h2c,
					 .https = route->https};

	(void)jaco_pack(out, &wire_route_desc, &terms, NULL);
}

/* An earlier target gets requests under the settings of the new route.  It must not lose its
 * protection that way, or get a protocol that it does not speak. */
static bool retarget_has_same_terms(const struct wire_route *a, const struct wire_route *b)
{
	jaco_auto(jaco_buf) struct jaco_buf one = JACO_BUF_INIT, other = JACO_BUF_INIT;

	retarget_pack_terms(a, &one);
	retarget_pack_terms(b, &other);
	return one.n > 0 && one.n == other.n && memcmp(one.data, other.data, one.n) == 0;
}

/* Keep the targets of two services: the one that serves now, and the one that will. */
static void retarget_inherit(const struct apply *apply, const struct wire_route *old,
			     struct wire_route *route)
{
	const char *serving = jaco_targets_get_service(old);
	struct wire_route_target *list = NULL;
	size_t n = 0;

	for (size_t i = 0; i <= old->former.n; i++) {
		struct wire_route_target one = {
			.service = old->service, .port = old->port, .until = apply->old.revision};

		if (i < old->former.n)
			one = old->former.v[i];
		if (jaco_str_eq(one.service, serving) || jaco_str_eq(one.service, route->service))
			*JACO_ARENA_APPEND(apply->arena, list, n) = one;
	}
	while (n > 0 && jaco_str_eq(list[n - 1].service, route->service) &&
	       list[n - 1].port == route->port)
		n--;
	route->former.v = list;
	route->former.n = JACO_MIN(n, (size_t)FORMER_MAX);
}

/* A new route of a service that runs already can be wrong too. */
static bool retarget_is_new_port(const struct apply *apply, const struct wire_route *route)
{
	const struct jaco_manifest *old = apply->old_manifest;

	for (size_t i = 0; i < old->n_routes; i++)
		if (jaco_str_eq(old->routes[i].service, route->service) &&
		    old->routes[i].port == route->port)
			return false;
	return deploy_service(&apply->old, route->service) != NULL;
}

void retarget_route(const struct apply *apply, const struct wire_deployment *deployment,
		    const struct wire_route *old, struct wire_route *route)
{
	const struct wire_service *before, *after;

	if (!apply->old_manifest || apply->old.stopped || !retarget_is_served(route))
		return;
	if (retarget_is_served(old) && retarget_has_same_terms(old, route))
		retarget_inherit(apply, old, route);
	route->pending =
		route->former.n > 0 || (old && old->pending) || retarget_is_new_port(apply, route);
	before = deploy_service(&apply->old, route->service);
	after = deploy_service(deployment, route->service);
	if (!route->pending || !before || !jaco_str_eq(before->spec_hash, after->spec_hash))
		return;
	route->kept = old && old->kept && jaco_str_eq(old->service, route->service)
			      ? old->kept
			      : apply->old.revision;
}
