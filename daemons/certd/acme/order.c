/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/order.h"

#include <string.h>

#include <openssl/evp.h>

#include "daemons/certd/acme/jose.h"
#include "daemons/certd/acme/ledger.h"
#include "daemons/certd/dns/updater.h"
#include "daemons/certd/plan.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/faults.h"

#define FAILOVER_MS INT64_C(1000)
#define CONFLICT_MS INT64_C(50) /* for the view to show the other order's write */

#define ISSUED_WAIT_MS INT64_C(600000) /* for an issued certificate, before ordering elsewhere */

/* --- ending --- */

static void order_free(struct jaco_life *life)
{
	struct order *order = JACO_CONTAINER_OF(life, struct order, life);

	session_fini(&order->session);
	EVP_PKEY_free(order->account.key);
	EVP_PKEY_free(order->key);
	jaco_free(order);
}

void order_end(struct order *order)
{
	if (order->state == ORDER_OVER)
		return;
	order->state = ORDER_OVER;
	jaco_http_cancel(order->precheck.http);
	txt_cancel(order->precheck.txt);
	updater_cancel(order->record.updater);
	session_stop(&order->session);
	jaco_client_cancel(order->lease.txn);
	TAILQ_REMOVE(&order->certd->orders, order, link);
	jaco_life_end(&order->life);
	certd_wake_soon(order->certd);
}

/* --- the store --- */

/* Did another order change a shared ledger record first? */
static bool order_is_conflict(const struct wire_txn_result *result)
{
	return result && !result->succeeded && result->failed_key &&
	       jaco_str_starts(result->failed_key, CERTD_LEDGER);
}

static void order_on_written(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_txn_result *result = out;
	struct order *order = ctx;

	order->lease.txn = NULL;
	if (order_is_conflict(result)) {
		order_wait(order, CONFLICT_MS, order->on_conflict);
		return;
	}
	if (!result || !result->succeeded) {
		if (!result)
			JACO_LOG_FAILURE(JACO_LOG_WARNING, "order stalled", err,
					 KV_STR(domain, order->domain));
		else /* another certd took over the domain */
			jaco_log_debug("lost the lease", KV_STR(domain, order->domain));
		certd_pause(order->certd);
		order_end(order);
		return;
	}
	order->lease.revision = order->lease.written = result->revision;
	jaco_view_await(&order->certd->daemon->view, result->revision);
	order->next(order);
}

void order_write(struct order *order, struct txn *take_txn, void (*next)(struct order *order))
{
	struct jaco_err err = JACO_ERR_INIT;

	txn_compare(take_txn, order->record_key, order->lease.revision);
	order->next = next;
	order->lease.txn =
		txn_send(take_txn, &order->certd->daemon->raftd, order_on_written, order, &err);
	if (order->lease.txn)
		return;
	JACO_LOG_FAILURE(JACO_LOG_ERR, "order stalled", &err, KV_STR(domain, order->domain));
	certd_pause(order->certd);
	order_end(order);
}

int order_seal_key(struct order *order, const char *name, struct jaco_buf *out,
		   struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_SECRET(0);

	if (jose_key_render(order->key, &pem, err) < 0)
		return -(int)err->code;
	return jaco_seal_close(order->certd->cert_key, name, pem.data, pem.n, out, err);
}

/* Add the order in progress to @record, so that any certd can resume it. */
static void order_put_progress(struct order *order, struct wire_acme_domain *record,
			       struct jaco_buf *sealed, struct jaco_err *err)
{
	if (!order->run.url[0] || order_seal_key(order, order->record_key, sealed, err) < 0)
		return;
	record->directory = order->session.directory_url;
	record->order = order->run.url;
	if (order->run.is_in_ledger)
		JACO_SET(record, acme_domain, counted, true);
	JACO_SET(record, acme_domain, key, ((struct wire_bin){sealed->data, sealed->n}));
}

/* Keep the user's request in @record until an authority has processed it. */
static void order_put_request(const struct order *order, struct wire_acme_domain *record)
{
	if (order->is_forced)
		JACO_SET(record, acme_domain, forced, true);
	if (order->wants_dns)
		JACO_SET(record, acme_domain, dns, true);
	if (!order->asked)
		return;
	JACO_SET(record, acme_domain, asked, order->asked);
	record->asked_by = order->asked_by;
}

void order_put_lease(struct order *order, struct txn *txn)
{
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT;
	struct wire_acme_domain record = {.domain = order->domain,
					  .holder = order->certd->daemon->host,
					  .failures = order->failures,
					  .turn = order->turn};

	if (order->turn)
		JACO_SET(&record, acme_domain, turn, order->turn);
	order_put_request(order, &record);
	order->lease.until_ms = jaco_time_wall_ms() + PLAN_LEASE_MS;
	record.until = (uint64_t)order->lease.until_ms;
	order_put_progress(order, &record, &sealed, &txn->err);
	txn_put(txn, order->record_key, &wire_acme_domain_desc, &record);
}

void order_keep_lease(struct order *order, void (*next)(struct order *order))
{
	struct txn txn = TXN_INIT;

	order_put_lease(order, &txn);
	order_write(order, &txn, next);
}

bool order_has_lease(const struct order *order)
{
	int64_t now_ms = jaco_time_wall_ms();

	return plan_lease_end(order->lease.until_ms, now_ms) - now_ms > PLAN_LEASE_MS / 2;
}

/* --- waiting --- */

static void order_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct order *order = ctx;

	order->next(order);
}

