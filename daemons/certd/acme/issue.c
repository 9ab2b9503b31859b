/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/issue.h"

#include <string.h>

#include "daemons/certd/acme/account.h"
#include "daemons/certd/acme/jose.h"
#include "daemons/certd/acme/ledger.h"
#include "daemons/certd/acme/record.h"
#include "libjaco/base/str.h"
#include "libjaco/crypto/chain.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/faults.h"
#include "libjaco/rules/liveness.h"

#define POLL_MS           INT64_C(1000)
#define POLL_MAX_MS       INT64_C(60000)
#define PROPAGATE_MS      5000 /* for the challenge to reach every ingress */
#define PROPAGATE_POLL_MS 50

typedef int ledger_fn(struct order *order, struct txn *txn, struct jaco_err *err);

static void issue_fetch_order(struct order *order);
static void issue_place_order(struct order *order);

/* Record a request with @ledger and call @next, if the rate limits allow it.  Otherwise fail the
 * attempt, so that the next authority is tried or the same order resumes later.
 * @again: the calling function, repeated after a write conflict */
static void issue_reserve(struct order *order, ledger_fn *ledger,
			  void (*again)(struct order *order), void (*next)(struct order *order))
{
	struct jaco_err err = JACO_ERR_INIT;
	struct txn txn = TXN_INIT;

	if (ledger(order, &txn, &err) < 0) {
		order_fail(order, &err, false);
		return;
	}
	order_put_lease(order, &txn);
	order->on_conflict = again;
	order_write(order, &txn, next);
}

static void issue_fail_validation(struct order *order, const struct answer_problem *problem)
{
	struct jaco_err err = JACO_ERR_INIT;

	(void)jaco_err_set(&err, JACO_CERT_FAILED, "the authority says: %s",
			   problem->text[0] ? problem->text : "it could not validate the domain");
	order->run.is_validation_failed = true;
	order_fail(order, &err, true);
}

/* --- the certificate --- */

static void issue_on_stored(struct order *order)
{
	order->certd->n_issued++;
	jaco_log_notice(order->is_renewal ? "certificate renewed" : "certificate issued",
			KV_STR(domain, order->domain));
	order_end(order);
}

static void issue_store_certificate(struct order *order, const char *chain,
				    const struct jaco_chain_life *life)
{
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT;
	struct txn txn = TXN_INIT;
	struct wire_cert record = {
		.domain = order->domain,
		.chain = chain,
		.not_after = (uint64_t)life->until_ms,
		.issued = (uint64_t)jaco_time_wall_ms(),
		.environment =
			strstr(order->session.directory_url, "staging") ? "staging" : "production",
		.authority = order->session.directory_url,
	};
	char key[JACO_KEY_MAX];

	if (order->is_forced) /* so that renewals skip the self-check too */
		JACO_SET(&record, cert, forced, true);
	(void)jaco_str_format(key, sizeof(key), "/cert/%s", order->domain);
	if (order_seal_key(order, key, &sealed, &txn.err) >= 0)
		record.key = (struct wire_bin){sealed.data, sealed.n};
	txn_put(&txn, key, &wire_cert_desc, &record);
	order_drop_challenge(order, &txn);
	txn_delete(&txn, order->record_key, JACO_TXN_ANY);
	txn_audit(&txn,
		  order->is_renewal ? JACO_AUDIT_CERTIFICATE_RENEWED
				    : JACO_AUDIT_CERTIFICATE_ISSUED,
		  order->domain, order->asked_by, NULL);
	order_write(order, &txn, issue_on_stored);
}

static void issue_on_certificate(void *ctx, const struct session_answer *answer,
				 const struct jaco_err *err)
{
	struct order *order = ctx;
	struct jaco_err invalid = JACO_ERR_INIT;
	struct jaco_chain_life life;

	if (!answer)
		order_fail_request(order, err);
	else if (jaco_chain_check(answer->body, order->key, order->domain, jaco_time_wall_ms(),
				  &life, &invalid) < 0)
		order_fail(order, &invalid, true);
	else
		issue_store_certificate(order, answer->body, &life);
}

/* --- the order --- */

static void issue_on_order(void *ctx, const struct session_answer *answer,
			   const struct jaco_err *err);

