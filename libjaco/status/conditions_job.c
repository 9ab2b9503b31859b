/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_job.c - detects jobs whose last run failed or whose schedule is invalid. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/status/conditions.h"

static const struct wire_job_run *job_find_last_started(const struct wire_cron *cron)
{
	for (size_t i = cron->runs.n; i-- > 0;)
		if (cron->runs.v[i].state != JACO_RUN_SKIPPED)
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
	if (run->replica)
		one->remedy = jaco_arena_printf(
			list->arena,
			"fix the error that `jaco logs %s` shows, then run `jaco run %s`",
			run->replica, name);
	return one;
}

void jaco_conditions_job_add(struct jaco_conditions *list, const char *deployment,
			     const struct wire_service *job)
{
	const struct wire_cron *cron =
		jaco_view_getf(list->view, "/cron/%s/%s", deployment, job->name);
	const struct wire_job_run *last = cron ? job_find_last_started(cron) : NULL;
	const char *name = jaco_arena_printf(list->arena, "%s/%s", deployment, job->name);
	struct jaco_conditions_item *one = NULL;

	if (cron && cron->problem)
		one = jaco_conditions_item_add(list, JACO_CONDITIONS_JOB_UNKNOWN, NULL, name,
					       cron->problem, 0);
	else if (cron && job->job->backup)
		jaco_conditions_backup_add(list, cron);
	else if (last && last->state == JACO_RUN_FAILED)
		one = job_add_failure(list, name, last);
	if (one)
		one->deployment = deployment;
}
