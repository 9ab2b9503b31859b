/* SPDX-License-Identifier: Apache-2.0
 *
 * admit.c - see admit.h. */
#include "daemons/proxyd/decide/admit.h"

#include <string.h>
#include <strings.h>

#include "daemons/proxyd/decide/cors.h"
#include "daemons/proxyd/decide/page.h"
#include "daemons/proxyd/decide/protection.h"
#include "libjaco/base/str.h"

static const char maintenance_page[] =
	"<!doctype html><title>Maintenance</title><h1>Down for maintenance</h1>\n";

static void admit_respond(struct admit_verdict *v, uint16_t status, const char *reason,
			  const char *body)
{
	v->step = ADMIT_ANSWER;
	v->answer = (struct answer){status, reason, v->fields[0] ? v->fields : NULL, body};
}

static const char *admit_redirect_reason(uint16_t code)
{
	switch (code) {
	case 301:
		return "Moved Permanently";
	case 302:
		return "Found";
	case 303:
		return "See Other";
	case 307:
		return "Temporary Redirect";
	default:
		return "Permanent Redirect";
	}
}

static bool admit_set_location(struct admit_verdict *v, const char *base, size_t base_n,
			       const struct http1_head *head)
{
	struct forward_out out = {v->fields, v->fields + sizeof(v->fields) - 1, false};

	FORWARD_LIT(&out, "Location: ");
	forward_put(&out, base, base_n);
	if (head) {
		forward_put(&out, head->path.p, head->path.n);
		forward_put(&out, head->query.p, head->query.n);
	}
	FORWARD_LIT(&out, "\r\n");
	*out.p = '\0';
	return !out.overflow;
}

/* Is the target only a scheme and a host?  Then the redirect keeps the path and query. */
static bool admit_is_bare_origin(const char *to)
{
	const char *host = strstr(to, "://");

	return host && !strpbrk(host + 3, "/?#");
}

static void admit_redirect(struct admit_verdict *v, const struct route *route,
			   const struct http1_head *head)
{
	const char *to = route->redirect_to;

	if (admit_set_location(v, to, strlen(to), admit_is_bare_origin(to) ? head : NULL))
		admit_respond(v, route->redirect_code, admit_redirect_reason(route->redirect_code),
			      NULL);
	else
		admit_respond(v, 400, "Bad Request", NULL);
}

/* @host is normalised, so it has no port: the request's port is not the HTTPS port. */
static void admit_redirect_to_https(struct admit_verdict *v, const struct admit_request *req,
				    const char *host)
{
	char base[ROUTE_HOST_BYTES + 32];
	bool fits = req->https_port == 443 ? jaco_str_format(base, sizeof(base), "https://%s", host)
					   : jaco_str_format(base, sizeof(base), "https://%s:%u",
							     host, req->https_port);

	if (fits && admit_set_location(v, base, strlen(base), req->head))
		admit_respond(v, 308, "Permanent Redirect", NULL);
	else
		admit_respond(v, 400, "Bad Request", NULL);
}

/* Redirecting a request from a proxy that terminates TLS would loop.  The field is accepted from
 * any client: forging it only skips the redirect. */
static bool admit_was_https(const struct http1_head *head)
{
	const struct http1_field *proto = http1_find(head, HTTP1_F_X_FORWARDED_PROTO);

	return proto && proto->value_n >= 5 && strncasecmp(proto->value, "https", 5) == 0;
}

static bool admit_needs_https(const struct admit_request *req, const struct route *route,
			      const char *host)
{
	static const char challenge[] = ROUTE_CHALLENGES;

	if (req->is_tls || route->tls == ROUTE_TLS_OFF || req->https_port == 0 ||
	    !req->has_certificate(req->store, host) || admit_was_https(req->head))
		return false;
	return req->head->path.n < sizeof(challenge) - 1 ||
	       memcmp(req->head->path.p, challenge, sizeof(challenge) - 1) != 0;
}

/* Would the password or the session of a client cross the internet as plain text? */
static bool admit_exposes_login(const struct admit_request *req, const struct route *route)
{
	return (route->n_users || route_login(route)) && !req->is_tls &&
	       route->tls != ROUTE_TLS_OFF && !admit_was_https(req->head) &&
	       !jaco_netmatch_ip_is_private(req->ip);
}

