/* SPDX-License-Identifier: Apache-2.0
 *
 * pg_primary.h - the primary's side of a PostgreSQL standby, and the method standby.source.
 *
 * One session in the service's container samples the replication every second, and starts and ends
 * the waiting of commits as pg_decide.h says.  The server is never restarted. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* The steps of driver.h, on from_node. */
void pg_primary_serve(struct standby *standby);
bool pg_primary_retire(struct standby *standby);
void pg_primary_end(struct standby *standby);
