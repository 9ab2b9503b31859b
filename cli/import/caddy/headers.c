/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/headers.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"

/* What the ingress sends without a rule. */
static bool headers_is_default(const char *name, const char *value)
{
	static const struct {
		const char *name, *values;
	} defaults[] = {
		{"Host", "{http.request.host}{http.request.hostport}"},
		{"X-Forwarded-Host", "{http.request.host}{http.request.hostport}"},
		{"X-Forwarded-Proto", "{http.request.scheme}"},
		{"X-Forwarded-Port", "{http.request.port}{http.request.local.port}{server_port}"},
		{"X-Forwarded-For",
		 "{http.request.remote}{http.request.remote.host}{http.vars.client_ip}"},
		{"X-Real-IP",
		 "{http.request.remote}{http.request.remote.host}{http.vars.client_ip}"},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(defaults); i++)
		if (jaco_str_eq_nocase(name, defaults[i].name))
			return *value == '{' && jaco_str_ends(value, "}") &&
			       strstr(defaults[i].values, value);
	return false;
}

/* jaco.yaml is readable by all, and usually committed. */
static bool headers_is_secret(const char *name)
{
	static const char *const words[] = {"auth", "cookie", "key", "pass", "secret", "token"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (strcasestr(name, words[i]))
			return true;
	return false;
}

static void headers_drop(json_t *edit, const char *name)
{
	json_t *set = json_object_get(edit, "set"), *remove = json_object_get(edit, "remove");
	const json_t *value;
	const char *key;
	void *next;

	json_object_foreach_safe(set, next, key, value)
	{
		if (jaco_str_eq_nocase(key, name))
			json_object_del(set, key);
	}
	for (size_t i = json_array_size(remove); i-- > 0;)
		if (jaco_str_eq_nocase(trail_text(json_array_get(remove, i)), name))
			json_array_remove(remove, i);
}

void headers_forget(json_t *route, const char *name)
{
	headers_drop(json_object_get(json_object_get(route, "headers"), "request"), name);
}

static json_t *headers_get_child(json_t *parent, const char *key, json_t *(*make)(void))
{
	if (!json_object_get(parent, key))
		json_object_set_new(parent, key, make());
	return json_object_get(parent, key);
}

/* A NULL @value removes the header. */
static void headers_put(json_t *route, const char *side, const char *name, const char *value)
{
	json_t *edit = headers_get_child(headers_get_child(route, "headers", json_object), side,
					 json_object);

	headers_drop(edit, name);
	if (value)
		json_object_set_new(headers_get_child(edit, "set", json_object), name,
				    json_string(value));
	else
		json_array_append_new(headers_get_child(edit, "remove", json_array),
				      json_string(name));
}

static void headers_set_all(struct trail *trail, json_t *fields, const char *side,
			    const char *upstream, json_t *route)
{
	bool is_request = jaco_str_eq(side, "request");
	const json_t *values;
	const char *name;

	json_object_foreach(fields, name, values)
	{
		const char *value = trail_text(json_array_get(values, 0));

		if (upstream && jaco_str_eq(value, "{http.reverse_proxy.upstream.hostport}"))
			value = upstream;
		if (is_request && headers_is_default(name, value))
			headers_forget(route, name);
		else if (jaco_ingress_is_framing(name))
			continue;
		else if (json_array_size(values) != 1 || strstr(value, "{http.") ||
			 strstr(value, "{env.") || strstr(value, "{file.") ||
			 strstr(value, "{time.") || strstr(value, "{system.") ||
			 jaco_str_eq_nocase(name, "Set-Cookie"))
			trail_block(trail, "a route cannot compute the header %.60s", name);
		else if (is_request && headers_is_secret(name))
			trail_block(trail, "its header %.60s would put a secret into jaco.yaml",
				    name);
		else
			headers_put(route, side, name, value);
	}
}

static void headers_translate_side(struct trail *trail, const json_t *rules, const char *side,
				   const char *upstream, json_t *route)
{
	const json_t *ops = json_object_get(rules, side), *names = json_object_get(ops, "delete");

	if (trail_find_unknown(ops, "add set delete deferred"))
		trail_block(trail, "a route cannot edit a header, or set it on a condition");
	headers_set_all(trail, json_object_get(ops, "add"), side, upstream, route);
	headers_set_all(trail, json_object_get(ops, "set"), side, upstream, route);
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = trail_text(json_array_get(names, i));

		if (strchr(name, '*'))
			trail_block(trail, "a route cannot remove the headers %.60s", name);
		else if (!jaco_ingress_is_framing(name))
			headers_put(route, side, name, NULL);
	}
}

void headers_translate(struct trail *trail, const json_t *rules, const char *upstream,
		       json_t *route)
{
	headers_translate_side(trail, rules, "request", upstream, route);
	headers_translate_side(trail, rules, "response", upstream, route);
}
