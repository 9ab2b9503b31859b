/* SPDX-License-Identifier: Apache-2.0
 *
 * label_caddy.c - translates caddy-docker-proxy sites ("caddy: shop.example.com") into routes. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/labels/label_login.h"

/* caddy, caddy_0, caddy_1: each is a site. */
static bool caddy_is_site(const char *key)
{
	return strcmp(key, "caddy") == 0 || (jaco_str_starts(key, "caddy_") && key[6] &&
					     strspn(key + 6, "0123456789") == strlen(key + 6));
}

/* Strip the ordering prefix from a key such as "0_reverse_proxy". */
static const char *caddy_strip_order(const char *key)
{
	size_t n = strspn(key, "0123456789");

	return n && key[n] == '_' ? key + n + 1 : key;
}

/* Returns the directive that @label sets for @site, or NULL. */
static const char *caddy_directive(const struct label *label, const struct label *site)
{
	const char *rest = label_option(label->key, "", site->key);

	return rest && strcmp(label->service, site->service) == 0 ? caddy_strip_order(rest) : NULL;
}

/* Returns the value of @directive in @site, or NULL. */
static const char *caddy_get(const struct label_reader *reader, const struct label *site,
			     const char *directive)
{
	for (size_t i = 0; i < reader->n_labels; i++)
		if (jaco_str_eq(caddy_directive(&reader->labels[i], site), directive))
			return reader->labels[i].value;
	return NULL;
}

/* Is @label part of a forward_auth for the whole of @site, in its simplest form? */
static bool caddy_is_login(const struct label_reader *reader, const struct label *site,
			   const struct label *label)
{
	const char *directive = caddy_directive(label, site);
	const char *address = caddy_get(reader, site, "forward_auth");
	const char *uri = caddy_get(reader, site, "forward_auth.uri");

	if (!directive || !address || strpbrk(address, " {") || !uri || strpbrk(uri, " {") ||
	    label->value != caddy_get(reader, site, directive)) /* a second one */
		return false;
	return strcmp(directive, "forward_auth") == 0 ||
	       strcmp(directive, "forward_auth.uri") == 0 ||
	       strcmp(directive, "forward_auth.copy_headers") == 0;
}

/* Does @site have a directive, at any depth, that may restrict access and is not translated? */
static bool caddy_is_guarded(const struct label_reader *reader, const struct label *site)
{
	static const char *const guards[] = {"basicauth", "basic_auth", "forward_auth",
					     "authorize", "authenticate", "import",
					     "abort", "error", "respond"};

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *word = caddy_directive(label, site);

		if (word && caddy_is_login(reader, site, label))
			continue;
		while (word) {
			size_t n = strcspn(word, ".");

			for (size_t k = 0; k < JACO_ARRAY_SIZE(guards); k++)
				if (strlen(guards[k]) == n && strncmp(word, guards[k], n) == 0)
					return true;
			word = word[n] ? caddy_strip_order(word + n + 1) : NULL;
		}
	}
	return false;
}

/* Parse "{{upstreams http 8080}}".  False: any other form. */
static bool caddy_read_upstream(struct label_reader *reader, const char *service, const char *text,
				struct jaco_yaml_node *route)
{
	const char *word, *port = NULL;

	if (!jaco_str_starts(text, "{{") || !jaco_str_ends(text, "}}"))
		return false;
	text += 2;
	word = label_next(reader->arena, &text, " }");
	if (!jaco_str_eq(word, "upstreams"))
		return false;
	while ((word = label_next(reader->arena, &text, " }")))
		if (jaco_ascii_is_digit(*word))
			port = word;
		else if (strcmp(word, "h2c") == 0 || strcmp(word, "https") == 0)
			label_set(reader, route, word, "true");
		else if (strcmp(word, "http") != 0)
			return false;
	if (!port)
		port = jaco_yaml_get(route, "https") ? "443" : "80";
	label_set_port(reader, route, service, port);
	return true;
}

/* Returns a path pattern without its "*". */
static const char *caddy_path(struct jaco_arena *arena, const char *text)
{
	return jaco_arena_strndup(arena, text, strcspn(text, "* "));
}

/* Set what applies to all routes of @site. */
static void caddy_apply_site(struct label_reader *reader, const struct label *site,
			     struct jaco_yaml_node *route)
{
	const char *address = caddy_get(reader, site, "forward_auth");
	const char *uri = caddy_get(reader, site, "forward_auth.uri");
	const char *headers = caddy_get(reader, site, "forward_auth.copy_headers"), *why;

