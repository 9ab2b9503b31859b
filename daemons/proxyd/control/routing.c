/* SPDX-License-Identifier: Apache-2.0
 *
 * routing.c - see routing.h. */
#include "daemons/proxyd/control/routing.h"

#include <string.h>

#include "daemons/proxyd/control/config.h"
#include "daemons/proxyd/control/pages.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ingress.h"
#include "libjaco/model/meshaddr.h"
#include "libjaco/rules/targets.h"
#include "libjaco/wire/records.h"

static enum route_sleep routing_sleep_state(const struct jaco_view *view, const char *deployment,
					    const char *service)
{
	const struct wire_sleep *sleep = jaco_view_getf(view, "/sleep/%s/%s", deployment, service);

	return !sleep ? ROUTE_STAYS_UP : sleep->since ? ROUTE_ASLEEP : ROUTE_AWAKE;
}

struct builder {
	const struct jaco_view *view;
	const struct tables *tables;
	const char *host;
	struct route_table *table;
	struct jaco_arena arena;
	size_t n_rejected;
	struct jaco_err *err; /* reason for the last rejection */
};

/* How long requests wait for a replica: @hold_ms, or 0 if the service is meant to have none. */
static uint32_t routing_hold_ms(const struct builder *b, const char *deployment,
				const char *service, uint32_t hold_ms)
{
	return backends_get(b->tables->backends, deployment, service)->is_staying ||
			       routing_sleep_state(b->view, deployment, service) != ROUTE_STAYS_UP
		       ? hold_ms
		       : 0;
}

static bool routing_is_stopped(const struct builder *b, const char *deployment, const char *service)
{
	const struct backends_service *found =
		backends_get(b->tables->backends, deployment, service);

	return !found->is_wanted && !found->n_serving &&
	       routing_sleep_state(b->view, deployment, service) == ROUTE_STAYS_UP;
}

/* The end of the pause for a planned switch in @deployment, in monotonic time; 0: none.  It takes
 * at most half of @hold_ms, so no request is refused for having waited. */
static int64_t routing_pause_end_ms(struct builder *b, const char *deployment, uint32_t hold_ms)
{
	const char *prefix =
		jaco_keys_operation(&b->arena, jaco_arena_printf(&b->arena, "%s/", deployment));
	int64_t most_ms = JACO_MIN(hold_ms / 2, (uint32_t)ROUTE_PAUSE_MS), left_ms = 0;

	JACO_VIEW_FOREACH_RECORD(b->view, prefix, wire_operation,
				 operation) { /* tables_trim() has dropped all others */
		int64_t age_ms = jaco_time_wall_ms() - (int64_t)operation->started;

		if (age_ms > -most_ms) /* else a clock is wrong */
			left_ms = JACO_MAX(left_ms, most_ms - JACO_MAX(age_ms, 0));
	}
	return left_ms ? jaco_time_now_ms() + left_ms : 0;
}

static uint32_t routing_add_endpoint(struct builder *b, const struct backend *one, uint16_t port)
{
	uint32_t at = route_table_endpoint(b->table, &one->ip, port, one->id);
	struct route_endpoint *endpoint = &b->table->endpoints[at];

	endpoint->ip4 = one->ip4;
	endpoint->ip6 = one->ip6;
	endpoint->sees_clients = one->sees_clients;
	endpoint->sees_substitutes = one->sees_substitutes;
	endpoint->is_near = strcmp(one->host, b->host) == 0;
	endpoint->host_service = one->host_service;
	endpoint->is_healthy = one->is_healthy;
	endpoint->generation = one->generation;
	endpoint->revision = one->revision;
	if (!endpoint->service)
		endpoint->service =
			jaco_arena_printf(&b->table->arena, "%s/%s", one->deployment, one->service);
	return at;
}

