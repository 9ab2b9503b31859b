/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/lookup.h"

#include <string.h>

#include "daemons/certd/certd.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/dns_advice.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/faults.h"
#include "libjaco/rules/liveness.h"

#define TIMEOUT_MS  10000
#define HTTPS_MS    5000 /* only the connect matters: the server may not respond yet */
#define BODY_MAX    4096
#define REDIRECTS   10 /* as many as Let's Encrypt follows */

static struct jaco_http_call *lookup_request(struct jaco_http *http, const char *scheme,
					     const char *domain, int64_t timeout_ms,
					     bool is_private_ca, bool ipv6_only,
					     jaco_http_done_fn *on_done, void *ctx)
{
	char url[JACO_DOMAIN_MAX + 64];
	struct jaco_http_request request = {.url = url,
					    .timeout_ms = timeout_ms,
					    .body_max = BODY_MAX,
					    .is_fresh = true,
					    .redirects_max = REDIRECTS,
					    .public_only = !is_private_ca,
					    .ipv6_only = ipv6_only};

	(void)jaco_str_format(url, sizeof(url), "%s://%s/.well-known/acme-challenge/" CERTD_PROBE,
			      scheme, domain);
	return jaco_http_start(http, &request, on_done, ctx);
}

struct jaco_http_call *lookup_start(struct jaco_http *http, const char *domain, bool is_private_ca,
				    bool ipv6_only, jaco_http_done_fn *on_done, void *ctx)
{
	return lookup_request(http, "http", domain, TIMEOUT_MS, is_private_ca, ipv6_only, on_done,
			      ctx);
}

struct jaco_http_call *lookup_start_https(struct jaco_http *http, const char *domain,
					  bool is_private_ca, jaco_http_done_fn *on_done, void *ctx)
{
	return lookup_request(http, "https", domain, HTTPS_MS, is_private_ca, false, on_done, ctx);
}

int lookup_diagnose_https(const char *domain, const struct jaco_err *err, struct jaco_err *why)
{
	const char *address = err ? jaco_err_get_detail(err, "address") : NULL;

	if (!err || err->code != JACO_TIMEOUT || jaco_err_get_detail(err, "connected"))
		return 0;
	/* without an address no connection was attempted, so the port's state is unknown */
	return jaco_faults_set(why, address ? JACO_FAULTS_HTTPS_CLOSED : JACO_FAULTS_DOMAIN_SLOW,
			       JACO_VALUES("domain", domain, "address", address));
}

static bool lookup_reply_matches(const struct jaco_http_reply *reply, const char *answer)
{
	size_t n = strlen(answer);

	return reply->status == 200 && reply->body_bytes >= n &&
	       strncmp(reply->body, answer, n) == 0 &&
	       reply->body[n + strspn(reply->body + n, "\r\n")] == '\0';
}

bool lookup_is_port_taken(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_ingress *ingress = jaco_liveness_topic(view, host, "ingress");

	for (size_t i = 0; ingress && i < ingress->problems.n; i++)
		if (ingress->problems.v[i].port == 80 &&
		    jaco_str_eq(ingress->problems.v[i].code, "port_in_use"))
			return true;
	return false;
}

/* A node whose port 80 is taken, and that may have one of @addresses; or NULL.  Behind NAT, the
 * public address of a node is unknown. */
static const char *lookup_find_blocked(const struct jaco_view *view, const char *addresses,
				       struct jaco_arena *arena)
{
	const char *list = jaco_arena_printf(arena, ", %s,", addresses);
	int family = strchr(addresses, '.') ? AF_INET : AF_INET6;
	char own[JACO_ADDR_TEXT_BYTES];

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (lookup_is_port_taken(view, node->host) &&
		    (!jaco_dns_advice_find_public(node, family, own) ||
		     strstr(list, jaco_arena_printf(arena, " %s,", own))))
			return node->host;
	return NULL;
}

int lookup_diagnose(const struct jaco_view *view, const char *domain, const char *answer,
		    const struct jaco_http_reply *reply, const struct jaco_err *err,
		    struct jaco_err *why)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	enum jaco_faults_id id = JACO_FAULTS_DOMAIN_ELSEWHERE;
	const char *address, *advice, *blocked;

	if (reply && lookup_reply_matches(reply, answer))
		return 0;
	address = reply ? jaco_http_addresses(reply->call) : jaco_err_get_detail(err, "address");
	advice = jaco_dns_advice_record(view, &arena);
	if (!reply) {
		id = !address                              ? JACO_FAULTS_DOMAIN_UNKNOWN
		     : jaco_err_get_detail(err, "refused") ? JACO_FAULTS_DOMAIN_PRIVATE
							   : JACO_FAULTS_HTTP_CLOSED;
	} else if (strchr(address, ':') && !strchr(address, '.')) { /* only IPv6 */
		id = JACO_FAULTS_AAAA_ELSEWHERE;
		advice = jaco_dns_advice_addresses(view, AF_INET6, &arena);
		advice = advice ? jaco_arena_printf(&arena, "change it to %s, or", advice)
				: "correct or";
	}
	blocked = id == JACO_FAULTS_DOMAIN_UNKNOWN || id == JACO_FAULTS_DOMAIN_PRIVATE
			  ? NULL
			  : lookup_find_blocked(view, address, &arena);
	if (blocked)
		return jaco_err_set(why, JACO_CERT_FAILED,
				    "another program uses port 80 of %s; see jaco status for how "
				    "to replace it",
				    blocked);
	return jaco_faults_set(why, id,
			       JACO_VALUES("domain", domain, "address", address, "advice", advice));
}