	if (caddy_is_guarded(reader, site)) {
		label_shut(reader, route);
	} else if (address && uri) {
		why = label_login_set_url(reader, route,
					  jaco_arena_printf(reader->arena, "%s%s", address, uri));
		if (why)
			label_leave_out(reader, site, why);
		label_login_add_headers(reader, route, headers ? headers : "");
		label_login_check_rules(reader, route);
	}
}

static void caddy_add_route(struct label_reader *reader, const struct label *site,
			    const struct label *label, const char *path, const char *upstream,
			    bool strips)
{
	const char *hosts = site->value, *host;

	while ((host = label_next(reader->arena, &hosts, " ,"))) {
		bool is_plain = jaco_str_starts(host, "http://");
		struct jaco_yaml_node *route;
		const char *rest;

		host = strstr(host, "://") ? strstr(host, "://") + 3 : host;
		rest = host + strcspn(host, ":/");
		host = jaco_arena_strndup(reader->arena, host, strcspn(host, ":/"));
		if (!*host || *host == '(') {
			label_leave_out(reader, site, "a route needs a domain");
			continue;
		}
		route = label_route(reader, label, host, path);
		if (!route)
			continue;
		if (!caddy_read_upstream(reader, site->service, upstream, route)) {
			label_leave_out(reader, label, "only {{upstreams PORT}} is translated");
			label_set_port(reader, route, site->service, NULL);
		}
		caddy_apply_site(reader, site, route);
		if (strchr(rest, '/') && strchr(rest, '/')[1]) {
			label_leave_out(reader, site, "a site's path is not translated");
			label_drop(reader, route);
		} else if (*rest == ':' && strcmp(rest, is_plain ? ":80" : ":443") != 0) {
			label_leave_out(reader, site, "routes use ports 80 and 443 only");
		}
		if (is_plain)
			label_set(reader, route, "tls", "off");
		if (strips && strcmp(path, "/") != 0)
			label_set(reader, route, "strip_path", "true");
	}
}

/* Read the directives of a block, such as caddy.handle_path.0_reverse_proxy. */
static void caddy_read_handle(struct label_reader *reader, const struct label *site,
			      const struct label *handle, bool strips)
{
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *directive = caddy_directive(label, handle);

		if (jaco_str_eq(directive, "reverse_proxy"))
			caddy_add_route(reader, site, label,
					*handle->value == '/'
						? caddy_path(reader->arena, handle->value)
						: "/",
					label->value, strips);
		else if (directive)
			label_leave_out(reader, label, LABEL_UNKNOWN);
	}
}

/* Is @directive inside a block that caddy_read_handle() reports on? */
static bool caddy_is_in_handle(const struct label_reader *reader, const struct label *site,
			       const char *directive)
{
	return (jaco_str_starts(directive, "handle.") && caddy_get(reader, site, "handle")) ||
	       (jaco_str_starts(directive, "handle_path.") &&
		caddy_get(reader, site, "handle_path"));
}

/* The ingress never verifies the certificate of a replica, and an address for ACME is optional. */
static bool caddy_is_default(const char *directive, const char *value)
{
	return strcmp(directive, "reverse_proxy.transport.tls_insecure_skip_verify") == 0 ||
	       (strcmp(directive, "reverse_proxy.transport") == 0 && strcmp(value, "http") == 0) ||
	       (strcmp(directive, "tls") == 0 && strchr(value, '@'));
}

static void caddy_read_directive(struct label_reader *reader, const struct label *site,
				 const struct label *label, const char *directive)
{
	const char *upstream = strstr(label->value, "{{");

	if (strcmp(directive, "reverse_proxy") == 0 &&
	    (*label->value == '/' || upstream == label->value))
		caddy_add_route(reader, site, label,
				*label->value == '/' ? caddy_path(reader->arena, label->value)
						     : "/",
				upstream ? upstream : "", false);
	else if (strcmp(directive, "handle_path") == 0 || strcmp(directive, "handle") == 0)
		caddy_read_handle(reader, site, label, strcmp(directive, "handle_path") == 0);
	else if (!caddy_is_in_handle(reader, site, directive) &&
		 !caddy_is_login(reader, site, label) && !caddy_is_default(directive, label->value))
		label_leave_out(reader, label, LABEL_UNKNOWN);
}

void label_read_caddy(struct label_reader *reader)
{
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *site = &reader->labels[i];

		if (!caddy_is_site(site->key) || !*site->value) /* empty: Caddy's own options */
			continue;
		for (size_t k = 0; k < reader->n_labels; k++) {
			const struct label *label = &reader->labels[k];
			const char *directive = caddy_directive(label, site);

			if (directive)
				caddy_read_directive(reader, site, label, directive);
		}
	}
}
