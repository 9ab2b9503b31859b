/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay_route.c - routes: of jaco.yaml. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/manifest/overlay/overlay.h"
#include "libjaco/model/name.h"
#include "libjaco/model/rate.h"

struct route_form {
	struct jaco_route r;
	bool tls_is_set;
};

static void fill_domain(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct route_form *form = out;
	const char *text = NULL;
	char *folded;
	struct jaco_err err;

	if (!jaco_read_text(read, node, &text) || !text)
		return;
	folded = jaco_arena_strdup(read->arena, text);
	jaco_name_fold_domain(folded);
	form->r.domain = folded;
	form->r.pos = node->pos;
	if (strcmp(folded, "*") != 0 && jaco_name_check_domain(folded, true, &err) < 0)
		jaco_read_error(read, node->pos, NULL, "%s", err.text);
}

/* "http://web:8080/allowed" */
static void fill_ask(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;
	const char *text = NULL, *service, *colon, *path;
	uint64_t port = 0;

	if (!jaco_read_text(read, node, &text) || !text)
		return;
	service = jaco_str_starts(text, "http://") ? text + strlen("http://") : "";
	colon = strchr(service, ':');
	path = colon ? strchr(colon, '/') : NULL;
	if (!path || colon == service || strlen(path) > JACO_PATH_MAX ||
	    strpbrk(path, " ?#\t\r\n") ||
	    !jaco_str_to_u64(jaco_arena_strndup(read->arena, colon + 1, (size_t)(path - colon - 1)),
			     UINT16_MAX, &port) ||
	    port == 0) {
		jaco_read_error(
			read, node->pos,
			"write http://SERVICE:PORT/PATH, with a service of the compose file",
			"\"%.80s\" is not the URL of a service", text);
		return;
	}
	route->ask_service = jaco_arena_strndup(read->arena, service, (size_t)(colon - service));
	route->ask_port = (uint16_t)port;
	route->ask_path = path;
}

static void fill_path(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct route_form *form = out;
	const char *text = NULL;
	size_t n;

	if (!jaco_read_text(read, node, &text) || !text || !*text)
		return;
	n = jaco_ingress_measure_prefix(text);
	if (n == 0) {
		jaco_read_error(read, node->pos, "write a prefix of whole segments such as /api",
				"\"%.80s\" is not a path prefix", text);
		return;
	}
	if (strcspn(text, "*{}^") < n)
		jaco_read_warn_remedy(read, node->pos,
				      "write a prefix of whole segments such as /api",
				      "\"%.80s\" is not a pattern: it is matched literally", text);
	form->r.path = jaco_arena_strndup(read->arena, text, n);
}

static void fill_port(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	(void)jaco_read_port(read, node, out);
}

/* The ingress of every node reads the file itself, and again when it changes. */
static void fill_node_file(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char *path = NULL;

	if (!jaco_read_text(read, node, &path))
		return;
	if (!path || *path != '/')
		jaco_read_error(read, node->pos, "write an absolute path that every node has",
				"\"%.80s\" is not an absolute path", path ? path : "");
	else
		*(const char **)out = path;
}

static const struct jaco_key_row tls_rows[] = {
	{"cert", JACO_HONOURED, fill_node_file, offsetof(struct jaco_route, tls_cert)},
	{"key", JACO_HONOURED, fill_node_file, offsetof(struct jaco_route, tls_key)},
	{NULL},
};

static void fill_tls(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct route_form *form = out;

	form->tls_is_set = true;
	if (node->kind == JACO_YAML_MAP) {
		form->r.tls = JACO_TLS_CERT;
		jaco_read_rows(read, node, tls_rows, &form->r, "tls");
		if (!jaco_yaml_entry(node, "cert") || !jaco_yaml_entry(node, "key"))
			jaco_read_error(read, node->pos, "write {cert: ..., key: ...}",
					"a custom certificate needs cert and key");
		return;
	}
	if (!jaco_read_is_scalar(read, node))
		return;
	if (strcmp(node->text, "auto") == 0)
		form->r.tls = JACO_TLS_AUTO;
	else if (strcmp(node->text, "off") == 0 || strcmp(node->text, "false") == 0)
		form->r.tls = JACO_TLS_OFF;
	else
		jaco_read_error(read, node->pos, "use auto, off or {cert: ..., key: ...}",
				"\"%.40s\" is not a tls mode", node->text);
}

