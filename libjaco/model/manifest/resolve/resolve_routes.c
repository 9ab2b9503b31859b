/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_routes.c - routes and published ports of the whole deployment. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compare/spec_hash.h"
#include "libjaco/model/manifest/resolve/resolve.h"

static const char *route_path(struct resolve *resolve, size_t index, const char *key)
{
	return jaco_arena_printf(resolve->read->arena, "routes[%zu].%s", index, key);
}

/* @key says where in the route the service is named. */
static void check_target(struct resolve *resolve, size_t index, const char *key, const char *name,
			 uint16_t port)
{
	struct jaco_findings *findings = resolve->read->findings;
	struct jaco_pos pos = resolve->overlay->routes[index].pos;
	const struct compose_service *service = name ? jaco_resolve_find(resolve, name) : NULL;

	if (!name || (service && service->s.network_mode == JACO_NETMODE_NETWORKS))
		return;
	if (!service)
		jaco_findings_error(findings, JACO_UNKNOWN_SERVICE, pos,
				    route_path(resolve, index, key),
				    strcmp(key, "forward_auth") == 0
					    ? "for a service of another deployment, write "
					      "SERVICE.DEPLOYMENT"
					    : "name a service of the compose file",
				    "service \"%.63s\" is not in the compose file", name);
	else if (service->s.network_mode != JACO_NETMODE_HOST)
		jaco_findings_error(findings, JACO_VALIDATION_FAILED, pos,
				    route_path(resolve, index, key),
				    service->s.network_mode == JACO_NETMODE_SERVICE
					    ? "route to the service whose network it shares"
					    : "route to a service with networks",
				    "service \"%.63s\" has no address of its own (network_mode %s)",
				    name, service->network_mode);
	else if (port == 80 || port == 443)
		jaco_findings_error(findings, JACO_RESERVED_PORT, pos,
				    route_path(resolve, index, key),
				    "make the service listen on another port",
				    "service \"%.63s\" uses the host's network, where port %u "
				    "belongs to JACO's ingress",
				    name, port);
}

static void check_targets(struct resolve *resolve, size_t index, struct jaco_route *route)
{
	struct jaco_forward_auth *auth = &route->forward_auth;

	check_target(resolve, index, "service", route->service, route->port);
	check_target(resolve, index, "ask", route->ask_service, route->ask_port);
	if (!auth->host)
		return;
	jaco_resolve_forward_auth(resolve, auth);
	if (auth->service == auth->host ||
	    jaco_str_eq(auth->deployment, resolve->manifest->deployment))
		check_target(resolve, index, "forward_auth", auth->service, auth->port);
}

static int compare_routes(const void *a, const void *b)
{
	const struct jaco_route *left = a;
	const struct jaco_route *right = b;
	int by_domain = strcmp(left->domain, right->domain);
	int by_path = strcmp(left->path, right->path);

	if (by_domain || by_path)
		return by_domain ? by_domain : by_path;
	return (left->weight != 0) - (right->weight != 0);
}

/* It says where its share goes, and nothing else. */
static bool is_bare(struct resolve *resolve, const struct jaco_route *route)
{
	struct jaco_route bare = {.domain = route->domain,
				  .path = route->path,
				  .service = route->service,
				  .port = route->port,
				  .tls = route->tls,
				  .tls_cert = route->tls_cert,
				  .tls_key = route->tls_key,
				  .redirect_code = route->redirect_code};
	struct jaco_pairs written = jaco_route_canon(route, resolve->read->arena);
	struct jaco_pairs least = jaco_route_canon(&bare, resolve->read->arena);

	return written.n == least.n;
}

/* Of two routes to one place, the one with a weight names who gets that share of the clients; all
 * else is said by the other. */
