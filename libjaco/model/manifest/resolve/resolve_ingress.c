/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_ingress.c - published ports that the ingress owns: 80 and 443, and 443/udp beside it.
 *
 * Nothing but the ingress listens there.  A compose file that publishes them runs unmodified all
 * the same: with `default_backend: on` the service gets what no route takes; when jaco.yaml routes
 * the service, the port is one of the container's that is documented, with a warning if clients
 * then get more or less than the file says.  With neither the port is refused. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

#define NAMED_MAX 3 /* routes a warning tells; the rest is counted */

/* The routes that lead to a container port behind 80 or 443 of one service. */
struct reach {
	const struct jaco_route **routes;
	size_t n;
	bool at_80, at_443; /* one leads to the port behind it */
};

bool jaco_port_is_of_ingress(const struct jaco_port *port)
{
	return port->mode != JACO_PORT_EXPOSED && port->proto == JACO_PROTO_TCP &&
	       (port->published == 80 || port->published == 443);
}

static bool has_any(const struct jaco_service *s)
{
	for (size_t i = 0; i < s->n_ports; i++)
		if (jaco_port_is_of_ingress(&s->ports[i]))
			return true;
	return false;
}

static struct reach find_reach(const struct resolve *resolve, const struct jaco_service *s)
{
	const struct jaco_manifest *manifest = resolve->manifest;
	struct reach reach = {.routes = jaco_arena_alloc_n(resolve->read->arena,
							   manifest->n_routes + 1,
							   sizeof(const struct jaco_route *))};

	for (size_t i = 0; i < manifest->n_routes; i++) {
		const struct jaco_route *route = &manifest->routes[i];
		bool leads = false;

		if (!jaco_str_eq(route->service, s->name))
			continue;
		for (size_t j = 0; j < s->n_ports; j++) {
			if (!jaco_port_is_of_ingress(&s->ports[j]) ||
			    s->ports[j].target != route->port)
				continue;
			leads = true;
			reach.at_80 |= s->ports[j].published == 80;
			reach.at_443 |= s->ports[j].published == 443;
		}
		if (leads)
			reach.routes[reach.n++] = route;
	}
	return reach;
}

static bool leads_to(const struct reach *reach, uint16_t target)
{
	for (size_t i = 0; i < reach->n; i++)
		if (reach->routes[i]->port == target)
			return true;
	return false;
}

/* A route to the port behind it, or behind the other of the two: who serves 80 through the ingress
 * has its TLS on 443 too, whatever the container listens to there. */
static bool is_reached(const struct reach *reach, const struct jaco_port *port)
{
	return leads_to(reach, port->target) ||
	       (port->published == 443 ? reach->at_80 : reach->at_443);
}

/* "a.example to port 80, b.example/api to port 80 and 2 more"; "" when nothing is served there. */
static const char *name_routes(struct resolve *resolve, const struct reach *reach,
			       uint16_t published)
{
	const char *text = "";
	size_t n = 0;

	for (size_t i = 0; i < reach->n; i++) {
		const struct jaco_route *route = reach->routes[i];

		if (published == 443 && route->tls == JACO_TLS_OFF)
			continue;
		if (n++ < NAMED_MAX)
			text = jaco_arena_printf(
				resolve->read->arena, "%s%s%.80s%.40s to port %u", text,
				n > 1 ? ", " : "", route->domain,
				strcmp(route->path, "/") == 0 ? "" : route->path, route->port);
	}
	return n > NAMED_MAX ? jaco_arena_printf(resolve->read->arena, "%s and %zu more", text,
						 n - NAMED_MAX)
			     : text;
}

static const char *wider_than(struct resolve *resolve, const struct jaco_port *port)
{
	if (port->mode != JACO_PORT_HOST)
		return "";
	return port->host_ip ? jaco_arena_printf(resolve->read->arena,
						 ", on every node and not only at %s",
						 port->host_ip)
			     : ", on every node and not only its own";
}

static void leave_to_ingress(struct jaco_port *port)
{
	port->mode = JACO_PORT_EXPOSED;
	port->published = 0;
	port->host_ip = NULL;
}

static void tell_reached(struct resolve *resolve, const struct jaco_service *s,
			 const struct reach *reach, const struct jaco_port *port)
{
	const char *routes = name_routes(resolve, reach, port->published);

	if (*routes && port->mode != JACO_PORT_HOST)
		return; /* it is reached as the file says */
	if (*routes)
		jaco_resolve_warn(resolve, port->pos, s->name, "ports",
				  "port %u stays with JACO's ingress, which sends %s of the "
				  "service%s",
				  port->published, routes, wider_than(resolve, port));
	else
		jaco_resolve_warn(resolve, port->pos, s->name, "ports",
				  "port %u stays with JACO's ingress, where no route of the "
				  "service has TLS",
				  port->published);
}

/* What a route has to lead to so that @port is served: 443 is, as soon as 80 is. */
static uint16_t port_to_route(const struct jaco_service *s, const struct jaco_port *port)
{
	for (size_t i = 0; port->published == 443 && i < s->n_ports; i++)
		if (jaco_port_is_of_ingress(&s->ports[i]) && s->ports[i].published == 80)
			return s->ports[i].target;
	return port->target;
}

/* The service gets what no route of the cluster takes.  An address narrows who may reach the port,
 * which the ingress cannot: such a port is not shared. */
static bool is_shared(const struct resolve *resolve, const struct jaco_port *port)
{
	return resolve->overlay->default_backend && !port->host_ip;
}

