/* SPDX-License-Identifier: Apache-2.0
 *
 * record.h - creates the TXT record for an order's dns-01 challenge (update.h). */
#pragma once

#include "daemons/certd/acme/order.h"

/* Create the record for order->run.authz at order->record.place, and call @next once the name
 * servers have it.  The record is deleted automatically (removal.h). */
void record_set(struct order *order, void (*next)(struct order *order));
