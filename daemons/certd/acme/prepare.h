/* SPDX-License-Identifier: Apache-2.0
 *
 * prepare.h - the precheck: verifies that validation can succeed before an order is placed.
 *
 * Either the name resolves to this cluster (lookup.h), or a TXT record authorizes our account
 * (txtproof.h).  Wildcards and names without port 80 need the TXT record.  Its content depends on
 * the account, so an account is created when a user needs to see the record. */
#pragma once

#include "daemons/certd/acme/order.h"

/* Repeat the precheck until it passes, then call claim_begin().  A forced order skips the check. */
void prepare_begin(struct order *order);
