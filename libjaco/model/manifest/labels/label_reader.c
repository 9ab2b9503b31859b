/* SPDX-License-Identifier: Apache-2.0
 *
 * label_reader.c - finds labels and builds routes for the readers of each proxy. */
#include "libjaco/model/manifest/labels/label_reader.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/name.h"

#define DROP_MARK "dropped" /* holds the reason; not a real route key */

const char *label_get(const struct label_reader *reader, const char *service, const char *key)
{
	for (size_t i = 0; i < reader->n_labels; i++)
		if ((!service || jaco_str_eq(reader->labels[i].service, service)) &&
		    strcmp(reader->labels[i].key, key) == 0)
			return reader->labels[i].value;
	return NULL;
}

const char *label_option(const char *key, const char *prefix, const char *name)
{
	size_t n = strlen(name);

	if (!jaco_str_starts(key, prefix))
		return NULL;
	key += strlen(prefix);
	return strncmp(key, name, n) == 0 && key[n] == '.' ? key + n + 1 : NULL;
}

const char *label_reference(struct label_reader *reader, const char *name)
{
	char *folded = jaco_arena_strdup(reader->arena, name);

	for (char *c = folded; *c; c++)
		*c = jaco_ascii_lower(*c);
	if (jaco_str_ends(folded, "@docker") || jaco_str_ends(folded, "@swarm"))
		*strrchr(folded, '@') = '\0';
	return folded;
}

const char *label_directory(struct label_reader *reader, const char *path)
{
	return jaco_str_ends(path, "/") ? path : jaco_arena_printf(reader->arena, "%s/", path);
}

bool label_starts_any(const char *text, const char *const *prefixes)
{
	for (; *prefixes; prefixes++)
		if (jaco_str_starts(text, *prefixes))
			return true;
	return false;
}

const char *label_next(struct jaco_arena *arena, const char **list, const char *separators)
{
	const char *begin = *list;
	size_t n;

	while (*begin && (strchr(separators, *begin) || jaco_ascii_is_space(*begin)))
		begin++;
	n = strcspn(begin, separators);
	*list = begin + n;
	while (n > 0 && jaco_ascii_is_space(begin[n - 1]))
		n--;
	return n ? jaco_arena_strndup(arena, begin, n) : NULL;
}

static void label_note(struct label_reader *reader, const char *text)
{
	if (!jaco_strings_has(&reader->out->left_out, text))
		jaco_strings_add(reader->arena, &reader->out->left_out, text);
}

void label_leave_out(struct label_reader *reader, const struct label *label, const char *why)
{
	label_note(reader,
		   jaco_arena_printf(reader->arena, "%s: %s: %s", label->service, label->key, why));
}

const char *label_text(const struct jaco_yaml_node *route, const char *key)
{
	const char *text = jaco_yaml_text(route, key);

	return text ? text : "/";
}

static bool label_is_routed(const struct jaco_yaml_node *routes, const char *domain,
			    const char *path)
{
	for (size_t i = 0; routes && routes->kind == JACO_YAML_SEQ && i < routes->n; i++)
		if (jaco_str_eq_nocase(label_text(routes->entries[i].value, "domain"), domain) &&
		    strcmp(label_text(routes->entries[i].value, "path"), path) == 0)
			return true;
	return false;
}

void label_set(struct label_reader *reader, struct jaco_yaml_node *route, const char *key,
	       const char *value)
{
	struct jaco_yaml_node *node = jaco_yaml_new_text(reader->arena, value, route->pos);

	node->is_plain = true; /* "true" and numbers need no quotes */
	jaco_yaml_set(reader->arena, route, key, route->pos, node);
}

struct jaco_yaml_node *label_child(struct label_reader *reader, struct jaco_yaml_node *parent,
				   const char *key, enum jaco_yaml_kind kind)
{
	struct jaco_yaml_node *child = jaco_yaml_get(parent, key);

	if (child)
		return child;
	child = jaco_yaml_new(reader->arena, kind, parent->pos);
	jaco_yaml_append(reader->arena, parent, key, parent->pos, child);
	return child;
}

const char *label_network_owner(const struct label_reader *reader, const char *service)
{
	const struct jaco_service *s = jaco_manifest_service(reader->manifest, service);

	return s && s->network_mode == JACO_NETMODE_SERVICE ? s->network_service : service;
}

