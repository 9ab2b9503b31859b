/* SPDX-License-Identifier: Apache-2.0
 *
 * pg_follower.h - the standby's side of a PostgreSQL standby.
 *
 * It asks the primary's node every second where the primary is, and runs the actions of
 * pg_follower.sh that pg_decide.h chooses.  The server replicates directly from the primary. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

/* The steps of driver.h, on node.  The first is both follow and seal. */
void pg_follower_step(struct standby *standby);
bool pg_follower_retire(struct standby *standby);
void pg_follower_end(struct standby *standby);
