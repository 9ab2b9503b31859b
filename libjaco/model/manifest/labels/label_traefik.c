/* SPDX-License-Identifier: Apache-2.0
 *
 * label_traefik.c - decides which HTTP routers of Traefik 2 and 3 become routes.
 *
 * Traefik gives a request to the matching router with the highest priority, separately for HTTP and
 * HTTPS, and its prefixes may end inside a segment.  JACO has one route for both protocols, and
 * picks the longest path.  So a route comes from one router, the one that serves HTTPS, and it is
 * dropped if it would get requests that another router restricts. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/labels/label_login.h"
#include "libjaco/model/manifest/labels/label_router.h"
#include "libjaco/model/manifest/labels/label_rule.h"

#define MATCHES_MAX 1024 /* the comparisons take quadratic time */

/* One alternative of a router's rule. */
struct traefik_match {
	const struct label_router *router;
	const char *host;      /* NULL: any */
	const char *path;      /* as in the rule */
	const char *directory; /* the path with a final slash */
	const char *client;    /* it matches exactly the requests from there; NULL: see @is_exact */
	bool is_exact;         /* false: it matches only some of these requests */
	bool is_unused;        /* it only redirects, or another router gets all its requests */
	bool may_only_redirect;
	struct jaco_yaml_node *route;
};

struct traefik {
	struct label_reader *reader;
	struct traefik_match *matches;
	size_t n;
};

static bool traefik_is_more_secure(const struct label_router *a, const struct label_router *b)
{
	return (a->has_tls && !b->has_tls) || (!a->is_plain && b->is_plain);
}

static bool traefik_outranks(const struct label_router *a, const struct label_router *b)
{
	if ((a->has_tls && b->is_plain) || (a->is_plain && b->has_tls))
		return a->has_tls;
	return a->priority != b->priority ? a->priority > b->priority
					  : traefik_is_more_secure(a, b);
}

static bool traefik_shares_host(const struct traefik_match *a, const struct traefik_match *b)
{
	return !a->host || !b->host || jaco_str_eq_nocase(a->host, b->host);
}

/* A router that only redirects to HTTPS needs no route: JACO does that itself.  One that lists no
 * entry points may serve HTTPS as well, unless another router does so for the same path. */
static void traefik_check_redirect(const struct traefik *all, struct traefik_match *match)
{
	const struct label_router *router = match->router;

	if (!router->middlewares.redirects_to_https || router->has_tls)
		return;
	match->may_only_redirect = router->is_plain;
	match->is_unused = router->is_plain && !match->host;
	for (size_t i = 0; i < all->n; i++) {
		const struct traefik_match *other = &all->matches[i];

		if (!traefik_shares_host(match, other) ||
		    (router->is_plain ? other->router->is_plain : !other->router->has_tls))
			continue;
		match->may_only_redirect = true;
		match->is_unused |= router->is_plain || strcmp(match->path, other->path) == 0;
	}
}

/* Returns a match that gets the requests of @match, preferably one for the same path, or NULL.  Of
 * two equal ones, the first wins. */
static const struct traefik_match *traefik_find_winner(const struct traefik *all,
						       const struct traefik_match *match)
{
	const struct traefik_match *winner = NULL;

	for (size_t i = 0; i < all->n; i++) {
		const struct traefik_match *other = &all->matches[i];
		bool is_higher = traefik_outranks(other->router, match->router);

		if (!other->is_exact || other->is_unused || !other->router->is_public ||
		    !traefik_shares_host(match, other))
			continue;
		if (strcmp(other->directory, match->directory) == 0 &&
		    (is_higher ||
		     (other < match && !traefik_outranks(match->router, other->router))))
			return other;
		if (is_higher && jaco_str_starts(match->path, other->path))
			winner = other;
	}
	return winner;
}

/* Is @match the same as @winner, or its counterpart for plain HTTP? */
static bool traefik_is_twin(const struct traefik_match *match, const struct traefik_match *winner)
{
	const struct label_router *a = match->router, *b = winner->router;

	return strcmp(match->directory, winner->directory) == 0 &&
	       strcmp(a->target, b->target) == 0 && jaco_str_eq(a->port, b->port) &&
	       (strcmp(a->name, b->name) == 0 || traefik_is_more_secure(b, a));
}

/* A router without guards, for some clients of a route with a login, exempts them from it. */
static bool traefik_add_exempt(const struct traefik *all, const struct traefik_match *match)
{
	const struct label_router *router = match->router;

	if (!match->client || !router->is_public || router->problem || router->middlewares.guards.n)
		return false;
	/* a guarded router without a route of its own may take some of these requests */
	for (const struct traefik_match *other = all->matches; other < all->matches + all->n;
	     other++)
		if (!other->route && !other->is_unused && other->router->middlewares.guards.n &&
		    traefik_shares_host(match, other) && !traefik_outranks(router, other->router))
			return false;
	for (const struct traefik_match *other = all->matches; other < all->matches + all->n;
	     other++)
		if (other->route && jaco_str_eq_nocase(other->host, match->host) &&
		    strcmp(other->directory, match->directory) == 0 &&
		    strcmp(other->router->target, router->target) == 0 &&
		    jaco_str_eq(other->router->port, router->port) &&
		    traefik_outranks(router, other->router))
			return label_login_add_exempt(all->reader, other->route, match->client);
	return false;
}

