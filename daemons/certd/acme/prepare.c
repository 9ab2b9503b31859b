/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/prepare.h"

#include <string.h>

#include "daemons/certd/acme/account.h"
#include "daemons/certd/acme/claim.h"
#include "daemons/certd/acme/lookup.h"
#include "daemons/certd/dns/updater.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/faults.h"
#include "libjaco/rules/delegation.h"

#define RETRY_FAST_MS INT64_C(15000) /* a user is probably editing the DNS record */
#define FAST_RETRIES  20
#define RETRY_MS      INT64_C(60000)
#define SLOW_AFTER    80
#define RETRY_SLOW_MS INT64_C(600000)

static int64_t prepare_interval(unsigned n)
{
	return n < FAST_RETRIES ? RETRY_FAST_MS : n < SLOW_AFTER ? RETRY_MS : RETRY_SLOW_MS;
}

/* Report @why and schedule the next check.  The domain is served as before in the meantime. */
static void prepare_retry(struct order *order, const struct jaco_err *why)
{
	if (strcmp(why->text, order->obstacle.text) != 0) {
		order->obstacle = *why;
		order->since_ms = jaco_time_wall_ms();
		jaco_log_info("order postponed", KV_STR(domain, order->domain),
			      KV_STR(reason, why->text));
	}
	order->is_listed = true;
	order_wait(order, prepare_interval(order->precheck.n++), prepare_begin);
	certd_wake_soon(order->certd);
}

/* --- dns-persist-01 --- */

static const char *prepare_directory(const struct order *order)
{
	const struct jaco_config_list *list = &order->certd->daemon->config.acme_ca;

	return list->v[order->turn % list->n];
}

static const struct wire_acme_account *prepare_account(const struct order *order)
{
	return account_find(order->certd, prepare_directory(order), order->contact);
}

/* Is a DNS server configured that accepts our updates? */
static bool prepare_has_dns_server(const struct order *order)
{
	return *order->certd->daemon->config.acme_dns_server != '\0';
}

/* Is an account needed before the content of the TXT record is known? */
static bool prepare_needs_account(const struct order *order)
{
	const struct wire_acme_account *account = prepare_account(order);

	return order->wants_dns ||
	       (order->is_wildcard && !prepare_has_dns_server(order) &&
		(!account || !account->uri || (!*account->uri && account_is_stale(account))));
}

static const char *prepare_describe_fault(enum jaco_txtproof fault)
{
	switch (fault) {
	case JACO_TXTPROOF_OTHER:
		return "is for another account or authority";
	case JACO_TXTPROOF_NARROW:
		return "has no policy=wildcard";
	case JACO_TXTPROOF_OVER:
		return "has expired (persistUntil)";
	case JACO_TXTPROOF_MISSHAPEN:
		return "is misspelt";
	case JACO_TXTPROOF_NONE:
	case JACO_TXTPROOF_FITS:
		break;
	}
	return "does not exist yet";
}

static void prepare_ask_for_record(struct order *order, const struct wire_acme_account *account,
				   const char *state)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err why;

	(void)jaco_faults_set(&why, JACO_FAULTS_TXT_WRONG,
			      JACO_VALUES("domain", order->domain, "state", state, "name",
					  jaco_txtproof_name(order->domain, &arena), "value",
					  jaco_txtproof_value(order->domain, account->issuer,
							      account->uri, &arena)));
	prepare_retry(order, &why);
}

static void prepare_on_https(void *ctx, const struct jaco_http_reply *reply,
			     const struct jaco_err *err)
{
	struct order *order = ctx;
	struct jaco_err why = JACO_ERR_INIT;

	order->precheck.http = NULL;
	if (lookup_diagnose_https(order->domain, err, &why) < 0)
		prepare_retry(order, &why);
	else
		claim_begin(order);
}

/* Check port 443, where clients will be redirected.  For a wildcard, use any matching name. */
static void prepare_check_https(struct order *order)
{
	char name[JACO_DOMAIN_MAX + 8];

	(void)jaco_str_format(name, sizeof(name), "%s%s", order->is_wildcard ? "jaco" : "",
			      order->domain + order->is_wildcard);
	order->precheck.http = lookup_start_https(order->certd->http, name, order->is_private_ca,
						  prepare_on_https, order);
}

/* An authority that now uses a different account URI may still accept the account URL, so allow
 * both until a validation fails. */
