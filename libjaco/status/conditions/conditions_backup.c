/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_backup.c - detects backups that fail, do not start, or shrink sharply, and logs of
 * databases that are not saved. */
#include <string.h>

#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/archive.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/status/legacy.h"
#include "libjaco/wire/records.h"

#define LATE_MS (60 * 60 * 1000)      /* after this, a run that has not started is late */
#define LONG_MS (24 * 60 * 60 * 1000) /* after this, a failed run counts despite retries */

#define HOURLY_FAILURES 3 /* in a row are an alarm */

/* Returns why the container of @replica is not running, or NULL if it is.  Here and below,
 * *@out_output is set if the reason quotes a container. */
static const char *backup_find_obstacle(const struct jaco_conditions *list,
					const struct wire_cron *cron, const char *replica,
					const char **out_output)
{
	struct chain chain = chain_begin(list->view, list->facts, list->arena);
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(list->view, cron->deployment, cron->job, list->arena, &n);

	for (size_t i = 0; i < n; i++) {
		if (!jaco_str_eq(rows[i].id, replica))
			continue;
		if (rows[i].state == JACO_REPLICA_RUNNING && !rows[i].code)
			return NULL;
		(void)chain_replica(&chain, &rows[i]);
		*out_output = chain.output;
		return chain.v[chain.n - 1].what;
	}
	return "no node has started it";
}

/* Returns why @run counts as a missing backup, or NULL.  @is_retried: another run replaces it. */
static const char *backup_run_failure(const struct jaco_conditions *list,
				      const struct wire_cron *cron, const struct wire_job_run *run,
				      bool is_retried, const char **out_output)
{
	int64_t age_ms = jaco_time_wall_ms() - (int64_t)run->started;
	const char *text = run->message ? run->message : "it did not succeed";

	if (age_ms < -JACO_SKEW_MS) /* the clock was ahead: the age is unknown */
		age_ms = INT64_MAX;
	switch (run->state) {
	case JACO_RUN_SUCCEEDED:
		break;
	case JACO_RUN_RUNNING:
		return age_ms > LATE_MS ? backup_find_obstacle(list, cron, run->replica, out_output)
					: NULL;
	case JACO_RUN_SKIPPED:
		return age_ms > LATE_MS ? "an earlier run has not finished" : NULL;
	case JACO_RUN_FAILED:
	case JACO_RUN_STOPPED:
	case JACO_RUN_END:
		if (is_retried && age_ms < LONG_MS)
			break;
		*out_output = jaco_legacy_read_line(run->fault, run->message, list->arena);
		return jaco_arena_strndup(list->arena, text, strcspn(text, "\n"));
	}
	return NULL;
}

/* Returns the latest failure reason since the last complete backup, or NULL. */
static const char *backup_find_reason(const struct jaco_conditions *list,
				      const struct wire_cron *cron, const char **out_output)
{
	bool is_retried = cron->retry != 0;
	/* a time in the future would hide every later failure */
	uint64_t succeeded = jaco_skew_is_future((int64_t)cron->succeeded, jaco_time_wall_ms())
				     ? 0
				     : cron->succeeded;
	const char *reason = NULL;

	for (size_t i = cron->runs.n; !reason && i-- > 0;) {
		const struct wire_job_run *run = &cron->runs.v[i];

		if (run->state == JACO_RUN_SUCCEEDED || (run->ended && run->ended <= succeeded))
			break;
		if (jaco_str_eq(run->message, JACO_RUN_DATA_MISSING)) /* conditions_data.c */
			continue;
		/* the repetition of a stopped run does not count as a retry */
		is_retried |= run->state == JACO_RUN_STOPPED && i + 1 < cron->runs.n && !run[1].due;
		reason = backup_run_failure(list, cron, run, is_retried, out_output);
		if (run->state != JACO_RUN_SKIPPED)
			is_retried = run->retry > 0;
	}
	return reason;
}

/* The same for hourly runs.  The reason stays during the next one, so it is a single alarm. */
static const char *backup_find_hourly_reason(const struct jaco_conditions *list,
					     const struct wire_cron *cron, const char **out_output)
{
	const struct wire_job_run *run = jaco_records_hourly_run(cron);

	if (!run || !run->replica || !cron->hourly->next)
		return NULL;
	if (cron->hourly->failures >= HOURLY_FAILURES)
		return "its hourly runs keep failing";
	if (run->state == JACO_RUN_STOPPED && cron->next && run->ended >= cron->next &&
	    jaco_time_wall_ms() - (int64_t)run->ended > LATE_MS)
		return "an earlier run has not finished";
	return run->state == JACO_RUN_RUNNING
		       ? backup_run_failure(list, cron, run, false, out_output)
		       : NULL;
}

static const char *backup_format_since(const struct jaco_conditions *list, uint64_t complete)
{
	char time[JACO_RFC3339_BYTES];

	if (!complete)
		return "";
	jaco_rfc3339_render(time, (int64_t)complete);
	return jaco_arena_printf(list->arena, " since %.10s %.5s UTC", time, time + 11);
}

/* Check the latest complete backup, even while the next one is running. */
static void backup_check_size(struct jaco_conditions *list, const struct wire_cron *cron,
			      const char *part)
{
	const struct wire_fault *fault = NULL;
	const char *message = jaco_records_find_shrink(cron, &fault);
	const char *text = jaco_legacy_read_output(fault, message); /* "the data shrank by 98%" */

	if (!message)
		return;
	jaco_conditions_item_add(list, JACO_CONDITIONS_BACKUP_SHRANK, NULL, part,
				 text ? text : "the data shrank", jaco_records_last_backup(cron))
		->deployment = cron->deployment;
}

static void backup_check_runs(struct jaco_conditions *list, const struct wire_cron *cron,
			      const char *part)
{
	const char *output = NULL, *reason = backup_find_reason(list, cron, &output);
	uint64_t since = reason ? cron->succeeded : jaco_records_last_backup(cron);
	struct jaco_conditions_item *one;

	reason = reason ? reason : backup_find_hourly_reason(list, cron, &output);
	if (!reason)
		return;
	one = jaco_conditions_item_add(list, JACO_CONDITIONS_BACKUP_MISSING, NULL, part, NULL,
				       since);
	one->effect = jaco_arena_printf(list->arena, "%s%s", one->effect,
					backup_format_since(list, since));
	one->cause = reason;
	one->output = output;
	one->deployment = cron->deployment;
}

static void backup_check_log(struct jaco_conditions *list, const struct wire_cron *cron,
			     const char *part)
{
	const struct wire_obs_archive *seen = jaco_archive_find(
		list->view, cron->deployment, cron->job + strlen(JACO_BACKUP_JOB));
	struct jaco_conditions_item *one;

	if (!seen || (!seen->problem && !seen->gap))
		return;
	one = jaco_conditions_item_add(
		list, seen->problem ? JACO_CONDITIONS_LOG_NOT_SAVED : JACO_CONDITIONS_LOG_GAP, NULL,
		part, NULL, seen->saved);
	one->cause = seen->problem
			     ? seen->problem
			     : "the database no longer had the part that was to be saved next";
	one->deployment = cron->deployment;
}

void jaco_conditions_backup_add(struct jaco_conditions *list, const struct wire_cron *cron)
{
	const char *part = jaco_report_backup_part(cron->deployment, cron->job, list->arena);

	if (!*cron->clock) /* the deployment is stopped */
		return;
	backup_check_runs(list, cron, part);
	backup_check_size(list, cron, part);
	backup_check_log(list, cron, part);
}
