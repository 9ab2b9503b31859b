/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/answer.h"

#include <string.h>

#include "cli/import/caddy/headers.h"
#include "cli/import/caddy/match.h"
#include "cli/import/caddy/upstream.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"

#define DEPTH_MAX  32 /* named routes can invoke each other */
#define STEPS_MAX  200000
#define HASH_BYTES 128

struct answer_walk {
	struct trail *trail;
	struct match_request request;
	json_t *answer;
	json_t *groups; /* of each, only the first matching route applies */
	unsigned depth;
};

bool answer_is_closed(const json_t *answer)
{
	return !json_object_get(answer, "upstream") && !json_object_get(answer, "redirect");
}

/* --- responses --- */

static bool answer_deny(struct answer_walk *walk)
{
	json_object_clear(walk->answer);
	json_object_set_new(walk->answer, "denied", json_true());
	return true;
}

/* Appends the value of the placeholder at @text, and returns its length; 0: it is not fixed. */
static size_t answer_expand_one(const struct trail *trail, const char *text, struct jaco_buf *out)
{
	static const char label[] = "{http.request.host.labels.";
	const char *host = trail->host, *end = host + strlen(host), *begin = end;
	size_t n = strcspn(text, "}") + 1, at = sizeof(label) - 1;

	if (jaco_str_starts(text, "{http.request.scheme}")) {
		jaco_buf_add_str(out, trail->is_tls ? "https" : "http");
		return n;
	}
	if (jaco_str_starts(text, "{http.request.host}")) {
		jaco_buf_add_str(out, host);
		return n;
	}
	if (!jaco_str_starts(text, label) || !jaco_ascii_is_digit(text[at]) || text[at + 1] != '}')
		return 0;
	for (char i = '0'; i <= text[at]; i++) { /* they count from the right */
		end = i > '0' && begin > host ? begin - 1 : begin;
		for (begin = end; begin > host && begin[-1] != '.';)
			begin--;
	}
	jaco_buf_add(out, begin, (size_t)(end - begin));
	return n;
}

/* A route keeps the path and query if its target has none.  NULL: @location has another form. */
static const char *answer_make_target(struct answer_walk *walk, const char *location)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	const char *at = location, *text, *host;
	size_t n = 1;

	while (*at && n > 0) {
		n = *at == '{' ? answer_expand_one(walk->trail, at, &out) : 1;
		if (*at != '{')
			jaco_buf_add_char(&out, *at);
		at += n;
	}
	text = jaco_arena_strdup(walk->trail->arena, jaco_buf_str(&out));
	host = strstr(text, "://");
	if (strchr(text, '*'))
		return NULL;
	if (!host || strpbrk(host + strlen("://"), "/?#"))
		return *at ? NULL : text;
	if (!*at)
		return jaco_arena_printf(walk->trail->arena, "%s/", text);
	return walk->request.path && (jaco_str_eq(at, "{http.request.uri}") ||
				      jaco_str_eq(at, "{http.request.uri.path}"))
		       ? text
		       : NULL;
}

static bool answer_respond(struct answer_walk *walk, const json_t *handler)
{
	const json_t *code = json_object_get(handler, "status_code");
	const char *location = trail_text(json_array_get(
		json_object_get(json_object_get(handler, "headers"), "Location"), 0));
	uint64_t status = (uint64_t)json_integer_value(code);
	const char *target;

	(void)jaco_str_to_u64(trail_text(code), UINT16_MAX, &status);
	if (json_is_true(json_object_get(handler, "abort")) || status >= 400)
		return answer_deny(walk);
	target = status >= 300 ? answer_make_target(walk, location) : NULL;
	if (!*location)
		trail_block(walk->trail, "a route cannot respond with a text");
	else if (!target)
		trail_block(walk->trail, "a route cannot redirect to %.200s", location);
	json_object_set_new(
		walk->answer, "redirect",
		json_pack("{s:s, s:i}", "to", target ? target : "", "code", (int)status));
	return true;
}

/* --- handlers that pass the request on --- */

