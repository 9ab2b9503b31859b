/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/lookup.h"

#include <string.h>

#include "daemons/certd/certd.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/dns_advice.h"
#include "libjaco/io/sock.h"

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

const char *lookup_diagnose_https(const char *domain, const struct jaco_err *err,
				  struct jaco_arena *arena)
{
	const char *address = err ? jaco_err_get_detail(err, "address") : NULL;

	if (!err || err->code != JACO_TIMEOUT || jaco_err_get_detail(err, "connected"))
		return NULL;
	if (!address) /* no connection was attempted, so the port's state is unknown */
		return jaco_arena_printf(arena, "DNS takes too long to resolve %s", domain);
	return jaco_arena_printf(arena,
				 "%s resolves to %s, where port 443 is not responding; open it, or "
				 "set tls: off on the routes",
				 domain, address);
}

static const char *lookup_describe_other_server(const struct jaco_view *view, const char *domain,
						const char *address, struct jaco_arena *arena)
{
	const char *ours;

	if (!strchr(address, ':') || strchr(address, '.')) /* IPv4, or both */
		return jaco_arena_printf(arena,
					 "%s resolves to %s, where another server responds; %s",
					 domain, address, jaco_dns_advice_record(view, arena));
	ours = jaco_dns_advice_addresses(view, AF_INET6, arena);
	return jaco_arena_printf(
		arena,
		"%s has an AAAA record with %s, where another server responds; %s%s remove it",
		domain, address, ours ? "change it to " : "correct or",
		ours ? jaco_arena_printf(arena, "%s, or", ours) : "");
}

static const char *lookup_describe_unreachable(const char *domain, const char *address,
					       const char *record, const struct jaco_err *err,
					       struct jaco_arena *arena)
{
	if (jaco_err_get_detail(err, "refused"))
		return jaco_arena_printf(arena,
					 "%s resolves to %s, which no public authority can reach; "
					 "%s, or validate it through DNS: jaco cert dns %s",
					 domain, address, record, domain);
	return jaco_arena_printf(
		arena,
		"%s resolves to %s, where port 80 is not responding; open it there, or %s. If only "
		"the nodes cannot reach it, run jaco cert renew %s --force; if it must stay "
		"closed, validate the name through DNS: jaco cert dns %s",
		domain, address, record, domain, domain);
}

static bool lookup_reply_matches(const struct jaco_http_reply *reply, const char *answer)
{
	size_t n = strlen(answer);

	return reply->status == 200 && reply->body_bytes >= n &&
	       strncmp(reply->body, answer, n) == 0 &&
	       reply->body[n + strspn(reply->body + n, "\r\n")] == '\0';
}

const char *lookup_diagnose(const struct jaco_view *view, const char *domain, const char *answer,
			    const struct jaco_http_reply *reply, const struct jaco_err *err,
			    struct jaco_arena *arena)
{
	const char *address;

	if (reply && lookup_reply_matches(reply, answer))
		return NULL;
	address = reply ? jaco_http_addresses(reply->call) : jaco_err_get_detail(err, "address");
	if (reply)
		return lookup_describe_other_server(view, domain, address, arena);
	if (!address)
		return jaco_arena_printf(arena, "%s has no address; %s", domain,
					 jaco_dns_advice_record(view, arena));
	return lookup_describe_unreachable(domain, address, jaco_dns_advice_record(view, arena),
					   err, arena);
}
