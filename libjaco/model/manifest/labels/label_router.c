/* SPDX-License-Identifier: Apache-2.0
 *
 * label_router.c - reads the entry points, priority and service of a Traefik router. */
#include "libjaco/model/manifest/labels/label_router.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/labels/label_check.h"
#include "libjaco/model/manifest/labels/label_login.h"

#define ENTRY_POINT "--entrypoints."
#define STICKY      "loadbalancer.sticky"

static const char *router_get(struct label_reader *reader, const struct label_router *router,
			      const char *option)
{
	return label_get(
		reader, router->rule.service,
		jaco_arena_printf(reader->arena, LABEL_ROUTER "%s.%s", router->name, option));
}

/* The text between @prefix and the next dot. */
static const char *router_name(struct label_reader *reader, const char *key, const char *prefix)
{
	return jaco_arena_strndup(reader->arena, key + strlen(prefix),
				  strcspn(key + strlen(prefix), "."));
}

/* Other entry points are often ports on an internal network.  The usual names count as public with
 * any port, since ports: may map it. */
static void router_add_entry_point(struct label_reader *reader, struct label_router *router,
				   const char *name)
{
	static const char *const usual[] = {"web", "websecure", "web-secure", "http", "https"};
	const char *address = label_get(
		reader, NULL, jaco_arena_printf(reader->arena, ENTRY_POINT "%s.address", name));
	const char *port = address && jaco_str_starts(address, "0.0.0.0:") ? address + 7 : address;
	bool is_usual = jaco_str_is_in(name, usual, JACO_ARRAY_SIZE(usual));

	router->is_public |= (is_usual && (!port || *port == ':')) || jaco_str_eq(port, ":80") ||
			     jaco_str_eq(port, ":443");
	router->has_tls |=
		jaco_str_eq(port, ":443") || strstr(name, "secure") || strstr(name, "https");
}

static void router_read_entry_points(struct label_reader *reader, struct label_router *router)
{
	const char *list = router_get(reader, router, "entrypoints"), *name;
	struct jaco_strings names = {0};

	while (list && (name = label_next(reader->arena, &list, ","))) {
		name = label_reference(reader, name);
		jaco_strings_add(reader->arena, &names, name);
		router_add_entry_point(reader, router, name);
	}
	router->is_public |= names.n == 0;
	router->is_plain = names.n > 0 && !router->has_tls;
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];

		if (!jaco_str_starts(label->key, ENTRY_POINT) ||
		    (names.n &&
		     !jaco_strings_has(&names, router_name(reader, label->key, ENTRY_POINT))))
			continue;
		if (jaco_str_ends(label->key, ".http.middlewares"))
			label_middleware_add(reader, &router->middlewares, label->value);
		if (router->is_plain && strstr(label->key, ".http.redirections."))
			router->middlewares.redirects_to_https = true;
	}
}

/* Traefik ignores a router with a misspelled label, or with different rules on two containers. */
static void router_check_labels(struct label_reader *reader, struct label_router *router)
{
	static const char *const known[] = {"rule",           "entrypoints", "service",
					    "middlewares",    "priority",    "tls",
					    "observability.", NULL};

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *option = label_option(label->key, LABEL_ROUTER, router->name);
		bool is_own = strcmp(label->service, router->rule.service) == 0;

		if (jaco_str_eq(option, "rule") && strcmp(label->value, router->rule.value) != 0)
			router->problem = "the router has two different rules";
		if (!option || !is_own)
			continue;
		if (!label_starts_any(option, known))
			router->problem = jaco_arena_printf(reader->arena,
							    "routers have no option %s", option);
		router->has_tls |= jaco_str_starts(option, "tls") &&
				   !jaco_str_eq_nocase(label->value, "false");
	}
}

/* A router that names no service uses the one that its container defines. */
static void router_find_own_service(struct label_reader *reader, struct label_router *router)
{
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];

		if (strcmp(label->service, router->target) != 0 ||
		    !jaco_str_starts(label->key, LABEL_SERVICE) ||
		    label_option(label->key, LABEL_SERVICE, router->service))
			continue;
		if (*router->service) {
			router->problem = "the router names none of the container's services";
			return;
		}
		router->service = router_name(reader, label->key, LABEL_SERVICE);
	}
}

/* Any container may define the service; the router's own is preferred. */
static void router_find_service(struct label_reader *reader, struct label_router *router)
{
	const char *target = NULL;

	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];

		if (label_option(label->key, LABEL_SERVICE, router->service) &&
		    (!target || strcmp(label->service, router->rule.service) == 0))
			target = label->service;
	}
	if (target)
		router->target = target;
	else
		router->problem = jaco_arena_printf(reader->arena, "the file has no service %s",
						    router->service);
}

struct label_router label_router_read(struct label_reader *reader, const struct label *rule)
{
	struct label_router router = {.rule = *rule,
				      .name = router_name(reader, rule->key, LABEL_ROUTER),
				      .target = rule->service};
	const char *service = router_get(reader, &router, "service");
	const char *priority = router_get(reader, &router, "priority");
	const char *tls_options = router_get(reader, &router, "tls.options");

