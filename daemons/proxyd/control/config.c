/* SPDX-License-Identifier: Apache-2.0
 *
 * config.c - see config.h. */
#include "daemons/proxyd/control/config.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/ingress.h"
#include "libjaco/wire/print.h"
#include "libjaco/wire/wire.h"

#include "libjaco/wire/pass_types.h"
#include "daemons/proxyd/control/config.def"
#include "libjaco/wire/pass_end.h"

#include "libjaco/wire/pass_numbers.h"
#include "daemons/proxyd/control/config.def"
#include "libjaco/wire/pass_end.h"

#include "libjaco/wire/pass_tables.h"
#include "daemons/proxyd/control/config.def"
#include "libjaco/wire/pass_end.h"

struct reader {
	struct config *config;
	json_t *services;
	config_id_fn *id;
	struct jaco_err *err;
};

static int config_invalid(struct reader *r, const char *key, const char *what)
{
	return jaco_err_set(r->err, JACO_VALIDATION_FAILED, "%s %s", key, what);
}

/* Leaves @out_ms unchanged if @text is NULL. */
static int config_read_duration(struct reader *r, const char *key, const char *text,
				int64_t *out_ms)
{
	return !text || (jaco_duration_parse(text, out_ms) && *out_ms > 0 && *out_ms <= INT32_MAX)
		       ? 0
		       : config_invalid(r, key, "must be a duration such as \"30s\"");
}

/* An omitted port is valid. */
static int config_check_port(struct reader *r, bool is_written, uint32_t port)
{
	return !is_written || (port > 0 && port <= UINT16_MAX)
		       ? 0
		       : config_invalid(r, "port", "must be 1 to 65535");
}

/* --- services --- */

static bool config_is_eligible(const struct wire_file_replica *replica)
{
	return (!replica->state || strcmp(replica->state, "running") == 0) &&
	       (!JACO_HAS(replica, file_replica, healthy) || replica->healthy);
}

static int config_read_service(struct reader *r, const char *name, json_t *json,
			       struct wire_file_service *out)
{
	struct jaco_netmatch_ip ip;

	if (jaco_json_to_msg(&wire_file_service_desc, json, &r->config->arena, out, r->err) < 0)
		return jaco_err_wrap(r->err, "services.%s", name);
	for (size_t i = 0; i < out->replicas.n; i++) {
		const struct wire_file_replica *replica = &out->replicas.v[i];

		if (!jaco_netmatch_ip_parse(replica->address, &ip))
			(void)config_invalid(r, "address", "must be an IP address");
		else if (config_check_port(r, JACO_HAS(replica, file_replica, port),
					   replica->port) == 0)
			continue;
		return jaco_err_wrap(r->err, "services.%s.replicas[%zu]", name, i);
	}
	return 0;
}

static int config_check_services(struct reader *r)
{
	struct wire_file_service service;
	const char *name;
	json_t *value;

	if (r->services && !json_is_object(r->services))
		return config_invalid(r, "services", "must be an object");
	json_object_foreach(r->services, name, value)
		if (config_read_service(r, name, value, &service) < 0)
			return -(int)r->err->code;
	return 0;
}

/* The endpoints of a service's eligible replicas; a replica's own port overrides @port. */
static int config_targets(struct reader *r, const char *name, uint32_t port, const uint32_t **out,
			  uint32_t *out_n)
{
	json_t *json = json_object_get(r->services, name);
	struct wire_file_service service;
	uint32_t *to;

	*out_n = 0;
	if (!json)
		return config_invalid(r, "service", "is not a known service");
	if (config_read_service(r, name, json, &service) < 0)
		return -(int)r->err->code;
	to = jaco_arena_alloc_n(&r->config->arena, service.replicas.n + 1, sizeof(*to));
	for (size_t i = 0; i < service.replicas.n; i++) {
		const struct wire_file_replica *replica = &service.replicas.v[i];
		struct jaco_netmatch_ip ip;

		if (!replica->port && !port)
			return config_invalid(r, "port",
					      "is required, because a replica has no port");
		if (!config_is_eligible(replica))
			continue;
		(void)jaco_netmatch_ip_parse(replica->address, &ip);
		to[(*out_n)++] = route_table_endpoint(
			r->config->table, &ip, (uint16_t)(replica->port ? replica->port : port),
			replica->id ? replica->id : replica->address);
	}
	*out = to;
	return 0;
}

/* --- routes --- */

static int config_read_header_ops(struct reader *r, const struct wire_file_edit *edit,
				  struct route_header_ops *ops)
{
	struct route_header *list;

