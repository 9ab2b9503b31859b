/* SPDX-License-Identifier: Apache-2.0
 *
 * spans.h - reads the spans of time that the saved log of a database can restore. */
#pragma once

#include "cli/backup/backups.h"

#define SPANS_ID "log" /* of their rows */

struct spans {
	struct backup_rows rows; /* newest first */
	bool is_wanted;          /* the part has point_in_time */
	bool is_growing;         /* the first one: its database is saving the log */
	uint64_t saved;          /* what that database has reported last; or 0 */
};

/* There are none unless @part has point_in_time. */
int spans_read(struct cli *cli, const char *node, const struct backup_part *part, struct spans *out,
	       struct jaco_err *err);

/* The same for a restore to @ms.  After a start or a switch, the database has that part of the log,
 * but has yet to report that it saves it; this waits up to a minute for that. */
int spans_read_until(struct cli *cli, const char *node, const struct backup_part *part, uint64_t ms,
		     struct spans *out, struct jaco_err *err);

/* The latest time up to @ms that the log restores; 0: none.  Spans that began after @begun_ms are
 * ignored. */
uint64_t spans_find_time(const struct spans *spans, uint64_t ms, uint64_t begun_ms);

/* The server that wrote the log of the time @ms, as "PostgreSQL 16", if the current one is known to
 * be another, which cannot replay it.  Otherwise NULL.  @out_revision has that version. */
const char *spans_find_other_major(struct cli *cli, const struct backup_part *part, uint64_t ms,
				   uint64_t *out_revision);

/* Before the volumes of @deployment are deleted: say which changes no saved log will have. */
void spans_warn_unsaved(struct cli *cli, const char *deployment);

/* Give each of @rows, which belong to @part, the releases that lie in it. */
void spans_add_releases(struct cli *cli, const struct backup_part *part, struct backup_rows *rows);

/* Print @row and its releases as text. */
void spans_say(struct cli *cli, const struct wire_saved_row *row);

/* when_render(), in the arena of @cli. */
const char *spans_format_time(struct cli *cli, uint64_t ms);
