/* SPDX-License-Identifier: Apache-2.0
 *
 * label_caddy.c - translates caddy-docker-proxy sites ("caddy: shop.example.com") into routes. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/labels/label_reader.h"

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

/* Returns the directive that @key sets for @site, or NULL. */
static const char *caddy_directive(const char *key, const char *site)
{
	size_t n = strlen(site);

	return strncmp(key, site, n) == 0 && key[n] == '.' ? caddy_strip_order(key + n + 1) : NULL;
}

/* Does @site have a directive, at any depth, that may restrict access? */
static bool caddy_is_guarded(const struct label_reader *reader, const struct label *site)
{
	static const char *const guards[] = {"basicauth", "basic_auth", "forward_auth",
					     "authorize", "authenticate", "import",
					     "abort", "error", "respond"};

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *word = strcmp(label->service, site->service) == 0
					   ? caddy_directive(label->key, site->key)
					   : NULL;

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
static bool caddy_read_upstream(struct label_reader *reader, const char *text,
				struct jaco_yaml_node *route)
{
	const char *word, *port = "80";

	if (!jaco_str_starts(text, "{{") || !jaco_str_ends(text, "}}"))
		return false;
	text += 2;
	word = label_next(reader->arena, &text, " }");
	if (!jaco_str_eq(word, "upstreams"))
		return false;
	while ((word = label_next(reader->arena, &text, " }")))
		if (jaco_ascii_is_digit(*word))
			port = word;
		else if (strcmp(word, "h2c") == 0)
			label_set(reader, route, "h2c", "true");
		else if (strcmp(word, "http") != 0)
			return false;
	label_set_port(reader, route, port);
	return true;
}

/* Returns a path pattern without its "*". */
static const char *caddy_path(struct jaco_arena *arena, const char *text)
{
	return jaco_arena_strndup(arena, text, strcspn(text, "* "));
}

static void caddy_add_route(struct label_reader *reader, const struct label *site,
			    const struct label *label, const char *path, const char *upstream,
			    bool strips)
{
	const char *hosts = site->value, *host;

	while ((host = label_next(reader->arena, &hosts, " ,"))) {
		bool is_plain = jaco_str_starts(host, "http://");
		struct jaco_yaml_node *route;

		host = strstr(host, "://") ? strstr(host, "://") + 3 : host;
		host = jaco_arena_strndup(reader->arena, host, strcspn(host, ":/"));
		if (!*host || *host == '(') {
			label_leave_out(reader, site, "a route needs a domain");
			continue;
		}
		route = label_route(reader, label, host, path);
		if (!route)
			continue;
		if (!caddy_read_upstream(reader, upstream, route)) {
			label_leave_out(reader, label, "only {{upstreams PORT}} is translated");
			label_set_port(reader, route, NULL);
		}
		if (caddy_is_guarded(reader, site))
			label_shut(reader, route);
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
		const char *directive = strcmp(label->service, site->service) == 0
						? caddy_directive(label->key, handle->key)
						: NULL;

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
	else if (!strchr(directive, '.') && strcmp(directive, "tls") != 0)
		label_leave_out(reader, label, LABEL_UNKNOWN);
}

void label_read_caddy(struct label_reader *reader)
{
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *site = &reader->labels[i];

		if (!caddy_is_site(site->key))
			continue;
		for (size_t k = 0; k < reader->n_labels; k++) {
			const struct label *label = &reader->labels[k];
			const char *directive = strcmp(label->service, site->service) == 0
							? caddy_directive(label->key, site->key)
							: NULL;

			if (directive)
				caddy_read_directive(reader, site, label, directive);
		}
	}
}