	if (!priority || strcmp(priority, "0") == 0)
		router.priority = strlen(rule->value);
	else if (!jaco_str_to_u64(priority, INT64_MAX, &router.priority))
		router.priority = 0; /* negative */
	router_check_labels(reader, &router);
	router_read_entry_points(reader, &router);
	label_middleware_add(reader, &router.middlewares,
			     router_get(reader, &router, "middlewares"));
	router.service = label_reference(reader, service ? service : "");
	router.is_dashboard = jaco_str_ends(router.service, "@internal") &&
			      !jaco_str_starts(router.service, "noop@");
	if (*router.service)
		router_find_service(reader, &router);
	else
		router_find_own_service(reader, &router);
	router.port = label_get(reader, router.target,
				jaco_arena_printf(reader->arena,
						  LABEL_SERVICE "%s.loadbalancer.server.port",
						  router.service));
	if (tls_options && strcmp(tls_options, "default") != 0) {
		router.problem = "its tls.options may require client certificates";
		jaco_strings_add(reader->arena, &router.middlewares.guards, tls_options);
	}
	if (!router.is_public)
		router.problem =
			"its entry points may be internal. Write the route, with allow: if so";
	return router;
}

/* @option is what follows STICKY, such as ".cookie.name".  False: it cannot be translated. */
static bool router_apply_sticky(struct label_reader *reader, struct jaco_yaml_node *route,
				const char *option, const char *value)
{
	bool is_switch = !*option || strcmp(option, ".cookie") == 0;
	bool is_true = jaco_str_eq_nocase(value, "true");
	struct jaco_yaml_node *sticky;
	uint64_t seconds;

	if (is_switch && jaco_str_eq_nocase(value, "false"))
		return true;
	sticky = label_child(reader, route, "sticky", JACO_YAML_MAP);
	if (!jaco_yaml_get(sticky, "cookie"))
		label_set(reader, sticky, "cookie", "JACOID");
	if (strcmp(option, ".cookie.name") == 0)
		label_set(reader, sticky, "cookie", value);
	else if (strcmp(option, ".cookie.samesite") == 0 && *value)
		label_set(reader, sticky, "same_site", label_reference(reader, value));
	else if (strcmp(option, ".cookie.secure") == 0)
		label_set(reader, sticky, "secure", is_true ? "true" : "false");
	else if (strcmp(option, ".cookie.maxage") == 0 &&
		 jaco_str_to_u64(value, INT32_MAX, &seconds) && seconds > 0)
		label_set(reader, sticky, "ttl", jaco_arena_printf(reader->arena, "%ss", value));
	else
		return is_switch || (strcmp(option, ".cookie.httponly") == 0 && is_true) ||
		       (strcmp(option, ".cookie.path") == 0 && strcmp(value, "/") == 0);
	return true;
}

/* Is @option of a router one that label_router_read() uses, or that the ingress makes needless? */
static bool router_is_translated(const char *option)
{
	static const char *const options[] = {"rule",        "entrypoints",     "service",
					      "middlewares", "priority",        "tls",
					      "tls.options", "tls.certresolver"};

	return jaco_str_is_in(option, options, JACO_ARRAY_SIZE(options));
}

/* Apply one option of a Traefik service.  False: it cannot be translated. */
static bool router_apply_option(struct label_reader *reader, struct jaco_yaml_node *route,
				const char *option, const char *value)
{
	bool is_scheme = strcmp(option, "loadbalancer.server.scheme") == 0;

	if (strcmp(option, "loadbalancer.server.port") == 0 ||
	    (is_scheme && strcmp(value, "http") == 0))
		return true;
	if (strcmp(option, "loadbalancer.passhostheader") == 0)
		return !jaco_str_eq_nocase(value, "false");
	if (is_scheme && (strcmp(value, "h2c") == 0 || strcmp(value, "https") == 0)) {
		label_set(reader, route, value, "true");
		return true;
	}
	if (jaco_str_starts(option, STICKY))
		return router_apply_sticky(reader, route, option + strlen(STICKY), value);
	if (jaco_str_starts(option, "loadbalancer.server.") ||
	    !jaco_str_starts(option, "loadbalancer."))
		label_drop(reader, route); /* another server or protocol */
	return false;
}

void label_router_apply(struct label_reader *reader, const struct label_router *router,
			const char *prefix, struct jaco_yaml_node *route)
{
	label_set_port(reader, route, router->target, router->port);
	for (size_t i = 0; i < reader->n_labels; i++) {
		const struct label *label = &reader->labels[i];
		const char *option = label_option(label->key, LABEL_SERVICE, router->service);
		const char *own = label_option(label->key, LABEL_ROUTER, router->name);

		if (own && strcmp(label->service, router->rule.service) != 0)
			label_leave_out(reader, label, "a router is read from one service only");
		else if (option && strcmp(label->service, router->target) != 0)
			label_leave_out(reader, label, "a route leads to one compose service only");
		else if (own ? !router_is_translated(own)
			     : option && !router_apply_option(reader, route, option, label->value))
			label_leave_out(reader, label, LABEL_UNKNOWN);
	}
	label_middleware_apply(reader, &router->middlewares, &router->rule, prefix, route);
	label_login_check_rules(reader, route);
	label_check_route(reader, route);
}
