/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_job.c - detects jobs that fail, hang, or have an invalid schedule. */
#include <string.h>

#include "libjaco/base/repeat.h"
#include "libjaco/base/time.h"
#include "libjaco/base/zone.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/cron.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/schedules.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/legacy.h"
#include "libjaco/status/report/changes.h"

#define MISSED_MAX 3 /* scheduled times that one run may block */
#define TAKEOVER_MS 60000 /* to notice a lost node, and for its services to start elsewhere */

static const struct jaco_repeat_rule failure_rule = {.times = 3, .gap_ms = 60 * 60 * 1000};

/* The latest run that is active or, without @is_active, that has ended; NULL if there is none. */
static const struct wire_job_run *job_find_last(const struct wire_cron *cron, bool is_active)
{
	for (size_t i = cron->runs.n; i-- > 0;)
		if (cron->runs.v[i].state != JACO_RUN_SKIPPED &&
		    (cron->runs.v[i].state == JACO_RUN_RUNNING) == is_active)
			return &cron->runs.v[i];
	return NULL;
}

static struct jaco_conditions_item *job_add_failure(struct jaco_conditions *list, const char *name,
						    const struct wire_job_run *run)
{
	const char *text = run->message ? run->message : "it did not succeed";
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_JOB_FAILED, NULL, name, NULL, run->ended);

	one->cause = jaco_arena_strndup(list->arena, text, strcspn(text, "\n"));
	one->output = jaco_legacy_read_line(run->fault, run->message, list->arena);
	if (run->replica)
		one->remedy = jaco_conditions_item_remedy(
			list,
			"fix the error that `jaco logs {replica}` shows, then run `jaco run "
			"{name}`",
			JACO_VALUES("replica", run->replica, "name", name));
	return one;
}

/* A timeout ends a run by itself, and tells that a long run is intended. */
static bool job_is_stuck(const struct wire_job *job, const struct wire_job_run *run)
{
	const char *zone =
		jaco_zone_check(job->timezone) == JACO_ZONE_KNOWN ? job->timezone : "UTC";
	struct jaco_err ignored = JACO_ERR_INIT;
	int64_t due_ms = (int64_t)run->started, now_ms = jaco_time_wall_ms();
	struct jaco_cron schedule;

	if (job->timeout_ms || jaco_cron_parse(job->schedule, &schedule, &ignored) < 0)
		return false;
	for (int i = 0; i < MISSED_MAX && due_ms < now_ms; i++)
		due_ms = jaco_cron_next(&schedule, zone, due_ms);
	return due_ms < now_ms;
}

static struct jaco_conditions_item *job_add_stuck(struct jaco_conditions *list, const char *name,
						  const struct wire_job_run *run)
{
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_JOB_STUCK, NULL, name, run->replica, run->started);

	one->remedy = jaco_conditions_item_remedy(
		list,
		"see what it is doing with `jaco logs {replica}`; to end such runs, set timeout: "
		"for the job, then run `jaco apply`",
		JACO_VALUES("replica", run->replica));
	return one;
}

/* Count the failures after @since that the next run recovered from, unless that was a retry. */
static uint32_t job_count_relapses(const struct wire_cron *cron, uint64_t since,
				   const struct wire_job_run **out_last)
{
	const struct wire_job_run *failed = NULL;
	struct jaco_repeat relapses = {.count = 0};

	for (size_t i = 0; i < cron->runs.n; i++) {
		const struct wire_job_run *run = &cron->runs.v[i];

		if (run->state == JACO_RUN_FAILED && run->started > since)
			failed = run;
		if (run->state != JACO_RUN_SUCCEEDED)
			continue;
		if (failed && run->due) {
			jaco_repeat_add(&relapses, failure_rule, (int64_t)failed->ended);
			*out_last = failed;
		}
		failed = NULL;
	}
	return jaco_repeat_count(&relapses, failure_rule, jaco_time_wall_ms());
}

