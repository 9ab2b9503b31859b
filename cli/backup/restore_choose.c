/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/restore_choose.h"

#include <inttypes.h>

#include "cli/backup/clone.h"
#include "cli/backup/latest.h"
#include "cli/backup/missing.h"
#include "cli/backup/restored.h"
#include "cli/backup/spans.h"
#include "cli/command/when.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "cli/volume/operation.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define AHEAD_MS 5000 /* that the clock of a server may be ahead of this one */

/* The time that @text names, or the end of its day.  A time from another zone may be hours ahead,
 * and the present is just what such a restore is meant to undo. */
static int restore_parse_time(struct cli *cli, const char *text, uint64_t *out_ms,
			      struct jaco_err *err)
{
	int64_t now_ms = jaco_time_wall_ms();
	struct when when;

	if (when_read("at", text, &when, err) < 0)
		return jaco_err_pass(err);
	if (when.ms > now_ms + AHEAD_MS)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--at %s is in the future: it is %s now. For a time in another "
				    "zone, add UTC or an offset such as +02:00",
				    spans_format_time(cli, (uint64_t)when.ms),
				    spans_format_time(cli, (uint64_t)now_ms));
	*out_ms = (uint64_t)when.end_ms;
	return 0;
}

/* A restore to "now" that is running is continued, although now is later. */
static uint64_t restore_find_running_time(struct cli *cli, const struct backup_part *part,
					  uint64_t ms)
{
	const char *name = cli_opt(cli, "as");
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_operation running;

	return operation_find_pending(cli, JACO_OPERATION_RESTORE, name ? name : part->deployment,
				      part->name, &running, &ignored) > 0 &&
			       running.at && ms > (uint64_t)jaco_time_wall_ms()
		       ? running.at
		       : 0;
}

/* False, with an explanation, if another major version wrote the log of the time @at.  A new copy
 * gets that version. */
static bool restore_can_replay(struct cli *cli, struct restore *restore,
			       const struct wire_saved_row *dump, uint64_t at)
{
	const struct backup_part *part = restore->part;
	const char *name = cli_opt(cli, "as");
	uint64_t revision;
	const char *major = spans_find_other_major(cli, part, at, &revision);

	if (!major)
		return true;
	if (name && !restore->has_siblings &&
	    (revision_find(cli, name, true, NULL, NULL) == 0 || clone_is_unused(cli, name))) {
		out_say(cli, "%s/%s: the copy gets %s, which wrote that log", part->deployment,
			part->name, major);
		restore->writer = revision;
		return true;
	}
	out_say(cli,
		"%s/%s: only %s can replay the log of %s. For exactly that "
		"time, restore to a new deployment with --as NAME%s%s",
		part->deployment, part->name, major, spans_format_time(cli, at),
		dump ? ". The latest dump before it is of " : "",
		dump ? spans_format_time(cli, dump->time) : "");
	return false;
}

/* The time up to @ms to which the log is replayed; 0 if @dump, the last one before @ms, is better.
 * Without --at, the end of the log only helps if the data is gone: it is the current state.  And
 * --missing must not take the log of the empty database that has replaced it. */
static uint64_t restore_choose_time(struct cli *cli, struct restore *restore,
				    const struct spans *spans, const struct wire_saved_row *dump,
				    uint64_t ms)
{
	const struct backup_part *part = restore->part;
	uint64_t wanted = JACO_MIN(ms, (uint64_t)jaco_time_wall_ms());
	uint64_t at = restore_find_running_time(cli, part, ms), begun = UINT64_MAX;

	if (at)
		return at;
	if (!cli_opt(cli, "at")) {
		struct missing known = missing_read_part(cli, part);
		bool is_gone = known.state == JACO_COPY_MISSING || known.state == JACO_COPY_AWAY;

		if (!is_gone && dump)
			begun = cli_opt(cli, "missing")
					? JACO_MAX(dump->time,
						   JACO_MAX(known.deleted, known.created))
					: 0;
		else if (!is_gone && known.deleted)
			begun = known.deleted;
	}
	at = spans_find_time(spans, wanted, begun);
	if (dump && dump->time > at)
		at = 0;
	if (at && !restore_can_replay(cli, restore, dump, at))
		return 0;
	if (cli_opt(cli, "at") && at != wanted && (at || dump))
		out_say(cli,
			"%s/%s: the log does not cover %s. The latest state before it is of %s",
			part->deployment, part->name, spans_format_time(cli, wanted),
			spans_format_time(cli, at ? at : dump->time));
	return at;
}