static void issue_finalize(struct order *order)
{
	jaco_auto(jaco_buf) struct jaco_buf payload = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	order->run.is_finalized = order->run.is_in_ledger = true;
	jaco_buf_add_str(&payload, "{\"csr\":\"");
	if (jose_csr(order->key, order->domain, &payload, &err) < 0) {
		order_fail(order, &err, false);
		return;
	}
	jaco_buf_add_str(&payload, "\"}");
	session_post(&order->session, order->run.answer.finalize, payload.data, issue_on_order,
		     order);
}

static void issue_reserve_certificate(struct order *order)
{
	if (order->run.is_in_ledger)
		issue_finalize(order);
	else
		issue_reserve(order, ledger_certificate, issue_reserve_certificate, issue_finalize);
}

static void issue_poll_later(struct order *order, void (*next)(struct order *order))
{
	int64_t wait_ms = JACO_MIN(JACO_MAX(order->session.wait_ms, POLL_MS), POLL_MAX_MS);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_time_diff_ms(order->deadline, jaco_time_now()) < wait_ms) {
		(void)jaco_err_set(&err, JACO_TIMEOUT,
				   "the authority did not finish within ten minutes");
		order_fail(order, &err, true);
	} else if (!order_has_lease(order)) {
		order_keep_lease(order, next);
	} else {
		order_wait(order, wait_ms, next);
	}
}

static void issue_fetch_authz(struct order *order);

static void issue_on_challenge(void *ctx, const struct session_answer *answer,
			       const struct jaco_err *err)
{
	struct order *order = ctx;

	/* An earlier certd may have posted the challenge already; the authorization will show. */
	if (!answer && (err->code != JACO_CERT_FAILED || session_is_limited(err))) {
		order_fail_request(order, err);
		return;
	}
	order->run.is_validating = true;
	issue_poll_later(order, issue_fetch_authz);
}

/* The authority may reach any node, so each of them must have the challenge response first. */
static bool issue_is_propagated(const struct order *order)
{
	const struct jaco_view *view = &order->certd->daemon->view;
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/node/", entry) {
		const struct wire_node *node = entry->msg;
		const struct wire_obs_ingress *ingress =
			jaco_view_getf(view, "/obs/node/%s/ingress", node->host);
		const struct wire_obs_edge *edge =
			jaco_view_getf(view, "/obs/node/%s/edge", node->host);
		bool is_behind = order->is_delegated
					 ? edge && edge->generation < order->lease.written
					 : ingress && ingress->generation < order->lease.written;

		if (is_behind && !jaco_liveness_is_lost(view, node->host))
			return false;
	}
	return true;
}

static void issue_post_stored_challenge(struct order *order)
{
	if (!issue_is_propagated(order) && order->precheck.n++ < PROPAGATE_MS / PROPAGATE_POLL_MS)
		order_wait(order, PROPAGATE_POLL_MS, issue_post_stored_challenge);
	else
		session_post(&order->session,
			     order->is_delegated ? order->run.authz.dns_url : order->run.authz.url,
			     "{}", issue_on_challenge, order);
}

static void issue_store_challenge(struct order *order)
{
	char thumbprint[JOSE_THUMBPRINT_BYTES], text[256], key[JACO_KEY_MAX];
	struct wire_acme_challenge record = {
		.answer = text, .domain = order->domain, .created = (uint64_t)jaco_time_wall_ms()};
	struct txn txn = TXN_INIT;

	if (order->is_delegated) {
		record.name = order->record.place.name;
		(void)jaco_str_copy(order->run.authz.token, sizeof(order->run.authz.token),
				    order->run.authz.dns_token);
	}
	if (jose_thumbprint(order->account.key, thumbprint, &txn.err) >= 0)
		(void)jaco_str_format(text, sizeof(text), "%s.%s", order->run.authz.token,
				      thumbprint);
	(void)jaco_str_format(key, sizeof(key), "/acme/challenge/%s", order->run.authz.token);
	txn_put(&txn, key, &wire_acme_challenge_desc, &record);
	order->run.has_challenge = true;
	order->precheck.n = 0;
	order_put_lease(order, &txn);
	order_write(order, &txn, issue_post_stored_challenge);
}