static enum jaco_txtproof prepare_match_txt(struct order *order,
					    const struct wire_acme_account *account,
					    const char *const *texts, size_t n)
{
	const char *uris[] = {account->uri, order->precheck.was_invalid ? NULL : account->url};
	enum jaco_txtproof faults[] = {JACO_TXTPROOF_NONE, JACO_TXTPROOF_NONE};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(uris) && uris[i]; i++) {
		faults[i] = jaco_txtproof_check(texts, n, order->domain, account->issuer, uris[i],
						jaco_time_wall_ms());
		if (faults[i] == JACO_TXTPROOF_FITS &&
		    jaco_str_copy(order->precheck.uri, sizeof(order->precheck.uri), uris[i]))
			return JACO_TXTPROOF_FITS;
	}
	return faults[0];
}

static void prepare_on_txt(void *ctx, const char *const *texts, size_t n,
			   const struct jaco_err *err)
{
	struct order *order = ctx;
	const struct wire_acme_account *account = prepare_account(order);
	enum jaco_txtproof fault = JACO_TXTPROOF_NONE;

	order->precheck.txt = NULL;
	if (!account || !account->uri || !account->issuer) {
		order_wait(order, 0, prepare_begin); /* the account was deleted meanwhile */
		return;
	}
	if (!err)
		fault = prepare_match_txt(order, account, texts, n);
	if (fault == JACO_TXTPROOF_FITS) {
		order->is_dns_persist = true;
		if (order->is_wildcard && !order->is_renewal)
			prepare_check_https(order);
		else
			claim_begin(order);
	} else if (!order->precheck.problem.code || (!err && fault != JACO_TXTPROOF_NONE)) {
		prepare_ask_for_record(order, account,
				       err ? "cannot be looked up" : prepare_describe_fault(fault));
	} else {
		prepare_retry(order, &order->precheck.problem);
	}
}

/* @why: the reason that other challenge types cannot work; clear if there are no others. */
static void prepare_check_txt(struct order *order, struct jaco_err why)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_acme_account *account =
		account_choose(order) ? prepare_account(order) : NULL;

	order->precheck.problem = why;
	if (!why.code)
		(void)jaco_err_set(&why, JACO_CERT_FAILED, JACO_TXTPROOF_UNREAD,
				   prepare_directory(order), order->domain);
	if (account && account->uri && *account->uri)
		order->precheck.txt =
			txt_start(&order->certd->daemon->loop,
				  jaco_txtproof_name(order->domain, &arena), prepare_on_txt, order);
	else
		prepare_retry(order, &why);
}

/* --- dns-01 --- */

/* Fall back to dns-persist-01.  For a name outside our zones, the HTTP error is more useful. */
static void prepare_fall_back(struct order *order, const struct jaco_err *err)
{
	bool has_no_zone = jaco_err_get_detail(err, "nowhere") != NULL;

	order->is_dns_persist = order->is_forced && has_no_zone;
	if (order->is_dns_persist)
		claim_begin(order);
	else
		prepare_check_txt(order, has_no_zone && order->precheck.problem.code
						 ? order->precheck.problem
						 : *err);
}

static void prepare_use_dns01(struct order *order)
{
	order->is_dns01 = true;
	order->is_dns_persist = false;
	if (order->is_wildcard && !order->is_renewal && !order->is_forced)
		prepare_check_https(order);
	else
		claim_begin(order);
}

static void prepare_on_zone(void *ctx, const struct update_place *place, const struct jaco_err *err)
{
	struct order *order = ctx;

	order->record.updater = NULL;
	if (err) {
		prepare_fall_back(order, err);
		return;
	}
	order->record.place = *place;
	prepare_use_dns01(order);
}

/* @why: the reason that http-01 cannot work; clear if it does not apply. */
static void prepare_find_zone(struct order *order, const struct jaco_err *why)
{
	order->precheck.problem = *why;
	order->record.updater =
		updater_find(order->certd->daemon, order->domain, prepare_on_zone, order);
}

/* --- dns-01 through the public zone --- */

static const char *prepare_public_zone(const struct order *order)
{
	const struct wire_cluster_domain *zone =
		jaco_keys_find_cluster_domain(&order->certd->daemon->view, "");

	return zone ? zone->name : NULL;
}

/* @why: the reason that the challenge types so far cannot work. */
static void prepare_try_other_dns(struct order *order, struct jaco_err why)
{
	if (prepare_has_dns_server(order)) {
		prepare_find_zone(order, &why);
	} else if (order->is_forced) {
		order->is_dns_persist = order->is_wildcard;
		claim_begin(order);
	} else {
		prepare_check_txt(order, why);
	}
}

