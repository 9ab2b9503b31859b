/* SPDX-License-Identifier: Apache-2.0
 *
 * route.c - building and searching the route table.
 *
 * Host names lead to hosts, and (host, path prefix) to routes, both by hash.  A request costs one
 * host lookup (two more for wildcard and "*") and at most one path lookup per segment that some
 * route of this host has, whatever the number of routes. */
#include "daemons/proxyd/decide/route.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "daemons/proxyd/decide/protection.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/rate.h"

struct route_host {
	const char *name;
	size_t name_n;
	uint64_t hash;
	unsigned depth;            /* most segments of any of its paths */
	const struct route *root;  /* path "" */
	const struct route *secure; /* for route_find_secure() */
	const struct pages *pages; /* of the first route that has any */
	const struct route *first;
	bool is_mixed; /* its routes differ in protection */
};

bool route_headers_have(const struct route_header *list, size_t n, const char *name, size_t name_n)
{
	for (size_t i = 0; i < n; i++)
		if (list[i].name_n == name_n && strncasecmp(list[i].name, name, name_n) == 0)
			return true;
	return false;
}

bool route_has_rule(const struct route_header_ops *ops, const char *name, size_t name_n)
{
	return route_headers_have(ops->set, ops->n_set, name, name_n) ||
	       route_headers_have(ops->remove, ops->n_remove, name, name_n);
}

struct route_table *route_table_new(uint64_t generation)
{
	struct route_table *table = jaco_alloc(sizeof(*table));

	table->generation = generation;
	atomic_init(&table->refs, 1);
	table->arena = JACO_ARENA_INIT;
	return table;
}

struct route_table *route_table_ref(struct route_table *table)
{
	atomic_fetch_add_explicit(&table->refs, 1, memory_order_relaxed);
	return table;
}

void route_table_unref(struct route_table *take_table)
{
	if (!take_table ||
	    atomic_fetch_sub_explicit(&take_table->refs, 1, memory_order_acq_rel) > 1)
		return;
	slots_fini(&take_table->by_endpoint);
	slots_fini(&take_table->by_host);
	slots_fini(&take_table->by_path);
	slots_fini(&take_table->readings);
	jaco_free(take_table->endpoints);
	jaco_free(take_table->hosts);
	jaco_free(take_table->routes);
	jaco_free(take_table->l4);
	jaco_free(take_table->challenges);
	jaco_arena_fini(&take_table->arena);
	jaco_free(take_table);
}

/* --- challenges --- */

void route_table_challenge(struct route_table *table, const char *token, const char *answer)
{
	*JACO_APPEND(table->challenges, table->n_challenges, table->cap_challenges) =
		(struct route_challenge){jaco_arena_strdup(&table->arena, token),
					 jaco_arena_strdup(&table->arena, answer)};
}

const char *route_find_challenge(const struct route_table *table, struct http1_span path)
{
	static const char prefix[] = ROUTE_CHALLENGES;
	size_t n = sizeof(prefix) - 1;

	if (path.n <= n || memcmp(path.p, prefix, n) != 0)
		return NULL;
	for (size_t i = 0; i < table->n_challenges; i++)
		if (strlen(table->challenges[i].token) == path.n - n &&
		    memcmp(table->challenges[i].token, path.p + n, path.n - n) == 0)
			return table->challenges[i].answer;
	return NULL;
}

/* --- endpoints --- */

static uint64_t endpoint_id(const struct jaco_netmatch_ip *ip, uint16_t port)
{
	uint64_t hash = jaco_hash(JACO_HASH_START, ip->b, sizeof(ip->b));

	return jaco_hash(hash, &port, sizeof(port));
}

