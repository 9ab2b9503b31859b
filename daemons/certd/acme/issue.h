/* SPDX-License-Identifier: Apache-2.0
 *
 * issue.h - runs the ACME issuance flow (RFC 8555 section 7.4): order, challenge, finalization and
 * certificate download. */
#pragma once

#include "daemons/certd/acme/order.h"

/* Resume the order in progress, or place a new one.  The caller must hold the lease. */
void issue_begin(struct order *order);