/* Older configurations have the hash in base64. */
static json_t *answer_read_hash(const char *password)
{
	char hash[HASH_BYTES] = "";

	if (*password == '$')
		return json_string(password);
	(void)jaco_base64_decode(password, (uint8_t *)hash, sizeof(hash) - 1);
	return json_string(hash);
}

static void answer_add_logins(struct answer_walk *walk, const json_t *handler)
{
	const json_t *providers = json_object_get(handler, "providers");
	const json_t *basic = json_object_get(providers, "http_basic");
	const json_t *accounts = json_object_get(basic, "accounts");
	json_t *users = json_array();

	if (trail_find_unknown(providers, "http_basic") || json_array_size(accounts) == 0 ||
	    json_object_get(walk->answer, "basic_auth"))
		trail_block(walk->trail, "a route cannot have this kind of login");
	for (size_t i = 0; i < json_array_size(accounts); i++) {
		const json_t *account = json_array_get(accounts, i);
		const char *user = trail_text(json_object_get(account, "username"));
		json_t *hash = answer_read_hash(trail_text(json_object_get(account, "password")));

		if (strchr(user, '{') || *trail_text(hash) != '$')
			trail_block(walk->trail, "its basic_auth has no fixed users and hashes");
		json_array_append_new(
			users, json_pack("{s:s, s:o*}", "user", user, "password_hash", hash));
	}
	json_object_set_new(walk->answer, "basic_auth", users);
}

static void answer_rewrite(struct answer_walk *walk, const json_t *handler)
{
	const char *prefix = trail_text(json_object_get(handler, "strip_path_prefix"));
	json_auto_t *below = json_pack("{s:[{s:[s+]}]}", "match", "path", prefix, "*");

	if (trail_find_unknown(handler, "handler strip_path_prefix") || !*prefix)
		trail_block(walk->trail, "a route cannot rewrite a path");
	else if (!walk->request.path || *prefix != '/' || strpbrk(prefix, "*?[\\{%"))
		trail_block(walk->trail, "a route cannot remove the prefix %.200s", prefix);
	else if (match_route(walk->trail, below, &walk->request) == MATCH_NO)
		return;
	json_object_set_new(walk->answer, "strip_path",
			    json_stringn(prefix, strlen(prefix) - jaco_str_ends(prefix, "/")));
	walk->request.path = NULL;
}

static bool answer_is_only_logging(const char *kind)
{
	static const char *const kinds[] = {"log_append", "map", "push", "tracing", "vars"};

	return jaco_str_is_in(kind, kinds, JACO_ARRAY_SIZE(kinds));
}

/* --- routes --- */

static bool answer_walk_routes(struct answer_walk *walk, const json_t *routes);
static bool answer_walk_route(struct answer_walk *walk, const json_t *route);

/* Like the next two, it returns true once the request has its response. */
static bool answer_walk_handler(struct answer_walk *walk, const json_t *handler)
{
	const char *kind = trail_text(json_object_get(handler, "handler"));
	const json_t *size = json_object_get(handler, "max_size");

	if (jaco_str_eq(kind, "subroute"))
		return answer_walk_routes(walk, json_object_get(handler, "routes"));
	if (jaco_str_eq(kind, "invoke"))
		return answer_walk_route(
			walk, json_object_get(json_object_get(walk->trail->server, "named_routes"),
					      trail_text(json_object_get(handler, "name"))));
	if (jaco_str_eq(kind, "reverse_proxy"))
		return upstream_translate(walk->trail, handler, walk->answer);
	if (jaco_str_eq(kind, "static_response"))
		return answer_respond(walk, handler);
	if (jaco_str_eq(kind, "error"))
		return answer_deny(walk);
	if (jaco_str_eq(kind, "authentication"))
		answer_add_logins(walk, handler);
	else if (jaco_str_eq(kind, "headers"))
		headers_translate(walk->trail, handler, NULL, walk->answer);
	else if (jaco_str_eq(kind, "rewrite"))
		answer_rewrite(walk, handler);
	else if (jaco_str_eq(kind, "encode"))
		json_object_set_new(walk->answer, "compress", json_true());
	else if (jaco_str_eq(kind, "request_body") && json_is_integer(size) &&
		 !trail_find_unknown(handler, "handler max_size"))
		json_object_set(walk->answer, "max_body", (json_t *)size);
	else if (!answer_is_only_logging(kind))
		trail_block(walk->trail, "routes have nothing like %.60s", kind);
	return false;
}