	if (!edit)
		return 0;
	list = jaco_arena_alloc_n(&r->config->arena, edit->set.n + edit->remove.n + 1,
				  sizeof(*list));
	ops->set = list;
	ops->remove = list + edit->set.n;
	for (size_t i = 0; i < edit->set.n; i++) {
		const char *name = edit->set.v[i].key, *value = edit->set.v[i].value;

		if (!grammar_is_token(name, strlen(name)) ||
		    !grammar_is_value(value, strlen(value)))
			return config_invalid(r, "headers", "have a malformed name or value");
		if (jaco_ingress_is_framing(name))
			return jaco_err_set(r->err, JACO_VALIDATION_FAILED,
					    "headers: %s is set by the proxy only", name);
		list[ops->n_set++] = (struct route_header){.name = name, .value = value};
	}
	for (size_t i = 0; i < edit->remove.n; i++) {
		const char *name = edit->remove.v[i];

		if (!grammar_is_token(name, strlen(name)))
			return config_invalid(r, "headers", "have a malformed name");
		list[edit->set.n + ops->n_remove++] = (struct route_header){.name = name};
	}
	return 0;
}

static int config_read_networks(struct reader *r, const struct wire_strs *list, const char *key,
				struct jaco_netmatch **out)
{
	*out = jaco_arena_alloc_n(&r->config->arena, list->n + 1, sizeof(**out));
	for (size_t i = 0; i < list->n; i++)
		if (jaco_netmatch_parse(list->v[i], &(*out)[i], r->err) < 0)
			return config_invalid(r, key, "must name networks such as \"10.0.0.0/8\"");
	return 0;
}

static int config_read_access(struct reader *r, const struct wire_file_route *file,
			      struct route *route)
{
	struct route_user *users =
		jaco_arena_alloc_n(&r->config->arena, file->basic_auth.n + 1, sizeof(*users));
	struct jaco_netmatch *allow;

	for (size_t i = 0; i < file->basic_auth.n; i++) {
		const struct wire_file_user *user = &file->basic_auth.v[i];

		if (strchr(user->user, ':'))
			return config_invalid(r, "basic_auth", "has a name with \":\"");
		if (jaco_ingress_check_hash(user->password_hash, r->err) < 0)
			return jaco_err_wrap(r->err, "basic_auth: user %s", user->user);
		users[i] = (struct route_user){user->user, user->password_hash};
	}
	for (size_t i = 0; i < file->cors.n; i++)
		if (!jaco_ingress_is_origin(file->cors.v[i]))
			return config_invalid(r, "cors",
					      "must name origins such as \"https://a.example\"");
	if (config_read_networks(r, &file->allow, "allow", &allow) < 0)
		return -(int)r->err->code;
	route->users = users;
	route->n_users = (uint16_t)file->basic_auth.n;
	route->cors = file->cors.v;
	route->n_cors = (uint16_t)file->cors.n;
	route->allow = allow;
	route->n_allow = (uint16_t)file->allow.n;
	return 0;
}

int config_balance(const char *text, struct jaco_arena *arena, struct route *route,
		   struct jaco_err *err)
{
	static const struct {
		const char *name;
		enum balance_kind kind;
	} kinds[] = {{"two", BALANCE_TWO}, {"least", BALANCE_LEAST}, {"round", BALANCE_ROUND},
		     {"random", BALANCE_RANDOM}};
	size_t n = strlen(text);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(kinds); i++)
		if (strcmp(text, kinds[i].name) == 0) {
			route->balance = kinds[i].kind;
			return 0;
		}
	if (n < 7 || strncmp(text, "hash(", 5) != 0 || text[n - 1] != ')' ||
	    !grammar_is_token(text + 5, n - 6))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "balance \"%s\" is not one of two, least, round, random, "
				    "hash(ip), hash(<header>)",
				    text);
	route->balance = BALANCE_HASH;
	if (strcmp(text, "hash(ip)") != 0)
		route->hash_header = jaco_arena_strndup(arena, text + 5, n - 6);
	return 0;
}

static int config_read_timeouts(struct reader *r, const struct wire_file_patience *timeouts,
				struct route *route)
{
	int64_t connect = ROUTE_CONNECT_MS, response = 0, idle = 0, hold = 0;