static void join_canaries(struct resolve *resolve)
{
	struct jaco_manifest *manifest = resolve->manifest;
	struct jaco_route *last = NULL;
	size_t kept = 0;

	for (size_t i = 0; i < manifest->n_routes; i++) {
		struct jaco_route *route = &manifest->routes[i];
		bool is_second = last && strcmp(last->domain, route->domain) == 0 &&
				 strcmp(last->path, route->path) == 0;

		if (route->weight && (!is_second || !last->service))
			jaco_findings_error(resolve->read->findings, JACO_VALIDATION_FAILED,
					    route->pos, "routes",
					    "add a route to the same domain and path without a "
					    "weight: it gets the rest",
					    "no other route shares %.120s%.120s with it",
					    route->domain, route->path);
		else if (route->weight && !is_bare(resolve, route))
			jaco_findings_error(resolve->read->findings, JACO_VALIDATION_FAILED,
					    route->pos, "routes",
					    "set them on the route without a weight",
					    "a route with a weight has no options of its own");
		if (route->weight && is_second && !last->canary_service) {
			last->canary_service = route->service;
			last->canary_port = route->port;
			last->canary_weight = route->weight;
			continue;
		}
		route->weight = 0;
		last = &manifest->routes[kept];
		manifest->routes[kept++] = *route;
	}
	manifest->n_routes = kept;
}

static void check_pairs(struct resolve *resolve)
{
	struct jaco_manifest *manifest = resolve->manifest;

	for (size_t i = 1; i < manifest->n_routes; i++) {
		const struct jaco_route *before = &manifest->routes[i - 1];
		const struct jaco_route *route = &manifest->routes[i];

		if (strcmp(before->domain, route->domain) != 0)
			continue;
		if (strcmp(before->path, route->path) == 0)
			jaco_findings_error(resolve->read->findings, JACO_ROUTE_CONFLICT,
					    route->pos, "routes", "change the path, or remove one",
					    "%.120s%.120s is routed twice", route->domain,
					    route->path);
		if (before->tls != route->tls || !jaco_str_eq(before->tls_cert, route->tls_cert) ||
		    !jaco_str_eq(before->tls_key, route->tls_key))
			jaco_findings_error(
				resolve->read->findings, JACO_ROUTE_TLS_MIXED, route->pos, "routes",
				"write the same tls on every route of the domain",
				"domain %.120s has two tls modes, %s and %s", route->domain,
				jaco_tls_mode_name(before->tls), jaco_tls_mode_name(route->tls));
	}
}

/* A wildcard cannot be proven by HTTP (RFC 8555 section 8.3): somebody has to set a DNS record. */
static void turn_tls_off(struct resolve *resolve, struct jaco_route *route)
{
	route->tls = JACO_TLS_OFF;
	route->lacks_tls = true;
	jaco_findings_warn(
		resolve->read->findings, route->pos, "routes",
		"write tls: auto and set the record that jaco cert dns prints, or tls: {cert: ..., "
		"key: ...}, or tls: off for plain HTTP",
		"%.120s is served without TLS: wildcard domains get no certificate automatically",
		route->domain);
}

void jaco_resolve_routes(struct resolve *resolve)
{
	const struct overlay *overlay = resolve->overlay;
	struct jaco_manifest *manifest = resolve->manifest;

	manifest->routes = jaco_arena_alloc_n(resolve->read->arena, overlay->n_routes + 1,
					      sizeof(*manifest->routes));
	for (size_t i = 0; i < overlay->n_routes; i++) {
		struct jaco_route route = overlay->routes[i];

		check_targets(resolve, i, &route);
		if (!overlay->tls_is_set[i] && !overlay->acme)
			route.tls = JACO_TLS_OFF;
		else if (!overlay->tls_is_set[i] && jaco_str_starts(route.domain, "*."))
			turn_tls_off(resolve, &route);
		manifest->routes[manifest->n_routes++] = route;
	}
	if (manifest->n_routes > 1)
		qsort(manifest->routes, manifest->n_routes, sizeof(*manifest->routes),
		      compare_routes);
	join_canaries(resolve);
	check_pairs(resolve);
	jaco_resolve_identity_headers(resolve);
}

/* -- ports -------------------------------------------------------------------------------- */

