/* SPDX-License-Identifier: Apache-2.0
 *
 * label_middleware.c - translates Traefik middlewares; an unknown one counts as access control. */
#include "libjaco/model/manifest/labels/label_middleware.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/manifest/labels/label_login.h"
#include "libjaco/model/manifest/labels/label_router.h"
#include "libjaco/model/netmatch.h"

#define MIDDLEWARES_MAX 16 /* per router */

/* Options that change neither who has access nor the path that the container sees. */
static const char *const middleware_harmless[] = {"redirectscheme.",
						  "redirectregex.",
						  "headers.",
						  "compress",
						  "ratelimit.",
						  "inflightreq.",
						  "retry.",
						  "buffering.",
						  "errors.",
						  "circuitbreaker.",
						  "contenttype",
						  "basicauth.realm",
						  "basicauth.removeheader",
						  "stripprefix.forceslash",
						  "forwardauth.authrequestheaders",
						  "forwardauth.headerfield",
						  "forwardauth.maxresponsebodysize",
						  "chain.middlewares",
						  NULL};
static const char *const middleware_rewrites[] = {"stripprefix", "addprefix.", "replacepath", NULL};

/* A route in progress, and the values that it can have only once. */
struct middleware_route {
	struct jaco_yaml_node *node;
	const char *prefix;
	const char *users, *networks, *stripped;
};

/* customrequestheaders.X-Name; an empty value removes the header. */
static void middleware_add_header(struct label_reader *reader, struct jaco_yaml_node *route,
				  const char *direction, const char *name, const char *value)
{
	struct jaco_yaml_node *headers = label_child(reader, route, "headers", JACO_YAML_MAP);
	struct jaco_yaml_node *edit = label_child(reader, headers, direction, JACO_YAML_MAP);

	if (*value)
		label_set(reader, label_child(reader, edit, "set", JACO_YAML_MAP), name, value);
	else
		jaco_yaml_append_text(reader->arena,
				      label_child(reader, edit, "remove", JACO_YAML_SEQ), NULL,
				      route->pos, name);
}

static const char *middleware_add_users(struct label_reader *reader, struct jaco_yaml_node *route,
					const char *list)
{
	struct jaco_yaml_node *users = label_child(reader, route, "basic_auth", JACO_YAML_SEQ);
	const char *item, *why = NULL;

	while ((item = label_next(reader->arena, &list, ","))) {
		struct jaco_yaml_node *user =
			jaco_yaml_new(reader->arena, JACO_YAML_MAP, route->pos);
		const char *hash = strchr(item, ':');

		if (!hash || jaco_ingress_check_hash(hash + 1, NULL) < 0) {
			why = "write the users as basic_auth: with bcrypt hashes (htpasswd -nB)";
			continue;
		}
		label_set(reader, user, "user",
			  jaco_arena_strndup(reader->arena, item, (size_t)(hash - item)));
		label_set(reader, user, "password_hash", hash + 1);
		jaco_yaml_append(reader->arena, users, NULL, route->pos, user);
	}
	if (users->n == 0)
		label_shut(reader, route);
	return why;
}

static const char *middleware_add_networks(struct label_reader *reader,
					   struct jaco_yaml_node *route, const char *list)
{
	struct jaco_yaml_node *allow = label_child(reader, route, "allow", JACO_YAML_SEQ);
	const char *item, *why = NULL;

	while ((item = label_next(reader->arena, &list, ","))) {
		struct jaco_netmatch network;

		if (jaco_netmatch_parse(item, &network, NULL) < 0)
			why = "allow: takes addresses and networks only";
		else
			jaco_yaml_append_text(reader->arena, allow, NULL, route->pos, item);
	}
	if (why || allow->n == 0)
		label_shut(reader, route);
	return why;
}

/* Traefik removes the first prefix in @list that a request has. */
static const char *middleware_strip(struct label_reader *reader, struct middleware_route *route,
				    const char *list)
{
	const char *directory = label_directory(reader, route->prefix), *item;

	while ((item = label_next(reader->arena, &list, ","))) {
		if (!jaco_str_starts(directory, item) && !jaco_str_starts(item, directory))
			continue;
		if (strcmp(label_directory(reader, item), directory) != 0 &&
		    strcmp(item, "/") != 0) {
			label_drop(reader, route->node);
			return "strip_path: removes the whole path of a route only";
		}
		if (strcmp(item, "/") != 0)
			label_set(reader, route->node, "strip_path", "true");
		break;
	}
	return NULL;
}

/* Returns where @route records the value of @option, or NULL if it may be repeated. */
static const char **middleware_single(struct middleware_route *route, const char *option)
{
	if (strcmp(option, "basicauth.users") == 0)
		return &route->users;
	if (strcmp(option, "ipallowlist.sourcerange") == 0 ||
	    strcmp(option, "ipwhitelist.sourcerange") == 0)
		return &route->networks;
	return strcmp(option, "stripprefix.prefixes") == 0 ? &route->stripped : NULL;
}

/* Several containers often repeat a definition.  Two different lists must both accept a request,
 * which one merged list does not express. */
static const char *middleware_apply_single(struct label_reader *reader,
					   struct middleware_route *route, const char **single,
					   const char *value)
{
	if (jaco_str_eq(*single, value))
		return NULL;
	if (*single) {
		label_drop(reader, route->node);
		return "a route cannot have two of these";
	}
	*single = value;
	if (single == &route->users)
		return middleware_add_users(reader, route->node, value);
	if (single == &route->networks)
		return middleware_add_networks(reader, route->node, value);
	return middleware_strip(reader, route, value);
}