	if (timeouts &&
	    (config_read_duration(r, "timeouts.hold", timeouts->hold, &hold) < 0 ||
	     config_read_duration(r, "timeouts.connect", timeouts->connect, &connect) < 0 ||
	     config_read_duration(r, "timeouts.response", timeouts->response, &response) < 0 ||
	     config_read_duration(r, "timeouts.idle", timeouts->idle, &idle) < 0))
		return -(int)r->err->code;
	route->connect_ms = (uint32_t)connect;
	route->hold_ms = (uint32_t)hold;
	route->response_ms = (uint32_t)response;
	route->idle_ms = (uint32_t)idle;
	return 0;
}

static int config_read_health(struct reader *r, const struct wire_file_health *health,
			      struct route *route)
{
	int64_t interval = ROUTE_HEALTH_INTERVAL_MS, timeout = ROUTE_HEALTH_TIMEOUT_MS;

	if (!health)
		return 0;
	if (config_read_duration(r, "health.interval", health->interval, &interval) < 0 ||
	    config_read_duration(r, "health.timeout", health->timeout, &timeout) < 0)
		return -(int)r->err->code;
	if (!route_health_path(health->path))
		return config_invalid(r, "health.path", "must be an absolute path");
	if (!route_health_expect(&route->health, health->expect))
		return config_invalid(r, "health.expect", "must be statuses such as \"200-399\"");
	route->health.path = health->path;
	route->health.interval_ms = (uint32_t)interval;
	route->health.timeout_ms = (uint32_t)timeout;
	return 0;
}

static int config_read_redirect(struct reader *r, const struct wire_file_redirect *redirect,
				struct route *route)
{
	uint32_t code = redirect && JACO_HAS(redirect, file_redirect, code) ? redirect->code : 308;

	route->redirect_code = (uint16_t)code;
	if (!redirect)
		return 0;
	if (!grammar_is_value(redirect->to, strlen(redirect->to)))
		return config_invalid(r, "redirect.to", "must be a URL");
	if (code < 301 || code > 308 || (code > 303 && code < 307))
		return config_invalid(r, "redirect.code", "must be 301, 302, 303, 307 or 308");
	route->redirect_to = redirect->to;
	return 0;
}

static int config_read_sticky(struct reader *r, const struct wire_file_sticky *sticky,
			      struct route *route)
{
	int64_t ttl = ROUTE_STICKY_TTL_S * 1000;

	if (!sticky)
		return 0;
	if (config_read_duration(r, "sticky.ttl", sticky->ttl, &ttl) < 0)
		return -(int)r->err->code;
	if (strlen(sticky->cookie) > 64 ||
	    !grammar_is_token(sticky->cookie, strlen(sticky->cookie)))
		return config_invalid(r, "sticky.cookie", "must be a cookie name");
	route->sticky_cookie = sticky->cookie;
	route->sticky_ttl_s = (uint32_t)(ttl / 1000);
	return 0;
}

static int config_read_auth(struct reader *r, const struct wire_file_auth *file,
			    struct route *route)
{
	struct jaco_arena *arena = &r->config->arena;
	struct route_header *copied;
	struct jaco_netmatch *exempt;
	struct route_auth *auth;
	struct route *login;

	if (!file)
		return 0;
	if (!route_health_path(file->path))
		return config_invalid(r, "forward_auth.path", "must be an absolute path");
	if (file->sign_in && !jaco_ingress_is_sign_in(file->sign_in))
		return config_invalid(r, "forward_auth.sign_in", "must be a path or a URL");
	if (config_read_networks(r, &file->exempt, "forward_auth.exempt", &exempt) < 0)
		return jaco_err_pass(r->err);
	copied = jaco_arena_alloc_n(arena, file->headers.n + 1, sizeof(*copied));
	for (size_t i = 0; i < file->headers.n; i++) {
		copied[i].name = file->headers.v[i];
		if (!grammar_is_token(copied[i].name, strlen(copied[i].name)) ||
		    !jaco_ingress_may_copy(copied[i].name))
			return config_invalid(r, "forward_auth.headers",
					      "must name headers that the proxy does not set");
	}
	login = jaco_arena_alloc(arena, sizeof(*login));
	*login = (struct route){.service = file->service,
				.port = (uint16_t)file->port,
				.https = file->https,
				.hold_ms = route->hold_ms};
	if (config_check_port(r, JACO_HAS(file, file_auth, port), file->port) < 0 ||
	    config_targets(r, file->service, file->port, &login->targets, &login->n_targets) < 0)
		return jaco_err_wrap(r->err, "forward_auth");
	login->has_healthy = login->n_targets > 0;
	route->auth = auth = jaco_arena_alloc(arena, sizeof(*auth));
	*auth = (struct route_auth){.login = login,
				    .host = "localhost",
				    .path = file->path,
				    .sign_in = file->sign_in,
				    .exempt = exempt,
				    .n_exempt = (uint16_t)file->exempt.n,
				    .copied = copied,
				    .n_copied = (uint16_t)file->headers.n};
	return 0;
}

