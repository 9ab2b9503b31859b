/* SPDX-License-Identifier: Apache-2.0
 *
 * ledger.h - tracks the cluster's use of each authority's rate limits in the store.
 *
 * For each authority, /acme/ledger/ has one record per account, registered domain and name.  An
 * order that would exceed a limit fails here, before the authority sees it.  For a private
 * authority, only the limits that it reports apply. */
#pragma once

#include "daemons/certd/acme/order.h"

/* Record a new order in @txn.
 * Errors: CERT_FAILED - the order, or the resulting certificate, would exceed a rate limit;
 * order->session.wait_ms has the time to wait. */
int ledger_order(struct order *order, struct txn *txn, struct jaco_err *err);

/* Like ledger_order(), but records a certificate.  Call it before finalizing. */
int ledger_certificate(struct order *order, struct txn *txn, struct jaco_err *err);

/* Record in @txn a failed validation, or a rate limit that the authority reported and that lasts
 * until @until_ms. */
void ledger_put_failure(struct order *order, const struct jaco_err *err, int64_t until_ms,
			struct txn *txn);