/* Does the ingress do this anyway?  It trusts the forwarding headers of ingress.trusted_proxies. */
static bool middleware_is_default(const char *option, const char *value)
{
	static const char *const if_true[] = {"forwardauth.preservelocationheader",
					      "forwardauth.tls.insecureskipverify"};
	static const char *const always[] = {"chain.middlewares", "redirectscheme.permanent",
					     "forwardauth.addauthcookiestoresponse",
					     "forwardauth.trustforwardheader"};

	return jaco_str_is_in(option, always, JACO_ARRAY_SIZE(always)) ||
	       (jaco_str_is_in(option, if_true, JACO_ARRAY_SIZE(if_true)) &&
		jaco_str_eq_nocase(value, "true")) ||
	       (strcmp(option, "redirectscheme.scheme") == 0 && strcmp(value, "https") == 0) ||
	       (strcmp(option, "redirectscheme.port") == 0 && strcmp(value, "443") == 0);
}

/* Apply one middleware option to @route.  Returns why it cannot be translated, or NULL. */
static const char *middleware_apply_option(struct label_reader *reader,
					   struct middleware_route *route, const char *option,
					   const char *value)
{
	const char **single = middleware_single(route, option);
	bool is_request = jaco_str_starts(option, "headers.customrequestheaders.");

	if (single)
		return middleware_apply_single(reader, route, single, value);
	if (middleware_is_default(option, value))
		return NULL;
	if (strcmp(option, "forwardauth.address") == 0)
		return label_login_set_url(reader, route->node, value);
	if (strcmp(option, "forwardauth.authresponseheaders") == 0) {
		label_login_add_headers(reader, route->node, value);
		return NULL;
	}
	if (is_request || jaco_str_starts(option, "headers.customresponseheaders.")) {
		if (jaco_ingress_is_framing(strrchr(option, '.') + 1))
			return "the ingress sets this header itself";
		middleware_add_header(reader, route->node, is_request ? "request" : "response",
				      strrchr(option, '.') + 1, value);
		return NULL;
	}
	if (strcmp(option, "compress") == 0 || jaco_str_starts(option, "compress.")) {
		label_set(reader, route->node, "compress", "true");
		return strchr(option, '.') ? LABEL_UNKNOWN : NULL;
	}
	if (label_starts_any(option, middleware_harmless))
		return LABEL_UNKNOWN;
	if (label_starts_any(option, middleware_rewrites))
		label_drop(reader, route->node);
	else
		label_shut(reader, route->node);
	return LABEL_UNKNOWN;
}

/* It comes last, since it depends on the route's login service. */
static void middleware_apply_errors(struct label_reader *reader, const char *name,
				    struct jaco_yaml_node *route)
{
	if (label_login_set_sign_in(reader, route, name))
		return;
	for (size_t i = 0; i < reader->n_labels; i++) {
		const char *option = label_option(reader->labels[i].key, LABEL_MIDDLEWARE, name);

		if (option && jaco_str_starts(option, "errors."))
			label_leave_out(
				reader, &reader->labels[i],
				jaco_yaml_get(route, "forward_auth")
					? "for a sign-in page, write sign_in: under forward_auth:"
					: LABEL_UNKNOWN);
	}
}

void label_middleware_apply(struct label_reader *reader,
			    const struct label_middlewares *middlewares, const struct label *router,
			    const char *prefix, struct jaco_yaml_node *node)
{
	struct middleware_route route = {.node = node, .prefix = prefix};

	if (middlewares->names.n > MIDDLEWARES_MAX) {
		label_shut(reader, node);
		label_leave_out(reader, router, "the router has too many middlewares");
		return;
	}
	for (size_t n = 0; n < middlewares->names.n; n++) {
		const char *name = middlewares->names.items[n];
		bool is_known = false;

		for (size_t i = 0; i < reader->n_labels; i++) {
			const struct label *label = &reader->labels[i];
			const char *option = label_option(label->key, LABEL_MIDDLEWARE, name);
			const char *why;

			if (!option)
				continue;
			is_known = true;
			if (jaco_str_starts(option, "errors."))
				continue;
			why = middleware_apply_option(reader, &route, option, label->value);
			if (why)
				label_leave_out(reader, label, why);
		}
		if (is_known)
			continue;
		label_shut(reader, node);
		label_leave_out(
			reader, router,
			jaco_arena_printf(reader->arena, "the file has no middleware %s", name));
	}
	for (size_t n = 0; n < middlewares->names.n; n++)
		middleware_apply_errors(reader, middlewares->names.items[n], node);
}

void label_middleware_add(struct label_reader *reader, struct label_middlewares *middlewares,
			  const char *list)
{
	const char *name;

	while (list && middlewares->names.n <= MIDDLEWARES_MAX &&
	       (name = label_next(reader->arena, &list, ","))) {
		bool is_known = false, is_guard = middlewares->names.n == MIDDLEWARES_MAX;
		const char *chain = NULL;

		name = label_reference(reader, name);
		for (size_t i = 0; i < reader->n_labels; i++) {
			const char *option =
				label_option(reader->labels[i].key, LABEL_MIDDLEWARE, name);

			if (!option)
				continue;
			is_known = true;
			is_guard |= !label_starts_any(option, middleware_harmless) &&
				    !label_starts_any(option, middleware_rewrites);
			if (strcmp(option, "chain.middlewares") == 0)
				chain = reader->labels[i].value;
			middlewares->redirects_to_https |=
				jaco_str_starts(option, "redirectscheme.");
			middlewares->redirects_by_pattern |=
				jaco_str_starts(option, "redirectregex.");
		}
		jaco_strings_add(reader->arena, &middlewares->names, name);
		if (is_guard || !is_known)
			jaco_strings_add(reader->arena, &middlewares->guards, name);
		if (chain) /* its members come next; the limit ends a cycle */
			list = jaco_arena_printf(reader->arena, "%s,%s", chain, list);
	}
}
