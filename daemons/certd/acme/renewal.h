/* SPDX-License-Identifier: Apache-2.0
 *
 * renewal.h - fetches ACME Renewal Information (ARI, RFC 9773) for this node's certificates.
 *
 * Each request is repeated after its Retry-After, between a minute and a day.  Results are kept in
 * memory only, so a node that takes over a domain fetches them again.  A pass visits each domain
 * once, in route key order; entries that it skips are dropped. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

#include "daemons/certd/plan.h"
#include "libjaco/wire/wire.h"

struct certd;
struct renewal;

struct renewals {
	TAILQ_HEAD(, renewal) list; /* in route key order */
	struct renewal *at;         /* first entry not yet visited in this pass */
	size_t n_fetching;
};

void renewals_init(struct renewals *renewals);
void renewals_fini(struct renewals *renewals);

void renewals_begin(struct renewals *renewals);

/* Set the renewal window in @out and the explanation URL in @out_why.
 *
 * Returns false while the first request for @cert is pending, since its result affects the plan.
 * The window stays empty if the authority does not respond or does not support ARI. */
bool renewals_visit(struct certd *certd, const struct wire_cert *cert, struct plan_domain *out,
		    const char **out_why);
void renewals_end(struct renewals *renewals);