static uint16_t first_probe_port(const struct resolve *resolve, const struct jaco_service *s)
{
	for (size_t i = 0; i < resolve->overlay->n_routes; i++)
		if (jaco_str_eq(resolve->overlay->routes[i].service, s->name))
			return resolve->overlay->routes[i].port;
	/* in a range the port that is open may be another one every time */
	for (size_t i = 0; i < s->n_ports; i++)
		if (s->ports[i].mode != JACO_PORT_EXPOSED && s->ports[i].proto == JACO_PROTO_TCP &&
		    !s->ports[i].more)
			return s->ports[i].target;
	for (size_t i = 0; i < s->n_ports; i++)
		if (s->ports[i].proto == JACO_PROTO_TCP && !s->ports[i].more)
			return s->ports[i].target;
	return 0;
}

static int compare_ports(const void *a, const void *b)
{
	const struct jaco_port *left = a;
	const struct jaco_port *right = b;

	if (left->target != right->target)
		return left->target < right->target ? -1 : 1;
	if (left->proto != right->proto)
		return left->proto < right->proto ? -1 : 1;
	if (left->published != right->published)
		return left->published < right->published ? -1 : 1;
	if (left->mode != right->mode)
		return left->mode < right->mode ? -1 : 1;
	if (left->more != right->more)
		return left->more < right->more ? -1 : 1;
	return strcmp(left->host_ip ? left->host_ip : "", right->host_ip ? right->host_ip : "");
}

static void sort_ports(struct resolve *resolve, struct jaco_service *s)
{
	size_t kept = 0;

	if (s->n_ports > 1)
		qsort(s->ports, s->n_ports, sizeof(*s->ports), compare_ports);
	for (size_t i = 0; i < s->n_ports; i++)
		if (kept == 0 || compare_ports(&s->ports[kept - 1], &s->ports[i]) != 0)
			s->ports[kept++] = s->ports[i];
		else /* "0.0.0.0:25:25" and "[::]:25:25" */
			s->ports[kept - 1].is_ipv4_only &= s->ports[i].is_ipv4_only;
	s->n_ports = kept;
	s->expose = jaco_arena_alloc_n(resolve->read->arena, kept + 1, sizeof(*s->expose));
	for (size_t i = 0; i < s->n_ports; i++)
		if (s->ports[i].proto == JACO_PROTO_TCP && !s->ports[i].more &&
		    (s->n_expose == 0 || s->expose[s->n_expose - 1] != s->ports[i].target))
			s->expose[s->n_expose++] = s->ports[i].target;
}

static void check_port(struct resolve *resolve, struct compose_service *service,
		       struct jaco_port *port)
{
	struct jaco_service *s = &service->s;

	if (port->mode == JACO_PORT_EXPOSED)
		return;
	if (s->network_mode == JACO_NETMODE_HOST) {
		jaco_resolve_warn(resolve, port->pos, s->name, "ports",
				  "with network_mode host the container opens the port itself: it "
				  "is not published");
		port->mode = JACO_PORT_EXPOSED;
		port->published = 0;
		port->host_ip = NULL;
		return;
	}
	if (s->network_mode != JACO_NETMODE_NETWORKS)
		jaco_resolve_error(
			resolve, JACO_VALIDATION_FAILED, port->pos, s->name, "ports",
			s->network_mode == JACO_NETMODE_SERVICE
				? "publish the port on the service whose network is shared"
				: "remove the port, or network_mode",
			"the service has no address of its own (network_mode %s)",
			service->network_mode);
}

static void check_number(struct resolve *resolve, const struct compose_service *service)
{
	if (service->ports_full_pos.line && service->s.network_mode != JACO_NETMODE_HOST)
		jaco_resolve_error(
			resolve, JACO_LIMIT_EXCEEDED, service->ports_full_pos, service->s.name,
			"ports",
			"write adjacent ports as one range, such as \"8000-8999:8000-8999\"",
			"a service may have at most %d ports and ranges", JACO_PORTS_PER_SERVICE);
}