/* Can the site do without @route?  Only if that merely decorates responses, as for a cache. */
static bool answer_may_skip(struct answer_walk *walk, const json_t *route)
{
	const json_t *handlers = json_object_get(route, "handle");

	if (trail_find_unknown(route, "match handle"))
		return false;
	for (size_t i = 0; i < json_array_size(handlers); i++) {
		const json_t *handler = json_array_get(handlers, i);
		const char *kind = trail_text(json_object_get(handler, "handler"));

		if (jaco_str_eq(kind, "headers") && !json_object_get(handler, "request"))
			trail_note(walk->trail,
				   "the headers that depend on the matcher %.40s are missing",
				   walk->request.unknown);
		else if (!jaco_str_eq(kind, "encode") && !answer_is_only_logging(kind))
			return false;
	}
	return true;
}

static bool answer_walk_route(struct answer_walk *walk, const json_t *route)
{
	const char *group = trail_text(json_object_get(route, "group"));
	const json_t *handlers = json_object_get(route, "handle");
	bool is_done = false;
	enum match match;

	if (walk->depth == DEPTH_MAX || ++walk->trail->n_steps > STEPS_MAX) {
		trail_block(walk->trail, "its configuration is too complex");
		return true;
	}
	if (json_object_get(walk->groups, group))
		return false;
	match = match_route(walk->trail, route, &walk->request);
	if (match == MATCH_MAYBE && !answer_may_skip(walk, route))
		trail_block(walk->trail, "a route cannot do what its matcher %.40s does",
			    walk->request.unknown);
	if (match != MATCH_YES)
		return false;
	if (*group)
		json_object_set_new(walk->groups, group, json_true());
	walk->depth++;
	for (size_t i = 0; !is_done && i < json_array_size(handlers); i++)
		is_done = answer_walk_handler(walk, json_array_get(handlers, i));
	walk->depth--;
	return is_done || json_is_true(json_object_get(route, "terminal"));
}

static bool answer_walk_routes(struct answer_walk *walk, const json_t *routes)
{
	for (size_t i = 0; i < json_array_size(routes); i++)
		if (answer_walk_route(walk, json_array_get(routes, i)))
			return true;
	return false;
}

static json_t *answer_find_for(struct trail *trail, const char *path, bool is_listed)
{
	json_auto_t *groups = json_object();
	struct answer_walk walk = {.trail = trail,
				   .request = {.path = path, .is_listed = is_listed},
				   .answer = json_object(),
				   .groups = groups};

	(void)answer_walk_routes(&walk, trail->routes);
	if (json_object_get(walk.answer, "redirect")) {
		json_object_del(walk.answer, "compress");
		json_object_del(walk.answer, "headers");
		json_object_del(walk.answer, "max_body");
		json_object_del(walk.answer, "strip_path");
	} else if (json_object_get(walk.answer, "basic_auth") ||
		   json_object_get(walk.answer, "forward_auth")) {
		if (answer_is_closed(walk.answer))
			(void)answer_deny(&walk);
	} else if (answer_is_closed(walk.answer) && !json_object_get(walk.answer, "denied")) {
		json_object_clear(walk.answer);
	}
	return walk.answer;
}

json_t *answer_find(struct trail *trail, const char *path)
{
	json_auto_t *others = answer_find_for(trail, path, false);
	json_auto_t *listed = trail->ranges ? answer_find_for(trail, path, true) : NULL;

	if (!listed || json_equal(listed, others))
		return json_incref(others);
	if (!answer_is_closed(others)) {
		trail_block(trail, "a route cannot treat some addresses differently, except to "
				   "admit only them");
		return json_incref(others);
	}
	if (answer_is_closed(listed))
		return json_pack("{s:b}", "denied", true);
	json_object_set(listed, "allow", (json_t *)trail->ranges);
	return json_incref(listed);
}
