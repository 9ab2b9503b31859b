/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/ages.h"

#include <stdlib.h>

#include "cli/backup/latest.h"
#include "cli/backup/missing.h"
#include "cli/backup/moment.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/report/standby.h"

struct ages {
	struct cli *cli;
	const char *deployment;
	const struct jaco_manifest *manifest;
	struct backup_parts all;
	struct moment_part *parts; /* those that have data after the restore, and a backup */
	size_t n;
	uint64_t now_ms; /* the time of parts that are not restored */
};

void ages_say(struct cli *cli, const struct backup_part *part, uint64_t ms)
{
	int64_t age_ms = JACO_MAX(jaco_time_wall_ms() - (int64_t)ms, INT64_C(1));

	out_say(cli, "%s/%s: data of %s, %s old", part->deployment, part->name,
		spans_format_time(cli, ms),
		jaco_standby_format_span(age_ms < 60000 ? age_ms : age_ms - age_ms % 60000,
					 &cli->arena));
}

static uint64_t ages_find_time(const struct ages_choice *choice, const struct backup_rows *rows)
{
	for (size_t i = 0; !choice->at && i < rows->n; i++)
		if (!choice->id || jaco_str_eq(choice->id, rows->items[i].id))
			return rows->items[i].time;
	return choice->at;
}

/* @choice is NULL if @part is not restored. */
static int ages_add_part(struct ages *ages, const struct backup_part *part,
			 const struct ages_choice *choice, struct jaco_err *err)
{
	struct cli *cli = ages->cli;
	const struct jaco_service *job = jaco_manifest_service(
		ages->manifest, jaco_arena_printf(&cli->arena, JACO_BACKUP_JOB "%s", part->name));
	struct moment_part one = {.name = part->name};

	if (!job || !job->backup ||
	    (!choice && missing_read_part(cli, part).state != JACO_COPY_PRESENT))
		return 0;
	if (backups_read_rows(cli, ages->all.node, part, &one.rows, err) < 0 ||
	    spans_read(cli, ages->all.node, part, &one.spans, err) < 0)
		return jaco_err_pass(err);
	latest_extend(cli, part, &one.rows);
	one.is_files = job->backup->kind == JACO_BACKUP_VOLUME;
	one.chosen_ms = choice ? ages_find_time(choice, &one.rows) : ages->now_ms;
	for (size_t i = 0; i < one.spans.rows.n; i++) {
		uint64_t revision;

		if (spans_find_other_major(cli, part, one.spans.rows.items[i].time, &revision))
			one.spans.rows.n = i;
	}
	if (one.chosen_ms && one.rows.n + one.spans.rows.n > 0)
		*JACO_ARENA_APPEND(&cli->arena, ages->parts, ages->n) = one;
	return 0;
}

/* In UTC, since the command may be run on another machine. */
static const char *ages_format_at(struct cli *cli, uint64_t ms)
{
	char time[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(time, (int64_t)ms);
	return jaco_arena_printf(&cli->arena, "--at %.19s.%03uZ", time, (unsigned)(ms % 1000));
}

/* Without its context, the command would replace the data of another cluster. */
static const char *ages_format_command(const struct ages *ages)
{
	struct cli *cli = ages->cli;
	const char *context =
		cli_opt(cli, "context") ? cli_opt(cli, "context") : getenv(AGES_CONTEXT);
	const char *copy = cli_opt(cli, "as");
	const char *start = jaco_arena_printf(&cli->arena, "jaco%s%s backup restore %s%s%s%s",
					      context ? " --context " : "", context ? context : "",
					      copy ? "--as " : "", copy ? copy : "",
					      copy ? " " : "", ages->deployment);
	uint64_t at = ages->n == ages->all.n ? moment_find_at(ages->parts, ages->n) : 0;
	const char *text = "";

	if (at)
		return jaco_arena_printf(&cli->arena, "%s %s", start, ages_format_at(cli, at));
	for (size_t i = 0; i < ages->n; i++) {
		const struct moment_state *state = &ages->parts[i].common;
		const char *one =
			jaco_arena_printf(&cli->arena, "%s/%s %s%s", start, ages->parts[i].name,
					  state->id ? "--id " : "",
					  state->id ? state->id : ages_format_at(cli, state->ms));
		/* databases come last, or an upload between two commands would keep only its row */
		bool is_first = ages->parts[i].is_files;

		text = jaco_arena_printf(&cli->arena, "%s%s%s", is_first ? one : text,
					 i ? " && " : "", is_first ? text : one);
	}
	return text;
}

static const char *ages_advise(struct ages *ages)
{
	struct jaco_arena *arena = &ages->cli->arena;
	const char *torn = jaco_arena_printf(
		arena, "the parts of %s differ in age, so rows may point to missing files",
		ages->deployment);
	uint64_t oldest_ms = UINT64_MAX, gap_ms;
	bool is_other = false;

	if (!moment_is_torn(ages->parts, ages->n))
		return NULL;
	if (!moment_find(ages->parts, ages->n))
		return jaco_arena_printf(arena, "%s. Their backups have no time in common", torn);
	for (size_t i = 0; i < ages->n; i++) {
		oldest_ms = JACO_MIN(oldest_ms, ages->parts[i].common.ms);
		is_other |= ages->parts[i].common.ms != ages->parts[i].chosen_ms;
	}
	if (!is_other)
		return NULL;
	gap_ms = moment_find_gap(ages->parts, ages->n);
	return jaco_arena_printf(
		arena, "%s.\nTo restore all to %s%s and give up later changes, run: %s", torn,
		spans_format_time(ages->cli, oldest_ms),
		gap_ms ? jaco_arena_printf(arena, " (the dump is %s newer)",
					   jaco_standby_format_span((int64_t)gap_ms, arena))
		       : "",
		ages_format_command(ages));
}

bool ages_compare(struct cli *cli, const struct ages_choice *choices, size_t n,
		  const char **out_advice)
{
	struct ages ages = {.cli = cli,
			    .deployment = choices->part->deployment,
			    .now_ms = (uint64_t)jaco_time_wall_ms()};
	struct jaco_err ignored = JACO_ERR_INIT; /* the restore reports it */

	*out_advice = NULL;
	if (backups_find_parts(cli, ages.deployment, &ages.all, &ignored) < 0 || ages.all.n < 2 ||
	    revision_read_current(cli, ages.deployment, true, NULL, &ages.manifest, &ignored) < 0)
		return false;
	for (size_t i = 0; i < ages.all.n; i++) {
		const struct ages_choice *choice = NULL;

		for (size_t k = 0; k < n; k++)
			if (jaco_str_eq(choices[k].part->name, ages.all.items[i].name))
				choice = &choices[k];
		if (ages_add_part(&ages, &ages.all.items[i], choice, &ignored) < 0)
			return false;
	}
	for (size_t i = 0; i < ages.n; i++) {
		struct backup_part part = {.deployment = ages.deployment,
					   .name = ages.parts[i].name};

		if (ages.parts[i].chosen_ms == ages.now_ms)
			out_say(cli, "%s/%s: keeps its current data", part.deployment, part.name);
		else
			ages_say(cli, &part, ages.parts[i].chosen_ms);
	}
	*out_advice = ages_advise(&ages);
	return true;
}
