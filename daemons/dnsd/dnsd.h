/* SPDX-License-Identifier: Apache-2.0
 *
 * dnsd.h - what both ways of running share: the table in force, its listeners and the forwarder. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "daemons/dnsd/listen/listen.h"
#include "daemons/dnsd/stats/stats.h"
#include "daemons/dnsd/upstream/forward.h"
#include "daemons/dnsd/zone/zone.h"
#include "libjaco/base/err.h"
#include "libjaco/io/loop.h"

#define DNSD_RETRY_MS 500  /* listeners whose address is taken */
#define DNSD_DRAIN_MS 3000
#define DNSD_POOL_MAX 2 /* one range of each family */

struct dnsd {
	struct jaco_loop *loop;
	struct stats stats;
	const struct zone_table *table; /* NULL: none yet */
	struct zone_table *owned;       /* the same, if it came from dnsd_apply() */
	struct forward *forward;
	struct listen_set *listen;
	struct jaco_timer retry;
	struct jaco_netmatch pool[DNSD_POOL_MAX]; /* of dnsd_set_upstreams() */
	size_t n_pool;
	bool is_alone; /* a file by hand may name servers on this machine's loopback */
	size_t n_closed; /* wanted listeners that are not open */
	struct jaco_err closed; /* why the first of them is not */
};

void dnsd_open(struct dnsd *dnsd, struct jaco_loop *loop);
void dnsd_close(struct dnsd *dnsd); /* also zeroed */

/* Before the end: take no more queries and answer those that are at the upstreams, for at most
 * DNSD_DRAIN_MS. */
void dnsd_drain(struct dnsd *dnsd);

/* Put @take_table, its listeners and the servers that services have of their own in force; the old
 * table is freed.  Listeners that cannot be opened are logged once and tried again.  Servers that
 * would come back to us, or are inside the pool or this machine, are left out with a warning: a
 * service must not have us ask where its containers may not.  When none is left, its names of the
 * outside fail. */
void dnsd_apply(struct dnsd *dnsd, struct zone_table *take_table, const struct listen_want *wants,
		size_t n);

/* The same with tables that the caller owns.  @table has the DNS servers of services, and stays
 * valid until the next call has returned. */
void dnsd_serve(struct dnsd *dnsd, const struct zone_table *table, const struct listen_want *wants,
		size_t n);

/* Upstreams from texts ("10.0.0.1", "10.0.0.1:5300", "[::1]"), loops and nonsense left out with a
 * warning; none left is warned of too: external names will fail. */
void dnsd_set_upstreams(struct dnsd *dnsd, const char *const *texts, size_t n_texts,
			const struct jaco_netmatch *pool, size_t n_pool,
			const struct listen_want *own, size_t n_own, int64_t timeout_ms,
			size_t cache_bytes);
