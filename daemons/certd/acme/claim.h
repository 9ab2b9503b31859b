/* SPDX-License-Identifier: Apache-2.0
 *
 * claim.h - acquires the lease in a domain's record; only its holder contacts the authority. */
#pragma once

#include "daemons/certd/acme/order.h"

/* Does the certd of another node hold the lease in @record? */
bool claim_is_held(const struct certd *certd, const struct wire_acme_domain *record);

/* Acquire the lease, then resume the stored order or place a new one.  Ends @order if another node
 * holds the lease. */
void claim_begin(struct order *order);
