/* SPDX-License-Identifier: Apache-2.0
 *
 * dispatch.c - see dispatch.h. */
#include "daemons/proxyd/client/dispatch.h"

#include <string.h>

#include "daemons/proxyd/client/auth.h"
#include "daemons/proxyd/pass/ondemand.h"
#include "daemons/proxyd/client/tls.h"
#include "daemons/proxyd/pass/access.h"
#include "daemons/proxyd/pass/forward_auth.h"
#include "daemons/proxyd/pass/observe.h"
#include "daemons/proxyd/pass/proxy_header.h"
#include "daemons/proxyd/pass/throttle.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/random.h"

static bool dispatch_has_certificate(const void *store, const char *host)
{
	return store && tls_store_find(store, host) != NULL;
}

/* Returns false while the password check is pending. */
static bool dispatch_log_in(struct worker *w, const struct dispatch_request *req,
			    const struct admit_request *admit_req, struct admit_verdict *v)
{
	switch (auth_check(w, req, v->match.route)) {
	case HASHER_RIGHT:
		admit_login(admit_req, ADMIT_RIGHT, v);
		break;
	case HASHER_WRONG:
		admit_login(admit_req, ADMIT_WRONG, v);
		break;
	case HASHER_BUSY:
		admit_login(admit_req, ADMIT_BUSY, v);
		break;
	case HASHER_WAIT:
		return false;
	}
	return true;
}

/* A browser sends the password to the open paths of the domain too.  Returns false while the check
 * is pending. */
static bool dispatch_find_password(struct worker *w, const struct dispatch_request *req,
				   const struct admit_request *admit_req, struct admit_verdict *v)
{
	enum hasher_verdict verdict = auth_check_password(w, req, v->match.route);

	v->has_password = verdict == HASHER_RIGHT;
	if (verdict == HASHER_BUSY)
		admit_login(admit_req, ADMIT_BUSY, v);
	return verdict != HASHER_WAIT;
}

struct rate_ctx {
	const struct worker *worker;
	const struct dispatch_request *req;
};

static bool dispatch_is_within_rate(const void *arg, const struct route *route)
{
	const struct rate_ctx *rate_ctx = arg;
	struct jaco_netmatch_ip source;

	if (rate_ctx->req->wait->ask) /* already counted before its password was checked */
		return true;
	source = auth_source(rate_ctx->worker, rate_ctx->req);
	if (throttle_take(route, &source, rate_ctx->worker->now_ms))
		return true;
	/* All clients of a proxy that is not trusted share its limit. */
	observe_bad(route, SYMPTOMS_LIMITED, &source,
		    !rate_ctx->req->is_trusted &&
			    http1_find(rate_ctx->req->head, HTTP1_F_X_FORWARDED_FOR),
		    rate_ctx->worker->now_ms);
	return false;
}

/* Begin the access log entry.  @client is NULL unless the request goes to a replica. */
static char *dispatch_begin_log(struct worker *w, const struct dispatch_request *req,
				const struct forward_client *client)
{
	struct access_request entry = {
		.head = req->head, .is_tls = req->is_tls, .is_h2 = req->is_h2};
	const struct http1_field *trusted_id;
	struct jaco_netmatch_ip ip;

	if (!w->access)
		return NULL;
	ip = auth_client(w, req);
	entry.ip = &ip;
	trusted_id = req->is_trusted ? http1_find(req->head, HTTP1_F_X_REQUEST_ID) : NULL;
	if (trusted_id) {
		entry.id = trusted_id->value;
		entry.id_n = trusted_id->value_n;
	} else if (client) {
		entry.id = client->request_id;
		entry.id_n = sizeof(client->request_id);
	}
	return access_begin(w->access, &entry);
}

bool dispatch_want_certificate(struct worker *w, const struct jaco_netmatch_ip *ip,
			       const char *name)
{
	struct jaco_netmatch_ip source = auth_site(*ip);
	bool is_proxy = jaco_netmatch_any(w->table->trusted, w->table->n_trusted, ip);

	return ondemand_want(w, name, is_proxy ? NULL : &source);
}

