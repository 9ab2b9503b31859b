/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/schedules.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/name.h"
#include "libjaco/wire/records.h"

static bool schedules_is_drill(const struct wire_deployment *record, const char *job)
{
	char backup[JACO_NAME_MAX + sizeof(JACO_BACKUP_JOB)];

	return jaco_str_starts(job, JACO_DRILL_JOB) &&
	       jaco_str_format(backup, sizeof(backup), JACO_BACKUP_JOB "%s",
			       job + strlen(JACO_DRILL_JOB)) &&
	       jaco_records_service(record, backup);
}

bool jaco_schedules_is_users(const struct wire_deployment *record,
			     const struct wire_service *service)
{
	return service->job && !service->job->backup && !service->job->prepares &&
	       !schedules_is_drill(record, service->name);
}

bool jaco_schedules_is_off(const struct wire_deployment *record, const struct wire_service *service)
{
	return record->jobs_off != wire_strs_has(&record->jobs_except, service->name) &&
	       jaco_schedules_is_users(record, service);
}

bool jaco_schedules_begin_off(const struct jaco_view *view, const char *name, const char *original)
{
	const struct wire_deployment *record =
		original ? jaco_keys_find_deployment(view, original) : NULL;

	return (record && !record->deleting) || (original && jaco_name_is_staging(name, original));
}

void jaco_schedules_set(struct wire_deployment *record, const char *job, bool is_off,
			struct jaco_arena *arena)
{
	struct wire_strs except = {.n = 0};

	for (size_t i = 0; job && i < record->jobs_except.n; i++)
		if (!jaco_str_eq(record->jobs_except.v[i], job) &&
		    jaco_records_service(record, record->jobs_except.v[i]))
			wire_strs_add(&except, record->jobs_except.v[i], arena);
	if (!job)
		record->jobs_off = is_off;
	else if (is_off != record->jobs_off)
		wire_strs_add(&except, job, arena);
	record->jobs_except = except;
}
