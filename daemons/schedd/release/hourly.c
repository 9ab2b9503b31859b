/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/release/hourly.h"

#include "daemons/schedd/data/operation.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"

#define HOUR_MS  INT64_C(3600000)
#define CHEAP_MS INT64_C(180000)

bool hourly_is_run(const struct world_cron *cron, const char *replica)
{
	return cron && cron->hourly.run.replica && jaco_str_eq(cron->hourly.run.replica, replica);
}

/* A backup of data that has started empty would end the offer to restore it. */
static bool hourly_can_save(const struct world *world, const struct world_service *job)
{
	return !job->lacks_data && !job->offers_backup &&
	       world_service(world, JACO_BACKUP_DEPLOYMENT, JACO_BACKUP_JOB "state");
}

bool hourly_plan(const struct world *world, const struct world_service *job,
		 struct world_hourly *hourly)
{
	int64_t before_ms = hourly->next_ms;

	if (!job->job->is_hourly || !world->can_save_hourly || hourly->is_paused)
		hourly->next_ms = 0;
	else if (!before_ms || jaco_skew_is_future(before_ms - HOUR_MS, world->now_ms) ||
		 (world->now_ms >= before_ms && !hourly_can_save(world, job)))
		hourly->next_ms = world->now_ms + HOUR_MS;
	return hourly->next_ms != before_ms;
}

/* One slow backup proves little: it may be the first one, follow an import, or include a prune. */
void hourly_note_end(struct world_cron *cron, const struct world_run *run)
{
	struct world_hourly *hourly = &cron->hourly;
	int64_t took_ms = run->ended_ms - run->started_ms;
	bool is_hourly = run == &hourly->run, is_slow = took_ms >= CHEAP_MS;

	if (!hourly->next_ms && !hourly->is_paused && !is_hourly)
		return;
	hourly->next_ms = (is_slow ? run->ended_ms : run->started_ms) + HOUR_MS;
	if (run->state == JACO_RUN_SUCCEEDED) {
		hourly->is_paused = took_ms >= HOUR_MS || (is_hourly && is_slow && hourly->is_slow);
		hourly->is_slow = is_slow;
		hourly->failures = 0;
		if (is_hourly)
			hourly->succeeded_ms = run->ended_ms;
	} else if (is_hourly) {
		hourly->is_paused = run->state == JACO_RUN_SKIPPED;
		hourly->failures += run->state == JACO_RUN_FAILED;
	}
}

bool hourly_must_yield(struct plan *plan, const struct world *world,
		       const struct world_service *job, const struct world_cron *cron)
{
	bool is_awaited =
		cron->asked != job->job->asked || (cron->next_ms && world->now_ms >= cron->next_ms);

	return operation_delays_job(world, job) ||
	       (is_awaited && plan_is_due(plan, world, cron->hourly.run.started_ms + CHEAP_MS));
}

const char *hourly_find_sleeper(const struct world *world, const struct world_service *job)
{
	const struct world_sleep *sleep = world_sleep(world, job->deployment, job->network_of);

	return sleep && sleep->since_ms ? sleep->last.host : NULL;
}
