/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/sites.h"

#include <stdlib.h>
#include <string.h>

#include "cli/import/caddy/answer.h"
#include "cli/import/caddy/match.h"
#include "cli/import/caddy/paths.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/name.h"
#include "libjaco/model/netmatch.h"

#define NOBODY "0.0.0.0/32" /* in allow: no client has this address */

struct sites_reader {
	const json_t *config;
	struct jaco_arena *arena;
	struct sites *out;
	json_t *found;  /* by name: the routes of each site so far */
	json_t *closed; /* its keys are the domains that serve nothing */
};

/* --- routes --- */

/* Caddy refuses the paths of a closed answer, which the route above them would serve. */
static json_t *sites_close_path(json_t *answers, const char *prefix)
{
	const json_t *answer, *open = NULL;
	const char *above;
	json_t *route;

	json_object_foreach(answers, above, answer)
	{
		if (!answer_is_closed(answer) && jaco_str_starts(prefix, above) &&
		    prefix[strlen(above)] == '/')
			open = answer;
	}
	route = json_pack("{s:O*, s:O*}", "upstream", json_object_get(open, "upstream"), "redirect",
			  json_object_get(open, "redirect"));
	json_object_set_new(route, "allow", json_pack("[s]", NOBODY));
	return route;
}

/* Header rules that cancel each other leave empty objects and lists. */
static struct jaco_yaml_node *sites_make_node(const json_t *value, struct jaco_arena *arena)
{
	const struct jaco_pos pos = {.file = NULL};
	struct jaco_yaml_node *node, *child;
	const json_t *item;
	const char *key;

	if (json_is_string(value))
		return jaco_yaml_new_text(arena, jaco_arena_strdup(arena, trail_text(value)), pos);
	if (!json_is_object(value) && !json_is_array(value)) {
		node = jaco_yaml_new_text(
			arena,
			json_is_true(value)
				? "true"
				: jaco_arena_printf(arena, "%lld", json_integer_value(value)),
			pos);
		node->is_plain = true;
		return node;
	}
	node = jaco_yaml_new(arena, json_is_array(value) ? JACO_YAML_SEQ : JACO_YAML_MAP, pos);
	for (size_t i = 0; i < json_array_size(value); i++)
		if ((child = sites_make_node(json_array_get(value, i), arena)))
			jaco_yaml_append(arena, node, NULL, pos, child);
	json_object_foreach((json_t *)value, key, item)
	{
		if ((child = sites_make_node(item, arena)))
			jaco_yaml_append(arena, node, jaco_arena_strdup(arena, key), pos, child);
	}
	return node->n ? node : NULL;
}

static const char *sites_copy_text(const json_t *object, const char *key, struct jaco_arena *arena)
{
	const json_t *value = json_object_get(object, key);

	return value ? jaco_arena_strdup(arena, trail_text(value)) : NULL;
}

/* The services are "x" until the caller knows them. */
static struct site_route sites_make_route(const struct trail *trail, const char *prefix,
					  json_t *answer)
{
	json_t *login = json_object_get(answer, "forward_auth");
	struct jaco_arena *arena = trail->arena;
	struct site_route route = {
		.path = *prefix ? jaco_arena_strdup(arena, prefix) : "/",
		.upstream = sites_copy_text(answer, "upstream", arena),
		.redirect = sites_copy_text(json_object_get(answer, "redirect"), "to", arena),
		.login = sites_copy_text(login, "upstream", arena),
		.login_path = sites_copy_text(login, "url", arena),
		.has_password = login || json_object_get(answer, "basic_auth"),
		.has_allow = json_object_get(answer, "allow")};
	json_auto_t *keys =
		json_pack("{s:s, s:s*, s:s*, s:o*}", "domain", trail->host, "path",
			  *prefix ? prefix : NULL, "service", route.upstream ? "x" : NULL, "port",
			  route.upstream ? json_integer(1) : NULL);

	json_object_del(login, "upstream");
	if (login)
		json_object_set_new(login, "url", json_sprintf("http://x:1%s", route.login_path));
	json_object_del(answer, "upstream");
	json_object_update(keys, answer);
	if (json_object_get(keys, "strip_path"))
		json_object_set_new(keys, "strip_path", json_true());
	if (!trail->is_tls || *trail->host == '*')
		json_object_set_new(keys, "tls", json_string(trail->is_tls ? "auto" : "off"));
	route.node = sites_make_node(keys, arena);
	return route;
}