static void admit_await_certificate(struct admit_verdict *v)
{
	(void)jaco_str_copy(v->fields, sizeof(v->fields), "Retry-After: 60\r\n");
	admit_respond(v, 503, "Service Unavailable",
		      "503 Service Unavailable: this site has a login, and no certificate yet\n");
}

/* Is @ip in one of @nets?  An entry such as 10.0.0.0/8 usually means an office.  So the containers
 * of other deployments match only an entry within their pool, or /0. */
static bool admit_is_listed(const struct route_table *table, const struct route *route,
			    const struct jaco_netmatch *nets, size_t n,
			    const struct jaco_netmatch_ip *ip)
{
	unsigned pool_bits = 0, everybody_bits = jaco_netmatch_ip_is_v4(ip) ? 128 - 32 : 0;

	for (size_t i = 0; i < table->n_pools && !pool_bits; i++)
		if (jaco_netmatch_contains(&table->pools[i], ip))
			pool_bits = table->pools[i].bits;
	for (size_t i = 0; i < table->n_subnets && pool_bits; i++)
		if (jaco_netmatch_contains(&table->subnets[i].net, ip) &&
		    jaco_str_eq(table->subnets[i].deployment, route->deployment))
			pool_bits = 0;
	for (size_t i = 0; i < n; i++)
		if ((nets[i].bits >= pool_bits || nets[i].bits == everybody_bits) &&
		    jaco_netmatch_contains(&nets[i], ip))
			return true;
	return false;
}

/* The same holds for trusted proxies, or such a container could report any address. */
static bool admit_is_believed(const struct route_table *table, const struct route *route,
			      const struct jaco_netmatch_ip *peer,
			      const struct jaco_netmatch_ip *ip)
{
	return memcmp(peer, ip, sizeof(*ip)) == 0 ||
	       admit_is_listed(table, route, table->trusted, table->n_trusted, peer);
}

bool admit_is_exempt(const struct route_table *table, const struct route *route,
		     const struct jaco_netmatch_ip *peer, const struct jaco_netmatch_ip *ip)
{
	return admit_is_listed(table, route, route->auth->exempt, route->auth->n_exempt, ip) &&
	       admit_is_believed(table, route, peer, ip);
}

static bool admit_is_allowed(const struct admit_request *req, const struct route *route)
{
	return !route->n_allow ||
	       (admit_is_listed(req->table, route, route->allow, route->n_allow, req->ip) &&
		admit_is_believed(req->table, route, req->peer, req->ip));
}

static void admit_forbid(struct admit_verdict *v, const struct admit_request *req,
			 const struct route *route)
{
	static const char container[] =
		"403 Forbidden: a container of another deployment must be listed by a network "
		"within ipam_pool, in allow or in trusted_proxies\n";

	admit_respond(v, 403, "Forbidden",
		      jaco_netmatch_any(route->allow, route->n_allow, req->ip) ? container : NULL);
}

static void admit_require_login(struct admit_verdict *v, const struct route *route)
{
	(void)jaco_str_format(v->fields, sizeof(v->fields),
			      "WWW-Authenticate: Basic realm=\"%s\", charset=\"UTF-8\"\r\n",
			      route->domain);
	admit_respond(v, 401, "Unauthorized", NULL);
}

static void admit_throttle(struct admit_verdict *v, uint32_t us)
{
	(void)jaco_str_format(v->fields, sizeof(v->fields), "Retry-After: %u\r\n",
			      us / 1000000 + 1);
	admit_respond(v, 429, "Too Many Requests", NULL);
}

/* Will a request that passes @route have met the requirements of @other too, except its rate? */
static bool admit_satisfies(const struct admit_request *req, const struct route *route,
			    const struct route *other)
{
	const struct http1_head *head = req->head;
	bool fits = !other->max_body || head->framing == HTTP1_NO_BODY ||
		    (head->framing == HTTP1_LENGTH && head->length <= other->max_body) ||
		    (route->max_body && route->max_body <= other->max_body);

	return fits && (route->maintenance || !other->maintenance) &&
	       admit_is_allowed(req, other) && protection_covers_login(route, other);
}