uint32_t route_table_endpoint(struct route_table *table, const struct jaco_netmatch_ip *ip,
			      uint16_t port, const char *name)
{
	uint64_t id = endpoint_id(ip, port);
	size_t step = 0;

	for (uint32_t i; (i = slots_next(&table->by_endpoint, id, &step)) != SLOTS_END;)
		if (table->endpoints[i].port == port &&
		    memcmp(&table->endpoints[i].ip, ip, sizeof(*ip)) == 0)
			return i;
	table->endpoints = jaco_grow(table->endpoints, &table->cap_endpoints,
				     table->n_endpoints + 1, sizeof(*table->endpoints));
	table->endpoints[table->n_endpoints] = (struct route_endpoint){
		.ip = *ip,
		.ip4 = *ip,
		.ip6 = *ip,
		.port = port,
		.id = id,
		.name = jaco_arena_strdup(&table->arena, name),
	};
	slots_add(&table->by_endpoint, id, table->n_endpoints);
	return table->n_endpoints++;
}

struct jaco_netmatch_ip route_endpoint_ip(const struct route_endpoint *endpoint)
{
	return endpoint->host_service && endpoint->is_near ? jaco_netmatch_ip_of_v4(0x7f000001)
							   : endpoint->ip;
}

/* --- normal forms --- */

size_t route_host_normalise(struct http1_span authority, char out[static ROUTE_HOST_BYTES])
{
	size_t n = authority.n;

	if (n == 0 || n >= ROUTE_HOST_BYTES)
		return 0;
	if (authority.p[0] == '[') {
		const char *close = memchr(authority.p, ']', n);

		n = close ? (size_t)(close - authority.p) + 1 : n;
	} else {
		const char *colon = memchr(authority.p, ':', n);

		n = colon ? (size_t)(colon - authority.p) : n;
	}
	if (n > 1 && authority.p[n - 1] == '.')
		n--;
	for (size_t i = 0; i < n; i++)
		out[i] = http1_lower(authority.p[i]);
	out[n] = '\0';
	return n;
}

/* Is the path equal to its normalised form? */
static bool route_path_is_normal(const char *path, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (path[i] == '%')
			return false;
		if (path[i] == '/' && i + 1 < n && (path[i + 1] == '/' || path[i + 1] == '.'))
			return false;
	}
	return true;
}

static int hex_value(char c)
{
	return c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10;
}

static bool is_unreserved(char c)
{
	return jaco_ascii_is_alnum(c) || c == '-' || c == '.' || c == '_' || c == '~';
}

/* Percent-decode what means the same decoded. */
static size_t decode_unreserved(const char *path, size_t n, char *out)
{
	static const char hex[] = "0123456789ABCDEF";
	size_t k = 0;

	for (size_t i = 0; i < n; i++) {
		if (path[i] != '%' || n - i < 3) {
			out[k++] = path[i];
			continue;
		}
		int value = hex_value(path[i + 1]) << 4 | hex_value(path[i + 2]);

		if (is_unreserved((char)value)) {
			out[k++] = (char)value;
		} else {
			out[k++] = '%';
			out[k++] = hex[value >> 4 & 15];
			out[k++] = hex[value & 15];
		}
		i += 2;
	}
	return k;
}

/* In place: the write position never passes the read position. */
static size_t resolve_segments(char *path, size_t n)
{
	size_t k = 0, i = 0;
	bool ends_open = false; /* the result keeps a final '/' */

	while (i < n) {
		size_t start, len;

		while (i < n && path[i] == '/')
			i++;
		for (start = i; i < n && path[i] != '/'; i++)
			;
		len = i - start;
		ends_open = len == 0;
		if (len == 1 && path[start] == '.') {
			ends_open = true;
		} else if (len == 2 && path[start] == '.' && path[start + 1] == '.') {
			while (k > 0 && path[--k] != '/')
				;
			ends_open = true;
		} else if (len > 0) {
			path[k++] = '/';
			memmove(path + k, path + start, len);
			k += len;
		}
	}
	if (k == 0 || ends_open)
		path[k++] = '/';
	return k;
}

size_t route_path_normalise(const char *path, size_t n, char *out)
{
	return resolve_segments(out, decode_unreserved(path, n, out));
}

