/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay_forward_auth.c - reads forward_auth: of a route, the login service in front of it. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/manifest/overlay/overlay.h"

#define ALNUM "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* The characters of a path and a query (RFC 3986 section 3.3), with complete escapes. */
static bool forward_auth_is_target(const char *text)
{
	for (const char *c = strchr(text, '%'); c; c = strchr(c + 1, '%'))
		if (strspn(c + 1, "0123456789abcdefABCDEF") < 2)
			return false;
	return strlen(text) < JACO_PATH_MAX &&
	       text[strspn(text, ALNUM "-._~!$&'()*+,;=:@/?%")] == '\0';
}

/* "http://authelia.login:9091/api/authz/forward-auth" */
static bool forward_auth_parse_url(struct jaco_arena *arena, const char *text,
				   struct jaco_forward_auth *auth)
{
	bool https = jaco_str_starts(text, "https://");
	uint64_t port = https ? 443 : 80;
	const char *host, *rest, *target;

	if (!https && !jaco_str_starts(text, "http://"))
		return false;
	host = strstr(text, "//") + 2;
	rest = host + strspn(host, ALNUM "._-");
	target = rest + strcspn(rest, "/?");
	if (rest == host || !forward_auth_is_target(target))
		return false;
	if (target > rest &&
	    (*rest != ':' ||
	     !jaco_str_to_u64(jaco_arena_strndup(arena, rest + 1, (size_t)(target - rest - 1)),
			      UINT16_MAX, &port) ||
	     port == 0))
		return false;
	auth->host = jaco_arena_strndup(arena, host, (size_t)(rest - host));
	auth->port = (uint16_t)port;
	auth->path = jaco_arena_printf(arena, "%s%s", *target == '/' ? "" : "/", target);
	auth->https = https;
	return true;
}

static void forward_auth_fill_url(struct jaco_read *read, const struct jaco_yaml_node *node,
				  void *out)
{
	const char *text = NULL;

	if (jaco_read_text(read, node, &text) &&
	    !forward_auth_parse_url(read->arena, text ? text : "", out))
		jaco_read_error(read, node->pos,
				"write http://SERVICE:PORT/PATH or "
				"http://SERVICE.DEPLOYMENT:PORT/PATH",
				"\"%.80s\" is not the URL of a service", text ? text : "");
}

static void forward_auth_fill_headers(struct jaco_read *read, const struct jaco_yaml_node *node,
				      void *out)
{
	struct jaco_strings *headers = out;

	jaco_fill_rules(read, node, headers);
	for (size_t i = 0; i < headers->n; i++) {
		char *name = jaco_arena_strdup(read->arena, headers->items[i]);

		if (name[strspn(name, ALNUM "-_")] || strlen(name) > JACO_NAME_MAX)
			jaco_read_error(read, node->pos, "write a list such as [Remote-User]",
					"\"%.60s\" is not a header", name);
		else if (!jaco_ingress_may_copy(name))
			jaco_read_error(read, node->pos, "leave it out",
					"%s is set by the ingress only", name);
		for (char *c = name; *c; c++)
			*c = jaco_ascii_lower(*c);
		headers->items[i] = name;
	}
	jaco_strings_sort(headers, true);
}

static void forward_auth_fill_sign_in(struct jaco_read *read, const struct jaco_yaml_node *node,
				      void *out)
{
	const char **text = out;

	if (jaco_read_text(read, node, text) && *text && !jaco_ingress_is_sign_in(*text))
		jaco_read_error(read, node->pos,
				"write a path or a URL, such as \"/oauth2/sign_in?rd={url}\"",
				"\"%.80s\" is not the address of a page", *text);
}

static const struct jaco_key_row forward_auth_rows[] = {
	{"exempt", JACO_HONOURED, jaco_overlay_fill_clients,
	 offsetof(struct jaco_forward_auth, exempt)},
	{"headers", JACO_HONOURED, forward_auth_fill_headers,
	 offsetof(struct jaco_forward_auth, headers)},
	{"sign_in", JACO_HONOURED, forward_auth_fill_sign_in,
	 offsetof(struct jaco_forward_auth, sign_in)},
	{"url", JACO_HONOURED, forward_auth_fill_url},
	{NULL},
};

/* An empty value is an error: it would leave the route open. */
void jaco_overlay_fill_forward_auth(struct jaco_read *read, const struct jaco_yaml_node *node,
				    void *out)
{
	if (node->kind != JACO_YAML_MAP) {
		forward_auth_fill_url(read, node, out);
		return;
	}
	jaco_read_rows(read, node, forward_auth_rows, out, "forward_auth");
	if (!jaco_yaml_entry(node, "url"))
		jaco_read_error(read, node->pos, "add url: http://SERVICE:PORT/PATH",
				"forward_auth needs the URL of a login service");
}
