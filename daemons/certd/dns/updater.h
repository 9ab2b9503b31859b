/* SPDX-License-Identifier: Apache-2.0
 *
 * updater.h - runs queries and dynamic updates (update.h) against acme_dns_server.
 *
 * Requests and responses are signed with the TSIG key in acme_dns_key. */
#pragma once

#include "daemons/certd/dns/update.h"
#include "libjaco/daemon/config.h"
#include "libjaco/io/loop.h"

struct updater;

struct updater_params {
	struct jaco_loop *loop;
	const struct jaco_config *config;
	/* @err is NULL on success.  @place and @err are borrowed until the callback returns. */
	void (*fn)(void *ctx, const struct update_place *place, const struct jaco_err *err);
	void *ctx;
};

/* These functions never return NULL, and call @fn once, from the loop.
 * Errors: CERT_FAILED, and those of tsig_read(). */

/* Find the name and zone of the record for @domain, and check that the key may update it.  Changes
 * nothing.  Errors: also with the detail `nowhere` - the server has no zone for it. */
struct updater *updater_find(const struct updater_params *params, const char *domain);

/* Add a value to the TXT record, or delete it. */
struct updater *updater_change(const struct updater_params *params,
			       const struct update_place *place, const char *text, bool is_added);

/* Check that all reachable name servers of the zone have the value, or acme_dns_server if none is
 * reachable.  @is_private_ca: include private addresses, which a private authority can reach. */
struct updater *updater_verify(const struct updater_params *params,
			       const struct update_place *place, const char *text,
			       bool is_private_ca);

/* No callback follows.  Accepts NULL. */
void updater_cancel(struct updater *updater);
