/* SPDX-License-Identifier: Apache-2.0
 *
 * pg_primary.h - the primary's side of a PostgreSQL standby: the waiting of db_primary.h, the
 * position of its last commit for a promotion, and the release of stopped data. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* The steps of driver.h, on from_node. */
void pg_primary_serve(struct standby *standby);
bool pg_primary_retire(struct standby *standby);
void pg_primary_end(struct standby *standby);