/* --- building --- */

static const char *copy(struct route_table *table, const char *text)
{
	return text ? jaco_arena_strdup(&table->arena, text) : NULL;
}

static const struct route_header *copy_headers(struct route_table *table,
					       const struct route_header *from, size_t n)
{
	struct route_header *to;

	if (n == 0)
		return NULL;
	to = jaco_arena_alloc_n(&table->arena, n, sizeof(*to));
	for (size_t i = 0; i < n; i++) {
		to[i] = from[i];
		to[i].name = copy(table, from[i].name);
		to[i].value = copy(table, from[i].value);
		to[i].name_n = (uint16_t)strlen(from[i].name);
		to[i].value_n = (uint16_t)(from[i].value ? strlen(from[i].value) : 0);
	}
	return to;
}

static void copy_ops(struct route_table *table, struct route_header_ops *ops)
{
	ops->set = copy_headers(table, ops->set, ops->n_set);
	ops->remove = copy_headers(table, ops->remove, ops->n_remove);
}

static bool is_domain(const char *text, size_t n)
{
	if (n == 0 || n > 253)
		return false;
	if (n == 1 && text[0] == '*')
		return true;
	if (n > 2 && text[0] == '*' && text[1] == '.') {
		text += 2;
		n -= 2;
	}
	return grammar_is_authority(text, n) && (text[0] == '[' || !memchr(text, ':', n));
}

static struct route_host *host_get(const struct route_table *table, const char *name, size_t n)
{
	uint64_t hash = jaco_hash(JACO_HASH_START, name, n);
	size_t step = 0;

	for (uint32_t i; (i = slots_next(&table->by_host, hash, &step)) != SLOTS_END;)
		if (table->hosts[i].name_n == n && memcmp(table->hosts[i].name, name, n) == 0)
			return &table->hosts[i];
	return NULL;
}

static struct route_host *host_add(struct route_table *table, const char *name, size_t n)
{
	struct route_host *host = host_get(table, name, n);

	if (host)
		return host;
	table->hosts = jaco_grow(table->hosts, &table->cap_hosts, table->n_hosts + 1,
				 sizeof(*table->hosts));
	host = &table->hosts[table->n_hosts];
	*host = (struct route_host){.name = jaco_arena_strndup(&table->arena, name, n),
				    .name_n = n,
				    .hash = jaco_hash(JACO_HASH_START, name, n)};
	slots_add(&table->by_host, host->hash, (uint32_t)table->n_hosts++);
	return host;
}

static const struct route *path_get(const struct route_table *table, const struct route_host *host,
				    uint64_t hash, const char *path, size_t n)
{
	size_t step = 0;

	for (uint32_t i; (i = slots_next(&table->by_path, hash, &step)) != SLOTS_END;) {
		const struct route *r = table->routes[i];

		if (r->path_n == n && memcmp(r->path, path, n) == 0 && r->domain == host->name)
			return r;
	}
	return NULL;
}

/* Path in the form lookups use: normalised, without a final '/'. */
static int normal_path(struct route_table *table, const char *text, struct route *route,
		       struct jaco_err *err)
{
	size_t n = text ? strlen(text) : 0;
	char *out = jaco_arena_alloc(&table->arena, n + 2);

