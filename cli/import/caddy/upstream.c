/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/upstream.h"

#include <string.h>

#include "cli/import/caddy/headers.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/manifest/yaml/read.h"

/* Settings that tune a connection, and decide nothing about a request. */
#define PROXY_TUNING                                                                               \
	"flush_interval load_balancing health_checks trusted_proxies buffer_requests "             \
	"buffer_responses max_buffer_size request_buffers response_buffers stream_timeout "        \
	"stream_close_delay stream_buffer_size verbose_logs"
#define TRANSPORT_TUNING                                                                           \
	"keep_alive compression max_conns_per_host dial_fallback_delay expect_continue_timeout "   \
	"max_response_header_size read_buffer_size write_buffer_size write_timeout resolver"
#define TLS_TUNING "insecure_skip_verify handshake_timeout renegotiation curves"

static const char *upstream_read_address(struct trail *trail, const json_t *handler)
{
	const json_t *upstreams = json_object_get(handler, "upstreams");
	const char *dial = trail_text(json_object_get(json_array_get(upstreams, 0), "dial"));

	if (json_array_size(upstreams) != 1 || strchr(dial, '{'))
		trail_block(trail, "it has no single, fixed upstream");
	return dial;
}

/* Caddy's durations are nanoseconds, or a text. */
static void upstream_add_timeout(json_t *answer, const char *key, const json_t *duration)
{
	char text[JACO_DURATION_TEXT_BYTES];

	if (json_integer_value(duration) >= JACO_MS)
		jaco_duration_render(text, json_integer_value(duration) / JACO_MS);
	else if (!jaco_str_copy(text, sizeof(text), trail_text(duration)) || !*text)
		return;
	if (!json_object_get(answer, "timeouts"))
		json_object_set_new(answer, "timeouts", json_object());
	json_object_set_new(json_object_get(answer, "timeouts"), key, json_string(text));
}

static void upstream_read_transport(struct trail *trail, const json_t *transport, json_t *answer)
{
	const char *protocol = trail_text(json_object_get(transport, "protocol"));
	const json_t *versions = json_object_get(transport, "versions");
	const json_t *tls = json_object_get(transport, "tls");
	const char *unknown = trail_find_unknown(
		transport, "protocol tls versions dial_timeout response_header_timeout "
			   "read_timeout " TRANSPORT_TUNING);

	unknown = unknown ? unknown : trail_find_unknown(tls, TLS_TUNING);
	if (transport && !jaco_str_eq(protocol, "http"))
		trail_block(trail, "routes do not speak %.40s", protocol);
	else if (unknown)
		trail_block(trail, "routes have nothing like %.60s", unknown);
	if (tls)
		json_object_set_new(answer, "https", json_true());
	for (size_t i = 0; !tls && i < json_array_size(versions); i++)
		if (jaco_str_eq(trail_text(json_array_get(versions, i)), "h2c"))
			json_object_set_new(answer, "h2c", json_true());
	upstream_add_timeout(answer, "connect", json_object_get(transport, "dial_timeout"));
	upstream_add_timeout(answer, "response",
			     json_object_get(transport, "response_header_timeout"));
	upstream_add_timeout(answer, "idle", json_object_get(transport, "read_timeout"));
}

/* Add to @names the headers that @handler copies.  False: it does anything else. */
static bool upstream_read_copies(struct trail *trail, const json_t *handler, json_t *names)
{
	const char *kind = trail_text(json_object_get(handler, "handler")), *name;
	const json_t *request = json_object_get(handler, "request"), *values;

	if (jaco_str_eq(kind, "vars"))
		return true;
	if (!jaco_str_eq(kind, "headers") || trail_find_unknown(handler, "handler request") ||
	    trail_find_unknown(request, "set delete"))
		return false;
	json_object_foreach(json_object_get(request, "set"), name, values)
	{
		if (!jaco_str_eq_nocase(trail_text(json_array_get(values, 0)),
					jaco_arena_printf(trail->arena,
							  "{http.reverse_proxy.header.%s}", name)))
			return false;
		json_array_append_new(names, json_string(name));
	}
	return true;
}

