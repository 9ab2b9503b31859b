/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/ways.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/netmatch.h"
#include "libjaco/rules/ways_spread.h"
#include "libjaco/wire/records.h"

struct lister {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	struct jaco_ways routes; /* their ways, by deployment */
	struct jaco_ways out;
};

bool jaco_ways_is_part(const struct jaco_way *way)
{
	return way->kind == JACO_WAY_ROUTE && way->path != way->route->path;
}

const char *jaco_ways_find_original(const struct wire_deployment *record)
{
	return record->preview_of ? record->preview_of : record->original;
}

/* --- past the ingress --- */

static bool ways_reaches(const struct jaco_way *way, const struct wire_route *route, uint32_t first,
			 uint32_t more)
{
	return (route->port - first <= more &&
		jaco_ways_leads_to(route, way->service, route->port)) ||
	       (route->canary_port - first <= more &&
		jaco_ways_leads_to(route, way->service, route->canary_port));
}

/* The route of jaco.yaml whose login or allow holds on @way; or NULL. */
static const struct wire_route *ways_find_guard(const struct jaco_way *way)
{
	const struct wire_route *login = way->rules[JACO_WAY_LOGIN];

	return login && !login->password ? login : way->rules[JACO_WAY_ALLOW];
}

/* Compare @way, which leads to the port @first and @more after it, with the routes there. */
static void ways_compare(const struct lister *lister, struct jaco_way *way, uint32_t first,
			 uint32_t more)
{
	const struct jaco_ways *all = &lister->routes;
	struct wire_strs whole = {.n = 0}, guarded = {.n = 0};
	bool has_password = false, is_served = false;

	for (size_t i = JACO_LOWER_BOUND(all->v, all->n, .deployment, way->deployment);
	     i < all->n && jaco_str_eq(all->v[i].deployment, way->deployment); i++) {
		const struct wire_route *route = all->v[i].route;
		const struct wire_route *guard = ways_find_guard(&all->v[i]);

		if (!ways_reaches(way, route, first, more))
			continue;
		way->route = way->route ? way->route : route;
		way->bypassed = way->bypassed ? way->bypassed : guard;
		has_password |= route->password;
		is_served |= !route->maintenance;
		if (guard)
			wire_strs_add(&guarded, route->domain, lister->arena);
		else if (route->strip_path || jaco_str_eq(route->path, "/"))
			wire_strs_add(&whole, route->domain, lister->arena);
	}
	for (size_t i = 0; i < whole.n; i++)
		if (!wire_strs_has(&guarded, whole.v[i]))
			way->bypassed = NULL;
	way->is_closed = way->is_public && way->route && (has_password || !is_served);
}

/* Has another program port 80 or 443 of @host, or is such a port kept for it? */
static bool ways_has_other_proxy(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_ingress *ingress = jaco_view_getf(view, "/obs/node/%s/ingress", host);

	for (size_t i = 0; ingress && i < ingress->problems.n; i++) {
		const struct wire_port_problem *one = &ingress->problems.v[i];

		if ((one->port == 80 || one->port == 443) && one->protocol == JACO_PROTOCOL_TCP &&
		    jaco_str_eq(one->code, "port_in_use"))
			return true;
	}
	return false;
}

static void ways_add(struct lister *lister, const struct jaco_way *way)
{
	*JACO_ARENA_APPEND(lister->arena, lister->out.v, lister->out.n) = *way;
}

/* A proxy on the host usually reaches its sites at a port on 127.0.0.1. */
static void ways_add_host_proxies(struct lister *lister, struct jaco_way way)
{
	const char *prefix = jaco_keys_replica(
		lister->arena, jaco_arena_printf(lister->arena, "%s/", way.deployment));

	way.kind = JACO_WAY_PROXY;
	JACO_VIEW_FOREACH_RECORD(lister->view, prefix, wire_replica, replica) {
		if (!jaco_str_eq(replica->service, way.service) || replica->generations.n == 0)
			continue;
		way.node = replica->generations.v[0].host;
		if (ways_has_other_proxy(lister->view, way.node))
			ways_add(lister, &way);
	}
}

static void ways_add_port(struct lister *lister, const struct wire_tcproute *published)
{
	struct jaco_way way = {.kind = JACO_WAY_PORT,
			       .deployment = published->deployment,
			       .service = published->service,
			       .published = published};
	struct jaco_netmatch_ip ip;
	struct jaco_port port;

	if (!jaco_records_ports(published, &port))
		return;
	way.is_public = !port.host_ip || !jaco_netmatch_ip_parse(port.host_ip, &ip) ||
			!jaco_netmatch_ip_is_private(&ip);
	if (port.proto == JACO_PROTO_TCP)
		ways_compare(lister, &way, port.target, port.more);
	ways_add(lister, &way);
	if (!way.is_public && way.route)
		ways_add_host_proxies(lister, way);
}

