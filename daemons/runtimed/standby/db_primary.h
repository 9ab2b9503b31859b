/* SPDX-License-Identifier: Apache-2.0
 *
 * db_primary.h - makes the commits of a database wait for its standby, and serves standby.source.
 *
 * One session in the service's container samples the replication every second, and starts and ends
 * the waiting as db_watch.h says.  Only the script differs between databases. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* What the standby learns in a planned promotion. */
struct db_stop {
	uint64_t promotion;                         /* for which the server has stopped; 0: none */
	char last[128], refusal[JACO_ERR_TEXT_MAX]; /* see standby_source */
};

/* The steps serve, retire and end of driver.h.  The second awaits db_cleanup.h. */
void db_primary_serve(struct standby *standby);
bool db_primary_retire(struct standby *standby);
void db_primary_end(struct standby *standby);

/* The replica that may be running on the original data; NULL: none. */
const struct slot *db_primary_find_slot(const struct standby *standby);

/* Must a pass hold the lock of volume/read_lock.h? */
bool db_primary_needs_lock(const struct standby *standby);

/* On the standby's node: call standby.source.  @version is that of the offer that it has. */
struct jaco_pending *db_primary_ask(const struct standby *standby, uint64_t version,
				    jaco_event_fn *on_source, jaco_reply_fn *on_end, void *ctx);

/* Valid until db_primary_end(). */
struct db_stop *db_primary_get_stop(struct standby *standby);