	if (n > 0 && (text[0] != '/' || n > 1024 || !grammar_is_path(text, n)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "path \"%s\" is malformed", text);
	n = n ? route_path_normalise(text, n, out) : 0;
	if (n > 0 && out[n - 1] == '/')
		n--;
	out[n] = '\0';
	route->path = out;
	route->path_n = (uint16_t)n;
	return 0;
}

static unsigned segments(const char *path, size_t n)
{
	unsigned count = 0;

	for (size_t i = 0; i < n; i++)
		count += path[i] == '/';
	return count;
}

/* Servers such as Apache reject a request whose Host differs from the name in the handshake. */
static const char *route_server_name(struct route_table *table, const struct route *route)
{
	const char *name = route->domain;
	struct jaco_netmatch_ip ip;

	if (!route->https)
		return NULL;
	for (size_t i = 0; i < route->request.n_set; i++)
		if (jaco_str_eq_nocase(route->request.set[i].name, "host"))
			name = route->request.set[i].value;
	name = jaco_arena_strndup(&table->arena, name, strcspn(name, ":[*"));
	return jaco_netmatch_ip_parse(name, &ip) ? "" : name; /* RFC 6066 section 3 */
}

/* The login service gets none of the route's request rules: with them, the route's author could
 * tell it another domain.  Its refusals get the route's response rules. */
static struct route *route_copy_login(struct route_table *table, const struct route *guarded,
				      const struct route_auth *auth)
{
	const struct route *spec = auth->login;
	const struct route_header host = {.name = "Host", .value = auth->host};
	struct route *login = jaco_arena_alloc(&table->arena, sizeof(*login));

	*login = (struct route){
		.index = guarded->index,
		.domain = guarded->domain,
		.path = guarded->path,
		.path_n = guarded->path_n,
		.service = copy(table, spec->service),
		.port = spec->port,
		.https = spec->https,
		.is_passive = guarded->is_passive,
		.send_proxy = spec->send_proxy,
		.request = {.set = copy_headers(table, &host, 1), .n_set = 1},
		.response = guarded->response,
		.cors = guarded->cors,
		.n_cors = guarded->n_cors,
		.connect_ms = guarded->connect_ms,
		.hold_ms = spec->hold_ms,
		.paused_until_ms = spec->paused_until_ms,
		.response_ms = JACO_MIN(route_response_ms(guarded, false), (uint32_t)ROUTE_AUTH_MS),
		.idle_ms = ROUTE_AUTH_MS,
		.balance = BALANCE_LEAST,
		.n_targets = spec->n_targets,
		.has_healthy = spec->has_healthy,
		.is_compared = spec->is_compared,
		.is_reported = guarded->is_reported,
		.sleep = spec->sleep,
		.pages = guarded->pages,
		.guarded = guarded,
	};
	if (spec->n_targets)
		login->targets = jaco_arena_memdup(&table->arena, spec->targets,
						   spec->n_targets * sizeof(*spec->targets));
	login->server_name = route_server_name(table, login);
	return login;
}

static const struct route_auth *route_copy_auth(struct route_table *table,
						const struct route *route)
{
	struct route_auth *auth = jaco_arena_memdup(&table->arena, route->auth, sizeof(*auth));

	auth->host = copy(table, auth->host);
	auth->path = copy(table, auth->path);
	auth->copied = copy_headers(table, auth->copied, auth->n_copied);
	auth->identity = copy_headers(table, auth->identity, auth->n_identity);
	auth->id = JACO_HASH_START;
	for (size_t i = 0; i < auth->n_identity; i++)
		auth->id = jaco_hash_text(auth->id, auth->identity[i].name);
	if (!auth->login)
		return auth;
	auth->login = route_copy_login(table, route, auth);
	auth->sign_in = copy(table, auth->sign_in);
	if (auth->n_exempt)
		auth->exempt = jaco_arena_memdup(&table->arena, auth->exempt,
						 auth->n_exempt * sizeof(*auth->exempt));
	for (size_t i = 0; i < auth->n_exempt; i++) {
		char text[JACO_NETMATCH_TEXT_BYTES];

		jaco_netmatch_render(text, &auth->exempt[i]);
		auth->id = jaco_hash_text(auth->id, text);
	}
	for (size_t i = 0; i < auth->n_copied; i++)
		auth->id = jaco_hash_text(auth->id, auth->copied[i].name);
	auth->id = jaco_hash_text(jaco_hash_text(auth->id, auth->login->service), auth->path);
	return auth;
}

int route_table_add(struct route_table *table, const struct route *spec, struct jaco_err *err)
{
	struct route *route = jaco_arena_memdup(&table->arena, spec, sizeof(*spec));
	struct http1_span name = {spec->domain, (uint32_t)strlen(spec->domain)};
	char domain[ROUTE_HOST_BYTES];
	struct route_host *host;
	uint64_t hash;
	size_t n;

	if (!is_domain(name.p, name.n))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "domain \"%s\" is malformed",
				    spec->domain);
	n = route_host_normalise(name, domain);
	if (normal_path(table, spec->path, route, err) < 0)
		return jaco_err_wrap(err, "route %s", domain);
	if (segments(route->path, route->path_n) > ROUTE_DEPTH_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "path \"%s\" is too deep",
				    route->path);
	host = host_add(table, domain, n);
	route->domain = host->name;
	hash = jaco_hash(host->hash, route->path, route->path_n);
	if (path_get(table, host, hash, route->path, route->path_n))
		return jaco_err_set(err, JACO_ROUTE_CONFLICT, "route %s%s exists twice", domain,
				    route->path);
	route->deployment = copy(table, spec->deployment);
	route->service = copy(table, spec->service);
	route->redirect_to = copy(table, spec->redirect_to);
	route->hash_header = copy(table, spec->hash_header);
	route->sticky_cookie = copy(table, spec->sticky_cookie);
	route->sticky_same_site = copy(table, spec->sticky_same_site);
	route->maintenance = copy(table, spec->maintenance);
	route->password = (struct route_user){copy(table, spec->password.name),
					      copy(table, spec->password.hash)};
	route->rate_name = spec->rate_name || !spec->rate.burst
				   ? copy(table, spec->rate_name)
				   : jaco_arena_printf(&table->arena, "%s%s", domain, route->path);
	copy_ops(table, &route->request);
	copy_ops(table, &route->response);
	if (spec->n_users) {
		struct route_user *users = jaco_arena_alloc_n(&table->arena, spec->n_users,
							      sizeof(*users));

		for (size_t i = 0; i < spec->n_users; i++)
			users[i] = (struct route_user){copy(table, spec->users[i].name),
						       copy(table, spec->users[i].hash)};
		route->users = users;
	}
	if (spec->n_cors) {
		const char **cors = jaco_arena_alloc_n(&table->arena, spec->n_cors, sizeof(*cors));

		for (size_t i = 0; i < spec->n_cors; i++)
			cors[i] = copy(table, spec->cors[i]);
		route->cors = cors;
	}
	if (spec->n_allow)
		route->allow = jaco_arena_memdup(&table->arena, spec->allow,
						 spec->n_allow * sizeof(*spec->allow));
	if (spec->n_targets)
		route->targets = jaco_arena_memdup(&table->arena, spec->targets,
						   spec->n_targets * sizeof(*spec->targets));
	route->ask_path = copy(table, spec->ask_path);
	route->ask_service = copy(table, spec->ask_service);
	if (spec->n_ask_targets)
		route->ask_targets =
			jaco_arena_memdup(&table->arena, spec->ask_targets,
					  spec->n_ask_targets * sizeof(*spec->ask_targets));
	route->health.path = copy(table, spec->health.path);
	if (route->base)
		route->unhealthy = route->base->unhealthy;
	else if (route->health.path)
		route->unhealthy = jaco_arena_alloc_n(&table->arena, spec->n_targets + 1u,
						      sizeof(*route->unhealthy));
	if (route->path_n == 0)
		host->root = route;
	if (!host->secure && route->service && route->tls != ROUTE_TLS_OFF)
		host->secure = route;
	if (!host->pages)
		host->pages = spec->pages;
	host->depth = JACO_MAX(host->depth, segments(route->path, route->path_n));
	route->index = table->n_routes;
	table->n_parts += route->base != NULL;
	table->routes = jaco_grow(table->routes, &table->cap_routes, table->n_routes + 1,
				  sizeof(*table->routes));
	route->server_name = route_server_name(table, route);
	if (spec->auth)
		route->auth = route_copy_auth(table, route);
	if (!host->first)
		host->first = route;
	else if (!protection_is_equal(host->first, route))
		host->is_mixed = true;
	table->routes[table->n_routes] = route;
	slots_add(&table->by_path, hash, table->n_routes++);
	return 0;
}