static const uint32_t *routing_targets(struct builder *b, const char *deployment,
				       const char *service, uint16_t port, bool local_only,
				       uint32_t *out_n)
{
	const struct backends_service *found =
		backends_get(b->tables->backends, deployment, service);
	uint32_t *to = jaco_arena_alloc_n(&b->arena, found->n_serving + 1, sizeof(*to));

	*out_n = 0;
	for (size_t i = 0; i < found->n_serving; i++)
		if (!local_only || strcmp(found->serving[i].host, b->host) == 0)
			to[(*out_n)++] = routing_add_endpoint(b, &found->serving[i], port);
	return to;
}

/* The replicas of @service, each with the port that @r has for it. */
static void routing_set_targets(struct builder *b, const struct wire_route *r, const char *service,
				struct route *route)
{
	const struct backends_service *found =
		backends_get(b->tables->backends, r->deployment, service);
	uint32_t *to = jaco_arena_alloc_n(&b->arena, found->n_serving + 1, sizeof(*to));

	for (size_t i = 0; i < found->n_serving; i++) {
		const struct backend *one = &found->serving[i];
		uint32_t port = jaco_targets_get_port(r, service, one->revision, one->is_healthy);

		to[i] = routing_add_endpoint(b, one, (uint16_t)port);
	}
	route->targets = to;
	route->n_targets = (uint32_t)found->n_serving;
}

static void routing_add_tried(struct builder *b, const struct wire_route *r)
{
	const struct backends_service *found =
		backends_get(b->tables->backends, r->deployment, r->service);

	for (size_t i = 0; r->pending && i < found->n_serving; i++) {
		const struct backend *one = &found->serving[i];
		uint32_t at;

		if (!one->is_healthy || strcmp(one->host, b->host) != 0 ||
		    !jaco_targets_is_tried(r, one->revision))
			continue;
		at = routing_add_endpoint(b, one, (uint16_t)r->port);
		b->table->endpoints[at].is_tried = true;
	}
}

/* Record that part of a route is skipped; the rest of the route still serves. */
static void routing_reject_part(struct builder *b, const struct wire_route *r)
{
	b->n_rejected++;
	(void)jaco_err_wrap(b->err, "route %s%s", r->domain, r->path);
}

static bool routing_is_valid_header(const char *name, const char *value, struct jaco_err *err)
{
	if (!grammar_is_token(name, strlen(name)) || !grammar_is_value(value, strlen(value)))
		(void)jaco_err_set(err, JACO_VALIDATION_FAILED, "a header is malformed");
	else if (jaco_ingress_is_framing(name))
		(void)jaco_err_set(err, JACO_VALIDATION_FAILED,
				   "header %s is set by the proxy only", name);
	else
		return true;
	return false;
}

static void routing_copy_header_ops(struct builder *b, const struct wire_route *r,
				    const struct wire_dict *set, const struct wire_strs *removed,
				    struct route_header_ops *out)
{
	struct route_header *list =
		jaco_arena_alloc_n(&b->arena, set->n + removed->n + 1, sizeof(*list));
	size_t n = 0;

	out->set = list;
	for (size_t i = 0; i < set->n; i++)
		if (routing_is_valid_header(set->v[i].key, set->v[i].value, b->err))
			list[n++] = (struct route_header){.name = set->v[i].key,
							  .value = set->v[i].value};
		else
			routing_reject_part(b, r);
	out->n_set = (uint16_t)n;
	out->remove = list + n;
	for (size_t i = 0; i < removed->n; i++)
		list[n++] = (struct route_header){.name = removed->v[i]};
	out->n_remove = (uint16_t)removed->n;
}

/* A user with an unsupported hash cannot log in; the route still requires a password. */
static void routing_copy_users(struct builder *b, const struct wire_route *r, struct route *out)
{
	struct route_user *users =
		jaco_arena_alloc_n(&b->arena, r->basic_auth.n + 1, sizeof(*users));

	for (size_t i = 0; i < r->basic_auth.n; i++) {
		const struct wire_basic_user *user = &r->basic_auth.v[i];
		bool is_taken = jaco_ingress_check_hash(user->password_hash, b->err) == 0;

		users[i] = (struct route_user){user->user, is_taken ? user->password_hash : NULL};
		if (!is_taken) {
			(void)jaco_err_wrap(b->err, "basic_auth: user %s", user->user);
			routing_reject_part(b, r);
		}
	}
	out->users = users;
	out->n_users = (uint16_t)r->basic_auth.n;
}

