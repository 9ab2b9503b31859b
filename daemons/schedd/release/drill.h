/* SPDX-License-Identifier: Apache-2.0
 *
 * drill.h - decides where a drill runs, and when it runs outside its schedule: after the first
 * backup, and after the image of its database has changed. */
#pragma once

#include "daemons/schedd/pass.h"

/* The time for the other parts and the state to be saved, which would wait for the drill's lock. */
#define DRILL_DELAY_MS 30000

/* A part that was never tested, but whose backup is older than this, waits for its next one.  So an
 * upgrade of JACO does not load all databases at once. */
#define DRILL_RECENT_MS 3600000

/* The value of @tested in the record of @job after a run has started now.  It stays @before if the
 * job is no drill, or has no backup to test. */
const char *drill_get_tested(struct plan *plan, const struct world *world,
			     const struct world_service *job, const char *before);

/* Should @job run now, if its record has @tested?  Wakes @plan if that is a matter of time. */
bool drill_is_due(struct plan *plan, const struct world *world, const struct world_service *job,
		  const char *tested);

bool drill_is_of_database(const struct world_service *job);

/* The node for the next run of @job.  The database's own comes last, and those that the latest runs
 * in @cron left for lack of disk space do not count.  NULL if there is none, or if @job is no drill
 * of a database. */
const char *drill_choose_node(const struct world *world, const struct world_service *job,
			      const struct world_cron *cron);