/* forward_auth lets a request pass on status 2xx, and copies headers to it. */
static bool upstream_read_success(struct trail *trail, const json_t *responses, json_t *names)
{
	json_auto_t *success = json_pack("{s:[i]}", "status_code", 2);
	const json_t *response = json_array_get(responses, 0);
	const json_t *routes = json_object_get(response, "routes");

	if (json_array_size(responses) != 1 || trail_find_unknown(response, "match routes") ||
	    !json_equal(json_object_get(response, "match"), success))
		return false;
	for (size_t i = 0; i < json_array_size(routes); i++) {
		const json_t *handlers = json_object_get(json_array_get(routes, i), "handle");

		for (size_t k = 0; k < json_array_size(handlers); k++)
			if (!upstream_read_copies(trail, json_array_get(handlers, k), names))
				return false;
	}
	return true;
}

/* The ingress tells a login service the method and the URI, as Caddy does. */
static bool upstream_has_usual_headers(struct trail *trail, const json_t *handler)
{
	json_auto_t *rules = json_deep_copy(json_object_get(handler, "headers"));
	json_t *set = json_object_get(json_object_get(rules, "request"), "set");
	json_auto_t *rest = json_object();

	json_object_del(set, "X-Forwarded-Method");
	json_object_del(set, "X-Forwarded-Uri");
	headers_translate(trail, rules, NULL, rest);
	return json_object_size(rest) == 0;
}

static void upstream_read_login(struct trail *trail, const json_t *handler, json_t *answer)
{
	const json_t *rewrite = json_object_get(handler, "rewrite");
	const char *uri = trail_text(json_object_get(rewrite, "uri"));
	json_auto_t *names = json_array();
	json_auto_t *transport = json_object();
	json_t *login;

	upstream_read_transport(trail, json_object_get(handler, "transport"), transport);
	if (!upstream_read_success(trail, json_object_get(handler, "handle_response"), names) ||
	    !upstream_has_usual_headers(trail, handler) || *uri != '/' || strchr(uri, '{') ||
	    trail_find_unknown(rewrite, "method uri") || json_object_size(transport) > 0 ||
	    json_object_get(answer, "forward_auth") || json_object_get(answer, "strip_path"))
		trail_block(trail, "a route cannot do what its forward_auth does");
	login = json_pack("{s:s, s:s}", "upstream", upstream_read_address(trail, handler), "url",
			  uri);
	for (size_t i = 0; i < json_array_size(names); i++)
		headers_forget(answer, trail_text(json_array_get(names, i)));
	json_object_set(login, "headers", names);
	json_object_set_new(answer, "forward_auth", login);
}

bool upstream_translate(struct trail *trail, const json_t *handler, json_t *answer)
{
	const char *unknown = trail_find_unknown(
		handler,
		"handler upstreams headers transport rewrite handle_response " PROXY_TUNING);
	bool rewrites = json_object_get(handler, "rewrite");
	bool intercepts = json_object_get(handler, "handle_response");
	const char *address;

	if (unknown || rewrites != intercepts)
		trail_block(trail, "routes have nothing like %.60s",
			    unknown    ? unknown
			    : rewrites ? "rewrite"
				       : "handle_response");
	if (rewrites && intercepts) {
		upstream_read_login(trail, handler, answer);
		return false;
	}
	address = upstream_read_address(trail, handler);
	if (!jaco_strings_has(&trail->upstreams, address))
		jaco_strings_add(trail->arena, &trail->upstreams,
				 jaco_arena_strdup(trail->arena, address));
	json_object_set_new(answer, "upstream", json_string(address));
	upstream_read_transport(trail, json_object_get(handler, "transport"), answer);
	headers_translate(trail, json_object_get(handler, "headers"), address, answer);
	return true;
}
