/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/record.h"

#include "daemons/certd/acme/jose.h"
#include "daemons/certd/dns/updater.h"
#include "libjaco/base/str.h"

#define POLL_MS    INT64_C(2000) /* poll interval while the secondaries catch up */
#define REMOVAL_MS INT64_C(100)

static void record_verify(struct order *order);

/* Another authority would hit the same problem, so back off instead of failing over. */
static void record_fail(struct order *order, const struct jaco_err *err)
{
	order->run.is_local_failure = true;
	order_fail(order, err, false);
}

static void record_on_verified(void *ctx, const struct update_place *place,
			       const struct jaco_err *err)
{
	struct order *order = ctx;

	order->record.updater = NULL;
	order->obstacle = err ? *err : JACO_ERR_INIT;
	certd_wake_soon(order->certd);
	if (!err)
		order->record.next(order);
	else if (jaco_time_diff_ms(order->deadline, jaco_time_now()) < POLL_MS)
		record_fail(order, err);
	else if (!order_has_lease(order))
		order_keep_lease(order, record_verify);
	else
		order_wait(order, POLL_MS, record_verify);
}

static void record_verify(struct order *order)
{
	order->record.updater =
		updater_verify(order->certd->daemon, &order->record.place, order->record.text,
			       order->is_private_ca, record_on_verified, order);
}

static void record_on_added(void *ctx, const struct update_place *place, const struct jaco_err *err)
{
	struct order *order = ctx;

	order->record.updater = NULL;
	if (err)
		record_fail(order, err);
	else
		record_verify(order);
}

static void record_add(struct order *order)
{
	order->record.updater = updater_change(order->certd->daemon, &order->record.place,
					       order->record.text, true, record_on_added, order);
}

/* Write the record to the store first, so that it is always cleaned up.  The key ends in ".dns"
 * because the http-01 challenge of the same authorization may have the same token. */
static void record_store(struct order *order)
{
	char thumbprint[JOSE_THUMBPRINT_BYTES], answer[256], key[JACO_KEY_MAX];
	struct wire_acme_challenge record = {.answer = answer,
					     .domain = order->domain,
					     .created = (uint64_t)jaco_time_wall_ms(),
					     .name = order->record.place.name,
					     .zone = order->record.place.zone};
	struct txn txn = TXN_INIT;

	(void)jaco_str_format(key, sizeof(key), "/acme/challenge/%s.dns",
			      order->run.authz.dns_token);
	if (removal_has(order->certd, key)) {
		order_wait(order, REMOVAL_MS, record_store);
		return;
	}
	if (jose_thumbprint(order->account.key, thumbprint, &txn.err) >= 0)
		(void)jaco_str_format(answer, sizeof(answer), "%s.%s", order->run.authz.dns_token,
				      thumbprint);
	update_text(answer, order->record.text);
	txn_put(&txn, key, &wire_acme_challenge_desc, &record);
	order_put_lease(order, &txn);
	order_write(order, &txn, record_add);
}

void record_set(struct order *order, void (*next)(struct order *order))
{
	order->record.next = next;
	record_store(order);
}
