/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_forward_auth.c - finds the login services of routes, and the headers that only they may
 * set. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/name.h"

/* Names of services may contain dots, so an own service wins over SERVICE.DEPLOYMENT.  A preview
 * uses its own copy of a service that is named with its deployment. */
void jaco_resolve_forward_auth(const struct resolve *resolve, struct jaco_forward_auth *auth)
{
	const struct jaco_manifest *manifest = resolve->manifest;
	const char *dot = strrchr(auth->host, '.'), *service;

	auth->deployment = manifest->deployment;
	auth->service = auth->host;
	if (!dot || jaco_resolve_find(resolve, auth->host))
		return;
	service = jaco_arena_strndup(resolve->read->arena, auth->host, (size_t)(dot - auth->host));
	if (jaco_name_check_service(service, NULL) < 0 ||
	    jaco_name_check_deployment(dot + 1, NULL) < 0)
		return;
	auth->service = service;
	if (!jaco_str_eq(dot + 1, manifest->preview_of))
		auth->deployment = dot + 1;
}

static bool forward_auth_shares_service(const struct jaco_route *a, const struct jaco_route *b)
{
	return (b->service && jaco_route_has(a, b->service)) ||
	       (b->canary_service && jaco_route_has(a, b->canary_service));
}

/* Add those of @from that clients have no reason to send.  Returns false if there are too many. */
static bool forward_auth_add_headers(struct jaco_arena *arena, struct jaco_strings *to,
				     const struct jaco_strings *from)
{
	for (size_t i = 0; i < from->n && to->n <= JACO_INGRESS_COPIED_MAX; i++)
		if (!jaco_ingress_is_credential(from->items[i]) &&
		    !jaco_strings_has(to, from->items[i]))
			jaco_strings_add(arena, to, from->items[i]);
	return to->n <= JACO_INGRESS_COPIED_MAX && from->n <= JACO_INGRESS_COPIED_MAX;
}

/* An application trusts these headers on every path, also on one that has no login. */
void jaco_resolve_identity_headers(struct resolve *resolve)
{
	struct jaco_manifest *manifest = resolve->manifest;
	struct jaco_arena *arena = resolve->read->arena;
	struct jaco_strings all = {.n = 0};

	for (size_t i = 0; i < manifest->n_routes; i++) {
		const struct jaco_route *guarded = &manifest->routes[i];
		const struct jaco_strings *headers = &guarded->forward_auth.headers;

		if (!forward_auth_add_headers(arena, &all, headers)) {
			jaco_findings_error(resolve->read->findings, JACO_LIMIT_EXCEEDED,
					    guarded->pos, "routes", "name fewer headers",
					    "forward_auth can copy at most %d different headers",
					    JACO_INGRESS_COPIED_MAX);
			return;
		}
		for (size_t k = 0; headers->n && k < manifest->n_routes; k++)
			if (forward_auth_shares_service(guarded, &manifest->routes[k]))
				(void)forward_auth_add_headers(
					arena, &manifest->routes[k].identity_headers, headers);
	}
}