void order_wait(struct order *order, int64_t ms, void (*next)(struct order *order))
{
	order->next = next;
	jaco_timer_arm(&order->timer, ms);
}

/* --- failure --- */

void order_drop_challenge(struct order *order, struct txn *txn)
{
	char key[JACO_KEY_MAX];

	if (!order->run.has_challenge)
		return;
	(void)jaco_str_format(key, sizeof(key), "/acme/challenge/%s", order->run.authz.token);
	txn_delete(txn, key, JACO_TXN_ANY);
}

/* Fail over to the next authority if this one is unavailable or rate limited; true if that one can
 * be tried at once.  A certificate that is already issued is worth a short wait.
 * @is_kept: the ACME order is still valid */
static bool order_fail_over(const struct order *order, bool is_kept, int64_t wait_ms,
			    struct wire_acme_domain *record)
{
	size_t n = order->certd->daemon->config.acme_ca.n;
	bool is_issued = order->run.is_finalized || order->run.answer.state == ANSWER_VALID;
	bool is_switching = !order->run.is_local_failure && is_kept &&
			    !(is_issued && wait_ms <= ISSUED_WAIT_MS);
	uint32_t turn = (uint32_t)((order->turn + is_switching) % n);

	if (turn)
		JACO_SET(record, acme_domain, turn, turn);
	return is_switching && turn > 0;
}

void order_fail(struct order *order, const struct jaco_err *err, bool is_counted)
{
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct txn txn = TXN_INIT;
	struct wire_acme_domain record = {.domain = order->domain, .failures = order->failures + 1};
	int64_t wait_ms =
		JACO_MAX(plan_backoff(record.failures, is_counted), order->session.wait_ms);
	bool is_kept = !is_counted || session_is_limited(err);
	bool is_failover = order_fail_over(order, is_kept, wait_ms, &record);

	record.message = jaco_faults_export(err, &record.fault, &arena);
	order->certd->n_failed++;
	ledger_put_failure(order, err, jaco_time_wall_ms() + wait_ms, &txn);
	if (is_failover) {
		record.failures = order->failures;
		wait_ms = FAILOVER_MS;
	}
	record.until = (uint64_t)jaco_time_wall_ms(); /* the lease ends now */
	record.next_try = record.until + (uint64_t)wait_ms;
	if (!is_counted || is_failover)
		order_put_request(order, &record);
	if (order->run.is_validation_failed)
		JACO_SET(&record, acme_domain, rehearse, true);
	if (is_kept && !plan_should_abandon(record.failures))
		order_put_progress(order, &record, &sealed, &txn.err);
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "no certificate; trying again", err,
			 KV_STR(domain, order->domain), KV_INT(ms, wait_ms));
	order_drop_challenge(order, &txn);
	txn_put(&txn, order->record_key, &wire_acme_domain_desc, &record);
	txn_audit(&txn, JACO_AUDIT_CERTIFICATE_FAILED, order->domain, order->asked_by, err->text);
	order_write(order, &txn, order_end);
}

void order_fail_request(struct order *order, const struct jaco_err *err)
{
	order_fail(order, err, err->code == JACO_CERT_FAILED);
}

void order_release(struct order *order)
{
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT;
	struct txn txn = TXN_INIT;
	struct wire_acme_domain record = {.domain = order->domain};

	order->wants_dns = false; /* the stored account now has the values for the TXT record */
	if (!order->is_staging)
		order_put_progress(order, &record, &sealed, &txn.err);
	order_drop_challenge(order, &txn);
	if (order->turn)
		JACO_SET(&record, acme_domain, turn, order->turn);
	if (order->failures)
		JACO_SET(&record, acme_domain, failures, order->failures);
	order_put_request(order, &record);
	if (record.has)
		txn_put(&txn, order->record_key, &wire_acme_domain_desc, &record);
	else
		txn_delete(&txn, order->record_key, JACO_TXN_ANY);
	order_write(order, &txn, order_end);
}

/* --- creation --- */

struct order *order_new(struct certd *certd, const struct order_params *params)
{
	const struct wire_acme_domain *record = params->record;
	struct order *order = jaco_alloc(sizeof(*order));

	order->certd = certd;
	order->is_private_ca = params->is_private_ca;
	order->is_customer = params->is_customer;
	order->is_renewal = params->cert != NULL;
	order->was_issued = params->cert && !jaco_str_eq(params->cert->environment, "own");
	order->was_forced = params->cert && params->cert->forced;
	order->precheck.was_invalid = record && record->rehearse;
	order->is_forced = record && record->forced;
	order->is_wildcard = order->is_dns_persist = params->domain[0] == '*';
	order->wants_dns = record && record->dns;
	order->turn = record ? record->turn : 0;
	order->since_ms = jaco_time_wall_ms();
	(void)jaco_str_copy(order->domain, sizeof(order->domain), params->domain);
	(void)jaco_str_format(order->record_key, sizeof(order->record_key), "/acme/domain/%s",
			      order->domain);
	(void)jaco_str_copy(order->contact, sizeof(order->contact),
			    params->contact ? params->contact : "");
	if (record && record->asked) {
		order->asked = record->asked;
		(void)jaco_str_copy(order->asked_by, sizeof(order->asked_by),
				    record->asked_by ? record->asked_by : "");
	}
	jaco_life_begin(&order->life, &certd->daemon->loop, order_free);
	jaco_life_timer(&order->life, &order->timer, order_on_timer, order);
	TAILQ_INSERT_TAIL(&certd->orders, order, link);
	return order;
}
