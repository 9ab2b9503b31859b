/* SPDX-License-Identifier: Apache-2.0
 *
 * published.c - derives this host's listeners from the published ports.
 *
 * A single port gets one listener per address family, and a range gets one in total.  A range
 * skips ports that the ingress or another, concurrently written record already uses. */
#include "daemons/proxyd/control/published.h"

#include <string.h>

#include "daemons/proxyd/control/tables.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/records.h"

/* Local DNS servers bind this port on some addresses, so it needs its own listener, which can bind
 * each remaining address separately (ports.h). */
#define DNS_PORT 53

struct reader {
	const struct jaco_config *config;
	const char *host;
	struct jaco_arena *arena;
	struct tables *out;
};

/* The caller fills in the address. */
static struct tables_port *published_append(struct reader *reader,
					    const struct wire_tcproute *route,
					    const struct jaco_port *port,
					    enum tables_protocol protocol)
{
	struct tables *out = reader->out;
	struct tables_port *added;

	added = JACO_ARENA_APPEND(reader->arena, out->ports, out->n_ports);
	*added = (struct tables_port){
		.protocol = protocol,
		.port = port->published,
		.more = port->more,
		.host_ip = port->host_ip,
		.deployment = route->deployment,
		.service = route->service,
		.target_port = port->target,
		.local_only = route->host_mode,
		.send_proxy = route->proxy_protocol,
	};
	return added;
}

static void published_add_at(struct reader *reader, const struct wire_tcproute *route,
			     const struct jaco_port *port, const char *ip)
{
	struct tables_port *added = published_append(
		reader, route, port, port->proto == JACO_PROTO_UDP ? TABLES_UDP : TABLES_TCP);

	(void)jaco_str_format(added->address, sizeof(added->address),
			      strchr(ip, ':') ? "[%s]:%s" : "%s:%s", ip,
			      jaco_port_text(port->published, port->more, reader->arena));
}

static void published_add(struct reader *reader, const struct wire_tcproute *route,
			  const struct jaco_port *port)
{
	struct jaco_netmatch_ip ip;

	if (port->host_ip && jaco_netmatch_ip_parse(port->host_ip, &ip)) {
		published_add_at(reader, route, port, port->host_ip);
		return;
	}
	if (!port->more || port->is_ipv4_only) /* a range has one socket for both (ports.h) */
		published_add_at(reader, route, port, "0.0.0.0");
	if (!port->is_ipv4_only)
		published_add_at(reader, route, port, "::");
}

/* --- single ports --- */

static bool published_has_port(const char *address, uint32_t port)
{
	struct jaco_addr addr;

	return jaco_addr_parse(&addr, address, 0, NULL) >= 0 && jaco_addr_port(&addr) == port;
}

/* If the ingress already listens on the port, the service gets traffic that matches no route. */
static bool published_share_ingress(struct reader *reader, const struct wire_tcproute *route,
				    const struct jaco_port *port)
{
	const struct jaco_config_list *http = &reader->config->ingress_http_addr;
	const struct jaco_config_list *https = &reader->config->ingress_https_addr;
	size_t n_before = reader->out->n_ports;

	if (port->proto != JACO_PROTO_TCP || port->host_ip)
		return false;
	for (size_t i = 0; i < http->n; i++)
		if (published_has_port(http->v[i], port->published)) {
			reader->out->default_http = route;
			return true;
		}
	for (size_t i = 0; i < https->n; i++)
		if (published_has_port(https->v[i], port->published)) {
			struct tables_port *added =
				published_append(reader, route, port, TABLES_TLS);

			(void)jaco_str_copy(added->address, sizeof(added->address), https->v[i]);
		}
	return reader->out->n_ports > n_before;
}

static bool published_is_here(const struct reader *reader, const struct wire_tcproute *route)
{
	const struct backends_service *service =
		backends_get(reader->out->backends, route->deployment, route->service);

	for (size_t i = 0; i < service->n_serving && route->host_mode; i++)
		if (strcmp(service->serving[i].host, reader->host) == 0)
			return true;
	return !route->host_mode;
}

/* --- ranges --- */

static void published_mark(bool *is_taken, const struct jaco_port *range, unsigned port,
			   unsigned more)
{
	for (unsigned i = 0; i <= more; i++)
		if (port + i >= range->published && port + i - range->published <= range->more)
			is_taken[port + i - range->published] = true;
}

static void published_mark_ingress(bool *is_taken, const struct jaco_port *range,
				   const struct jaco_config_list *list)
{
	struct jaco_addr addr;

	for (size_t i = 0; i < list->n && range->proto == JACO_PROTO_TCP; i++)
		if (jaco_addr_parse(&addr, list->v[i], 0, NULL) >= 0)
			published_mark(is_taken, range, jaco_addr_port(&addr), 0);
}

/* Returns a flag for each port of @range: does it already have a listener on the same address? */
static bool *published_find_taken(const struct reader *reader, const struct jaco_port *range)
{
	bool *is_taken = jaco_arena_alloc_n(reader->arena, range->more + 1u, sizeof(*is_taken));

	published_mark_ingress(is_taken, range, &reader->config->ingress_http_addr);
	published_mark_ingress(is_taken, range, &reader->config->ingress_https_addr);
	for (size_t i = 0; i < reader->out->n_ports; i++) {
		const struct tables_port *port = &reader->out->ports[i];

		if ((port->protocol == TABLES_UDP) == (range->proto == JACO_PROTO_UDP) &&
		    (!port->host_ip || !range->host_ip ||
		     strcmp(port->host_ip, range->host_ip) == 0))
			published_mark(is_taken, range, port->port, port->more);
	}
	return is_taken;
}

static void published_add_range(struct reader *reader, const struct wire_tcproute *route,
				const struct jaco_port *range)
{
	const bool *is_taken = published_find_taken(reader, range);

	for (unsigned at = 0, n; at <= range->more; at += n) {
		struct jaco_port part = *range;

		n = 1;
		if (is_taken[at])
			continue;
		part.published += (uint16_t)at;
		part.target += (uint16_t)at;
		while (at + n <= range->more && !is_taken[at + n] && part.published != DNS_PORT &&
		       part.published + n != DNS_PORT)
			n++;
		part.more = (uint16_t)(n - 1);
		published_add(reader, route, &part);
	}
}

/* The record of @way if this node listens for it, with its port in @out; else NULL. */
static const struct wire_tcproute *
published_find_open(const struct reader *reader, const struct jaco_way *way, struct jaco_port *out)
{
	return way->kind == JACO_WAY_PORT && !way->is_closed &&
			       jaco_records_ports(way->published, out) &&
			       published_is_here(reader, way->published)
		       ? way->published
		       : NULL;
}

void published_read(const struct jaco_config *config, const char *host, struct jaco_arena *arena,
		    struct tables *out)
{
	struct reader reader = {.config = config, .host = host, .arena = arena, .out = out};
	const struct wire_tcproute *route;
	struct jaco_port port;

	for (size_t i = 0; i < out->ways.n; i++) {
		route = published_find_open(&reader, &out->ways.v[i], &port);
		if (route && !port.more && !published_share_ingress(&reader, route, &port))
			published_add(&reader, route, &port);
	}
	for (size_t i = 0; i < out->ways.n; i++) {
		route = published_find_open(&reader, &out->ways.v[i], &port);
		if (route && port.more)
			published_add_range(&reader, route, &port);
	}
}
