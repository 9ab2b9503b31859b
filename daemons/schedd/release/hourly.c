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
	return world->has_storage && !job->lacks_data && !job->offers_backup;
}

bool hourly_plan(const struct world *world, const struct world_service *job,
		 struct world_hourly *hourly)
{
	int64_t before_ms = hourly->next_ms;

	if (!job->job->is_hourly || hourly->is_paused)
		hourly->next_ms = 0;
	else if (!before_ms || jaco_skew_is_future(before_ms - HOUR_MS, world->now_ms) ||
		 (world->now_ms >= before_ms && !hourly_can_save(world, job)))
		hourly->next_ms = world->now_ms + HOUR_MS;
	return hourly->next_ms != before_ms;
}

static bool hourly_is_update(const struct world_hourly *hourly)
{
	return hourly->update_ms && hourly->run.due_ms == hourly->update_ms;
}

static void hourly_note_backup(struct world_hourly *hourly, const struct world_run *run)
{
	if (run->exit_code == JACO_BACKUP_UNCHANGED) {
		hourly->unchanged_ms = run->started_ms;
	} else {
		hourly->shrank = run->exit_code == JACO_BACKUP_SHRANK ? run->message : NULL;
		hourly->shrank_fault = hourly->shrank ? run->fault : NULL;
	}
	if (run != &hourly->run)
		return;
	hourly->succeeded_ms = run->ended_ms;
	if (hourly_is_update(hourly))
		hourly->saved_ms = hourly->update_ms;
}

/* One slow backup proves little: it may be the first one, follow an import, or include a prune. */
void hourly_note_end(struct world_cron *cron, const struct world_run *run)
{
	struct world_hourly *hourly = &cron->hourly;
	int64_t took_ms = run->ended_ms - run->started_ms;
	bool is_hourly = run == &hourly->run, is_slow = took_ms >= CHEAP_MS;

	if (run->state == JACO_RUN_SUCCEEDED)
		hourly_note_backup(hourly, run);
	if (is_hourly ? hourly_is_update(hourly) : !hourly->next_ms && !hourly->is_paused)
		return;
	hourly->next_ms = (is_slow ? run->ended_ms : run->started_ms) + HOUR_MS;
	if (run->state == JACO_RUN_SUCCEEDED) {
		hourly->is_paused = took_ms >= HOUR_MS || (is_hourly && is_slow && hourly->is_slow);
		hourly->is_slow = is_slow;
		hourly->failures = 0;
	} else if (is_hourly) {
		hourly->is_paused = run->state == JACO_RUN_SKIPPED;
		hourly->failures += run->state == JACO_RUN_FAILED;
	}
}

static bool hourly_is_awaited(const struct world *world, const struct world_service *job)
{
	int64_t since_ms = job->job ? job->job->update_ms : 0;

	return since_ms && world->now_ms < since_ms + JACO_BACKUP_UPDATE_MS &&
	       !jaco_skew_is_future(since_ms, world->now_ms) && !job->is_retired &&
	       hourly_can_save(world, job);
}

bool hourly_is_update_due(const struct world *world, const struct world_service *job,
			  const struct world_hourly *hourly)
{
	return hourly_is_awaited(world, job) && hourly->update_ms != job->job->update_ms;
}

bool hourly_holds_release(const struct plan_pass *pass)
{
	if (pass->service->restores || pass->service->is_undo)
		return false;
	ORDER_FOREACH(pass, job)
	{
		const struct world_cron *cron = world_cron(pass->world, job->deployment, job->name);

		if (!hourly_is_awaited(pass->world, job) ||
		    (cron && cron->hourly.update_ms == job->job->update_ms &&
		     (!hourly_is_update(&cron->hourly) ||
		      cron->hourly.run.state != JACO_RUN_RUNNING)))
			continue;
		plan_wake(pass->plan, job->job->update_ms + JACO_BACKUP_UPDATE_MS);
		return true;
	}
	return false;
}

bool hourly_is_too_late(struct plan *plan, const struct world *world,
			const struct world_hourly *hourly)
{
	return hourly_is_update(hourly) &&
	       plan_is_due(plan, world, hourly->update_ms + JACO_BACKUP_UPDATE_MS);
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