static bool is_served(const struct resolve *resolve, const struct jaco_service *s,
		      const struct jaco_port *port)
{
	const struct jaco_manifest *manifest = resolve->manifest;

	for (size_t i = 0; i < manifest->n_routes; i++)
		if (jaco_route_has(&manifest->routes[i], s->name) &&
		    (manifest->routes[i].port == port->target ||
		     manifest->routes[i].canary_port == port->target))
			return true;
	for (size_t i = 0; i < s->n_ports; i++)
		if (s->ports[i].mode != JACO_PORT_EXPOSED && s->ports[i].proto == port->proto &&
		    port->target >= s->ports[i].target &&
		    port->target - s->ports[i].target <= s->ports[i].more)
			return true;
	return false;
}

/* docker compose chooses a free port of its host for "8080" and shows it; one that changes with
 * every replica would serve nobody here. */
static void tell_unpublished(struct resolve *resolve, const struct jaco_service *s)
{
	const struct jaco_port *first = NULL;
	unsigned host_port;
	size_t n = 0;

	for (size_t i = 0; i < s->n_ports; i++) {
		if (!s->ports[i].is_unpublished || is_served(resolve, s, &s->ports[i]))
			continue;
		first = first ? first : &s->ports[i];
		n++;
	}
	if (!first)
		return;
	host_port =
		first->target == 80 || first->target == 443 ? 8000u + first->target : first->target;
	jaco_findings_warn(
		resolve->read->findings, first->pos,
		jaco_arena_printf(resolve->read->arena, "services.%s.ports", s->name),
		jaco_arena_printf(resolve->read->arena,
				  "write \"%u:%u%s\", or a route in jaco.yaml", host_port,
				  first->target, first->proto == JACO_PROTO_UDP ? "/udp" : ""),
		"no host port is given for container port %u%s: nothing is published",
		first->target,
		n > 1 ? jaco_arena_printf(resolve->read->arena, " and %zu more", n - 1) : "");
}

/* By port, protocol and address, those of every address first: what collides then stands beside
 * each other, or at the head of its group. */
static int compare_published(const void *a, const void *b)
{
	const struct jaco_published *left = a;
	const struct jaco_published *right = b;
	int by_address = strcmp(left->port.host_ip ? left->port.host_ip : "",
				right->port.host_ip ? right->port.host_ip : "");

	if (left->port.published != right->port.published)
		return left->port.published < right->port.published ? -1 : 1;
	if (left->port.proto != right->port.proto)
		return left->port.proto < right->port.proto ? -1 : 1;
	if (by_address != 0)
		return by_address;
	if (left->port.pos.line != right->port.pos.line)
		return left->port.pos.line < right->port.pos.line ? -1 : 1;
	return strcmp(left->service, right->service);
}

/* Two listeners on one port of one node: only different addresses of host mode can share it. */
static bool collides(const struct jaco_port *a, const struct jaco_port *b)
{
	if (!jaco_port_shared(a, b))
		return false;
	if (a->mode == JACO_PORT_HOST && b->mode == JACO_PORT_HOST && a->host_ip && b->host_ip)
		return strcmp(a->host_ip, b->host_ip) == 0;
	return true;
}

static void report_collision(struct resolve *resolve, const struct jaco_published *before,
			     const struct jaco_published *port)
{
	struct jaco_arena *arena = resolve->read->arena;
	struct jaco_finding finding = {
		.code = JACO_PORT_CONFLICT,
		.severity = JACO_SEVERITY_ERROR,
		.pos = port->port.pos,
		.path = jaco_arena_printf(arena, "services.%s.ports", port->service),
		.message = jaco_arena_printf(arena,
					     "port %u/%s is already published by service \"%.63s\"",
					     jaco_port_shared(&before->port, &port->port),
					     jaco_proto_name(port->port.proto), before->service),
		.remedy = jaco_port_is_of_ingress(&port->port)
				  ? "give one of them a route in jaco.yaml"
				  : "choose another port",
		.detail_key = "owner",
		.detail_value = jaco_arena_printf(arena, "%s/%s", resolve->read->deployment,
						  before->service),
	};

	jaco_findings_add(resolve->read->findings, &finding);
}