static void traefik_add_route(struct traefik *all, struct traefik_match *match)
{
	struct label_reader *reader = all->reader;
	const struct label_router *router = match->router;
	const struct traefik_match *winner;
	struct label target = router->rule;

	if (match->is_unused || router->is_dashboard)
		return;
	if (match->host && traefik_add_exempt(all, match))
		return;
	if (!match->is_exact || !match->host) {
		label_leave_out(
			reader, &router->rule,
			match->client
				? "a route has a domain and a path prefix only. To admit or "
				  "exempt addresses, write allow:, or exempt: under forward_auth:"
				: "a route has a domain and a path prefix only");
		return;
	}
	if (router->is_public && (winner = traefik_find_winner(all, match))) {
		match->is_unused = jaco_str_starts(match->path, winner->path);
		if (!traefik_is_twin(match, winner))
			label_leave_out(reader, &router->rule,
					jaco_arena_printf(reader->arena,
							  "router %s of %s has precedence for %s%s",
							  winner->router->name,
							  winner->router->rule.service, match->host,
							  match->path));
		return;
	}
	if (router->problem || match->may_only_redirect) {
		label_leave_out(reader, &router->rule,
				router->problem ? router->problem
						: "it seems only to redirect to HTTPS");
		return;
	}
	target.service = router->target;
	match->route = label_route(reader, &target, match->host, match->path);
	if (match->route)
		label_router_apply(reader, router, match->path, match->route);
}

static bool traefik_has_guards_of(const struct label_router *router,
				  const struct label_router *other)
{
	for (size_t i = 0; i < other->middlewares.guards.n; i++)
		if (!jaco_strings_has(&router->middlewares.guards,
				      other->middlewares.guards.items[i]))
			return false;
	return true;
}

/* Would the route of @match get requests that Traefik gives to @other? */
static bool traefik_takes_from(const struct traefik_match *match, const struct traefik_match *other)
{
	if (match->router->middlewares.redirects_by_pattern)
		return true; /* perhaps all of them, as from www.example.com to example.com */
	if (!traefik_shares_host(match, other))
		return false;
	if (jaco_str_ends(match->path, "/") && strlen(other->path) < strlen(match->path) &&
	    jaco_str_starts(match->path, other->path))
		return true; /* the route for "/public/" also gets "/public" */
	if (other->route && !label_is_dropped(other->route) && jaco_str_ends(other->path, "/"))
		return false; /* but the route for "/admin" does not get "/admin.php" */
	return !traefik_outranks(match->router, other->router) &&
	       (jaco_str_starts(other->path, match->directory) ||
		jaco_str_starts(match->directory, other->path));
}

/* Drop the route of @match if it would bypass a restriction on the same service.  True: dropped. */
static bool traefik_drop_bypass(const struct traefik *all, const struct traefik_match *match)
{
	if (!match->route || label_is_dropped(match->route))
		return false;
	for (const struct traefik_match *other = all->matches; other < all->matches + all->n;
	     other++) {
		if (other->is_unused || other->router->is_dashboard ||
		    strcmp(other->router->target, match->router->target) != 0 ||
		    !traefik_takes_from(match, other) ||
		    traefik_has_guards_of(match->router, other->router))
			continue;
		label_leave_out(
			all->reader, &match->router->rule,
			jaco_arena_printf(all->reader->arena,
					  "its route would get requests that router %s restricts",
					  other->router->name));
		label_shut(all->reader, match->route);
		return true;
	}
	return false;
}

static void traefik_add_matches(struct traefik *all, const struct label *label)
{
	struct label_reader *reader = all->reader;
	struct label_router read = label_router_read(reader, label);
	const struct label_router *router = jaco_arena_memdup(reader->arena, &read, sizeof(read));
	struct label_rule rule;

	label_rule_parse(label->value, reader->arena, &rule);
	reader->is_incomplete |= all->n + rule.n > MATCHES_MAX;
	for (size_t i = 0; i < rule.n && all->n < MATCHES_MAX; i++) {
		const char *path = rule.parts[i].path ? rule.parts[i].path : "/";

		all->matches[all->n++] = (struct traefik_match){
			.router = router,
			.host = rule.parts[i].host,
			.path = path,
			.directory = label_directory(reader, path),
			.client = rule.parts[i].is_narrower ? NULL : rule.parts[i].client,
			.is_exact = !rule.parts[i].is_narrower && !rule.parts[i].client,
		};
	}
}

