/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.h - advances restores, moves and other operations, one phase at a time.  Pure.
 *
 *   fill     the node fills new volumes and checks them; the services keep running
 *   hold     the writers are stopped: a move copies what has changed, an upgrade converts the data
 *   switch   deployd makes the deployment use the new volumes; the node exchanges directories first
 *   watch    the services start on the new data
 *   revert   they do not, so a move or an import takes the same switch in the other direction
 *
 * A promotion has its data already (standby.h), and begins with hold.  The operations of a rollback
 * with data wait in hold for each other, and then for their deployment to stop.  The restore of a
 * single database has only the phases fill and switch (single.h).
 *
 * Then it is done.  If it fails before the switch, the services keep their data and the node
 * removes the new volumes.  It never switches back while a writer runs on the new data.
 *
 * Only the process of runtimed that the record names as worker touches the new volumes.  A
 * restarted one reports its own name and waits.  Naming it returns the operation to fill, so the
 * volumes cannot be refilled while an earlier report leads to the switch. */
#pragma once

#include "daemons/schedd/plan.h"

#define OPERATION_ATTEMPTS     5
#define OPERATION_KEPT         10              /* ended records of a deployment */
#define OPERATION_AWAY_MS      INT64_C(300000) /* until a missing node fails it */
#define OPERATION_HOLD_AWAY_MS INT64_C(30000)  /* the same while writers are stopped */
#define OPERATION_HOLD_MS      INT64_C(900000) /* how long writers stay stopped */
#define OPERATION_BACKUP_MS    INT64_C(600000) /* how long the switch waits for a backup */
#define OPERATION_WATCH_MS     INT64_C(300000)

void operation_pass(struct plan *plan, const struct world *world);

/* Is @job a backup or drill of data that an operation works on?  It must not start then. */
bool operation_delays_job(const struct world *world, const struct world_service *job);

/* Is it done, or has it failed? */
bool operation_has_ended(const struct world_operation *operation);