/* The first range before @port that has some of it; NULL: none. */
static const struct jaco_published *find_range(const struct jaco_manifest *manifest,
					       const struct jaco_published *port)
{
	for (const struct jaco_published *range = manifest->published; range < port; range++)
		if (range->port.more && collides(&range->port, &port->port))
			return range;
	return NULL;
}

/* What begins within a range may stand far behind it.  More than may be published are refused
 * anyhow, and not compared with each other. */
static void check_ranges(struct resolve *resolve)
{
	const struct jaco_manifest *manifest = resolve->manifest;

	for (size_t i = 1; i < JACO_MIN(manifest->n_published, JACO_PORTS_PER_DEPLOYMENT + 1u);
	     i++) {
		const struct jaco_published *port = &manifest->published[i];
		const struct jaco_published *range = find_range(manifest, port);

		if (range)
			report_collision(resolve, range, port);
	}
}

static void check_collisions(struct resolve *resolve)
{
	struct jaco_manifest *manifest = resolve->manifest;
	const struct jaco_published *head = manifest->published;

	for (size_t i = 1; i < manifest->n_published; i++) {
		const struct jaco_published *before = &manifest->published[i - 1];
		const struct jaco_published *port = &manifest->published[i];

		if (head->port.published != port->port.published ||
		    head->port.proto != port->port.proto)
			head = port;
		if (!collides(&before->port, &port->port))
			before = head;
		if (before != port && !before->port.more && collides(&before->port, &port->port))
			report_collision(resolve, before, port);
	}
	check_ranges(resolve);
}

struct taken {
	bool tcp[65536], udp[65536];
};

static bool *taken_at(struct taken *taken, enum jaco_proto proto, unsigned port)
{
	return proto == JACO_PROTO_TCP ? &taken->tcp[port] : &taken->udp[port];
}

/* Are some of its ports?  They all are from now on. */
static bool take(struct taken *taken, const struct jaco_port *port)
{
	bool was_taken = false;

	for (unsigned i = 0; i <= port->more; i++) {
		bool *is_taken = taken_at(taken, port->proto, port->published + i);

		was_taken |= *is_taken;
		*is_taken = true;
	}
	return was_taken;
}

static void choose_port(struct resolve *resolve, const struct jaco_service *s,
			struct jaco_port *port, struct taken *taken)
{
	unsigned first = port->published;
	unsigned at = first;

	while (at < port->last && *taken_at(taken, port->proto, at))
		at++;
	if (*taken_at(taken, port->proto, at))
		at = first; /* the collision is reported */
	*taken_at(taken, port->proto, at) = true;
	jaco_resolve_warn(resolve, port->pos, s->name, "ports",
			  "port %u of the range %u-%u is published", at, first, port->last);
	port->published = (uint16_t)at;
	port->last = 0;
}

/* One container port with a range of host ports takes the first that is free in this deployment, as
 * the engine takes the first that is free on its host. */
static void choose_ports(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	struct taken taken = {0};

	taken.tcp[80] = taken.tcp[443] = true;
	for (size_t i = 0; i < doc->n_services; i++)
		for (size_t j = 0; j < doc->services[i]->s.n_ports; j++) {
			const struct jaco_port *port = &doc->services[i]->s.ports[j];

			if (!port->last)
				(void)take(&taken, port);
		}
	for (size_t i = 0; i < doc->n_services; i++)
		for (size_t j = 0; j < doc->services[i]->s.n_ports; j++)
			if (doc->services[i]->s.ports[j].last)
				choose_port(resolve, &doc->services[i]->s,
					    &doc->services[i]->s.ports[j], &taken);
}

static bool is_idle(const struct jaco_service *s)
{
	return s->replicas == 0 && s->placement != JACO_PLACE_GLOBAL;
}