/* Does Traefik ignore containers without traefik.enable?  If the setting is not in the compose
 * file, a service that has the label suggests it. */
static bool traefik_needs_enable(const struct label_reader *reader)
{
	bool is_used = false;

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];

		if (jaco_str_starts(label->key, "--providers.") &&
		    jaco_str_ends(label->key, ".exposedbydefault"))
			return jaco_str_eq_nocase(label->value, "false");
		is_used |= strcmp(label->key, "traefik.enable") == 0 &&
			   jaco_str_eq_nocase(label->value, "true");
	}
	return is_used;
}

/* A service without a rule gets Traefik's defaultRule, a template. */
static void traefik_report_default_rule(const struct traefik *all, const struct label *enable)
{
	const struct label_reader *reader = all->reader;

	if (JACO_FIND(all->matches, all->n, .router->target, enable->service))
		return;
	for (size_t i = 0; i < reader->n_labels; i++)
		if (strcmp(reader->labels[i].service, enable->service) == 0 &&
		    jaco_str_ends(reader->labels[i].key, ".rule"))
			return;
	if (!jaco_strings_has(&reader->out->proxies, enable->service))
		label_leave_out(all->reader, enable, "no label has a rule. Write the route");
}

static void traefik_read_rules(struct traefik *all)
{
	struct label_reader *reader = all->reader;
	bool needs_enable = traefik_needs_enable(reader);

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *enabled = label_get(reader, label->service, "traefik.enable");

		if (!jaco_str_starts(label->key, "traefik.") ||
		    !jaco_str_ends(label->key, ".rule") ||
		    (enabled && jaco_str_eq_nocase(enabled, "false")))
			continue;
		if (enabled ? !jaco_str_eq_nocase(enabled, "true") : needs_enable)
			label_leave_out(reader, label,
					"the service lacks traefik.enable=true. Add that label if "
					"Traefik serves it");
		else if (jaco_str_starts(label->key, LABEL_ROUTER))
			traefik_add_matches(all, label);
		else /* TCP, and Traefik 1 */
			label_leave_out(reader, label, "publish the port, or write the route");
	}
	for (size_t i = 0; i < reader->n_labels; i++)
		if (strcmp(reader->labels[i].key, "traefik.enable") == 0 &&
		    jaco_str_eq_nocase(reader->labels[i].value, "true"))
			traefik_report_default_rule(all, &reader->labels[i]);
}

/* Does the service of @label have a rule for the router that @label belongs to? */
static bool traefik_has_rule(struct label_reader *reader, const struct label *label)
{
	const char *name = label->key + strlen(LABEL_ROUTER);

	return label_get(reader, label->service,
			 jaco_arena_printf(reader->arena, LABEL_ROUTER "%.*s.rule",
					   (int)strcspn(name, "."), name)) != NULL;
}

/* Report the labels that no router leads to, such as misspelled ones and those of Traefik 1. */
static void traefik_report_unread(const struct traefik *all)
{
	static const char *const read[] = {"traefik.enable",
					   "traefik.docker.",
					   "traefik.swarm.",
					   "traefik.constraint-label",
					   "traefik.http.middlewares.",
					   LABEL_SERVICE,
					   NULL};
	struct label_reader *reader = all->reader;

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *enabled = label_get(reader, label->service, "traefik.enable");

		if (!jaco_str_starts(label->key, "traefik.") ||
		    label_starts_any(label->key, read) || jaco_str_ends(label->key, ".rule") ||
		    (enabled && jaco_str_eq_nocase(enabled, "false")))
			continue;
		if (!jaco_str_starts(label->key, LABEL_ROUTER))
			label_leave_out(reader, label, LABEL_UNKNOWN);
		else if (!traefik_has_rule(reader, label))
			label_leave_out(reader, label, "this router has no rule");
	}
}

void label_read_traefik(struct label_reader *reader)
{
	struct traefik all = {
		.reader = reader,
		.matches = jaco_arena_alloc_n(reader->arena, MATCHES_MAX, sizeof(*all.matches))};
	bool has_dropped = true;

	traefik_read_rules(&all);
	for (size_t i = 0; i < all.n; i++)
		traefik_check_redirect(&all, &all.matches[i]);
	for (size_t i = 0; i < all.n; i++)
		if (!all.matches[i].client)
			traefik_add_route(&all, &all.matches[i]);
	for (size_t i = 0; i < all.n; i++)
		if (all.matches[i].client)
			traefik_add_route(&all, &all.matches[i]);
	while (has_dropped) { /* the requests of a dropped route go to the next shorter path */
		has_dropped = false;
		for (size_t i = 0; i < all.n; i++)
			has_dropped |= traefik_drop_bypass(&all, &all.matches[i]);
	}
	if (!reader->is_incomplete)
		traefik_report_unread(&all);
}