static int routing_copy_rules(struct builder *b, const struct wire_route *r, struct route *out,
			      struct jaco_err *err)
{
	struct jaco_netmatch *allow = jaco_arena_alloc_n(&b->arena, r->allow.n + 1, sizeof(*allow));

	if (!r->forward_auth) /* then its user only marks the route as closed */
		routing_copy_users(b, r, out);
	for (size_t i = 0; i < r->allow.n; i++)
		if (jaco_netmatch_parse(r->allow.v[i], &allow[i], err) < 0)
			return -(int)err->code;
	out->allow = allow;
	out->n_allow = (uint16_t)r->allow.n;
	for (size_t i = 0; i < r->cors.n; i++)
		if (!jaco_ingress_is_origin(r->cors.v[i]))
			return jaco_err_set(err, JACO_VALIDATION_FAILED, "cors: not an origin");
	out->cors = r->cors.v;
	out->n_cors = (uint16_t)r->cors.n;
	routing_copy_header_ops(b, r, &r->request_set, &r->request_remove, &out->request);
	routing_copy_header_ops(b, r, &r->response_set, &r->response_remove, &out->response);
	return r->balance ? config_balance(r->balance, &b->arena, out, err) : 0;
}

static enum route_tls routing_tls_mode(const struct wire_route *r)
{
	return r->tls == JACO_TLS_OFF    ? ROUTE_TLS_OFF
	       : r->tls == JACO_TLS_CERT ? ROUTE_TLS_CERT
					 : ROUTE_TLS_AUTO;
}

static struct route_health routing_health_check(const struct wire_route *r)
{
	struct route_health health = {
		.path = r->health_path,
		.interval_ms =
			r->health_interval_ms ? r->health_interval_ms : ROUTE_HEALTH_INTERVAL_MS,
		.timeout_ms = r->health_timeout_ms ? r->health_timeout_ms : ROUTE_HEALTH_TIMEOUT_MS,
	};

	if (r->health_path && !route_health_path(r->health_path))
		health.path = NULL;
	if (!route_health_expect(&health, r->health_expect)) /* validated by `jaco apply` */
		(void)route_health_expect(&health, NULL);
	return health;
}

/* A service's listed replicas are either all healthy or all unhealthy. */
static bool routing_has_healthy(const struct tables *tables, const char *deployment,
				const char *service)
{
	const struct backends_service *found = backends_get(tables->backends, deployment, service);

	return found->n_serving > 0 && found->serving[0].is_healthy;
}

static bool routing_is_compared(const struct tables *tables, const char *deployment,
				const char *service)
{
	const struct backends_service *found = backends_get(tables->backends, deployment, service);

	for (size_t i = 1; i < found->n_serving; i++)
		if (strcmp(found->serving[i - 1].id, found->serving[i].id) == 0)
			return true;
	return false;
}

/* If only one group, main or canary, has a healthy replica, that group gets all clients. */
static void routing_add_canaries(struct builder *b, const struct wire_route *r, struct route *route)
{
	const uint32_t *canaries;
	uint32_t n, *all;
	bool is_main_healthy;

	if (!r->canary_service)
		return;
	is_main_healthy = route->has_healthy;
	if (is_main_healthy != routing_has_healthy(b->tables, r->deployment, r->canary_service)) {
		if (is_main_healthy)
			return;
		route->n_targets = 0;
	}
	canaries = routing_targets(b, r->deployment, r->canary_service, (uint16_t)r->canary_port,
				   false, &n);
	all = jaco_arena_alloc_n(&b->arena, route->n_targets + n + 1, sizeof(*all));
	memcpy(all, route->targets, route->n_targets * sizeof(*all));
	memcpy(all + route->n_targets, canaries, n * sizeof(*all));
	route->targets = all;
	route->n_targets += n;
	route->n_canaries = n;
	route->canary_weight = r->canary_weight;
}