/* A route that jaco apply refuses would stop the whole import. */
static void sites_validate(struct trail *trail, const struct site *site)
{
	static const char compose[] = "services: {x: {image: x}}\n";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	const struct jaco_pos pos = {.file = NULL};
	struct jaco_yaml_node *root = jaco_yaml_new(&arena, JACO_YAML_MAP, pos);
	struct jaco_yaml_node *routes = jaco_yaml_new(&arena, JACO_YAML_SEQ, pos);
	const struct jaco_manifest *manifest;

	for (size_t i = 0; i < site->n_routes; i++)
		jaco_yaml_append(&arena, routes, NULL, pos, site->routes[i].node);
	jaco_yaml_append_text(&arena, root, "deployment", pos, "x");
	jaco_yaml_append(&arena, root, "routes", pos, routes);
	jaco_yaml_render(&text, root);
	(void)jaco_manifest_load(&(struct jaco_document){"jaco.yaml", jaco_buf_str(&text), text.n},
				 &(struct jaco_document){"compose.yaml", compose, strlen(compose)},
				 &findings, &manifest, &JACO_ERR_INIT);
	for (size_t i = 0; i < findings.n; i++)
		if (findings.items[i].severity == JACO_SEVERITY_ERROR)
			trail_block(trail, "%s", findings.items[i].message);
}

static struct site sites_make(struct trail *trail, const char *name, json_t *answers)
{
	struct site site = {.name = name, .upstreams = trail->upstreams};
	const json_t *answer;
	const char *prefix;

	json_object_foreach(trail->obstacle ? NULL : answers, prefix, answer)
	{
		json_auto_t *keys = answer_is_closed(answer) ? sites_close_path(answers, prefix)
							     : json_deep_copy(answer);
		struct site_route route = sites_make_route(trail, prefix, keys);

		*JACO_ARENA_APPEND(trail->arena, site.routes, site.n_routes) = route;
	}
	if (!trail->obstacle)
		sites_validate(trail, &site);
	site.obstacle = trail->obstacle;
	if (site.obstacle)
		site.n_routes = 0;
	else
		site.notes = trail->notes;
	return site;
}

/* --- sites --- */

/* Add the keys of all host matchers below @value to @hosts.  The parser bounds the depth. */
static void sites_find_hosts(const json_t *value, bool is_matcher, json_t *hosts,
			     struct jaco_arena *arena)
{
	const json_t *names = is_matcher ? json_object_get(value, "host") : NULL, *item;
	const char *key;

	for (size_t i = 0; i < json_array_size(names) && json_object_size(hosts) <= SITES_MAX + 1;
	     i++) {
		char *name = jaco_arena_strdup(arena, trail_text(json_array_get(names, i)));

		jaco_name_fold_domain(name);
		json_object_set_new(hosts, name, json_true());
	}
	for (size_t i = 0; i < json_array_size(value); i++)
		sites_find_hosts(json_array_get(value, i), is_matcher, hosts, arena);
	json_object_foreach((json_t *)value, key, item)
	{
		sites_find_hosts(item, jaco_str_eq(key, "match") || jaco_str_eq(key, "not"), hosts,
				 arena);
	}
}

static json_t *sites_filter_routes(const json_t *routes, const char *host)
{
	json_t *own = json_array();

	for (size_t i = 0; i < json_array_size(routes); i++)
		if (match_may_serve(json_array_get(routes, i), host))
			json_array_append(own, json_array_get(routes, i));
	return own;
}

/* The ingress does this for every domain with a certificate. */
static bool sites_is_https_redirect(const struct trail *trail, const json_t *answers)
{
	const json_t *redirect = json_object_get(json_object_get(answers, ""), "redirect");
	const char *to = trail_text(json_object_get(redirect, "to"));

	return !trail->is_tls && !trail->obstacle && json_object_size(answers) == 1 &&
	       jaco_str_starts(to, "https://") && jaco_str_eq(to + strlen("https://"), trail->host);
}

static void sites_check_domain(struct trail *trail)
{
	struct jaco_netmatch_ip ip;

	if (jaco_name_check_domain(trail->host, true, NULL) < 0 ||
	    jaco_netmatch_ip_parse(trail->host, &ip))
		trail_block(trail, "a route needs a domain");
}

/* A domain has one set of routes: that of its first server, which is the one with TLS. */
static void sites_merge(struct sites_reader *reader, const char *name, const struct trail *trail,
			const json_t *answers)
{
	struct site *first = JACO_FIND(reader->out->v, reader->out->n, .name, name);

	if (first->obstacle)
		return;
	jaco_strings_add(reader->arena, &first->notes,
			 !trail->obstacle &&
					 json_equal(json_object_get(reader->found, name), answers)
				 ? "plain HTTP now redirects to HTTPS"
				 : "its other rules for plain HTTP are missing");
}