/* Two variants of a service with one port, of which scale: 0 chooses: who runs has it. */
static void yield_ports(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	struct taken taken = {0};

	for (int idle = 0; idle < 2; idle++)
		for (size_t i = 0; i < doc->n_services; i++) {
			struct jaco_service *s = &doc->services[i]->s;

			for (size_t j = 0; j < s->n_ports && is_idle(s) == idle; j++) {
				struct jaco_port *port = &s->ports[j];

				if (port->mode == JACO_PORT_EXPOSED || !take(&taken, port) || !idle)
					continue;
				jaco_resolve_warn(resolve, port->pos, s->name, "ports",
						  "port %s belongs to another service while this "
						  "one has no replicas",
						  jaco_port_text(port->published, port->more,
								 resolve->read->arena));
				port->mode = JACO_PORT_EXPOSED;
				port->published = port->more = 0;
				port->host_ip = NULL;
			}
		}
}

/* Ranges stay in one piece where their single ports have no room in the service, or in the
 * deployment. */
static void join_ranges(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	size_t n = 0;

	for (size_t i = 0; i < doc->n_services; i++)
		for (size_t j = 0; j < doc->services[i]->s.n_ports; j++)
			n += doc->services[i]->s.ports[j].mode != JACO_PORT_EXPOSED &&
			     doc->services[i]->s.network_mode != JACO_NETMODE_HOST;
	for (size_t i = 0; i < doc->n_services; i++)
		if ((doc->services[i]->ports_full_pos.line || n > JACO_PORTS_PER_DEPLOYMENT) &&
		    doc->services[i]->s.network_mode != JACO_NETMODE_HOST)
			jaco_compose_join_ports(resolve->read, doc->services[i]);
}

void jaco_resolve_ports(struct resolve *resolve)
{
	struct compose_doc *doc = resolve->compose;
	struct jaco_manifest *manifest = resolve->manifest;
	size_t n = 0;

	join_ranges(resolve);
	for (size_t i = 0; i < doc->n_services; i++)
		jaco_resolve_publish(resolve, &doc->services[i]->s);
	choose_ports(resolve);
	yield_ports(resolve);
	for (size_t i = 0; i < doc->n_services; i++) {
		struct jaco_service *s = &doc->services[i]->s;

		for (size_t j = 0; j < s->n_ports; j++)
			check_port(resolve, doc->services[i], &s->ports[j]);
		check_number(resolve, doc->services[i]);
		if (s->network_mode == JACO_NETMODE_NETWORKS) {
			jaco_resolve_ingress_ports(resolve, s);
			tell_unpublished(resolve, s);
		}
		s->default_probe_port = first_probe_port(resolve, s);
		for (size_t k = 0; k < resolve->manifest->n_routes; k++)
			s->is_routed |= jaco_route_has(&resolve->manifest->routes[k], s->name);
		if (s->probe.kind == JACO_PROBE_HTTP && s->probe.port == 0 &&
		    s->default_probe_port == 0)
			jaco_resolve_error(
				resolve, JACO_VALIDATION_FAILED, s->pos, s->name, "health",
				"add port: to health in jaco.yaml",
				"the health check has no port: none is routed, published "
				"or exposed");
		sort_ports(resolve, s);
		n += s->n_ports;
	}
	manifest->published =
		jaco_arena_alloc_n(resolve->read->arena, n + 1, sizeof(*manifest->published));
	for (size_t i = 0; i < doc->n_services; i++) {
		const struct jaco_service *s = &doc->services[i]->s;

		for (size_t j = 0; j < s->n_ports; j++) {
			if (s->ports[j].mode == JACO_PORT_EXPOSED)
				continue;
			jaco_resolve_warn_published(resolve, s, &s->ports[j]);
			manifest->published[manifest->n_published++] =
				(struct jaco_published){s->name, s->ports[j], s->proxy_protocol};
		}
	}
	if (manifest->n_published > 1)
		qsort(manifest->published, manifest->n_published, sizeof(*manifest->published),
		      compare_published);
	check_collisions(resolve);
}