/* Does the container port that @r targets expect a PROXY header? */
static bool routing_expects_proxy(const struct tables *tables, const struct wire_route *r)
{
	const struct wire_tcproute *http = tables->default_http;

	if (http && http->proxy_protocol && http->target_port == r->port &&
	    strcmp(http->deployment, r->deployment) == 0 && strcmp(http->service, r->service) == 0)
		return true;
	for (size_t i = 0; i < tables->n_ports; i++) {
		const struct tables_port *p = &tables->ports[i];

		if (p->send_proxy && p->protocol != TABLES_UDP && r->port >= p->target_port &&
		    r->port - p->target_port <= p->more &&
		    strcmp(p->deployment, r->deployment) == 0 &&
		    strcmp(p->service, r->service) == 0)
			return true;
	}
	return false;
}

static void routing_target_dashboard(struct builder *b, struct route *route)
{
	static const struct jaco_netmatch_ip none;
	uint32_t *to = jaco_arena_alloc(&b->arena, sizeof(*to));

	*to = route_table_endpoint(b->table, &none, ROUTE_PORT_UNIX, b->tables->dashboard);
	route->service = JACO_RECORDS_DASHBOARD;
	route->targets = to;
	route->n_targets = 1;
	route->has_healthy = true;
	route->response_ms = route->idle_ms = ROUTE_STREAM_MS; /* logs and shells may be silent */
}

static void routing_add_ask(struct builder *b, const struct wire_route *r, struct route *route)
{
	struct wire_route asked = {
		.deployment = r->deployment, .service = r->ask_service, .port = r->ask_port};
	bool is_same = r->port == r->ask_port && strcmp(r->service, r->ask_service) == 0;

	route->ask_path = r->ask_path;
	route->ask_service = jaco_arena_printf(&b->arena, "%s/%s", r->deployment, r->ask_service);
	route->ask_targets = routing_targets(b, r->deployment, r->ask_service,
					     (uint16_t)r->ask_port, false, &route->n_ask_targets);
	route->ask_h2c = r->h2c && is_same;
	route->ask_https = r->https && is_same;
	route->ask_send_proxy = routing_expects_proxy(b->tables, &asked);
}

/* Set the fields of @route that describe the service and port of @r. */
static void routing_set_service(struct builder *b, const struct wire_route *r, uint32_t hold_ms,
				struct route *route)
{
	const char *service = backends_choose_service(b->tables->backends, r);

	route->service = jaco_arena_printf(&b->arena, "%s/%s", r->deployment, service);
	route->port = (uint16_t)r->port;
	routing_set_targets(b, r, service, route);
	routing_add_tried(b, r);
	route->has_healthy = routing_has_healthy(b->tables, r->deployment, service);
	route->is_stopped = routing_is_stopped(b, r->deployment, service);
	route->is_compared = routing_is_compared(b->tables, r->deployment, service);
	route->sleep = routing_sleep_state(b->view, r->deployment, service);
	route->hold_ms = routing_hold_ms(b, r->deployment, service, hold_ms);
	route->paused_until_ms = routing_pause_end_ms(b, r->deployment, route->hold_ms);
	route->send_proxy = routing_expects_proxy(b->tables, r);
}

static const struct route_header *
routing_header_names(struct builder *b, const struct wire_strs *names, uint16_t *out_n)
{
	struct route_header *list = jaco_arena_alloc_n(&b->arena, names->n + 1, sizeof(*list));

	*out_n = 0;
	for (size_t i = 0; i < names->n; i++)
		if (jaco_ingress_may_copy(names->v[i]))
			list[(*out_n)++].name = names->v[i];
	return list;
}

/* What is malformed exempts nobody. */
static void routing_add_exempt(struct builder *b, const struct wire_strs *list,
			       struct route_auth *auth)
{
	struct jaco_netmatch *exempt = jaco_arena_alloc_n(&b->arena, list->n + 1, sizeof(*exempt));