/* The URL of the challenge that this order uses; "" if the authority does not offer it. */
static const char *issue_challenge_url(const struct order *order,
				       const struct answer_authorization *authz)
{
	return order->is_dns01         ? authz->dns_url
	       : order->is_dns_persist ? authz->txt_url
				       : authz->url;
}

static void issue_post_dns_challenge(struct order *order)
{
	session_post(&order->session, issue_challenge_url(order, &order->run.authz), "{}",
		     issue_on_challenge, order);
}

static void issue_on_authz(void *ctx, const struct session_answer *answer,
			   const struct jaco_err *err)
{
	struct answer_authorization authz;
	struct jaco_err invalid = JACO_ERR_INIT;
	struct order *order = ctx;

	if (!answer) {
		order_fail_request(order, err);
		return;
	}
	if (answer_read_authorization(answer->body, answer->body_bytes, &authz, &invalid) < 0) {
		order_fail(order, &invalid, true);
		return;
	}
	if (authz.state == ANSWER_VALID) {
		order->run.is_authorized = true;
		issue_fetch_order(order);
	} else if (authz.state == ANSWER_INVALID) {
		issue_fail_validation(order, &authz.problem);
	} else if (order->run.is_validating) {
		issue_poll_later(order, issue_fetch_authz);
	} else if (order->is_dns_persist && !account_learn(order, &authz)) {
		; /* the order is ending */
	} else if (!issue_challenge_url(order, &authz)[0]) {
		(void)jaco_err_set(&invalid, JACO_CERT_FAILED,
				   "the authority does not validate %s by %s", order->domain,
				   order->is_dns01         ? "a temporary TXT record (dns-01)"
				   : order->is_dns_persist ? "a TXT record"
							   : "HTTP");
		order_fail(order, &invalid, true);
	} else {
		order->run.authz = authz;
		if (order->is_dns01 && !order->is_delegated)
			record_set(order, issue_post_dns_challenge);
		else if (order->is_dns_persist) /* the precheck just found the record */
			issue_post_dns_challenge(order);
		else
			issue_store_challenge(order);
	}
}

static void issue_fetch_authz(struct order *order)
{
	session_post(&order->session, order->run.answer.authorization, "", issue_on_authz, order);
}

static void issue_end_staging(struct order *order)
{
	jaco_log_notice("validation succeeded at the staging directory; ordering",
			KV_STR(domain, order->domain));
	order_release(order);
}

/* The order status can lag behind validation and finalization, so poll with a delay to avoid a
 * tight loop. */
static void issue_advance(struct order *order)
{
	switch (order->run.answer.state) {
	case ANSWER_PENDING:
		if (order->run.is_authorized)
			issue_poll_later(order, issue_fetch_order);
		else
			issue_fetch_authz(order);
		break;
	case ANSWER_READY:
		if (order->is_staging)
			issue_end_staging(order);
		else if (order->wants_dns)
			account_assume(order);
		else if (order->run.is_finalized)
			issue_poll_later(order, issue_fetch_order);
		else
			issue_reserve_certificate(order);
		break;
	case ANSWER_PROCESSING:
		issue_poll_later(order, issue_fetch_order);
		break;
	case ANSWER_VALID:
		session_post(&order->session, order->run.answer.certificate, "",
			     issue_on_certificate, order);
		break;
	case ANSWER_INVALID:
		issue_fail_validation(order, &order->run.answer.problem);
		break;
	}
}

static void issue_on_order(void *ctx, const struct session_answer *answer,
			   const struct jaco_err *err)
{
	struct jaco_err invalid = JACO_ERR_INIT;
	struct order *order = ctx;

	if (!answer && order->run.is_taken_over && err->code == JACO_CERT_FAILED &&
	    !session_is_limited(err))
		issue_place_order(order); /* it has expired or belongs to another account */
	else if (!answer)
		order_fail_request(order, err);
	else if (answer_read_order(answer->body, answer->body_bytes, &order->run.answer, &invalid) <
		 0)
		order_fail(order, &invalid, true);
	else
		issue_advance(order);
}

static void issue_fetch_order(struct order *order)
{
	session_post(&order->session, order->run.url, "", issue_on_order, order);
}