/* The way leads to every port of its service. */
static void ways_add_whole(struct lister *lister, struct jaco_way way)
{
	ways_compare(lister, &way, 1, UINT16_MAX - 1);
	ways_add(lister, &way);
}

static void ways_add_hosts(struct lister *lister)
{
	JACO_VIEW_FOREACH_RECORD(lister->view, "/deployment/", wire_deployment, deployment)
		for (size_t i = 0; i < deployment->services.n; i++)
			if (jaco_str_eq(deployment->services.v[i].network_mode, "host"))
				ways_add_whole(lister,
					       (struct jaco_way){
						       .kind = JACO_WAY_HOST,
						       .deployment = deployment->name,
						       .service = deployment->services.v[i].name});
}

/* A stopped proxy can return as long as its ports are kept for it. */
static void ways_add_proxies(struct lister *lister, const char *host)
{
	const struct wire_obs_engine *engine =
		jaco_view_getf(lister->view, "/obs/node/%s/engine", host);

	for (size_t i = 0; engine && i < engine->proxied.n; i++) {
		const struct wire_proxied *one = &engine->proxied.v[i];

		if (!one->stopped || ways_has_other_proxy(lister->view, host))
			ways_add_whole(lister, (struct jaco_way){.kind = JACO_WAY_PROXY,
								 .deployment = one->deployment,
								 .service = one->service,
								 .node = host,
								 .proxy = one->proxy});
	}
}

/* --- the list --- */

struct jaco_ways_change jaco_ways_read_manifest(const struct jaco_manifest *manifest,
						struct jaco_arena *arena)
{
	struct jaco_ways_change change = {.deployment = manifest->deployment};

	for (size_t i = 0; i < manifest->n_routes; i++)
		*JACO_ARENA_APPEND(arena, change.routes, change.n_routes) =
			*jaco_records_route(manifest, i, 0, arena);
	for (size_t i = 0; i < manifest->n_published; i++)
		*JACO_ARENA_APPEND(arena, change.ports, change.n_ports) = *jaco_records_tcproute(
			&manifest->published[i], manifest->deployment, arena);
	return change;
}

static void ways_add_routes(struct lister *lister, const struct jaco_ways_change *change)
{
	const struct wire_route **routes = NULL;
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(lister->view, "/route/", wire_route, route)
		if (!jaco_str_eq(route->deployment, change->deployment))
			*JACO_ARENA_APPEND(lister->arena, routes, n) = route;
	for (size_t i = 0; i < change->n_routes; i++)
		*JACO_ARENA_APPEND(lister->arena, routes, n) = &change->routes[i];
	jaco_ways_spread(routes, n, &lister->out, lister->arena);
	if (lister->out.n == 0)
		return;
	lister->routes.n = lister->out.n;
	lister->routes.v = jaco_arena_memdup(lister->arena, lister->out.v,
					     lister->out.n * sizeof(*lister->out.v));
	JACO_SORT(lister->routes.v, lister->routes.n, deployment);
}

struct jaco_ways jaco_ways_list(const struct jaco_view *view, const struct jaco_ways_change *change,
				struct jaco_arena *arena)
{
	static const struct jaco_view no_view;
	static const struct jaco_ways_change no_change;
	struct lister lister = {.view = view ? view : &no_view, .arena = arena};

	change = change ? change : &no_change;
	ways_add_routes(&lister, change);
	JACO_VIEW_FOREACH_RECORD(lister.view, "/tcproute/", wire_tcproute, port)
		if (!jaco_str_eq(port->deployment, change->deployment))
			ways_add_port(&lister, port);
	for (size_t i = 0; i < change->n_ports; i++)
		ways_add_port(&lister, &change->ports[i]);
	ways_add_hosts(&lister);
	JACO_VIEW_FOREACH_RECORD(lister.view, "/node/", wire_node, node)
		ways_add_proxies(&lister, node->host);
	return lister.out;
}

/* --- the files --- */

const char *jaco_ways_advise_port(const char *service, const struct jaco_port *port,
				  const char *copy, struct jaco_arena *arena)
{
	if (jaco_port_is_of_ingress(port))
		return "give the service a route, and write default_backend: off in jaco.yaml";
	if (port->more)
		return "take that port out of the range";
	return jaco_arena_printf(arena, "bind it to a private address, or " JACO_PORT_ADVICE,
				 service, copy ? jaco_arena_printf(arena, "%s/", copy) : "",
				 port->written, "off");
}
