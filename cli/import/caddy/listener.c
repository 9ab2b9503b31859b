/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/listener.h"

#include <string.h>

#include "cli/import/caddy/match.h"
#include "libjaco/base/str.h"

#define SERVER_KEYS                                                                                \
	"listen listener_wrappers routes errors named_routes tls_connection_policies "             \
	"automatic_https strict_sni_host trusted_proxies trusted_proxies_strict "                  \
	"trusted_proxies_unix client_ip_headers logs metrics protocols listen_protocols "          \
	"allow_0rtt enable_full_duplex max_header_bytes read_timeout read_header_timeout "         \
	"write_timeout idle_timeout keepalive_interval keepalive_idle keepalive_count"
#define POLICY_KEYS                                                                                \
	"match certificate_selection cipher_suites curves alpn protocol_min protocol_max "         \
	"default_sni fallback_sni"

/* --- addresses --- */

/* The port of @address if that is on all interfaces; else 0. */
static unsigned listener_read_port(const char *address)
{
	static const char *const all[] = {":", "0.0.0.0:", "[::]:"};
	uint64_t port = 0;

	if (jaco_str_starts(address, "tcp") && strchr(address, '/'))
		address = strchr(address, '/') + 1;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(all); i++)
		if (jaco_str_starts(address, all[i]))
			(void)jaco_str_to_u64(address + strlen(all[i]), UINT16_MAX, &port);
	return (unsigned)port;
}

/* With a PROXY header, for example, the addresses of its clients are not those of a route's. */
static const char *listener_find_unknown(const json_t *server)
{
	const json_t *wrappers = json_object_get(server, "listener_wrappers");

	for (size_t i = 0; i < json_array_size(wrappers); i++) {
		const char *name =
			trail_text(json_object_get(json_array_get(wrappers, i), "wrapper"));

		if (!jaco_str_eq(name, "tls") && !jaco_str_eq(name, "http_redirect"))
			return name;
	}
	return trail_find_unknown(server, SERVER_KEYS);
}

static struct listener listener_read(const json_t *server, struct listener_ports ports,
				     struct jaco_arena *arena)
{
	const json_t *addresses = json_object_get(server, "listen");
	const char *first = trail_text(json_array_get(addresses, 0));
	const char *unknown = listener_find_unknown(server);
	struct listener listener = {.server = server};

	for (size_t i = 0; i < json_array_size(addresses); i++) {
		unsigned port = listener_read_port(trail_text(json_array_get(addresses, i)));

		listener.is_tls |= port && port == ports.https;
		listener.is_usual |= port && (port == ports.https || port == ports.http);
	}
	listener.port = listener.is_tls       ? ":443"
			: listener.is_usual   ? ":80"
			: strrchr(first, ':') ? jaco_arena_strdup(arena, strrchr(first, ':'))
					      : ":0";
	if (!listener.is_usual && listener_read_port(first))
		listener.obstacle = "routes use only ports 80 and 443";
	else if (!listener.is_usual || ports.address)
		listener.obstacle = jaco_arena_printf(
			arena, "it listens only at %.100s, and a route at all addresses",
			listener.is_usual ? ports.address : first);
	else if (unknown)
		listener.obstacle =
			jaco_arena_printf(arena, "routes have nothing like %.60s", unknown);
	return listener;
}

struct listeners listener_list(const json_t *config, struct listener_ports ports,
			       struct jaco_arena *arena)
{
	json_t *servers = json_object_get(json_object_get(json_object_get(config, "apps"), "http"),
					  "servers");
	struct listeners all = {.n = 0};
	const json_t *server;
	const char *name;

	for (int is_tls = 1; is_tls >= 0; is_tls--)
		json_object_foreach(servers, name, server)
		{
			struct listener one = listener_read(server, ports, arena);

			if (one.is_tls == is_tls)
				*JACO_ARENA_APPEND(arena, all.v, all.n) = one;
		}
	return all;
}

const char *listener_name_site(const struct listener *listener, const char *host,
			       struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s%s", host,
				 listener->is_usual && *host ? "" : listener->port);
}

/* --- TLS --- */

/* An empty list of @names covers every host. */
static bool listener_covers(const json_t *names, const char *host)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		if (match_host(trail_text(json_array_get(names, i)), host))
			return true;
	return json_array_size(names) == 0;
}

/* Returns true if the site has a certificate from a file. */
static bool listener_check_handshake(const json_t *server, struct trail *trail)
{
	const json_t *policies = json_object_get(server, "tls_connection_policies");

	for (size_t i = 0; i < json_array_size(policies); i++) {
		const json_t *policy = json_array_get(policies, i);
		const json_t *match = json_object_get(policy, "match");
		const char *unknown = trail_find_unknown(policy, POLICY_KEYS);

		if (!listener_covers(json_object_get(match, "sni"), trail->host))
			continue;
		unknown = unknown ? unknown : trail_find_unknown(match, "sni");
		if (unknown)
			trail_block(trail, "routes have nothing like %.60s in tls", unknown);
		return json_object_get(policy, "certificate_selection");
	}
	if (json_array_size(policies) > 0)
		trail_block(trail, "Caddy refuses its TLS connections");
	return false;
}

static const json_t *listener_find_issuer(const json_t *config, const char *host)
{
	const json_t *tls = json_object_get(json_object_get(config, "apps"), "tls");
	const json_t *policies = json_object_get(json_object_get(tls, "automation"), "policies");

	for (size_t i = 0; i < json_array_size(policies); i++) {
		const json_t *policy = json_array_get(policies, i);

		if (listener_covers(json_object_get(policy, "subjects"), host))
			return json_array_get(json_object_get(policy, "issuers"), 0);
	}
	return NULL;
}

static void listener_check_tls(const json_t *server, const json_t *config, struct trail *trail)
{
	const json_t *issuer = listener_find_issuer(config, trail->host);
	const char *host = trail->host;

	if (listener_check_handshake(server, trail) ||
	    jaco_str_eq(trail_text(json_object_get(issuer, "module")), "internal") ||
	    jaco_str_ends(host, ".localhost") || jaco_str_ends(host, ".local") ||
	    jaco_str_ends(host, ".internal") || jaco_str_ends(host, ".home.arpa"))
		trail_note(trail, "its certificate is not from a public authority, or from a "
				  "file. See: jaco cert import --help");
	else if (*host == '*' || json_object_get(json_object_get(issuer, "challenges"), "dns"))
		trail_note(trail, "its certificate is validated by DNS. See: jaco cert dns --help");
}

void listener_check_site(const struct listener *listener, const json_t *config, struct trail *trail)
{
	if (listener->obstacle)
		trail_block(trail, "%s", listener->obstacle);
	if (listener->is_tls)
		listener_check_tls(listener->server, config, trail);
	if (json_object_get(listener->server, "trusted_proxies"))
		trail_note(trail, "its clients have the address of the proxy in front, unless "
				  "that is in ingress.trusted_proxies of jacod.yaml");
}