static void fill_code(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	int64_t code;

	if (!jaco_read_i64(read, node, 300, 399, &code))
		return;
	if (code != 301 && code != 302 && code != 303 && code != 307 && code != 308)
		jaco_read_error(read, node->pos, "use 301, 302, 303, 307 or 308",
				"%lld is not a redirect status", (long long)code);
	else
		*(uint16_t *)out = (uint16_t)code;
}

static void fill_to(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char *text = NULL;

	if (!jaco_read_text(read, node, &text))
		return;
	if (!text ||
	    (!jaco_str_starts(text, "http://") && !jaco_str_starts(text, "https://") &&
	     *text != '/') ||
	    strpbrk(text, " \t\r\n"))
		jaco_read_error(read, node->pos, "write https://example.com or /path",
				"\"%.80s\" is not a valid redirect target", text ? text : "");
	else
		*(const char **)out = text;
}

static const struct jaco_key_row redirect_rows[] = {
	{"code", JACO_HONOURED, fill_code, offsetof(struct jaco_route, redirect_code)},
	{"to", JACO_HONOURED, fill_to, offsetof(struct jaco_route, redirect_to)},
	{NULL},
};

static void fill_redirect(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;

	if (node->kind == JACO_YAML_SCALAR) {
		fill_to(read, node, &route->redirect_to);
		return;
	}
	if (!jaco_read_is_map(read, node))
		return;
	jaco_read_rows(read, node, redirect_rows, route, "redirect");
	if (!jaco_yaml_get(node, "to"))
		jaco_read_error(read, node->pos, "add to: https://example.com",
				"a redirect needs a target");
}

static bool is_header_name(const char *text)
{
	/* RFC 9110 section 5.6.2: token */
	return *text && strspn(text, "!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyz"
				     "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == strlen(text);
}

static const struct jaco_key_row edit_rows[] = {
	{"remove", JACO_HONOURED, jaco_fill_set, offsetof(struct jaco_header_edit, remove)},
	{"set", JACO_HONOURED, jaco_fill_pairs, offsetof(struct jaco_header_edit, set)},
	{NULL},
};

static void fill_edit(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_header_edit *edit = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_map(read, node))
		return;
	jaco_read_rows(read, node, edit_rows, edit, "headers");
	for (size_t i = 0; i < edit->set.n; i++)
		if (!is_header_name(edit->set.items[i].key) ||
		    strpbrk(edit->set.items[i].value, "\r\n"))
			jaco_read_error(read, node->pos, "write Name: value on one line",
					"\"%.60s\" is not a header", edit->set.items[i].key);
	for (size_t i = 0; i < edit->set.n; i++)
		if (jaco_ingress_is_framing(edit->set.items[i].key))
			jaco_read_error(read, node->pos, "leave it out",
					"%s is set by the ingress only", edit->set.items[i].key);
	for (size_t i = 0; i < edit->remove.n; i++)
		if (!is_header_name(edit->remove.items[i]))
			jaco_read_error(read, node->pos, "write a header name",
					"\"%.60s\" is not a header", edit->remove.items[i]);
}

static const struct jaco_key_row headers_rows[] = {
	{"request", JACO_HONOURED, fill_edit, offsetof(struct jaco_route, request_headers)},
	{"response", JACO_HONOURED, fill_edit, offsetof(struct jaco_route, response_headers)},
	{NULL},
};

static const struct jaco_key_row user_rows[] = {
	{"password_hash", JACO_HONOURED, jaco_fill_text,
	 offsetof(struct jaco_basic_user, password_hash)},
	{"user", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_basic_user, user)},
	{NULL},
};

static void add_user(struct jaco_read *read, struct jaco_pos pos, struct jaco_basic_user user,
		     struct jaco_route *route)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_ingress_check_hash(user.password_hash, &err) < 0)
		jaco_read_error(read, pos, "use bcrypt with a cost of at most 14",
				"user \"%.60s\": %s", user.user, err.text);
	else
		*JACO_ARENA_APPEND(read->arena, route->basic_auth, route->n_basic_auth) = user;
}

/* "ann:$2y$...,bob:$6$...", or the lines of an htpasswd file.  A malformed text may be a password,
 * so no error quotes it. */
static void fill_htpasswd(struct jaco_read *read, const struct jaco_yaml_node *node,
			  struct jaco_route *route)
{
	static const char gaps[] = ", \t\r\n";
	const char *at = node->text + strspn(node->text, gaps);

