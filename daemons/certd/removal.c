/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/removal.h"

#include <string.h>

#include "daemons/certd/certd.h"
#include "daemons/certd/dns/updater.h"
#include "daemons/certd/plan.h"
#include "daemons/certd/txn.h"
#include "libjaco/base/str.h"

bool removal_is_busy(const struct certd *certd)
{
	return certd->removal.updater || certd->removal.txn;
}

bool removal_has(const struct certd *certd, const char *key)
{
	return removal_is_busy(certd) && strcmp(certd->removal.key, key) == 0;
}

static void removal_on_store_deleted(void *ctx, const void *out, const struct jaco_err *err)
{
	const struct wire_txn_result *result = out;
	struct certd *certd = ctx;

	certd->removal.txn = NULL; /* the next pass finds any remaining records */
	if (result && result->succeeded)
		jaco_view_await(&certd->daemon->view, result->revision);
	else
		/* the store is not writable, or another certd was faster */
		certd_pause(certd);
	certd_wake_soon(certd);
}

static void removal_on_dns_deleted(void *ctx, const struct update_place *place,
				   const struct jaco_err *err)
{
	struct certd *certd = ctx;
	struct removal *removal = &certd->removal;
	struct txn txn = TXN_INIT;
	struct jaco_err unsent = JACO_ERR_INIT;
	int64_t wait_ms;

	removal->updater = NULL;
	if (err) {
		wait_ms = plan_backoff(++removal->n_failures, false);
		removal->next = jaco_time_add_ms(jaco_time_now(), wait_ms);
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot delete a TXT record; trying again", err,
				 KV_STR(domain, place->name), KV_INT(ms, wait_ms));
	} else {
		removal->n_failures = 0;
		txn_delete(&txn, removal->key, removal->revision);
		removal->txn = txn_send(&txn, &certd->daemon->raftd, removal_on_store_deleted,
					certd, &unsent);
	}
	certd_wake_soon(certd);
}

void removal_begin(struct certd *certd, const struct jaco_view_entry *entry)
{
	const struct wire_acme_challenge *record = entry->msg;
	struct update_place place = {.step = UPDATE_FOUND};
	char text[UPDATE_TEXT_BYTES];

	(void)jaco_str_copy(place.name, sizeof(place.name), record->name);
	(void)jaco_str_copy(place.zone, sizeof(place.zone), record->zone);
	(void)jaco_str_copy(certd->removal.key, sizeof(certd->removal.key), entry->key);
	certd->removal.revision = entry->revision;
	update_text(record->answer, text);
	certd->removal.updater =
		updater_change(certd->daemon, &place, text, false, removal_on_dns_deleted, certd);
}

void removal_stop(struct certd *certd)
{
	updater_cancel(certd->removal.updater);
	jaco_client_cancel(certd->removal.txn);
	certd->removal = (struct removal){.updater = NULL};
}