	auth->exempt = exempt;
	for (size_t i = 0; i < list->n; i++)
		if (jaco_netmatch_parse(list->v[i], &exempt[auth->n_exempt], NULL) >= 0)
			auth->n_exempt++;
}

/* A malformed login leaves the route without one that could answer.  Dropping the route instead
 * would give its requests to one with a shorter path. */
static void routing_add_auth(struct builder *b, const struct wire_route *r, uint32_t hold_ms,
			     struct route *route)
{
	const struct wire_route_auth *stored = r->forward_auth;
	struct route_auth *auth = jaco_arena_alloc(&b->arena, sizeof(*auth));
	struct wire_route target;

	route->auth = auth;
	auth->identity = routing_header_names(b, &r->identity_headers, &auth->n_identity);
	if (!stored)
		return;
	target = (struct wire_route){
		.deployment = stored->deployment, .service = stored->service, .port = stored->port};
	auth->host = jaco_arena_printf(&b->arena, "%s:%u", stored->service, stored->port);
	auth->path = stored->path;
	if (stored->sign_in && jaco_ingress_is_sign_in(stored->sign_in))
		auth->sign_in = stored->sign_in;
	routing_add_exempt(b, &stored->exempt, auth);
	auth->copied = routing_header_names(b, &stored->headers, &auth->n_copied);
	auth->login = jaco_arena_alloc(&b->arena, sizeof(*auth->login));
	auth->login->https = stored->https;
	routing_set_service(b, &target, hold_ms, auth->login);
	if (route_health_path(auth->path) && grammar_is_value(auth->host, strlen(auth->host)))
		return;
	auth->login->n_targets = auth->login->hold_ms = 0;
	(void)jaco_err_set(b->err, JACO_VALIDATION_FAILED, "forward_auth is malformed");
	routing_reject_part(b, r);
}

/* The record of @way, with the path and the rules that it has. */
static const struct wire_route *routing_merge_rules(struct builder *b, const struct jaco_way *way)
{
	static const struct wire_route none;
	const struct wire_route *login = way->rules[JACO_WAY_LOGIN] ?: &none;
	struct wire_route *r = jaco_arena_memdup(&b->arena, way->route, sizeof(*r));

	r->path = way->path;
	r->allow = (way->rules[JACO_WAY_ALLOW] ?: &none)->allow;
	r->rate = (way->rules[JACO_WAY_RATE] ?: &none)->rate;
	r->basic_auth = login->basic_auth;
	r->forward_auth = login->forward_auth;
	return r;
}

static struct route_user routing_read_password(const struct wire_route *own)
{
	const struct wire_basic_user *user = own->basic_auth.v;

	return own->password && own->basic_auth.n > 0 &&
			       jaco_ingress_check_hash(user->password_hash, &JACO_ERR_INIT) == 0
		       ? (struct route_user){user->user, user->password_hash}
		       : (struct route_user){};
}

