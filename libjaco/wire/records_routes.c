/* SPDX-License-Identifier: Apache-2.0
 *
 * records_routes.c - makes the records of routes and published ports, and their keys. */
#include <string.h>

#include "libjaco/wire/records.h"
#include "libjaco/wire/records_inner.h"

static uint32_t records_to_ms(const struct jaco_opt_i64 *value)
{
	return value->is_set ? (uint32_t)value->value : 0;
}

static void records_set_pages(struct wire_route *out, const struct jaco_pairs *pages,
			      struct jaco_arena *arena)
{
	out->error_pages.v = jaco_arena_alloc_n(arena, pages->n + 1, sizeof(*out->error_pages.v));
	for (size_t i = 0; i < pages->n; i++)
		out->error_pages.v[out->error_pages.n++] = (struct wire_error_page){
			.name = pages->items[i].key, .text = pages->items[i].value};
}

/* With a user, the route counts as closed wherever basic_auth does.  No password has this hash. */
static void records_set_forward_auth(struct wire_route *out, const struct jaco_forward_auth *auth,
				     struct jaco_arena *arena)
{
	struct wire_route_auth record = {.deployment = auth->deployment,
					 .service = auth->service,
					 .port = auth->port,
					 .path = auth->path,
					 .https = auth->https,
					 .headers = records_to_strs(&auth->headers, arena),
					 .exempt = records_to_strs(&auth->exempt, arena),
					 .sign_in = auth->sign_in};

	out->forward_auth = jaco_arena_memdup(arena, &record, sizeof(record));
	out->basic_auth.v[0] = (struct wire_basic_user){.user = "nobody", .password_hash = "$1$x$"};
	out->basic_auth.n = 1;
}

struct wire_route *jaco_records_route(const struct jaco_manifest *manifest, size_t index,
				      uint64_t revision, struct jaco_arena *arena)
{
	const struct jaco_route *route = &manifest->routes[index];
	struct wire_route *out = jaco_arena_alloc(arena, sizeof(*out));

	*out = (struct wire_route){
		.deployment = manifest->deployment,
		.domain = route->domain,
		.path = route->path,
		.service = route->service,
		.port = route->port,
		.tls = route->tls,
		.cert = route->tls_cert,
		.key = route->tls_key,
		.strip_path = route->strip_path,
		.redirect_to = route->redirect_to,
		.redirect_code = route->redirect_to ? route->redirect_code : 0,
		.request_set = records_to_dict(&route->request_headers.set, arena),
		.request_remove = records_to_strs(&route->request_headers.remove, arena),
		.response_set = records_to_dict(&route->response_headers.set, arena),
		.response_remove = records_to_strs(&route->response_headers.remove, arena),
		.allow = records_to_strs(&route->allow, arena),
		.cors = records_to_strs(&route->cors, arena),
		.connect_ms = records_to_ms(&route->connect_ms),
		.response_ms = records_to_ms(&route->response_ms),
		.idle_ms = records_to_ms(&route->idle_ms),
		.sticky_cookie = route->sticky_cookie,
		.sticky_ttl_s = (uint32_t)(route->sticky_ttl_ms / 1000),
		.sticky_same_site = route->sticky_same_site,
		.sticky_secure = route->sticky_secure,
		.identity_headers = records_to_strs(&route->identity_headers, arena),
		.h2c = route->h2c,
		.https = route->https,
		.passive = route->wake == JACO_TRI_FALSE,
		.compress = route->compress,
		.rate = route->rate,
		.ask_service = route->ask_service,
		.ask_port = route->ask_port,
		.ask_path = route->ask_path,
		.canary_service = route->canary_service,
		.canary_port = route->canary_port,
		.canary_weight = route->canary_weight,
		.maintenance = route->maintenance,
		.maintenance_text = route->maintenance_text,
		.revision = revision};
	out->balance = route->balance == JACO_BALANCE_HASH_HEADER
			       ? jaco_arena_printf(arena, "hash(%s)", route->balance_header)
			       : jaco_balance_name(route->balance);
	if (index == 0)
		records_set_pages(out, &manifest->error_pages, arena);
	if (route->hold_ms.is_set)
		JACO_SET(out, route, hold_ms, (uint32_t)route->hold_ms.value);
	if (route->max_body_bytes.is_set)
		JACO_SET(out, route, max_body, (uint64_t)route->max_body_bytes.value);
	out->basic_auth.v =
		jaco_arena_alloc_n(arena, route->n_basic_auth + 1, sizeof(*out->basic_auth.v));
	for (size_t i = 0; i < route->n_basic_auth; i++)
		out->basic_auth.v[out->basic_auth.n++] = (struct wire_basic_user){
			.user = route->basic_auth[i].user,
			.password_hash = route->basic_auth[i].password_hash};
	if (route->forward_auth.host)
		records_set_forward_auth(out, &route->forward_auth, arena);
	if (route->has_health) {
		out->health_path = route->health.path;
		out->health_interval_ms = (uint32_t)route->health.interval_ms;
		out->health_timeout_ms = (uint32_t)route->health.timeout_ms;
		out->health_expect = jaco_arena_printf(arena, "%u-%u", route->health.expect_min,
						       route->health.expect_max);
	}
	return out;
}

struct wire_tcproute *jaco_records_tcproute(const struct jaco_published *published,
					    const char *deployment, struct jaco_arena *arena)
{
	struct wire_tcproute *out = jaco_arena_alloc(arena, sizeof(*out));

	*out = (struct wire_tcproute){.port = published->port.more ? 0 : published->port.published,
				      .protocol = (int)published->port.proto,
				      .deployment = deployment,
				      .service = published->service,
				      .target_port = published->port.target,
				      .host_mode = published->port.mode == JACO_PORT_HOST,
				      .proxy_protocol = published->proxy_protocol,
				      .ipv4_only = published->port.is_ipv4_only,
				      .host_ip = published->port.host_ip};
	if (published->port.more) {
		out->first = published->port.published;
		out->last = out->first + published->port.more;
	}
	return out;
}

bool jaco_records_ports(const struct wire_tcproute *route, struct jaco_port *out)
{
	uint32_t first = route->port ? route->port : route->first;
	uint32_t last = route->port ? route->port : route->last;

	if (first == 0 || last < first || last > UINT16_MAX || route->target_port == 0 ||
	    route->target_port > UINT16_MAX - (last - first))
		return false;
	*out = (struct jaco_port){.mode = route->host_mode ? JACO_PORT_HOST : JACO_PORT_CLUSTER,
				  .proto = route->protocol == JACO_PROTOCOL_UDP ? JACO_PROTO_UDP
										: JACO_PROTO_TCP,
				  .published = (uint16_t)first,
				  .more = (uint16_t)(last - first),
				  .target = (uint16_t)route->target_port,
				  .is_ipv4_only = route->ipv4_only,
				  .host_ip = route->host_ip};
	return true;
}

const char *jaco_records_route_key(const char *domain, const char *path, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/route/%s%s", domain, path);
}

const char *jaco_records_tcproute_prefix(const struct jaco_port *port, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/tcproute/%s/%s",
				 jaco_port_text(port->published, port->more, arena),
				 jaco_proto_name(port->proto));
}

const char *jaco_records_tcproute_key(const struct jaco_port *port, struct jaco_arena *arena)
{
	const char *prefix = jaco_records_tcproute_prefix(port, arena);

	return port->host_ip ? jaco_arena_printf(arena, "%s/%s", prefix, port->host_ip) : prefix;
}