static void prepare_on_cname(void *ctx, const char *const *texts, size_t n,
			     const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct order *order = ctx;
	const char *zone = prepare_public_zone(order), *target = order->record.place.name;
	enum jaco_delegation_state state =
		jaco_delegation_of(&order->certd->daemon->view, &arena).state;
	struct jaco_err why = order->precheck.problem;

	order->precheck.txt = NULL;
	if (!zone) {
		order_wait(order, 0, prepare_begin);
	} else if (!jaco_str_is_in(target, texts, n) &&
		   !jaco_str_eq(target, jaco_domain_challenge_name(order->domain, &arena))) {
		if (!why.code)
			(void)jaco_faults_set(
				&why, JACO_FAULTS_CNAME_MISSING,
				JACO_VALUES("domain", order->domain, "value", target, "name",
					    jaco_domain_challenge_name(order->domain, &arena)));
		prepare_try_other_dns(order, why);
	} else if (!order->is_forced &&
		   (state == JACO_DELEGATION_MISSING || state == JACO_DELEGATION_UNRESOLVED)) {
		(void)jaco_faults_set(&why, JACO_FAULTS_ZONE_UNDELEGATED,
				      JACO_VALUES("domain", order->domain, "zone", zone));
		prepare_check_txt(order, why);
	} else {
		order->is_delegated = true;
		prepare_use_dns01(order);
	}
}

/* @why: the reason that http-01 cannot work; clear if it does not apply. */
static void prepare_check_cname(struct order *order, const struct jaco_err *why)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	order->precheck.problem = *why;
	(void)jaco_str_copy(
		order->record.place.name, sizeof(order->record.place.name),
		jaco_domain_challenge_target(prepare_public_zone(order), order->domain, &arena));
	order->precheck.txt = txt_start_cname(&order->certd->daemon->loop,
					      jaco_domain_challenge_name(order->domain, &arena),
					      prepare_on_cname, order);
}

/* --- http-01 --- */

static void prepare_on_http(void *ctx, const struct jaco_http_reply *reply,
			    const struct jaco_err *err)
{
	struct order *order = ctx;
	const struct jaco_view *view = &order->certd->daemon->view;
	const struct wire_acme_challenge *probe = jaco_view_get(view, CERTD_PROBE_KEY);
	struct jaco_err why = JACO_ERR_INIT;

	order->precheck.http = NULL;
	(void)lookup_diagnose(view, order->domain, probe ? probe->answer : "", reply, err, &why);
	order->is_forced = why.code && order->was_forced;
	if (!probe)
		(void)jaco_err_set(&why, JACO_UNAVAILABLE, "the store is not fully loaded yet");
	if (order->is_forced || (!why.code && (order->is_renewal || order->is_customer)))
		claim_begin(order);
	else if (!why.code)
		prepare_check_https(order);
	else if (probe && prepare_public_zone(order))
		prepare_check_cname(order, &why);
	else if (probe)
		prepare_try_other_dns(order, why);
	else
		prepare_retry(order, &why);
}

/* Authorities prefer IPv6 and try IPv4 only if the connection fails.  So a wrong AAAA record fails
 * the order, although clients that try both at once may not notice it.  Without a reply over IPv6,
 * check again with both families: a redirect can lead to a host that has only IPv4. */
static void prepare_on_http_ipv6(void *ctx, const struct jaco_http_reply *reply,
				 const struct jaco_err *err)
{
	struct order *order = ctx;

	if (reply)
		prepare_on_http(ctx, reply, err);
	else
		order->precheck.http =
			lookup_start(order->certd->http, order->domain, order->is_private_ca, false,
				     prepare_on_http, order);
}

void prepare_begin(struct order *order)
{
	bool use_dns01 = order->is_wildcard && prepare_has_dns_server(order) && !order->wants_dns;

	order->is_dns01 = order->is_delegated = false;
	if (order->is_wildcard && !order->wants_dns && prepare_public_zone(order)) {
		prepare_check_cname(order, &JACO_ERR_INIT);
		return;
	}
	if (order->is_forced && !use_dns01) { /* --force skips the check */
		order_wait(order, 0, claim_begin);
		return;
	}
	if (use_dns01) {
		prepare_find_zone(order, &JACO_ERR_INIT);
		return;
	}
	if (order->is_wildcard || order->wants_dns)
		(void)account_choose(order);
	if (prepare_needs_account(order)) {
		order->is_dns_persist = true;
		claim_begin(order);
	} else if (order->is_wildcard) {
		prepare_check_txt(order, JACO_ERR_INIT);
	} else {
		order->is_dns_persist = false;
		order->precheck.http =
			lookup_start(order->certd->http, order->domain, order->is_private_ca, true,
				     prepare_on_http_ipv6, order);
	}
}