static void sites_add(struct sites_reader *reader, const struct listener *listener,
		      const char *host)
{
	json_auto_t *routes =
		sites_filter_routes(json_object_get(listener->server, "routes"), host);
	json_auto_t *errors = sites_filter_routes(
		json_object_get(json_object_get(listener->server, "errors"), "routes"), host);
	struct trail trail = {.arena = reader->arena,
			      .server = listener->server,
			      .routes = routes,
			      .host = jaco_arena_strdup(reader->arena, host),
			      .is_tls = listener->is_tls};
	json_auto_t *answers = paths_translate(&trail);
	const char *name = listener_name_site(listener, host, reader->arena);
	struct site site;

	if (json_object_size(answers) == 0 && !trail.obstacle) {
		if (!json_object_get(reader->found, name))
			json_object_set_new(reader->closed, name, json_true());
		return;
	}
	if (sites_is_https_redirect(&trail, answers))
		return;
	if (json_object_get(reader->found, name)) {
		sites_merge(reader, name, &trail, answers);
		return;
	}
	sites_check_domain(&trail);
	listener_check_site(listener, reader->config, &trail);
	if (json_array_size(errors) > 0)
		trail_note(&trail, "its handle_errors is missing");
	site = sites_make(&trail, name, answers);
	json_object_set(reader->found, name, answers);
	*JACO_ARENA_APPEND(reader->arena, reader->out->v, reader->out->n) = site;
}

static int sites_add_server(struct sites_reader *reader, const struct listener *listener,
			    struct jaco_err *err)
{
	json_auto_t *hosts = json_pack("{s:b}", "", true);
	const json_t *value;
	const char *host;

	sites_find_hosts(json_object_get(listener->server, "routes"), false, hosts, reader->arena);
	sites_find_hosts(json_object_get(listener->server, "named_routes"), false, hosts,
			 reader->arena);
	json_object_foreach(json_object_size(hosts) <= SITES_MAX + 1 ? hosts : NULL, host, value)
	{
		sites_add(reader, listener, host);
	}
	return json_object_size(hosts) > SITES_MAX + 1 || reader->out->n > SITES_MAX
		       ? jaco_err_set(err, JACO_LIMIT_EXCEEDED, "it has more than %d sites",
				      SITES_MAX)
		       : 0;
}

/* The route of a wildcard gets the requests for each domain that has none, past its rules. */
static void sites_check_wildcard(struct sites_reader *reader, struct site *wildcard)
{
	const char *bare = NULL, *name;
	const json_t *value;

	json_object_foreach(reader->closed, name, value)
	{
		if (match_host(wildcard->name, name) && !json_object_get(reader->found, name))
			bare = name;
	}
	for (size_t i = 0; i < reader->out->n; i++)
		if (reader->out->v[i].obstacle &&
		    match_host(wildcard->name, reader->out->v[i].name))
			bare = reader->out->v[i].name;
	if (!bare)
		return;
	*wildcard = (struct site){.name = wildcard->name, .upstreams = wildcard->upstreams};
	wildcard->obstacle = jaco_arena_printf(
		reader->arena, "its route would also serve %s, without that site's rules", bare);
}

static int sites_compare(const void *a, const void *b)
{
	const char *left = ((const struct site *)a)->name, *right = ((const struct site *)b)->name;

	return (*left == '*') != (*right == '*') ? (*left == '*') - (*right == '*')
						 : strcmp(left, right);
}

static void sites_note_apps(struct sites_reader *reader)
{
	const json_t *app;
	const char *name;

	json_object_foreach(json_object_get(reader->config, "apps"), name, app)
	{
		if (!jaco_str_is_in(name, (const char *const[]){"http", "tls", "pki"}, 3))
			jaco_strings_add(reader->arena, &reader->out->notes,
					 jaco_arena_printf(reader->arena,
							   "nothing replaces its app %.60s", name));
	}
}

int sites_read(const json_t *config, struct listener_ports ports, struct jaco_arena *arena,
	       struct sites *out, struct jaco_err *err)
{
	json_auto_t *found = json_object();
	json_auto_t *closed = json_object();
	struct sites_reader reader = {config, arena, out, found, closed};
	struct listeners listeners = listener_list(config, ports, arena);

	*out = (struct sites){.n = 0};
	if (!json_is_object(config))
		return jaco_err_set(err, JACO_PARSE_FAILED, "its configuration is no JSON object");
	for (size_t i = 0; i < listeners.n; i++)
		if (sites_add_server(&reader, &listeners.v[i], err) < 0)
			return jaco_err_pass(err);
	for (size_t i = 0; i < out->n; i++)
		if (*out->v[i].name == '*' && !out->v[i].obstacle)
			sites_check_wildcard(&reader, &out->v[i]);
	if (out->n > 0)
		qsort(out->v, out->n, sizeof(*out->v), sites_compare);
	sites_note_apps(&reader);
	return 0;
}
