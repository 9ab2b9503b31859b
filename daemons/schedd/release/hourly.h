/* SPDX-License-Identifier: Apache-2.0
 *
 * hourly.h - decides when a backup job saves changed files between its regular runs, and
 * before a release that may convert the data.  Pure.
 *
 * These runs are not in cron.runs.  So they neither displace nor hide a regular one, and cause no
 * event. */
#pragma once

#include "daemons/schedd/pass.h"

bool hourly_is_run(const struct world_cron *cron, const char *replica);

/* Plan the next run of @job, or none.  Returns true if @hourly has changed. */
bool hourly_plan(const struct world *world, const struct world_service *job,
		 struct world_hourly *hourly);

/* Take note of @run, regular or hourly, which has just ended. */
void hourly_note_end(struct world_cron *cron, const struct world_run *run);

/* Does a release wait for a run of @job that has not started? */
bool hourly_is_update_due(const struct world *world, const struct world_service *job,
			  const struct world_hourly *hourly);

/* Must the release of @pass wait for such runs? */
bool hourly_holds_release(const struct plan_pass *pass);

/* Is the active run one that its release no longer waits for?  It would save converted data. */
bool hourly_is_too_late(struct plan *plan, const struct world *world,
			const struct world_hourly *hourly);

/* Does the active hourly run have to end, since other work waits for it? */
bool hourly_must_yield(struct plan *plan, const struct world *world,
		       const struct world_service *job, const struct world_cron *cron);

/* The node on which the service of the job's directory has gone to sleep, or NULL. */
const char *hourly_find_sleeper(const struct world *world, const struct world_service *job);