static void issue_post_order(struct order *order);

static void issue_on_new_order(void *ctx, const struct session_answer *answer,
			       const struct jaco_err *err)
{
	struct jaco_err invalid = JACO_ERR_INIT;
	struct order *order = ctx;

	if (!answer && !order->account.is_registered_anew &&
	    jaco_str_eq(jaco_err_get_detail(err, "type"), "accountDoesNotExist")) {
		order->account.is_registered_anew = true;
		account_register(order);
	} else if (!answer && order->run.has_replaces && err->code == JACO_CERT_FAILED &&
		   !session_is_limited(err)) {
		/* the certificate may have been replaced already (RFC 9773 section 5) */
		order->run.omit_replaces = true;
		issue_post_order(order);
	} else if (!answer) {
		order_fail_request(order, err);
	} else if (!answer->location[0] || answer_read_order(answer->body, answer->body_bytes,
							     &order->run.answer, &invalid) < 0) {
		if (invalid.code == JACO_OK)
			(void)jaco_err_set(&invalid, JACO_CERT_FAILED,
					   "the authority did not return an order URL");
		order_fail(order, &invalid, true);
	} else {
		(void)jaco_str_copy(order->run.url, sizeof(order->run.url), answer->location);
		order_keep_lease(order, issue_advance);
	}
}

/* Find the identifier of the certificate to replace (RFC 9773 section 5).  With it, the authority
 * counts the order as a renewal, which has looser rate limits. */
static bool issue_find_replaced(const struct order *order, char out[static JOSE_CERT_ID_BYTES])
{
	const struct wire_cert *cert =
		jaco_keys_find_cert(&order->certd->daemon->view, order->domain);

	return !order->run.omit_replaces && order->session.directory.renewal_info[0] && cert &&
	       jaco_str_eq(cert->authority, order->session.directory_url) &&
	       jose_cert_id(cert->chain, out);
}

static void issue_post_order(struct order *order)
{
	jaco_auto(jaco_buf) struct jaco_buf payload = JACO_BUF_INIT;
	const char *profile = order->certd->daemon->config.acme_profile;
	char replaced[JOSE_CERT_ID_BYTES];

	jaco_buf_printf(&payload, "{\"identifiers\":[{\"type\":\"dns\",\"value\":\"%s\"}]",
			order->domain);
	order->run.has_replaces = issue_find_replaced(order, replaced);
	if (order->run.has_replaces)
		jaco_buf_printf(&payload, ",\"replaces\":\"%s\"", replaced);
	if (*profile && !order->is_staging)
		jaco_buf_printf(&payload, ",\"profile\":\"%s\"", profile);
	jaco_buf_add_char(&payload, '}');
	session_post(&order->session, order->session.directory.new_order, payload.data,
		     issue_on_new_order, order);
}

static void issue_reserve_order(struct order *order)
{
	issue_reserve(order, ledger_order, issue_reserve_order, issue_post_order);
}

/* Fail without placing an order if the authority does not offer acme_profile. */
static bool issue_check_profile(struct order *order)
{
	const char *profile = order->certd->daemon->config.acme_profile;
	const struct answer_directory *directory = &order->session.directory;
	struct jaco_err err = JACO_ERR_INIT;

	if (!*profile || order->is_staging || answer_has_profile(directory, profile))
		return true;
	(void)jaco_faults_set(
		&err, JACO_FAULTS_PROFILE_UNKNOWN,
		JACO_VALUES("authority", order->session.directory_url, "profile", profile,
			    "offered",
			    directory->profiles[0] ? directory->profiles : "none: remove the key"));
	order_fail(order, &err, false);
	return false;
}

static void issue_place_order(struct order *order)
{
	if (!issue_check_profile(order))
		return;
	if (!order->key)
		order->key = jose_key_new();
	order->run = (struct order_run){.url = ""};
	issue_reserve_order(order);
}

static void issue_resume(struct order *order)
{
	order->run.is_taken_over = order->run.url[0] != '\0' && !order->account.is_registered_anew;
	if (order->run.is_taken_over)
		issue_fetch_order(order);
	else
		issue_place_order(order);
}

void issue_begin(struct order *order)
{
	account_open(order, issue_resume);
}