void route_table_add_l4(struct route_table *table, const struct route_l4 *spec)
{
	struct route_l4 *l4;

	l4 = JACO_APPEND(table->l4, table->n_l4, table->cap_l4);
	*l4 = *spec;
	l4->service = copy(table, spec->service);
	if (spec->n_targets)
		l4->targets = jaco_arena_memdup(&table->arena, spec->targets,
						spec->n_targets * sizeof(*spec->targets));
}

static int by_id(const void *a, const void *b)
{
	uint64_t x = ((const struct route_l4 *)a)->id, y = ((const struct route_l4 *)b)->id;

	return x < y ? -1 : x > y;
}

const struct route_l4 *route_table_l4(const struct route_table *table, uint64_t id)
{
	struct route_l4 want = {.id = id};

	if (table->n_l4 == 0)
		return NULL;
	return bsearch(&want, table->l4, table->n_l4, sizeof(want), by_id);
}

void route_table_trust(struct route_table *table, const struct jaco_netmatch *nets, size_t n)
{
	if (n)
		table->trusted = jaco_arena_memdup(&table->arena, nets, n * sizeof(*nets));
	table->n_trusted = (uint32_t)n;
}

void route_table_seal(struct route_table *table)
{
	if (table->n_l4)
		qsort(table->l4, table->n_l4, sizeof(*table->l4), by_id);
	for (uint32_t i = 0; i < table->n_routes; i++) {
		const struct route *r = table->routes[i];
		const struct route_host *host = host_get(table, r->domain, strlen(r->domain));

		if (host->is_mixed)
			readings_add(&table->readings, host->hash,
				     (struct http1_span){r->path, r->path_n}, i);
	}
}

