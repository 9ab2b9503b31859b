/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/ledger.h"

#include <string.h>

#include "daemons/certd/acme/rate_limit.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define BLOCK_MAX_MS (7 * INT64_C(86400000)) /* anything longer comes from a wrong clock */

struct row {
	char key[JACO_KEY_MAX];
	uint64_t revision;
	struct wire_acme_ledger record;
};

struct rows {
	struct row account, site, name;
	int64_t now_ms;
};

static void ledger_read_row(const struct order *order, const char *kind, const char *subject,
			    struct row *out)
{
	const char *directory = order->session.directory_url;
	const struct jaco_view_entry *entry;
	char digest[JACO_SHA256_TEXT_BYTES];

	jaco_sha256_text(directory, strlen(directory), digest);
	(void)jaco_str_format(out->key, sizeof(out->key), CERTD_LEDGER "%.16s/%s/%s", digest, kind,
			      subject);
	entry = jaco_view_entry(&order->certd->daemon->view, out->key);
	out->revision = entry ? entry->revision : 0;
	out->record = entry ? *(const struct wire_acme_ledger *)entry->msg
			    : (struct wire_acme_ledger){.has = 0};
}

static void ledger_read_rows(const struct order *order, struct rows *out)
{
	const char *account = strrchr(order->account.name, '/');

	out->now_ms = jaco_time_wall_ms();
	ledger_read_row(order, "account", account ? account + 1 : "", &out->account);
	ledger_read_row(order, "domain", rate_limit_site(order->domain), &out->site);
	ledger_read_row(order, "name", order->domain, &out->name);
}

static void ledger_put_row(const struct row *row, struct txn *txn)
{
	txn_put(txn, row->key, &wire_acme_ledger_desc, &row->record);
}

/* --- checking limits --- */

struct verdict {
	int64_t next_ms;
	const char *why; /* contains one %s for the domain */
};

static void ledger_delay(struct verdict *verdict, int64_t next_ms, const char *why)
{
	if (next_ms <= verdict->next_ms)
		return;
	verdict->next_ms = next_ms;
	verdict->why = why;
}

static void ledger_delay_if_blocked(struct verdict *verdict, const struct rows *rows,
				    const struct row *row)
{
	if (jaco_skew_is_future((int64_t)row->record.rest, rows->now_ms + BLOCK_MAX_MS))
		return;
	ledger_delay(verdict, (int64_t)row->record.rest, NULL); /* the authority said so */
}

static struct verdict ledger_evaluate(const struct order *order, const struct rows *rows,
				      bool is_order)
{
	const struct wire_acme_ledger *site = &rows->site.record, *name = &rows->name.record;
	int64_t now = rows->now_ms;
	struct verdict verdict = {.next_ms = now};

	ledger_delay_if_blocked(&verdict, rows, &rows->account);
	if (!order->was_issued) /* this limit applies to new names only */
		ledger_delay_if_blocked(&verdict, rows, &rows->site);
	ledger_delay_if_blocked(&verdict, rows, &rows->name);
	if (order->is_private_ca)
		return verdict;
	if (is_order)
		ledger_delay(
			&verdict,
			rate_limit_next(RATE_LIMIT_ORDERS, (int64_t)rows->account.record.orders,
					now),
			"%s has to wait: the account has reached the authority's limit of orders "
			"in three hours");
	if (!order->was_issued)
		ledger_delay(&verdict, rate_limit_next(RATE_LIMIT_NEW, (int64_t)site->certs, now),
			     "%s has to wait: its registered domain has reached the authority's "
			     "limit of new certificates in a week");
	ledger_delay(&verdict, rate_limit_next(RATE_LIMIT_SAME, (int64_t)name->certs, now),
		     "%s has reached the authority's limit of certificates for one name in a week");
	ledger_delay(&verdict, rate_limit_next(RATE_LIMIT_FAILURES, (int64_t)name->proofs, now),
		     "the validation of %s has failed as often as the authority allows in an hour");
	return verdict;
}

