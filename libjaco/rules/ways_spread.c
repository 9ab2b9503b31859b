/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/ways_spread.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

/* A path whose rule spreads, or a subpath that lifts or replaces it. */
struct source {
	const struct wire_route *route;
	const struct wire_route *root; /* of its domain; may be NULL */
	enum jaco_way_rule rule;
};

struct sources {
	struct source *v;
	size_t n;
};

struct spread {
	struct jaco_strmap routes;  /* by domain and path */
	struct jaco_strmap sources; /* by deployment */
	struct jaco_arena *arena;
};

/* --- paths --- */

/* The root is empty here, so that paths can be joined. */
static const char *spread_get_prefix(const char *path)
{
	return jaco_str_eq(path, "/") ? "" : path;
}

static bool spread_is_within(const char *path, const char *outer)
{
	size_t n = strlen(outer);

	return strncmp(path, outer, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

/* The route of @domain that serves the first @n bytes of @path; or NULL. */
static const struct wire_route *spread_find_serving(const struct spread *spread, const char *domain,
						    const char *path, size_t n)
{
	char key[JACO_DOMAIN_MAX + 2 * JACO_PATH_MAX + 1];
	char *slash;

	(void)jaco_str_format(key, sizeof(key), "%s%.*s", domain, (int)n, path);
	while (!jaco_strmap_find(&spread->routes, key) && (slash = strrchr(key, '/')))
		*slash = '\0';
	return jaco_strmap_find(&spread->routes, key);
}

static const struct wire_route *spread_find_parent(const struct spread *spread,
						   const struct wire_route *route)
{
	const char *slash = strrchr(spread_get_prefix(route->path), '/');

	return slash ? spread_find_serving(spread, route->domain, route->path,
					   (size_t)(slash - route->path))
		     : NULL;
}

/* Where clients of @route ask for @path of its service. */
static const char *spread_map_path(const struct spread *spread, const struct wire_route *route,
				   const char *path)
{
	return route->strip_path ? jaco_arena_printf(spread->arena, "%s%s",
						     spread_get_prefix(route->path), path)
				 : path;
}

/* --- rules --- */

const char *jaco_ways_name(const char *domain, const char *path, struct jaco_arena *arena)
{
	return jaco_str_eq(path, "/") ? domain : jaco_arena_printf(arena, "%s%s", domain, path);
}

bool jaco_ways_leads_to(const struct wire_route *route, const char *service, uint32_t port)
{
	return service &&
	       ((jaco_str_eq(route->service, service) && route->port == port) ||
		(jaco_str_eq(route->canary_service, service) && route->canary_port == port));
}

static bool spread_has_same_target(const struct wire_route *a, const struct wire_route *b)
{
	return jaco_str_eq(a->deployment, b->deployment) &&
	       (jaco_ways_leads_to(a, b->service, b->port) ||
		jaco_ways_leads_to(a, b->canary_service, b->canary_port));
}

/* Does jaco.yaml give @route such a rule?  @route may be NULL. */
static bool spread_has_rule(const struct wire_route *route, enum jaco_way_rule rule)
{
	if (!route)
		return false;
	if (rule == JACO_WAY_LOGIN)
		return route->forward_auth || (route->basic_auth.n > 0 && !route->password);
	return rule == JACO_WAY_ALLOW ? route->allow.n > 0 : route->rate != NULL;
}

static bool spread_has_same_login(const struct wire_route *a, const struct wire_route *b)
{
	const struct wire_route_auth *one = a->forward_auth, *other = b->forward_auth;
	bool is_same = a->basic_auth.n == b->basic_auth.n && !one == !other;

	for (size_t i = 0; is_same && i < a->basic_auth.n; i++)
		is_same = jaco_str_eq(a->basic_auth.v[i].user, b->basic_auth.v[i].user) &&
			  jaco_str_eq(a->basic_auth.v[i].password_hash,
				      b->basic_auth.v[i].password_hash);
	return is_same &&
	       (!one || (jaco_str_eq(one->deployment, other->deployment) &&
			 jaco_str_eq(one->service, other->service) &&
			 jaco_str_eq(one->path, other->path) && one->exempt.n == other->exempt.n));
}

/* Has @route a rule, and is that not just the one of @root? */
static bool spread_differs(const struct wire_route *route, const struct wire_route *root,
			   enum jaco_way_rule rule)
{
	bool is_same;

	if (!spread_has_rule(route, rule) || !spread_has_rule(root, rule))
		return spread_has_rule(route, rule);
	if (rule == JACO_WAY_LOGIN)
		return !spread_has_same_login(route, root);
	if (rule == JACO_WAY_RATE)
		return !jaco_str_eq(route->rate, root->rate);
	is_same = route->allow.n == root->allow.n;
	for (size_t i = 0; is_same && i < route->allow.n; i++)
		is_same = wire_strs_has(&root->allow, route->allow.v[i]);
	return !is_same;
}

/* The settings of @route, without its path and what depends on its history. */
static bool spread_pack_settings(struct wire_route route, struct jaco_buf *out)
{
	route.has = 0;
	route.path = "/";
	route.revision = route.kept = 0;
	route.pending = false;
	route.error_pages.n = route.former.n = 0;
	return jaco_pack(out, &wire_route_desc, &route, &JACO_ERR_INIT) >= 0;
}

/* A route must repeat the rule of its domain to change another setting.  One that changes nothing
 * was written for its rule. */
static bool spread_is_for_rule(const struct wire_route *route, const struct wire_route *root,
			       enum jaco_way_rule rule)
{
	jaco_auto(jaco_buf) struct jaco_buf own = JACO_BUF_INIT, other = JACO_BUF_INIT;

	if (spread_differs(route, root, rule))
		return true;
	return spread_has_rule(route, rule) && spread_pack_settings(*route, &own) &&
	       spread_pack_settings(*root, &other) && own.n == other.n &&
	       memcmp(own.data, other.data, own.n) == 0;
}

/* Rules 2 and 3.  With strip_path, a route is the whole service under another name. */
static bool spread_is_source(const struct spread *spread, const struct source *source)
{
	if (source->route->strip_path)
		return false;
	for (const struct wire_route *up = source->route; up && up != source->root;
	     up = spread_find_parent(spread, up))
		if (!up->strip_path && spread_has_same_target(up, source->route) &&
		    spread_is_for_rule(up, source->root, source->rule))
			return true;
	return false;
}

static struct sources *spread_get_sources(struct spread *spread, const char *deployment)
{
	struct sources *sources = jaco_strmap_find(&spread->sources, deployment);

	if (!sources) {
		sources = jaco_arena_alloc(spread->arena, sizeof(*sources));
		jaco_strmap_put(&spread->sources, deployment, sources);
	}
	return sources;
}

static void spread_add_sources(struct spread *spread, const struct wire_route *route)
{
	struct sources *sources = spread_get_sources(spread, route->deployment);
	struct source source = {route, spread_find_serving(spread, route->domain, "", 0)};

	for (; source.rule < JACO_WAY_RULES; source.rule++)
		if (spread_is_source(spread, &source))
			*JACO_ARENA_APPEND(spread->arena, sources->v, sources->n) = source;
}

/* The longest source for @path of the service.  In a tie, a rule wins over its absence. */
static const struct source *spread_find_source(const struct sources *sources,
					       const struct wire_route *route, const char *path,
					       enum jaco_way_rule rule)
{
	const struct source *best = NULL;
	size_t best_rank = 0;

	for (const struct source *one = sources->v; one < sources->v + sources->n; one++) {
		size_t rank;

		if (one->rule != rule || !spread_is_within(path, one->route->path) ||
		    !spread_has_same_target(route, one->route))
			continue;
		rank = 2 * strlen(one->route->path) + spread_has_rule(one->route, rule);
		if (rank > best_rank) {
			best = one;
			best_rank = rank;
		}
	}
	return best;
}

/* Rule 4.  The route above the source's path counts too, since @route may lift its rule. */
static const struct wire_route *spread_choose(struct spread *spread, const struct wire_route *route,
					      const char *path, enum jaco_way_rule rule)
{
	const struct wire_route *own = spread_has_rule(route, rule) ? route : NULL, *above;
	size_t stripped_n = route->strip_path ? strlen(spread_get_prefix(route->path)) : 0;
	const struct source *source = spread_find_source(
		spread_get_sources(spread, route->deployment), route, path + stripped_n, rule);
	const char *mapped;

	if (!source || !spread_has_rule(source->route, rule) ||
	    spread_differs(route, source->root, rule))
		return own;
	mapped = spread_map_path(spread, route, source->route->path);
	above = spread_find_serving(spread, route->domain, mapped, strlen(mapped));
	if (above && above != source->route && spread_has_same_target(above, route) &&
	    spread_differs(above, source->root, rule))
		return own;
	return source->route;
}

/* Rule 5. */
static bool spread_has_password(const struct wire_route *route, const char *path)
{
	for (size_t i = 0; i < route->open.n; i++)
		if (spread_is_within(path, route->open.v[i]))
			return false;
	return route->password;
}

static struct jaco_way spread_make_way(struct spread *spread, const struct wire_route *route,
				       const char *path)
{
	struct jaco_way way = {.kind = JACO_WAY_ROUTE,
			       .deployment = route->deployment,
			       .service = route->service,
			       .route = route,
			       .path = path};

	for (enum jaco_way_rule rule = 0; rule < JACO_WAY_RULES; rule++)
		way.rules[rule] = spread_choose(spread, route, path, rule);
	if (!way.rules[JACO_WAY_LOGIN] && spread_has_password(route, path))
		way.rules[JACO_WAY_LOGIN] = route;
	return way;
}

/* --- the parts of a route --- */

/* The paths at which the rules of @route may change, outer ones first. */
static struct wire_strs spread_list_borders(struct spread *spread, const struct wire_route *route)
{
	const struct sources *sources = spread_get_sources(spread, route->deployment);
	struct wire_strs paths = {.n = 0};

	for (size_t i = 0; i < route->open.n; i++)
		wire_strs_add(&paths, route->open.v[i], spread->arena);
	for (size_t i = 0; i < sources->n; i++)
		if (spread_has_same_target(route, sources->v[i].route))
			wire_strs_add(&paths,
				      spread_map_path(spread, route, sources->v[i].route->path),
				      spread->arena);
	jaco_sort_by_text(paths.v, paths.n, sizeof(*paths.v), 0);
	return paths;
}

static void spread_add_ways(struct spread *spread, const struct wire_route *route,
			    struct jaco_ways *out)
{
	struct wire_strs paths = spread_list_borders(spread, route);

	*JACO_ARENA_APPEND(spread->arena, out->v, out->n) =
		spread_make_way(spread, route, route->path);
	for (size_t i = 0; i < paths.n; i++) {
		const struct jaco_way *outer = &out->v[out->n - 1];
		const char *path = paths.v[i];
		struct jaco_way part;

		if (spread_find_serving(spread, route->domain, path, strlen(path)) != route)
			continue;
		while (!spread_is_within(path, spread_get_prefix(outer->path)))
			outer--;
		part = spread_make_way(spread, route, path);
		if (memcmp(part.rules, outer->rules, sizeof(part.rules)) != 0)
			*JACO_ARENA_APPEND(spread->arena, out->v, out->n) = part;
	}
}

void jaco_ways_spread(const struct wire_route *const *routes, size_t n, struct jaco_ways *out,
		      struct jaco_arena *arena)
{
	struct spread spread = {.arena = arena};

	for (size_t i = 0; i < n; i++)
		jaco_strmap_put(&spread.routes,
				jaco_ways_name(routes[i]->domain, routes[i]->path, arena),
				(void *)routes[i]);
	for (size_t i = 0; i < n; i++)
		spread_add_sources(&spread, routes[i]);
	for (size_t i = 0; i < n; i++)
		spread_add_ways(&spread, routes[i], out);
	jaco_strmap_fini(&spread.routes);
	jaco_strmap_fini(&spread.sources);
}