/* --- searching --- */

/* Exact, then "*." for the first label: a wildcard stands for one label, like in certificates
 * (RFC 9525 section 6.3). */
static const struct route_host *host_claimed(const struct route_table *table, const char *name,
					     size_t n)
{
	const struct route_host *host = host_get(table, name, n);
	const char *dot = memchr(name, '.', n);
	char wild[ROUTE_HOST_BYTES + 1];
	size_t rest;

	if (host || !dot || dot == name)
		return host;
	rest = n - (size_t)(dot - name);
	wild[0] = '*';
	memcpy(wild + 1, dot, rest);
	return host_get(table, wild, rest + 1);
}

static const struct route_host *host_find(const struct route_table *table, const char *name,
					  size_t n)
{
	const struct route_host *host = host_claimed(table, name, n);

	return host ? host : host_get(table, "*", 1);
}

const struct route *route_find_ask(const struct route_table *table)
{
	const struct route_host *host = host_get(table, "*", 1);

	return host && host->root && host->root->ask_path ? host->root : NULL;
}

const struct route *route_find_secure(const struct route_table *table, const char *name)
{
	char normal[ROUTE_HOST_BYTES];
	size_t n = route_host_normalise((struct http1_span){name, (uint32_t)strlen(name)}, normal);
	const struct route_host *host = n ? host_claimed(table, normal, n) : NULL;

	return host ? host->secure : NULL;
}

bool route_host_is_claimed(const struct route_table *table, struct http1_span host)
{
	return host_claimed(table, host.p, host.n) != NULL;
}

