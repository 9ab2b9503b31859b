/* SPDX-License-Identifier: Apache-2.0
 *
 * report_backups.c - lists the backed-up parts of deployments, with their last and next backup. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

const char *jaco_report_backup_part(const char *deployment, const char *job,
				    struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s/%s", deployment, job + strlen(JACO_BACKUP_JOB));
}

static uint64_t report_next_backup(const struct wire_cron *cron)
{
	return cron->hourly && cron->hourly->next ? JACO_MIN(cron->next, cron->hourly->next)
						  : cron->next;
}

struct wire_backup_row *jaco_report_backups(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena, size_t *out_n)
{
	struct wire_backup_row *rows = NULL;

	*out_n = 0;
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, record) {
		for (size_t i = 0; i < record->services.n; i++) {
			const struct wire_service *service = &record->services.v[i];
			const struct wire_cron *cron =
				jaco_view_getf(view, "/cron/%s/%s", record->name, service->name);

			if (!service->job || !service->job->backup ||
			    (deployment && !jaco_str_eq(record->name, deployment)))
				continue;
			*JACO_ARENA_APPEND(arena, rows, *out_n) = (struct wire_backup_row){
				.part = jaco_report_backup_part(record->name, service->name, arena),
				.complete = jaco_records_last_backup(cron),
				.next = cron ? report_next_backup(cron) : 0};
		}
	}
	return rows;
}