struct jaco_yaml_node *label_route(struct label_reader *reader, const struct label *label,
				   const char *domain, const char *path)
{
	struct jaco_yaml_node *routes = reader->out->routes;
	const char *target = label_network_owner(reader, label->service);
	struct jaco_yaml_node *route;
	char *folded = jaco_arena_strdup(reader->arena, domain);
	struct jaco_err err = JACO_ERR_INIT;
	size_t n = strlen(path);

	for (char *c = folded; *c; c++)
		*c = jaco_ascii_lower(*c);
	while (n > 1 && path[n - 1] == '/')
		n--;
	path = n ? jaco_arena_strndup(reader->arena, path, n) : "/";
	if (jaco_name_check_domain(folded, true, &err) < 0) {
		label_leave_out(reader, label, jaco_arena_strdup(reader->arena, err.text));
		return NULL;
	}
	if (label_is_routed(reader->routes, folded, path))
		return NULL;
	for (size_t i = 0; i < routes->n; i++) {
		route = routes->entries[i].value;
		if (strcmp(label_text(route, "domain"), folded) != 0 ||
		    strcmp(label_text(route, "path"), path) != 0)
			continue;
		if (strcmp(label_text(route, "service"), target) == 0)
			return route;
		label_leave_out(reader, label, "another service has the same domain and path");
		return NULL;
	}
	if (routes->n + (reader->routes ? reader->routes->n : 0) >= JACO_ROUTES_PER_DEPLOYMENT) {
		label_leave_out(reader, label, "a deployment cannot have more routes");
		return NULL;
	}
	route = jaco_yaml_new(reader->arena, JACO_YAML_MAP, label->pos);
	jaco_yaml_append(reader->arena, routes, NULL, label->pos, route);
	jaco_strings_add(reader->arena, &reader->out->sources, reader->source);
	label_set(reader, route, "domain", folded);
	if (strcmp(path, "/") != 0)
		label_set(reader, route, "path", path);
	label_set(reader, route, "service", target);
	return route;
}

void label_shut(struct label_reader *reader, struct jaco_yaml_node *route)
{
	label_set(reader, route, DROP_MARK,
		  "would be open to everyone. Write it with forward_auth:, basic_auth: or allow:");
}

void label_drop(struct label_reader *reader, struct jaco_yaml_node *route)
{
	if (!label_is_dropped(route))
		label_set(reader, route, DROP_MARK, "would not work as before. Write it by hand");
}

bool label_is_dropped(const struct jaco_yaml_node *route)
{
	return jaco_yaml_get(route, DROP_MARK) != NULL;
}

void label_remove_dropped(struct label_reader *reader)
{
	struct jaco_yaml_node *routes = reader->out->routes;
	struct jaco_strings *sources = &reader->out->sources;
	size_t n = 0;

	if (reader->is_incomplete)
		label_note(reader, "all routes: the compose file has too many labels");
	for (size_t i = 0; i < routes->n && !reader->is_incomplete; i++) {
		const struct jaco_yaml_node *route = routes->entries[i].value;
		const char *path = jaco_yaml_text(route, "path");

		if (label_is_dropped(route)) {
			label_note(reader,
				   jaco_arena_printf(reader->arena,
						     "%s: the route for %s%s, which %s",
						     label_text(route, "service"),
						     label_text(route, "domain"), path ? path : "",
						     label_text(route, DROP_MARK)));
			continue;
		}
		routes->entries[n] = routes->entries[i];
		sources->items[n++] = sources->items[i];
	}
	routes->n = sources->n = n;
}

void label_set_port(struct label_reader *reader, struct jaco_yaml_node *route, const char *name,
		    const char *text)
{
	const struct jaco_service *service = jaco_manifest_service(reader->manifest, name);
	uint64_t port = service && service->n_expose ? service->expose[0] : 80;

	if (text && *text && (!jaco_str_to_u64(text, 65535, &port) || port == 0)) {
		label_note(reader,
			   jaco_arena_printf(reader->arena, "%s: port: \"%.40s\" is not a port",
					     name, text));
		label_drop(reader, route);
	}
	if (!(text && *text) && !(service && service->n_expose))
		label_note(reader,
			   jaco_arena_printf(reader->arena,
					     "%s: port: 80 is a guess, the compose file names none",
					     name));
	label_set(reader, route, "port",
		  jaco_arena_printf(reader->arena, "%llu", (unsigned long long)port));
}