/* Most users arrive over HTTP first, and are redirected to HTTPS once a certificate exists. */
static void dispatch_want_host_certificate(struct worker *w, const struct dispatch_request *req)
{
	char host[ROUTE_HOST_BYTES];

	if (route_host_normalise(req->head->authority, host) > 0)
		(void)dispatch_want_certificate(w, req->ip, host);
}

const struct admit_verdict *dispatch_admit(struct worker *w, const struct dispatch_request *req)
{
	static thread_local struct admit_verdict verdict;
	struct rate_ctx rate_ctx = {w, req};
	struct admit_request admit_req = {
		.table = w->table,
		.head = req->head,
		.ip = req->ip,
		.peer = req->peer,
		.is_tls = req->is_tls,
		.https_port = w->https_port,
		.has_certificate = dispatch_has_certificate,
		.store = w->tls,
		.scratch = w->scratch,
		.is_within_rate = dispatch_is_within_rate,
		.rate_ctx = &rate_ctx,
	};

	admit(&admit_req, &verdict);
	if (verdict.step == ADMIT_LOGIN && !dispatch_log_in(w, req, &admit_req, &verdict))
		return NULL;
	verdict.has_password = false;
	if (verdict.step != ADMIT_ANSWER && verdict.match.route->password.name &&
	    !dispatch_find_password(w, req, &admit_req, &verdict))
		return NULL;
	if (verdict.step == ADMIT_PASS && !req->is_tls && !req->is_trusted &&
	    verdict.match.route->ask_path)
		dispatch_want_host_certificate(w, req);
	if (!verdict.match.route)
		WORKER_COUNT(w, not_found);
	if (verdict.step == ADMIT_ANSWER && verdict.answer.status == 429)
		WORKER_COUNT(w, throttled);
	if (verdict.step == ADMIT_ANSWER)
		access_end(w->access, dispatch_begin_log(w, req, NULL),
			   &(struct access_end){.status = verdict.answer.status});
	return &verdict;
}

/* Convert @bits to eight hex digits at once, one in each byte. */
static uint64_t dispatch_hex_digits(uint32_t bits)
{
	const uint64_t each = 0x0101010101010101;
	uint64_t x = bits;

	x = (x | x << 16) & 0x0000ffff0000ffff;
	x = (x | x << 8) & 0x00ff00ff00ff00ff;
	x = (x | x << 4) & 0x0f0f0f0f0f0f0f0f;
	return x + each * '0' + ((x + each * 6) >> 4 & each) * ('a' - '0' - 10);
}

static void dispatch_random_id(struct worker *w, char out[static FORWARD_ID_BYTES])
{
	for (int half = 0; half < FORWARD_ID_BYTES; half += 16) {
		uint64_t bits = jaco_prng_next(&w->prng);
		uint64_t digits[2] = {dispatch_hex_digits((uint32_t)bits),
				      dispatch_hex_digits((uint32_t)(bits >> 32))};

		memcpy(out + half, digits, sizeof(digits));
	}
}

void dispatch_begin(struct worker *w, const struct dispatch_request *req,
		    const struct admit_verdict *verdict, struct stream_start *start)
{
	char ip[JACO_NETMATCH_TEXT_BYTES];
	struct forward_client client = {
		.ip = ip,
		.ip_n = jaco_netmatch_ip_render(ip, req->ip),
		.is_trusted = req->is_trusted,
		.is_tls = req->is_tls,
		.is_h2 = req->is_h2,
		.has_password = verdict->has_password,
	};
	const struct route *route = verdict->match.route;
	struct jaco_netmatch_ip client_ip = auth_client(w, req), source = auth_site(client_ip);
	char preface[PROXYPROTO_WRITE_MAX];

	start->source = &source;
	start->client_ip = &client_ip;
	if (route->send_proxy) {
		start->preface = preface;
		start->preface_n = proxy_header_write(preface, req->fd, &client_ip);
	}
	dispatch_random_id(w, client.request_id);
	start->head = req->head;
	start->match = &verdict->match;
	start->client = &client;
	start->take_log_entry = dispatch_begin_log(w, req, &client);
	if (JACO_UNLIKELY(route->auth))
		forward_auth_start(w, start,
				   admit_is_exempt(w->table, route, req->peer, &client_ip));
	else
		stream_send(stream_open(w, start));
}