static int ledger_check(struct order *order, const struct rows *rows, bool is_order,
			struct jaco_err *err)
{
	struct verdict verdict = ledger_evaluate(order, rows, is_order);
	const char *at;

	if (verdict.next_ms <= rows->now_ms)
		return 0;
	order->session.wait_ms = verdict.next_ms - rows->now_ms;
	if (!verdict.why)
		return jaco_faults_set(err, JACO_FAULTS_RATE_LIMITED,
				       JACO_VALUES("domain", order->domain));
	at = strstr(verdict.why, "%s");
	return jaco_err_set(err, JACO_CERT_FAILED, "%.*s%s%s", (int)(at - verdict.why), verdict.why,
			    order->domain, at + 2);
}

/* --- recording usage --- */

static void ledger_count_order(struct rows *rows)
{
	JACO_SET(&rows->account.record, acme_ledger, orders,
		 (uint64_t)rate_limit_take(RATE_LIMIT_ORDERS, (int64_t)rows->account.record.orders,
					   rows->now_ms));
}

static void ledger_count_certificate(struct rows *rows, bool was_issued)
{
	if (!was_issued)
		JACO_SET(&rows->site.record, acme_ledger, certs,
			 (uint64_t)rate_limit_take(RATE_LIMIT_NEW, (int64_t)rows->site.record.certs,
						   rows->now_ms));
	JACO_SET(&rows->name.record, acme_ledger, certs,
		 (uint64_t)rate_limit_take(RATE_LIMIT_SAME, (int64_t)rows->name.record.certs,
					   rows->now_ms));
}

static void ledger_count_failure(struct rows *rows)
{
	JACO_SET(&rows->name.record, acme_ledger, proofs,
		 (uint64_t)rate_limit_take(RATE_LIMIT_FAILURES, (int64_t)rows->name.record.proofs,
					   rows->now_ms));
}

int ledger_order(struct order *order, struct txn *txn, struct jaco_err *err)
{
	struct rows rows;

	ledger_read_rows(order, &rows);
	if (ledger_check(order, &rows, true, err) < 0)
		return -(int)err->code;
	ledger_count_order(&rows);
	txn_compare(txn, rows.account.key, rows.account.revision);
	ledger_put_row(&rows.account, txn);
	return 0;
}

int ledger_certificate(struct order *order, struct txn *txn, struct jaco_err *err)
{
	struct rows rows;

	ledger_read_rows(order, &rows);
	if (ledger_check(order, &rows, false, err) < 0)
		return -(int)err->code;
	ledger_count_certificate(&rows, order->was_issued);
	if (!order->was_issued) {
		txn_compare(txn, rows.site.key, rows.site.revision);
		ledger_put_row(&rows.site, txn);
	}
	ledger_put_row(&rows.name, txn); /* no compare needed: the lease protects this row */
	return 0;
}

/* --- failures --- */

void ledger_put_failure(struct order *order, const struct jaco_err *err, int64_t until_ms,
			struct txn *txn)
{
	struct rows rows;
	struct row *row = &rows.name;

	ledger_read_rows(order, &rows);
	if (order->run.is_validation_failed) {
		ledger_count_failure(&rows);
		ledger_put_row(row, txn);
		return;
	}
	if (!session_is_limited(err))
		return;
	switch (rate_limit_classify(err->text, rate_limit_site(order->domain))) {
	case RATE_LIMIT_ORDERS:
		row = &rows.account;
		break;
	case RATE_LIMIT_NEW:
		row = &rows.site;
		break;
	case RATE_LIMIT_SAME:
	case RATE_LIMIT_FAILURES:
		if (!order->session.wait_ms)
			return; /* a user may lift it, e.g. by unpausing a name at Let's Encrypt */
		break;
	}
	/* No compare: the limit rejects concurrent orders too, so their counts do not matter. */
	JACO_SET(&row->record, acme_ledger, rest, (uint64_t)until_ms);
	ledger_put_row(row, txn);
}