/* The replica may read the path as one of another route.  Returns false after responding. */
static bool admit_check_readings(const struct admit_request *req, struct admit_verdict *v)
{
	const struct route *route = v->match.route;
	struct readings found;
	bool is_ok = route_find_readings(req->table, &v->match, req->head->path, &found);

	for (size_t i = 0; is_ok && i < found.n; i++) {
		const struct route *other = req->table->routes[found.routes[i]];

		if (other == route)
			continue;
		is_ok = admit_satisfies(req, route, other);
		if (is_ok && other->rate.burst && !req->is_within_rate(req->rate_ctx, other)) {
			admit_throttle(v, other->rate.one_us);
			return false;
		}
	}
	if (!is_ok)
		admit_respond(v, 400, "Bad Request",
			      "400 Bad Request: the path could also mean a protected route\n");
	return is_ok;
}

/* Skips authentication: browsers never send credentials with a preflight. */
static void admit_answer_preflight(struct admit_verdict *v, const struct http1_head *head)
{
	struct forward_out out = {v->fields, v->fields + sizeof(v->fields) - CORS_FIELDS_BYTES,
				  false};

	cors_put_preflight(&out, head);
	*out.p = '\0';
	if (out.overflow)
		v->fields[0] = '\0';
	admit_respond(v, 200, "OK", "");
}

static void admit_finish(const struct admit_request *req, struct admit_verdict *v)
{
	const struct route *route = v->match.route;
	const struct pages *pages = route ? route->pages : v->match.pages;

	if (v->step != ADMIT_ANSWER)
		return;
	if (pages && !(route && route->maintenance && route->maintenance[0]))
		page_use(&v->answer, page_offer(pages, req->head), route && route->maintenance);
	/* Allowed origins may also read our own responses. */
	if (route && route->n_cors)
		cors_share(&v->answer, cors_origin(route, req->head), v->fields, sizeof(v->fields));
}

/* The checks that follow authentication. */
static void admit_authenticated(const struct admit_request *req, struct admit_verdict *v)
{
	const struct route *route = v->match.route;
	const struct http1_head *head = req->head;

	v->step = ADMIT_PASS;
	if (route->maintenance) {
		(void)jaco_str_copy(v->fields, sizeof(v->fields), "Retry-After: 60\r\n");
		admit_respond(v, 503, "Service Unavailable",
			      route->maintenance[0] ? route->maintenance : maintenance_page);
	} else if (route->redirect_to) {
		admit_redirect(v, route, head);
	} else if (route->max_body && head->framing == HTTP1_LENGTH &&
		   head->length > route->max_body) {
		admit_respond(v, 413, "Content Too Large", NULL);
	} else if (route->is_passive && route_is_asleep(route)) {
		v->step = ADMIT_ANSWER;
		v->answer = answer_asleep;
	}
}

void admit_login(const struct admit_request *req, enum admit_login login, struct admit_verdict *v)
{
	switch (login) {
	case ADMIT_RIGHT:
		admit_authenticated(req, v);
		break;
	case ADMIT_WRONG:
		admit_require_login(v, v->match.route);
		break;
	case ADMIT_BUSY:
		admit_throttle(v, 0);
		break;
	}
	admit_finish(req, v);
}

void admit(const struct admit_request *req, struct admit_verdict *v)
{
	const struct http1_head *head = req->head;
	char host[ROUTE_HOST_BYTES] = "";
	struct http1_span name = {host, (uint32_t)route_host_normalise(head->authority, host)};
	const char *proof = route_find_challenge(req->table, head->path);
	const struct route *route;

	v->fields[0] = '\0';
	route_find(req->table, name, head->path, req->scratch, &v->match);
	route = v->match.route;
	if (proof)
		admit_respond(v, 200, "OK", proof);
	else if (!route)
		admit_respond(v, 404, "Not Found", NULL);
	else if (admit_needs_https(req, route, host))
		admit_redirect_to_https(v, req, host);
	else if (!admit_is_allowed(req, route))
		admit_forbid(v, req, route);
	else if (admit_exposes_login(req, route))
		admit_await_certificate(v);
	else if (route->rate.burst && !req->is_within_rate(req->rate_ctx, route))
		admit_throttle(v, route->rate.one_us);
	else if (v->match.mixed && !route->redirect_to && !admit_check_readings(req, v))
		v->step = ADMIT_ANSWER;
	else if (cors_origin(route, head) && cors_is_preflight(head))
		admit_answer_preflight(v, head);
	else if (route->n_users)
		v->step = ADMIT_LOGIN;
	else
		admit_authenticated(req, v);
	admit_finish(req, v);
}