	do {
		size_t n = strcspn(at, gaps);
		char *user = jaco_arena_strndup(read->arena, at, n), *colon = strchr(user, ':');

		if (!colon || colon == user || colon[1] != '$' || strchr(colon + 1, ':')) {
			jaco_read_error(read, node->pos,
					"write 'ops:$2y$...' in single quotes, or nothing for no "
					"password",
					"a login is not USER:HASH");
			return;
		}
		*colon = '\0';
		add_user(read, node->pos,
			 (struct jaco_basic_user){.user = user, .password_hash = colon + 1}, route);
		at += n + strspn(at + n, gaps);
	} while (*at);
}

static void fill_basic_auth(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (jaco_read_is_unset(node))
		return;
	if (node->kind == JACO_YAML_SCALAR) {
		fill_htpasswd(read, node, out);
		return;
	}
	if (!jaco_read_is_seq(read, node))
		return;
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		const struct jaco_yaml_node *item = entry->value;
		struct jaco_basic_user user = {.user = NULL};

		if (!jaco_read_is_map(read, item))
			continue;
		jaco_read_rows(read, item, user_rows, &user, "a user");
		if (!user.user || strchr(user.user, ':') || !user.password_hash ||
		    *user.password_hash != '$')
			jaco_read_error(read, item->pos,
					"write {user: ops, password_hash: \"$2y$...\"}",
					"a user needs a name without \":\" and a crypt(3) hash");
		else
			add_user(read, item->pos, user, out);
	}
}

static void fill_cors(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_strings *cors = out;

	if (!jaco_read_strings(read, node, cors))
		return;
	for (size_t i = 0; i < cors->n; i++)
		if (!jaco_ingress_is_origin(cors->items[i]))
			jaco_read_error(read,
					node->kind == JACO_YAML_SEQ ? node->entries[i].value->pos
								    : node->pos,
					"write it as browsers do, such as https://app.example.com",
					"\"%.80s\" is not a valid origin", cors->items[i]);
	jaco_strings_sort(cors, true);
}

#define T(member) offsetof(struct jaco_route, member)

static const struct jaco_key_row timeout_rows[] = {
	{"connect", JACO_HONOURED, jaco_fill_duration, T(connect_ms)},
	{"hold", JACO_HONOURED, jaco_fill_duration, T(hold_ms)},
	{"idle", JACO_HONOURED, jaco_fill_duration, T(idle_ms)},
	{"response", JACO_HONOURED, jaco_fill_duration, T(response_ms)},
	{NULL},
};

static void fill_balance(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;
	const char *text = NULL;
	size_t n;

	if (!jaco_read_text(read, node, &text) || !text || !*text)
		return;
	n = strlen(text);
	if (strcmp(text, "least") == 0) {
		route->balance = JACO_BALANCE_LEAST;
	} else if (strcmp(text, "round") == 0) {
		route->balance = JACO_BALANCE_ROUND;
	} else if (strcmp(text, "random") == 0) {
		route->balance = JACO_BALANCE_RANDOM;
	} else if (strcmp(text, "hash(ip)") == 0) {
		route->balance = JACO_BALANCE_HASH_IP;
	} else if (jaco_str_starts(text, "hash(") && text[n - 1] == ')') {
		route->balance = JACO_BALANCE_HASH_HEADER;
		route->balance_header = jaco_arena_strndup(read->arena, text + 5, n - 6);
		if (!is_header_name(route->balance_header))
			jaco_read_error(read, node->pos, "write hash(X-User)",
					"\"%.60s\" is not a header", route->balance_header);
	} else {
		jaco_read_error(read, node->pos,
				"use least, round, random, hash(ip) or hash(<header>)",
				"\"%.40s\" is not a balancing method", text);
	}
}

struct sticky_form {
	const char *cookie;
	struct jaco_opt_i64 ttl;
	const char *same_site;
	bool is_secure;
};

static void fill_same_site(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct sticky_form *form = out;
	const char *text = NULL;

	if (!jaco_read_text(read, node, &text) || !text || jaco_str_eq_nocase(text, "lax"))
		return;
	if (jaco_str_eq_nocase(text, "strict"))
		form->same_site = "Strict";
	else if (jaco_str_eq_nocase(text, "none"))
		form->same_site = "None";
	else
		jaco_read_error(read, node->pos, "use lax, strict or none",
				"\"%.40s\" is not a value of SameSite", text);
}