/* NULL unless no node had room for the last drill. */
static struct jaco_conditions_item *job_add_skipped_drill(struct jaco_conditions *list,
							  const struct wire_cron *cron)
{
	const struct wire_job_run *run = cron->runs.n ? &cron->runs.v[cron->runs.n - 1] : NULL;
	const char *cause = run ? jaco_legacy_read_output(run->fault, run->message) : NULL;

	if (!run || run->state != JACO_RUN_SKIPPED || run->exit_code != JACO_BACKUP_NO_ROOM)
		return NULL;
	return jaco_conditions_item_add(list, JACO_CONDITIONS_DRILL_SKIPPED, NULL,
					jaco_arena_printf(list->arena, "%s/%s", cron->deployment,
							  cron->job + strlen(JACO_DRILL_JOB)),
					cause ? cause : "no node has room for a copy", run->ended);
}

/* The services were down, so there is no error to fix.  But the work of @run was not done. */
static struct jaco_conditions_item *job_blame_takeover(struct jaco_conditions *list,
						       const struct wire_cron *cron,
						       const struct wire_job_run *run,
						       struct jaco_conditions_item *one)
{
	const char *prefix = jaco_keys_operation(
		list->arena, jaco_arena_printf(list->arena, "%s/", cron->deployment));

	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_operation, takeover) {
		if (!takeover->abandons || !takeover->switched ||
		    run->ended + TAKEOVER_MS < takeover->started ||
		    run->started > takeover->since + TAKEOVER_MS)
			continue;
		one->is_note = true;
		one->effect = jaco_arena_printf(list->arena, "job %s failed during a takeover",
						one->name);
		one->remedy = jaco_conditions_item_remedy(
			list, "unless it can wait for its next run, run `jaco run {name}`",
			JACO_VALUES("name", one->name));
	}
	return one;
}

static struct jaco_conditions_item *job_check_runs(struct jaco_conditions *list, const char *name,
						   const struct wire_job *job,
						   const struct wire_cron *cron)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(list->view, cron->deployment);
	const struct wire_job_run *active = job_find_last(cron, true);
	const struct wire_job_run *last = job_find_last(cron, false);
	struct jaco_conditions_item *one = job_add_skipped_drill(list, cron);
	uint32_t n;

	if (one)
		return one;
	if (active && active->replica && job_is_stuck(job, active))
		return job_add_stuck(list, name, active);
	if (last && last->state == JACO_RUN_FAILED)
		return job_blame_takeover(list, cron, last, job_add_failure(list, name, last));
	n = job_count_relapses(cron,
			       deployment ? JACO_MAX(deployment->updated, deployment->asked) : 0,
			       &last);
	if (!n || !last)
		return NULL;
	one = job_add_failure(list, name, last);
	one->effect =
		jaco_arena_printf(list->arena, "job %s keeps failing, %u times so far", name, n);
	if (last->replica)
		one->remedy = jaco_conditions_item_remedy(
			list,
			"fix the error that `jaco logs {replica}` shows, then run `jaco apply`",
			JACO_VALUES("replica", last->replica));
	return one;
}

void jaco_conditions_job_add(struct jaco_conditions *list, const char *deployment,
			     const struct wire_service *job)
{
	const struct wire_cron *cron =
		jaco_view_getf(list->view, "/cron/%s/%s", deployment, job->name);
	const char *name = jaco_arena_printf(list->arena, "%s/%s", deployment, job->name);
	struct jaco_conditions_item *one = NULL;

	if (!cron)
		return;
	list->deployment = deployment;
	if (cron->problem)
		one = jaco_conditions_item_add(list, JACO_CONDITIONS_JOB_UNKNOWN, NULL, name,
					       cron->problem, 0);
	else if (job->job->backup)
		jaco_conditions_backup_add(list, cron);
	else
		one = job_check_runs(list, name, job->job, cron);
	if (one)
		one->deployment = deployment;
}

void jaco_conditions_job_add_off(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; i < record->services.n; i++)
		if (jaco_schedules_is_off(record, &record->services.v[i]))
			wire_strs_add(&names, record->services.v[i].name, list->arena);
	if (names.n == 0 || record->stopped)
		return;
	jaco_conditions_item_add(
		list, JACO_CONDITIONS_JOBS_OFF, NULL, record->name,
		jaco_arena_printf(list->arena, "%s %s turned off",
				  jaco_changes_list(names.v, names.n, 60, list->arena),
				  names.n == 1 ? "is" : "are"),
		0)
		->deployment = record->name;
}
