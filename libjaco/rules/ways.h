/* SPDX-License-Identifier: Apache-2.0
 *
 * ways.h - lists the ways on which clients reach the ports of services, and what guards each.
 *
 * 1. Each route is a way.  The route "*" also serves the bare address of every server.
 * 2. allow, a login and rate on a path hold on every route to the same service and port.  Each
 *    kind spreads by itself, with the subpaths that lift it.
 * 3. A rule for a whole domain stays with it, also where a path repeats it beside other settings.
 * 4. A route keeps its own rule of a kind, unless the spreading path replaces that very rule on
 *    its own domain.
 * 5. The password of jaco password guards what has no other login, apart from its open paths.
 * 6. A published port, the host's network and an old proxy lead past the ingress.  A public port
 *    is closed while the routes to its target have that password, or are all in maintenance.
 * 7. The previews and copies of a deployment run its code, often on its data. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

enum jaco_way_kind { JACO_WAY_ROUTE, JACO_WAY_PORT, JACO_WAY_HOST, JACO_WAY_PROXY };
enum jaco_way_rule { JACO_WAY_ALLOW, JACO_WAY_LOGIN, JACO_WAY_RATE, JACO_WAY_RULES };

struct jaco_way {
	enum jaco_way_kind kind;
	const char *deployment, *service; /* a redirect has no service */
	/* The record of a route.  For the other kinds: a route to the same port, or NULL. */
	const struct wire_route *route;

	/* JACO_WAY_ROUTE */
	const char *path; /* that of @route, or one below it that has other rules */
	const struct wire_route *rules[JACO_WAY_RULES]; /* whose rule holds; NULL: none does */

	/* The other kinds. */
	const struct wire_route *bypassed;     /* no domain is as open as this way; or NULL */
	const struct wire_tcproute *published; /* of a port, and of a proxy that may use one */
	const char *node;                      /* of a proxy */
	const char *proxy;                     /* its container; NULL: not known */
	bool is_public;                        /* a port: not bound to a private address */
	bool is_closed;                        /* rule 6 */
};

struct jaco_ways {
	struct jaco_way *v; /* the routes, each followed by its parts; then the other kinds */
	size_t n;
};

/* The routes and published ports that a deployment is to have. */
struct jaco_ways_change {
	const char *deployment;
	struct wire_route *routes;
	size_t n_routes;
	struct wire_tcproute *ports;
	size_t n_ports;
};

/* What the files say, without jaco password and jaco maintenance. */
struct jaco_ways_change jaco_ways_read_manifest(const struct jaco_manifest *manifest,
						struct jaco_arena *arena);

/* The ways in @view, or those after @change.  Either may be NULL.  The ways borrow from both. */
struct jaco_ways jaco_ways_list(const struct jaco_view *view, const struct jaco_ways_change *change,
				struct jaco_arena *arena);

/* Is @way a path below its route? */
bool jaco_ways_is_part(const struct jaco_way *way);

/* "shop.example.com/admin", or only the domain for the path "/". */
const char *jaco_ways_name(const char *domain, const char *path, struct jaco_arena *arena);

/* Rule 7: the deployment of which @record is a preview or a copy; or NULL. */
const char *jaco_ways_find_original(const struct wire_deployment *record);

/* How to close the published @port of @service.  @copy: only for the deployment of that name. */
const char *jaco_ways_advise_port(const char *service, const struct jaco_port *port,
				  const char *copy, struct jaco_arena *arena);

/* Refuse each public port of @manifest that leads past a login or an allow of its routes, or to a
 * database without a password; and each rule of a route that would protect nothing.
 * Errors: VALIDATION_FAILED, also in @findings. */
int jaco_ways_check(const struct jaco_manifest *manifest, struct jaco_findings *findings,
		    struct jaco_err *err);