static const struct jaco_key_row sticky_rows[] = {
	{"cookie", JACO_HONOURED, jaco_fill_text, offsetof(struct sticky_form, cookie)},
	{"same_site", JACO_HONOURED, fill_same_site},
	{"secure", JACO_HONOURED, jaco_fill_bool, offsetof(struct sticky_form, is_secure)},
	{"ttl", JACO_HONOURED, jaco_fill_duration, offsetof(struct sticky_form, ttl)},
	{NULL},
};

static void fill_sticky(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;
	struct sticky_form form = {0};

	if (jaco_read_is_unset(node) || !jaco_read_is_map(read, node))
		return;
	jaco_read_rows(read, node, sticky_rows, &form, "sticky");
	if (form.cookie && !is_header_name(form.cookie))
		jaco_read_error(read, node->pos, "write a plain word such as JACOID",
				"\"%.60s\" is not a cookie name", form.cookie);
	route->sticky_cookie = form.cookie ? form.cookie : "JACOID";
	route->sticky_ttl_ms = form.ttl.is_set ? form.ttl.value : 3600000;
	route->sticky_same_site = form.same_site;
	/* Browsers reject SameSite=None without Secure. */
	route->sticky_secure = form.is_secure || jaco_str_eq(form.same_site, "None");
}

static void fill_health(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;

	if (jaco_read_is_unset(node))
		return;
	route->has_health = true;
	jaco_overlay_read_probe(read, node, true, &route->health);
}

static void fill_rate(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;
	struct jaco_rate rate;

	jaco_fill_text(read, node, &route->rate);
	if (!route->rate || jaco_rate_parse(route->rate, &rate))
		return;
	jaco_read_error(read, node->pos, "write a rate such as 20/s, 100/m or 5/h",
			"\"%.40s\" is not a rate", route->rate);
}

/* on and off, or the page itself. */
static void fill_maintenance(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_scalar(read, node) ||
	    jaco_read_parse_bool(node->text, &route->maintenance))
		return;
	if (*node->text != '<') {
		jaco_read_error(read, node->pos,
				"write on, off, or a page such as \"<p>Closed</p>\"",
				"\"%.60s\" is neither on nor off", node->text);
		return;
	}
	route->maintenance = true;
	route->maintenance_text = node->text;
}

static void fill_weight(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_route *route = out;
	int64_t weight;

	if (jaco_read_i64(read, node, 1, 99, &weight))
		route->weight = (uint16_t)weight;
}

const struct jaco_key_row jaco_overlay_route_rows[] = {
	{"allow", JACO_HONOURED, jaco_overlay_fill_clients, offsetof(struct jaco_route, allow)},
	{"ask", JACO_HONOURED, fill_ask},
	{"balance", JACO_HONOURED, fill_balance},
	{"basic_auth", JACO_HONOURED, fill_basic_auth},
	{"compress", JACO_HONOURED, jaco_fill_bool, T(compress)},
	{"cors", JACO_HONOURED, fill_cors, T(cors)},
	{"domain", JACO_HONOURED, fill_domain},
	{"forward_auth", JACO_HONOURED, jaco_overlay_fill_forward_auth, T(forward_auth)},
	{"h2c", JACO_HONOURED, jaco_fill_bool, T(h2c)},
	{"headers", JACO_HONOURED, .rows = headers_rows, .text = "headers"},
	{"health", JACO_HONOURED, fill_health},
	{"https", JACO_HONOURED, jaco_fill_bool, T(https)},
	{"maintenance", JACO_HONOURED, fill_maintenance},
	{"max_body", JACO_HONOURED, jaco_fill_size, T(max_body_bytes)},
	{"path", JACO_HONOURED, fill_path},
	{"port", JACO_HONOURED, fill_port, T(port)},
	{"rate", JACO_HONOURED, fill_rate},
	{"redirect", JACO_HONOURED, fill_redirect},
	{"service", JACO_HONOURED, jaco_fill_text, T(service)},
	{"sticky", JACO_HONOURED, fill_sticky},
	{"strip_path", JACO_HONOURED, jaco_fill_bool, T(strip_path)},
	{"timeouts", JACO_HONOURED, .rows = timeout_rows, .text = "timeouts"},
	{"tls", JACO_HONOURED, fill_tls},
	{"wake", JACO_HONOURED, jaco_fill_tri, T(wake)},
	{"weight", JACO_HONOURED, fill_weight},
	{NULL},
};