static int config_read_route(struct reader *r, const struct wire_file_route *file)
{
	static const enum route_tls modes[] = {[JACO_TLS_AUTO] = ROUTE_TLS_AUTO,
					       [JACO_TLS_OFF] = ROUTE_TLS_OFF,
					       [JACO_TLS_CERT] = ROUTE_TLS_CERT};
	const struct wire_file_headers *headers = file->headers;
	struct route route = {.domain = file->domain,
			      .path = file->path,
			      .service = file->service,
			      .port = (uint16_t)file->port,
			      .tls = modes[file->tls],
			      .strip_path = file->strip_path,
			      .h2c = file->h2c,
			      .https = file->https,
			      .compress = file->compress,
			      .maintenance = file->maintenance};

	if (!file->service == !file->redirect)
		return config_invalid(r, "a route", "needs either service or redirect");
	if (file->h2c && file->https)
		return config_invalid(r, "a route", "has h2c or https, not both");
	if (file->max_body && !jaco_str_to_bytes(file->max_body, &route.max_body))
		return config_invalid(r, "max_body", "must be a size such as \"64m\"");
	if (!route_rate(&route.rate, file->rate))
		return config_invalid(r, "rate", "must be a rate such as \"20/s\"");
	if (config_check_port(r, JACO_HAS(file, file_route, port), file->port) < 0 ||
	    config_read_redirect(r, file->redirect, &route) < 0 ||
	    config_read_access(r, file, &route) < 0 ||
	    config_read_timeouts(r, file->timeouts, &route) < 0 ||
	    config_read_auth(r, file->forward_auth, &route) < 0 ||
	    config_read_sticky(r, file->sticky, &route) < 0 ||
	    config_read_health(r, file->health, &route) < 0 ||
	    (headers && (config_read_header_ops(r, headers->request, &route.request) < 0 ||
			 config_read_header_ops(r, headers->response, &route.response) < 0)) ||
	    (file->balance &&
	     config_balance(file->balance, &r->config->arena, &route, r->err) < 0) ||
	    (file->service &&
	     config_targets(r, file->service, file->port, &route.targets, &route.n_targets) < 0))
		return -(int)r->err->code;
	route.has_healthy = route.n_targets > 0;
	return route_table_add(r->config->table, &route, r->err);
}

/* --- listeners and top-level keys --- */

static int config_read_listener(struct reader *r, const struct wire_file_listener *file,
				struct config_listener *out)
{
	static const char *const kinds[] = {"http", "https", "tcp", "udp"};
	struct route_l4 l4 = {.service = file->service,
			      .port = (uint16_t)file->port,
			      .send_proxy = file->send_proxy};
	int64_t connect = ROUTE_CONNECT_MS, idle = ROUTE_L4_IDLE_MS, hold = 0;
	size_t k = 0;

	while (k < JACO_ARRAY_SIZE(kinds) && strcmp(kinds[k], file->kind) != 0)
		k++;
	if (k == JACO_ARRAY_SIZE(kinds))
		return config_invalid(r, "kind", "must be http, https, tcp or udp");
	*out = (struct config_listener){(enum config_kind)k, file->address};
	if (config_check_port(r, JACO_HAS(file, file_listener, port), file->port) < 0 ||
	    config_read_duration(r, "hold", file->hold, &hold) < 0 ||
	    config_read_duration(r, "connect", file->connect, &connect) < 0 ||
	    config_read_duration(r, "idle", file->idle, &idle) < 0)
		return -(int)r->err->code;
	if (out->kind == CONFIG_HTTP || out->kind == CONFIG_HTTPS)
		return 0;
	if (!l4.service)
		return config_invalid(r, "service", "is missing");
	l4.id = r->id(out->kind, out->address);
	l4.connect_ms = (uint32_t)connect;
	l4.hold_ms = (uint32_t)hold;
	l4.idle_ms = (uint32_t)idle;
	if (config_targets(r, l4.service, file->port, &l4.targets, &l4.n_targets) < 0)
		return -(int)r->err->code;
	l4.has_healthy = l4.n_targets > 0;
	route_table_add_l4(r->config->table, &l4);
	return 0;
}