static void share(struct resolve *resolve, const struct jaco_service *s, struct jaco_port *port)
{
	struct jaco_finding finding = {
		.code = JACO_RESERVED_PORT,
		.severity = JACO_SEVERITY_WARNING,
		.pos = port->pos,
		.path = jaco_arena_printf(resolve->read->arena, "services.%s.ports", s->name),
	};

	finding.message = jaco_arena_printf(
		resolve->read->arena, "port %u is shared with JACO's ingress: %s%s",
		port->published,
		port->published == 80 ? "HTTP requests for names without a route reach the service"
				      : "TLS connections for names without a route are passed "
					"through to the service",
		wider_than(resolve, port));
	if (port->mode == JACO_PORT_HOST) /* otherwise it is reached as the file says */
		jaco_findings_add(resolve->read->findings, &finding);
	port->mode = JACO_PORT_CLUSTER;
}

bool jaco_service_is_proxy(const struct jaco_service *service)
{
	static const char *const images[] = {"traefik", "nginx-proxy", "caddy-docker-proxy",
					     "acme-companion", NULL};
	const char *image = strrchr(service->image, '/');

	image = image ? image + 1 : service->image;
	if (jaco_str_starts(image, "nginx-proxy-manager")) /* its sites are not in the file */
		return false;
	for (const char *const *name = images; *name; name++)
		if (jaco_str_starts(image, *name) ||
		    jaco_str_starts(image, "letsencrypt-nginx-proxy"))
			return true;
	return false;
}

/* "80: off, 443: off"; NULL unless @s serves HTTPS itself, on ports that publish: can close. */
static const char *list_own_https(struct resolve *resolve, const struct jaco_service *s)
{
	const char *text = "";
	bool has_https = false;

	for (size_t i = 0; i < s->n_ports; i++) {
		const struct jaco_port *port = &s->ports[i];
		const char *pair =
			jaco_arena_printf(resolve->read->arena, "%u: off", port->written);

		if (!jaco_port_is_of_ingress(port))
			continue;
		if (port->more)
			return NULL;
		has_https |= port->published == 443;
		if (!strstr(text, pair))
			text = jaco_arena_printf(resolve->read->arena, "%s%s%s", text,
						 *text ? ", " : "", pair);
	}
	return has_https ? text : NULL;
}

/* A route speaks plain HTTP, which a server with its own HTTPS usually redirects for ever.  So the
 * routes must bypass it, or it must get the connections as they are.  NULL: @s is not such a
 * server, or neither way is open. */
static const char *advise_own_https(struct resolve *resolve, const struct jaco_service *s,
				    const struct jaco_port *port)
{
	const char *pairs = list_own_https(resolve, s);

	if (!pairs || (port->host_ip && resolve->overlay->n_routes == 0))
		return NULL;
	if (resolve->overlay->n_routes == 0)
		return "to let the service serve its domains with its own certificates, write in "
		       "jaco.yaml: default_backend: on";
	return jaco_arena_printf(resolve->read->arena,
				 "if your routes cover its sites, merge into jaco.yaml: services: "
				 "[{name: %.63s, publish: {%.80s}}]; otherwise %s",
				 s->name, pairs,
				 port->host_ip ? "publish another port"
					       : "add default_backend: on, and it serves all other "
						 "domains");
}

static void refuse(struct resolve *resolve, const struct jaco_service *s,
		   const struct jaco_port *port)
{
	bool has_routes = resolve->overlay->n_routes > 0;
	const char *remedy = jaco_arena_printf(
		resolve->read->arena,
		"add to %s{domain: ..., service: %.63s, port: %u}%s and leave the compose file as "
		"it is%s",
		has_routes ? "the routes of jaco.yaml: " : "jaco.yaml: routes: [", s->name,
		port_to_route(s, port), has_routes ? "" : "]",
		port->host_ip ? ", or publish another port" : "");

	remedy = advise_own_https(resolve, s, port) ?: remedy;
	if (jaco_service_is_proxy(s))
		remedy = "JACO's ingress replaces this proxy: give each of its sites a route, and "
			 "then remove it. To translate its labels, run: jaco routes --write";
	jaco_resolve_error(resolve, JACO_RESERVED_PORT, port->pos, s->name, "ports", remedy,
			   "port %u belongs to JACO's ingress", port->published);
}

/* HTTP/3 beside the HTTPS that the ingress has taken over; other 443/udp is published. */
static void leave_http3(struct resolve *resolve, struct jaco_service *s, uint16_t target)
{
	for (size_t i = 0; i < s->n_ports; i++) {
		struct jaco_port *port = &s->ports[i];

		if (port->mode == JACO_PORT_EXPOSED || port->proto != JACO_PROTO_UDP ||
		    port->published != 443 || port->target != target)
			continue;
		jaco_resolve_warn(resolve, port->pos, s->name, "ports",
				  "port 443/udp is not published: JACO's ingress serves 443, "
				  "without HTTP/3");
		leave_to_ingress(port);
	}
}

void jaco_resolve_ingress_ports(struct resolve *resolve, struct jaco_service *s)
{
	struct reach reach;

	if (!has_any(s))
		return;
	reach = find_reach(resolve, s);
	for (size_t i = 0; i < s->n_ports; i++) {
		struct jaco_port *port = &s->ports[i];

		if (!jaco_port_is_of_ingress(port))
			continue;
		if (is_shared(resolve, port)) {
			share(resolve, s, port);
		} else if (!is_reached(&reach, port)) {
			refuse(resolve, s, port);
		} else {
			tell_reached(resolve, s, &reach, port);
			if (port->published == 443)
				leave_http3(resolve, s, port->target);
		}
	}
	/* those refused too: nothing more is to be said of them */
	for (size_t i = 0; i < s->n_ports; i++)
		if (jaco_port_is_of_ingress(&s->ports[i]) && !is_shared(resolve, &s->ports[i]))
			leave_to_ingress(&s->ports[i]);
}