/* A browser sends a stored password only where its page is named. */
static void check_cors(struct jaco_read *read, const struct jaco_yaml_node *item,
		       const struct jaco_route *route)
{
	const char *login = route->n_basic_auth        ? "basic_auth"
			    : route->forward_auth.host ? "forward_auth"
						       : NULL;

	for (size_t i = 0; i < route->cors.n; i++)
		if (strcmp(route->cors.items[i], "*") == 0 && login)
			jaco_read_error(read, jaco_yaml_get(item, "cors")->pos,
					"list the allowed origins: cors: [https://app.example.com]",
					"a route with %s cannot allow all origins", login);
}

static void check_combinations(struct jaco_read *read, const struct jaco_yaml_node *item,
			       const struct jaco_route *route)
{
	const char *for_service = route->forward_auth.host        ? "forward_auth"
				  : route->https                  ? "https"
				  : route->wake == JACO_TRI_FALSE ? "wake"
								  : NULL;

	if (route->redirect_to && for_service)
		jaco_read_error(read, item->pos, "remove one of them",
				"a route has a redirect or %s, not both", for_service);
	if (route->forward_auth.host && route->n_basic_auth)
		jaco_read_error(read, item->pos, "remove one of them",
				"a route has basic_auth or forward_auth, not both");
	if (route->https && route->h2c)
		jaco_read_error(read, item->pos, "remove one of them",
				"a route has h2c or https, not both");
}

static void check_ask(struct jaco_read *read, const struct jaco_yaml_node *item,
		      const struct route_form *form)
{
	bool is_for_all = jaco_str_eq(form->r.domain, "*");
	bool is_root = strcmp(form->r.path, "/") == 0;

	if (is_for_all && is_root && !jaco_yaml_get(item, "ask"))
		jaco_read_error(read, item->pos,
				"add ask: http://SERVICE:PORT/PATH, the URL that decides which "
				"domains get a certificate",
				"a route for all domains needs ask");
	else if (form->r.ask_service && !(is_for_all && is_root))
		jaco_read_error(read, item->pos, "write domain: \"*\" and no path, or remove ask",
				"only a route for all domains can have ask");
	else if (is_for_all && form->tls_is_set && form->r.tls != JACO_TLS_AUTO)
		jaco_read_error(read, item->pos, "remove tls",
				"a route for all domains gets its certificates automatically");
}

static void check_route(struct jaco_read *read, const struct jaco_yaml_node *item,
			struct route_form *form)
{
	struct jaco_route *route = &form->r;
	bool has_redirect = jaco_yaml_get(item, "redirect") != NULL;
	const struct jaco_yaml_node *domain = jaco_yaml_get(item, "domain");
	const struct jaco_yaml_node *service = jaco_yaml_get(item, "service");

	if (!domain)
		jaco_read_error(read, item->pos, "add domain: shop.example.com",
				"a route needs a domain");
	else if (!route->domain)
		jaco_read_mistake(read, domain->pos, "write one such as shop.example.com",
				  "a route needs a domain");
	if (has_redirect && (route->service || route->port))
		jaco_read_error(read, item->pos, "remove service: and port:, or redirect:",
				"a route has a redirect or a service, not both");
	else if (!has_redirect && !service)
		jaco_read_error(read, item->pos,
				"add service: or redirect:", "a route needs a service");
	else if (!has_redirect && !jaco_yaml_get(item, "port"))
		jaco_read_error(read, item->pos, "add port: with the container's port",
				"a route needs a port");
	check_cors(read, item, route);
	check_combinations(read, item, route);
	check_ask(read, item, form);
	if (!has_redirect && service && !route->service)
		jaco_read_mistake(read, service->pos, "name a service of the compose file",
				  "a route needs a service");
}

void jaco_overlay_fill_routes(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay *overlay = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node))
		return;
	if (node->n > JACO_ROUTES_PER_DEPLOYMENT) {
		jaco_read_error_code(read, JACO_LIMIT_EXCEEDED, node->pos, "split the deployment",
				     "%zu routes, at most %d fit into a deployment", node->n,
				     JACO_ROUTES_PER_DEPLOYMENT);
		return;
	}
	overlay->routes = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*overlay->routes));
	overlay->tls_is_set = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(bool));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		const struct jaco_yaml_node *item = entry->value;
		struct route_form form = {.r = {.path = "/", .redirect_code = 308}};

		if (jaco_read_is_map(read, item)) {
			form.r.pos = item->pos;
			jaco_read_rows(read, item, jaco_overlay_route_rows, &form, "a route");
			check_route(read, item, &form);
			overlay->tls_is_set[overlay->n_routes] = form.tls_is_set;
			if (form.r.domain)
				overlay->routes[overlay->n_routes++] = form.r;
		}
	}
}
