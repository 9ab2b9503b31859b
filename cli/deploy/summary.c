/* SPDX-License-Identifier: Apache-2.0
 *
 * summary.c - see summary.h.
 *
 * deployd marks the rows with a routine effect, so any other is never hidden.
 * The table of data, which follows the plan, describes the standbys. */
#include "cli/deploy/summary.h"

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/status/report/changes.h"

#define NAMES_WIDTH 48
#define ROUTINES    (JACO_ROUTINE_COPY + 1)

static const struct {
	const char *objects, *effect;
} summary_words[ROUTINES] = {
	[JACO_ROUTINE_JOB] = {"jobs", NULL},
	[JACO_ROUTINE_SERVICE] = {"services", "1 replica each"},
	[JACO_ROUTINE_STANDBY] = {"services", "a standby each, without a restart"},
	[JACO_ROUTINE_PORT] = {"ports", "open on every node"},
	[JACO_ROUTINE_VOLUME] = {"volumes", "data, start empty"},
	[JACO_ROUTINE_DIRECTORY] = {"directories", "data, start empty"},
	[JACO_ROUTINE_COPY] = {"mounts", "sent as copies"},
};

/* Each port is named, since it may expose a service. */
static void summary_rewrite(struct wire_change *row, enum jaco_routine group,
			    const struct jaco_strings *names, size_t n_drills,
			    struct jaco_arena *arena)
{
	size_t n_backups = names->n - n_drills;

	*row = (struct wire_change){.kind = row->kind,
				    .object = jaco_arena_printf(arena, "%zu %s", names->n,
								summary_words[group].objects)};
	if (group == JACO_ROUTINE_JOB)
		row->effect = jaco_arena_printf(
			arena, "%zu backup%s and %zu restore drill%s; -v lists them", n_backups,
			n_backups == 1 ? "" : "s", n_drills, n_drills == 1 ? "" : "s");
	else
		row->effect = jaco_arena_printf(
			arena, "%s: %s", summary_words[group].effect,
			jaco_changes_list(names->items, names->n,
					  group == JACO_ROUTINE_PORT ? SIZE_MAX : NAMES_WIDTH,
					  arena));
}

size_t summary_join(struct wire_change *rows, size_t n, struct jaco_arena *arena)
{
	struct jaco_strings names[ROUTINES] = {{0}};
	size_t first[ROUTINES] = {0}, kept = 0, n_drills = 0;

	for (size_t i = 0; i < n; i++) {
		enum jaco_routine group = rows[i].routine;

		if (group == JACO_ROUTINE_NETWORK && kept > 0)
			continue;
		if (group > JACO_ROUTINE_NETWORK && rows[i].name) {
			n_drills += group == JACO_ROUTINE_JOB &&
				    jaco_str_starts(rows[i].name, JACO_DRILL_JOB);
			jaco_strings_add(arena, &names[group], rows[i].name);
			if (names[group].n > 1)
				continue;
			first[group] = kept;
		}
		rows[kept++] = rows[i];
	}
	for (enum jaco_routine group = JACO_ROUTINE_JOB; group < ROUTINES; group++)
		if (names[group].n > 1)
			summary_rewrite(&rows[first[group]], group, &names[group], n_drills, arena);
	return kept;
}
