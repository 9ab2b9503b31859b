/* SPDX-License-Identifier: Apache-2.0
 *
 * sweep.c - deletes stale records from the store and stale TXT records from the DNS server. */
#include <string.h>

#include "daemons/certd/pass.h"
#include "daemons/certd/plan.h"
#include "daemons/certd/txn.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

#define DAY_MS      UINT64_C(86400000)
#define RECORD_DAYS UINT64_C(28) /* time for a DNS server to recover (removal.h) */
#define SWEPT_MAX   64           /* records per transaction */

static bool sweep_is_ledger_expired(const struct wire_acme_ledger *row, uint64_t now)
{
	return JACO_MAX(JACO_MAX(row->orders, row->certs), JACO_MAX(row->proofs, row->rest)) +
		       DAY_MS <
	       now;
}

/* Keep a dns-01 challenge for as long as deleting its TXT record is retried (removal.h). */
static bool sweep_is_challenge_expired(const struct wire_acme_challenge *record, uint64_t now)
{
	return record->created + (record->zone ? RECORD_DAYS : UINT64_C(1)) * DAY_MS < now;
}

/* Log a final warning about a TXT record that could not be deleted. */
static void sweep_warn_abandoned(const struct jaco_view_entry *entry)
{
	const struct wire_acme_challenge *record = entry->msg;

	if (jaco_str_starts(entry->key, "/acme/challenge/") && record->zone && record->name)
		jaco_log_warning("a TXT record could not be deleted for weeks; delete it by hand",
				 KV_STR(domain, record->name));
}

/* Leftovers are challenges of a certd that died, records of removed domains, and long-expired
 * certificates.  Valid certificates and rate limits are kept in case the route returns. */
static bool sweep_is_leftover(struct pass *pass, const struct jaco_view_entry *entry)
{
	uint64_t now = (uint64_t)pass->now_ms;
	const struct wire_acme_domain *domain;

	if (jaco_str_starts(entry->key, "/acme/challenge/"))
		return strcmp(entry->key, CERTD_PROBE_KEY) != 0 &&
		       sweep_is_challenge_expired(entry->msg, now);
	if (jaco_str_starts(entry->key, "/acme/domain/")) {
		domain = entry->msg;
		return !pass_is_routed(pass, entry->key + strlen("/acme/domain/")) &&
		       JACO_MAX(domain->until, domain->next_try) + DAY_MS < now;
	}
	if (jaco_str_starts(entry->key, "/domain/"))
		return !pass_customer_route(pass, entry->msg);
	if (jaco_str_starts(entry->key, CERTD_LEDGER))
		return sweep_is_ledger_expired(entry->msg, now);
	return !pass_is_routed(pass, entry->key + strlen("/cert/")) &&
	       ((const struct wire_cert *)entry->msg)->not_after + DAY_MS < now;
}

static void sweep_on_deleted(void *ctx, const void *out, const struct jaco_err *err)
{
	struct certd *certd = ctx;

	certd->sweep = NULL; /* the next pass finds any remaining records */
}

void sweep_leftovers(struct pass *pass)
{
	static const char *const prefixes[] = {"/acme/challenge/", "/acme/domain/", CERTD_LEDGER,
					       "/cert/", "/domain/"};
	struct certd *certd = pass->certd;
	struct txn txn = TXN_INIT;
	const struct jaco_view_entry *entry;
	struct jaco_err err = JACO_ERR_INIT;

	if (certd->sweep)
		return;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++)
		JACO_VIEW_FOREACH(pass->view, prefixes[i], entry) {
			if (txn.request.deletes.n == SWEPT_MAX || !sweep_is_leftover(pass, entry) ||
			    !pass_is_mine(pass, entry->key))
				continue;
			sweep_warn_abandoned(entry);
			txn_delete(&txn, entry->key, entry->revision);
		}
	if (txn.request.deletes.n)
		certd->sweep = txn_send(&txn, &certd->daemon->raftd, sweep_on_deleted, certd, &err);
	txn_fini(&txn);
}

/* When the order that uses this TXT record ends; a past time if it has ended. */
static int64_t sweep_record_due(const struct pass *pass, const struct wire_acme_challenge *record)
{
	const struct wire_acme_domain *domain =
		jaco_keys_find_acme_domain(pass->view, record->domain);

	return domain && domain->holder ? plan_lease_end((int64_t)domain->until, pass->now_ms) : 0;
}

/* Take the records round-robin, so that one that cannot be deleted does not block the others. */
void sweep_record(struct pass *pass)
{
	struct certd *certd = pass->certd;
	const struct jaco_view_entry *entry, *found = NULL;
	int64_t retry_ms = pass->now_ms + jaco_time_diff_ms(certd->removal.next, jaco_time_now());

	if (!*certd->daemon->config.acme_dns_server || removal_is_busy(certd))
		return;
	JACO_VIEW_FOREACH(pass->view, "/acme/challenge/", entry) {
		const struct wire_acme_challenge *record = entry->msg;
		int64_t due;

		if (!record->zone || !record->name || !record->domain ||
		    !pass_is_mine(pass, record->domain))
			continue;
		due = JACO_MAX(sweep_record_due(pass, record), retry_ms);
		if (due > pass->now_ms)
			pass->next_ms = JACO_MIN(pass->next_ms, due);
		else if (!found || (strcmp(found->key, certd->removal.key) <= 0 &&
				    strcmp(entry->key, certd->removal.key) > 0))
			found = entry;
	}
	if (found)
		removal_begin(certd, found);
}
