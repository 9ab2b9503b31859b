/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/latest.h"

#include <stdio.h>
#include <string.h>

#include "cli/backup/spans.h"
#include "cli/command/deployment_view.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/wire/records.h"

struct latest {
	bool has_shrunk;
	uint64_t unchanged;
};

static struct latest latest_read(struct cli *cli, const struct backup_part *part)
{
	static const char *const prefixes[] = {"/cron/", NULL};
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	const struct wire_cron *cron;

	if (deployment_view_load(cli, &view, prefixes, part->deployment, NULL) < 0)
		return (struct latest){.has_shrunk = false};
	cron = jaco_view_getf(&view, "/cron/%s/" JACO_BACKUP_JOB "%s", part->deployment,
			      part->name);
	return (struct latest){jaco_records_find_shrink(cron, NULL) != NULL,
			       cron && cron->hourly ? cron->hourly->unchanged : 0};
}

void latest_warn_shrunk(struct cli *cli, const char *node, const struct backup_part *part)
{
	struct jaco_err ignored = JACO_ERR_INIT; /* the restore reports it */
	struct backup_rows rows = {.n = 0};

	if (!latest_read(cli, part).has_shrunk ||
	    backups_read_rows(cli, node, part, &rows, &ignored) < 0)
		return;
	for (size_t i = 1; i < rows.n; i++) {
		const struct wire_saved_row *row = &rows.items[i];

		if (row->bytes <= 2 * rows.items[0].bytes)
			continue;
		fprintf(stderr,
			"warning: %s shrank by %u%% before its latest backup. To restore the one "
			"before that, of %s, run: jaco backup restore %s --id %s\n",
			row->part,
			(unsigned)(100 - 100.0 * (double)rows.items[0].bytes / (double)row->bytes),
			spans_format_time(cli, row->time), row->part, row->id);
		return;
	}
}

void latest_extend(struct cli *cli, const struct backup_part *part, struct backup_rows *rows)
{
	uint64_t unchanged = rows->n > 0 ? latest_read(cli, part).unchanged : 0;

	if (!unchanged || unchanged <= rows->items[0].time)
		return;
	(void)JACO_ARENA_APPEND(&cli->arena, rows->items, rows->n);
	memmove(rows->items + 1, rows->items, (rows->n - 1) * sizeof(*rows->items));
	rows->items[0].time = unchanged;
}