/* An undo that is running has no record yet, so the same command continues it. */
static int restore_choose_undo(struct cli *cli, const char *node, struct restore *restore,
			       struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	struct restored last;
	struct spans spans;

	if (spans_read(cli, node, part, &spans, err) < 0 ||
	    restored_read(cli, node, part, &last, err) < 0)
		return jaco_err_pass(err);
	restore->at = restored_find_undo(&last, &spans);
	if (restore->at && restore_can_replay(cli, restore, NULL, restore->at))
		return 0;
	if (last.when && spans.rows.n == 0) {
		jaco_err_set(err, JACO_PATH_NOT_FOUND,
			     "--undo%s needs a saved log, which %s/%s does not have",
			     cli_opt(cli, "as") ? " with --as" : "", part->deployment, part->name);
		return operation_hint_return(err);
	}
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "cannot undo a restore of %s/%s: the storage has %s. To see what it "
			    "has, run: jaco backup list %s/%s",
			    part->deployment, part->name,
			    last.when ? "no usable log from before it" : "no record of one",
			    part->deployment, part->name);
}

/* If lost data was restored after it was last saved, the latest backup has what the user rejected.
 * Returns 1 if @restore repeats that restore instead.  @rows may not have been read yet. */
static int restore_choose_repeat(struct cli *cli, const char *node, struct restore *restore,
				 const struct spans *spans, struct backup_rows rows,
				 struct jaco_err *err)
{
	const struct backup_part *part = restore->part;
	struct missing known = missing_read_part(cli, part);
	struct restored last;

	if (known.state != JACO_COPY_MISSING && known.state != JACO_COPY_AWAY &&
	    !cli_opt(cli, "missing"))
		return 0;
	if (restored_read(cli, node, part, &last, err) < 0 ||
	    (last.when && !rows.n && backups_read_rows(cli, node, part, &rows, err) < 0))
		return jaco_err_pass(err);
	if (!restored_is_latest(&last, &rows, spans) ||
	    (last.at && !restore_can_replay(cli, restore, NULL, last.at)))
		return 0;
	restore->at = last.at ? spans_find_time(spans, last.at, UINT64_MAX) : 0;
	restore->id = last.at ? NULL : last.id;
	out_say(cli, "%s/%s: repeating the restore of %s, since nothing was saved after it",
		part->deployment, part->name, spans_format_time(cli, last.when));
	return 1;
}

int restore_choose(struct cli *cli, const char *node, struct restore *restore, struct jaco_err *err)
{
	const char *id = cli_opt(cli, "id"), *day = cli_opt(cli, "at");
	const struct backup_part *part = restore->part;
	bool is_file = cli_opt_of(cli, "output", true) != NULL;
	const struct wire_saved_row *dump = NULL;
	struct spans spans = {.is_growing = false};
	struct backup_rows rows = {.n = 0};
	uint64_t end_ms = UINT64_MAX;
	int rc;

	if (cli_opt(cli, "undo"))
		return restore_choose_undo(cli, node, restore, err);
	if (!day && !id && !cli_opt(cli, "missing") && !is_file)
		missing_warn(cli, node, part);
	restore->id = jaco_str_eq(id, "latest") ? NULL : id;
	if ((day && restore_parse_time(cli, day, &end_ms, err) < 0) ||
	    (!id && !is_file &&
	     spans_read_until(cli, node, part, day ? end_ms : 0, &spans, err) < 0) ||
	    ((day || spans.rows.n > 0) && backups_read_rows(cli, node, part, &rows, err) < 0))
		return jaco_err_pass(err);
	rc = day || id || is_file ? 0
				  : restore_choose_repeat(cli, node, restore, &spans, rows, err);
	if (rc != 0)
		return JACO_MIN(rc, 0);
	for (size_t i = 0; !dump && i < rows.n; i++)
		dump = rows.items[i].time < end_ms ? &rows.items[i] : NULL;
	if (spans.is_wanted)
		restore->at = restore_choose_time(cli, restore, &spans, dump, end_ms);
	if (!restore->at && !restore->id && !day)
		latest_warn_shrunk(cli, node, part);
	if (restore->at || !day)
		return 0;
	if (!dump)
		return jaco_err_set(
			err, JACO_PATH_NOT_FOUND,
			"%s/%s has no backup that old. To see all, run: jaco backup list %s/%s",
			part->deployment, part->name, part->deployment, part->name);
	restore->id = dump->id;
	return 0;
}

int restore_choose_dump(struct cli *cli, const char *node, const struct backup_part *part,
			struct wire_saved_row *out, struct jaco_err *err)
{
	const char *id = cli_opt(cli, "id"), *day = cli_opt(cli, "at");
	struct backup_rows rows = {.n = 0};
	uint64_t end_ms = UINT64_MAX;

	if ((day && restore_parse_time(cli, day, &end_ms, err) < 0) ||
	    backups_read_rows(cli, node, part, &rows, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < rows.n; i++) {
		*out = rows.items[i];
		if (out->time < end_ms &&
		    (!id || jaco_str_eq(id, "latest") || jaco_str_starts(id, out->id)))
			return 0;
	}
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "%s/%s has no %s. To see all, run: jaco backup list %s/%s",
			    part->deployment, part->name, day ? "backup that old" : "such backup",
			    part->deployment, part->name);
}