/* @base: as in struct route. */
static int routing_add_route(struct builder *b, const struct jaco_way *way,
			     const struct route *base, struct jaco_err *err)
{
	const struct wire_route *r = routing_merge_rules(b, way), *own = way->route;
	const struct wire_route *limited = way->rules[JACO_WAY_RATE];
	uint32_t hold_ms = JACO_HAS(r, route, hold_ms) ? r->hold_ms : ROUTE_HOLD_MS;
	struct route route = {
		.domain = r->domain,
		.path = r->path,
		.base = base,
		.password = routing_read_password(own),
		.rate_name =
			limited ? jaco_ways_name(limited->domain, limited->path, &b->arena) : NULL,
		.deployment = r->deployment,
		.port = (uint16_t)r->port,
		.strip_path = r->strip_path,
		.h2c = r->h2c,
		.https = r->https && !r->h2c,
		.is_passive = r->passive,
		.compress = r->compress,
		.tls = routing_tls_mode(r),
		.health = routing_health_check(r),
		.redirect_to = r->redirect_to,
		.redirect_code = (uint16_t)(r->redirect_code ? r->redirect_code : 308),
		.max_body = r->max_body,
		.connect_ms = r->connect_ms ? r->connect_ms : ROUTE_CONNECT_MS,
		.response_ms = r->response_ms,
		.idle_ms = r->idle_ms,
		.sticky_cookie = r->sticky_cookie,
		.sticky_ttl_s = r->sticky_ttl_s ? r->sticky_ttl_s : ROUTE_STICKY_TTL_S,
		.sticky_same_site = jaco_str_eq(r->sticky_same_site, "None")     ? "None"
				    : jaco_str_eq(r->sticky_same_site, "Strict") ? "Strict"
										 : NULL,
		.sticky_secure = r->sticky_secure,
		.is_probed = r->probed,
		.maintenance = !r->maintenance       ? NULL
			       : r->maintenance_text ? r->maintenance_text
						     : "",
		.pages = b->tables->pages ? pages_find(b->tables->pages, r->deployment) : NULL,
	};

	if (jaco_str_eq(r->deployment, JACO_RECORDS_DASHBOARD))
		routing_target_dashboard(b, &route);
	if (r->service && !r->redirect_to) {
		routing_set_service(b, r, hold_ms, &route);
		route.is_reported = true;
		if (r->ask_service && b->tables->has_ask)
			routing_add_ask(b, r, &route);
		routing_add_canaries(b, r, &route);
	}
	if (r->forward_auth || r->identity_headers.n)
		routing_add_auth(b, r, hold_ms, &route);
	(void)route_rate(&route.rate, r->rate); /* validated by `jaco apply` */
	if (routing_copy_rules(b, r, &route, err) < 0 || route_table_add(b->table, &route, err) < 0)
		return jaco_err_wrap(err, "route %s%s", r->domain, r->path);
	return 0;
}

/* The parts come last: where two spellings mean one path, a route that the user wrote wins. */
static void routing_add_routes(struct builder *b)
{
	const struct jaco_ways *ways = &b->tables->ways;
	const struct route **added = jaco_arena_alloc_n(&b->arena, ways->n + 1, sizeof(*added));
	const struct route *base = NULL;

	for (size_t i = 0; i < ways->n; i++) {
		if (ways->v[i].kind != JACO_WAY_ROUTE || jaco_ways_is_part(&ways->v[i]))
			continue;
		if (routing_add_route(b, &ways->v[i], NULL, b->err) < 0)
			b->n_rejected++;
		else
			added[i] = b->table->routes[b->table->n_routes - 1];
	}
	for (size_t i = 0; i < ways->n; i++)
		if (!jaco_ways_is_part(&ways->v[i]))
			base = added[i];
		else if (base && routing_add_route(b, &ways->v[i], base, b->err) < 0)
			b->n_rejected++;
}

/* Uses the timeouts of a published port, since there is no route in which to configure others. */
static void routing_add_default(struct builder *b, const struct wire_tcproute *r)
{
	struct route route = {
		.domain = "*",
		.port = (uint16_t)r->target_port,
		.send_proxy = r->proxy_protocol,
		.is_reported = true,
		.connect_ms = ROUTE_CONNECT_MS,
		.sleep = routing_sleep_state(b->view, r->deployment, r->service),
		.hold_ms = routing_hold_ms(b, r->deployment, r->service, ROUTE_HOLD_MS),
		.response_ms = ROUTE_L4_IDLE_MS,
		.idle_ms = ROUTE_L4_IDLE_MS,
		.service = jaco_arena_printf(&b->arena, "%s/%s", r->deployment, r->service),
		.has_healthy = routing_has_healthy(b->tables, r->deployment, r->service),
		.is_stopped = routing_is_stopped(b, r->deployment, r->service),
		.is_compared = routing_is_compared(b->tables, r->deployment, r->service),
	};

	route.targets = routing_targets(b, r->deployment, r->service, route.port, r->host_mode,
					&route.n_targets);
	(void)route_table_add(b->table, &route, NULL); /* an existing "*" route takes precedence */
}