/* @path is normal and begins with '/'. */
static const struct route *path_find(const struct route_table *table, const struct route_host *host,
				     const char *path, size_t n)
{
	uint64_t hashes[ROUTE_DEPTH_MAX];
	size_t ends[ROUTE_DEPTH_MAX];
	uint64_t hash = host->hash;
	unsigned depth = 0;

	for (size_t i = 1; i <= n && depth < host->depth; i++) {
		hash = jaco_hash(hash, &path[i - 1], 1);
		if (i > 1 && path[i - 1] != '/' && (i == n || path[i] == '/')) {
			hashes[depth] = hash;
			ends[depth++] = i;
		}
	}
	while (depth-- > 0) {
		const struct route *r = path_get(table, host, hashes[depth], path, ends[depth]);

		if (r)
			return r;
	}
	return host->root;
}

void route_find(const struct route_table *table, struct http1_span host, struct http1_span path,
		char *scratch, struct route_match *out)
{
	const struct route_host *h = host_find(table, host.p, host.n);
	struct http1_span normal = path;
	uint32_t stripped_n;

	*out = (struct route_match){.rest = path, .is_host_known = h != NULL};
	if (!h)
		return;
	out->pages = h->pages;
	if (path.p[0] != '/' || h->depth == 0) { /* "*" matches the root route only */
		out->route = h->root;
		return;
	}
	if (!route_path_is_normal(path.p, path.n)) {
		normal.n = (uint32_t)route_path_normalise(path.p, path.n, scratch);
		normal.p = scratch;
	}
	out->route = path_find(table, h, normal.p, normal.n);
	out->mixed = h->is_mixed ? h : NULL;
	out->normal = normal;
	stripped_n = out->route ? (uint32_t)route_stripped_n(out->route) : 0;
	if (stripped_n == 0)
		return;
	out->rest = (struct http1_span){normal.p + stripped_n, normal.n - stripped_n};
	if (out->rest.n == 0)
		out->rest = (struct http1_span){"/", 1};
}

bool route_find_readings(const struct route_table *table, const struct route_match *match,
			 struct http1_span path, struct readings *out)
{
	const struct route *route = match->route;
	bool is_literal;

	if (route_login(route) || route_stripped_n(route) > 0)
		path = match->normal; /* the replica gets this one */
	/* Only hex digits can differ in case, or ".." leaves the route anyway. */
	is_literal =
		path.n >= route->path_n && strncasecmp(path.p, route->path, route->path_n) == 0;
	return readings_find(&table->readings, match->mixed->hash, path,
			     is_literal ? route->path_n : 0, out);
}

const struct route *route_find_same(const struct route_table *table, const struct route *route)
{
	const struct route_host *host = host_get(table, route->domain, strlen(route->domain));

	if (!host || route->path_n == 0)
		return host ? host->root : NULL;
	return path_get(table, host, jaco_hash(host->hash, route->path, route->path_n), route->path,
			route->path_n);
}

bool route_rate(struct bucket_rule *rate, const char *text)
{
	struct jaco_rate parsed;

	if (!text)
		return true;
	if (!jaco_rate_parse(text, &parsed))
		return false;
	*rate = (struct bucket_rule){parsed.n, (uint32_t)(parsed.per_ms * 1000ULL / parsed.n)};
	return true;
}

bool route_health_path(const char *text)
{
	size_t n = strcspn(text, "?");

	return text[0] == '/' && grammar_is_path(text, n) &&
	       grammar_is_query(text + n, strlen(text + n));
}

bool route_health_expect(struct route_health *health, const char *text)
{
	const char *range = text ? text : "200-399";
	size_t n = strlen(range);
	unsigned status[2] = {0};

	if (n != 3 && (n != 7 || range[3] != '-'))
		return false;
	for (size_t i = 0; i < n; i++) {
		if (i == 3)
			continue;
		if (range[i] < '0' || range[i] > '9')
			return false;
		status[i / 4] = status[i / 4] * 10 + (unsigned)(range[i] - '0');
	}
	health->expect_min = (uint16_t)status[0];
	health->expect_max = (uint16_t)status[n / 4];
	return health->expect_min >= 200 && health->expect_min <= health->expect_max;
}