static int config_read_limits(struct reader *r, const struct wire_file_limits *file)
{
	struct config_limits *l = &r->config->limits;

	*l = (struct config_limits){30000, 75000, 60000, 60000, 2000};
	if (file &&
	    (config_read_duration(r, "timeouts.head", file->head, &l->head_ms) < 0 ||
	     config_read_duration(r, "timeouts.keepalive", file->keepalive, &l->keepalive_ms) < 0 ||
	     config_read_duration(r, "timeouts.body", file->body, &l->body_ms) < 0 ||
	     config_read_duration(r, "timeouts.upstream_idle", file->upstream_idle,
				  &l->upstream_idle_ms) < 0 ||
	     config_read_duration(r, "timeouts.linger", file->linger, &l->linger_ms) < 0))
		return -(int)r->err->code;
	return 0;
}

static int config_read_lists(struct reader *r, const struct wire_file *file)
{
	struct config *c = r->config;

	c->n_listeners = file->listeners.n;
	c->listeners = jaco_arena_alloc_n(&c->arena, c->n_listeners + 1, sizeof(*c->listeners));
	c->n_certificates = file->certificates.n;
	c->certificates =
		jaco_arena_alloc_n(&c->arena, c->n_certificates + 1, sizeof(*c->certificates));
	for (size_t i = 0; i < file->listeners.n; i++)
		if (config_read_listener(r, &file->listeners.v[i], &c->listeners[i]) < 0)
			return jaco_err_wrap(r->err, "listeners[%zu]", i);
	for (size_t i = 0; i < file->routes.n; i++)
		if (config_read_route(r, &file->routes.v[i]) < 0)
			return jaco_err_wrap(r->err, "routes[%zu]", i);
	for (size_t i = 0; i < file->certificates.n; i++)
		c->certificates[i] = (struct config_certificate){file->certificates.v[i].cert,
								 file->certificates.v[i].key};
	return 0;
}

/* Convert values that may be numbers or booleans to text. */
static void config_normalise(json_t *routes)
{
	json_t *route, *value;
	size_t i;

	json_array_foreach(routes, i, route)
	{
		value = json_object_get(route, "max_body");
		if (json_is_integer(value))
			json_object_set_new(
				route, "max_body",
				json_sprintf("%lld", (long long)json_integer_value(value)));
		value = json_object_get(route, "maintenance");
		if (json_is_true(value))
			json_object_set_new(route, "maintenance", json_string(""));
		else if (json_is_false(value))
			json_object_del(route, "maintenance");
	}
}

static int config_read_root(struct reader *r, json_t *root)
{
	struct config *c = r->config;
	struct jaco_netmatch *trusted;
	struct wire_file file;

	config_normalise(json_object_get(root, "routes"));
	json_object_del(root, "services");
	if (jaco_json_to_msg(&wire_file_desc, root, &c->arena, &file, r->err) < 0 ||
	    config_check_services(r) < 0 || config_read_lists(r, &file) < 0 ||
	    config_read_limits(r, file.timeouts) < 0 ||
	    config_read_networks(r, &file.trusted_proxies, "trusted_proxies", &trusted) < 0)
		return -(int)r->err->code;
	if (file.workers > 64)
		return config_invalid(r, "workers", "must be 0 to 64");
	if (JACO_HAS(&file, file, access_log_one_in) &&
	    (file.access_log_one_in < 1 || file.access_log_one_in > 1000000))
		return config_invalid(r, "access_log_one_in", "must be 1 to 1000000");
	c->workers = file.workers;
	c->access_log = file.access_log;
	c->access_log_one_in = file.access_log_one_in;
	route_table_trust(c->table, trusted, file.trusted_proxies.n);
	route_table_seal(c->table);
	return 0;
}

int config_parse(const char *text, size_t n, uint64_t generation, config_id_fn *id,
		 struct config *out, struct jaco_err *err)
{
	struct jaco_err mine = JACO_ERR_INIT;
	struct reader r = {.config = out, .id = id, .err = err ? err : &mine};
	json_error_t where;
	json_t *root = json_loadb(text, n, JSON_REJECT_DUPLICATES, &where);
	int rc;

	*out = (struct config){.arena = JACO_ARENA_INIT};
	if (!root)
		return jaco_err_set(r.err, JACO_PARSE_FAILED, "line %d, column %d: %s", where.line,
				    where.column, where.text);
	out->table = route_table_new(generation);
	r.services = json_incref(json_object_get(root, "services"));
	rc = config_read_root(&r, root);
	json_decref(r.services);
	json_decref(root);
	if (rc < 0)
		config_fini(out);
	return rc;
}

void config_fini(struct config *config)
{
	route_table_unref(config->table);
	config->table = NULL;
	jaco_arena_fini(&config->arena);
}