static void routing_add_ports(struct builder *b, routing_id_fn *id)
{
	for (size_t i = 0; i < b->tables->n_ports; i++) {
		const struct tables_port *p = &b->tables->ports[i];
		struct route_l4 l4 = {
			.id = id(p->protocol, p->address),
			.port = p->target_port,
			.connect_ms = ROUTE_CONNECT_MS,
			.idle_ms = ROUTE_L4_IDLE_MS,
			.has_healthy = routing_has_healthy(b->tables, p->deployment, p->service),
			.is_stopped = routing_is_stopped(b, p->deployment, p->service),
			.is_range = p->more > 0,
			.reported_port = p->protocol == TABLES_UDP ? 0 : p->port,
			.send_proxy = p->send_proxy};

		if (!l4.is_range) /* a replica need not listen on every port of a range */
			l4.hold_ms =
				routing_hold_ms(b, p->deployment, p->service, ROUTE_HOLD_MS);
		l4.sleep = routing_sleep_state(b->view, p->deployment, p->service);
		l4.service = jaco_arena_printf(&b->arena, "%s/%s", p->deployment, p->service);
		l4.targets = routing_targets(b, p->deployment, p->service, p->target_port,
					     p->local_only, &l4.n_targets);
		route_table_add_l4(b->table, &l4);
	}
}

static void routing_copy_networks(struct route_table *table, const struct tables *tables)
{
	struct route_subnet *subnets =
		jaco_arena_alloc_n(&table->arena, tables->n_subnets + 1, sizeof(*subnets));

	table->inside = jaco_arena_memdup(&table->arena, tables->inside,
					  tables->n_inside * sizeof(*tables->inside));
	table->n_inside = (uint32_t)tables->n_inside;
	table->pools = table->inside + tables->first_pool;
	table->n_pools = (uint32_t)(tables->n_inside - tables->first_pool);
	for (size_t i = 0; i < tables->n_subnets; i++) {
		subnets[i] = tables->subnets[i];
		subnets[i].deployment = jaco_arena_strdup(&table->arena, subnets[i].deployment);
	}
	table->subnets = subnets;
	table->n_subnets = (uint32_t)tables->n_subnets;
}

/* Strangers lack the id of the cluster, so they cannot choose whose substitute they share. */
static void routing_set_substitutes(struct builder *b)
{
	const struct wire_cluster_meta *meta = jaco_keys_find_cluster_meta(b->view, "");
	const struct wire_node *node = jaco_keys_find_node(b->view, b->host);

	if (!meta || !node || !node->raft_id)
		return;
	b->table->substitutes = jaco_meshaddr_substitutes(node->raft_id);
	b->table->substitute_seed = jaco_hash_text(JACO_HASH_START, meta->id);
}

struct route_table *routing_build(const struct jaco_view *view, const struct tables *tables,
				  const char *host, const struct jaco_netmatch *trusted,
				  size_t n_trusted, uint64_t generation, routing_id_fn *id,
				  size_t *out_rejected, struct jaco_err *err)
{
	struct builder b = {.view = view,
			    .tables = tables,
			    .host = host,
			    .arena = JACO_ARENA_INIT,
			    .table = route_table_new(generation),
			    .err = err};
	const struct jaco_view_entry *entry;

	routing_add_routes(&b);
	JACO_VIEW_FOREACH(view, TABLES_CHALLENGES, entry)
		route_table_challenge(b.table, entry->key + sizeof(TABLES_CHALLENGES) - 1,
				      ((const struct wire_acme_challenge *)entry->msg)->answer);
	if (tables->default_http)
		routing_add_default(&b, tables->default_http);
	routing_add_ports(&b, id);
	routing_copy_networks(b.table, tables);
	routing_set_substitutes(&b);
	route_table_trust(b.table, trusted, n_trusted);
	route_table_seal(b.table);
	jaco_arena_fini(&b.arena);
	*out_rejected = b.n_rejected;
	return b.table;
}
