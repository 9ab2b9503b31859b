/* SPDX-License-Identifier: Apache-2.0
 *
 * updater.h - runs queries and dynamic updates (update.h) against acme_dns_server.
 *
 * Requests and responses are signed with the TSIG key in acme_dns_key. */
#pragma once

#include "daemons/certd/dns/update.h"
#include "libjaco/daemon/daemon.h"

struct updater;

/* @err is NULL on success.  @place and @err are borrowed until the callback returns. */
typedef void updater_fn(void *ctx, const struct update_place *place, const struct jaco_err *err);

/* These functions never return NULL, and call @fn once, from the loop.
 * Errors: CERT_FAILED, and those of tsig_read(). */

/* Find the name and zone of the record for @domain, and check that the key may update it.  Changes
 * nothing.  Errors: also with the detail `nowhere` - the server has no zone for it. */
struct updater *updater_find(struct jaco_daemon *daemon, const char *domain, updater_fn *fn,
			     void *ctx);

/* Add a value to the TXT record, or delete it. */
struct updater *updater_change(struct jaco_daemon *daemon, const struct update_place *place,
			       const char *text, bool is_added, updater_fn *fn, void *ctx);

/* Check that all reachable name servers of the zone have the value, or acme_dns_server if none is
 * reachable.  @is_private_ca: include private addresses, which a private authority can reach. */
struct updater *updater_verify(struct jaco_daemon *daemon, const struct update_place *place,
			       const char *text, bool is_private_ca, updater_fn *fn, void *ctx);

/* No callback follows.  Accepts NULL. */
void updater_cancel(struct updater *updater);
