/* SPDX-License-Identifier: Apache-2.0
 *
 * summary.c - see summary.h.
 *
 * It knows the routine effects by their words, so a row that says anything else is never hidden.
 * The table of data, which follows the plan, describes the standbys. */
#include "cli/deploy/summary.h"

#include <fnmatch.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/status/report/changes.h"

#define NAMES_WIDTH 48

enum summary_group {
	SUMMARY_NONE,
	SUMMARY_DROPPED,
	SUMMARY_JOBS,
	SUMMARY_SERVICES,
	SUMMARY_STANDBYS,
	SUMMARY_PORTS,
	SUMMARY_VOLUMES,
	SUMMARY_DIRECTORIES,
	SUMMARY_COPIES,
	SUMMARY_GROUPS,
};

static const struct {
	const char *objects, *effect;
} summary_words[SUMMARY_GROUPS] = {
	[SUMMARY_JOBS] = {"jobs", NULL},
	[SUMMARY_SERVICES] = {"services", "1 replica each"},
	[SUMMARY_STANDBYS] = {"services", "a standby each, without a restart"},
	[SUMMARY_PORTS] = {"ports", "open on every node"},
	[SUMMARY_VOLUMES] = {"volumes", "data, start empty"},
	[SUMMARY_DIRECTORIES] = {"directories", "data, start empty"},
	[SUMMARY_COPIES] = {"mounts", "sent as copies"},
};

/* The patterns are those of fnmatch(3), and the first match counts. */
static const struct {
	enum jaco_difference kind;
	const char *object, *effect;
	enum summary_group group;
} summary_rules[] = {
	{JACO_DIFF_ADDED, "network *", "", SUMMARY_DROPPED},
	{JACO_DIFF_ADDED, "service *", "1 replica starts", SUMMARY_SERVICES},
	{JACO_DIFF_ADDED, "service *", "1 replica starts; standby by replication",
	 SUMMARY_SERVICES},
	{JACO_DIFF_ADDED, "service *", "1 replica starts; standby by a copy of its files",
	 SUMMARY_SERVICES},
	{JACO_DIFF_CHANGED, "service *", "containers are not changed; standby by replication",
	 SUMMARY_STANDBYS},
	{JACO_DIFF_CHANGED, "service *",
	 "containers are not changed; standby by a copy of its files", SUMMARY_STANDBYS},
	{JACO_DIFF_ADDED, "port *", "opens on every node", SUMMARY_PORTS},
	{JACO_DIFF_ADDED, "volume *", "data, starts empty on *", SUMMARY_VOLUMES},
	{JACO_DIFF_ADDED, "directory *", "data, starts empty on *", SUMMARY_DIRECTORIES},
	{JACO_DIFF_ADDED, "directory *", "data, starts empty in *", SUMMARY_DIRECTORIES},
	{JACO_DIFF_ADDED, "mount *", "copy, sent to every node that needs it", SUMMARY_COPIES},
};

/* Does @row add a backup or a drill?  The cluster adds those of protect: to the files. */
static bool summary_is_backup(const struct wire_change *row, const struct jaco_manifest *manifest)
{
	const struct jaco_service *job;

	if (row->kind != JACO_DIFF_ADDED || !jaco_str_starts(row->object, "job "))
		return false;
	job = jaco_manifest_service(manifest, row->object + strlen("job "));
	return !job || job->backup;
}

static enum summary_group summary_classify(const struct wire_change *row,
					   const struct jaco_manifest *manifest)
{
	if (row->hint)
		return SUMMARY_NONE;
	for (size_t i = 0; i < row->fields.n; i++)
		if (!jaco_str_starts(row->fields.v[i], "standby") &&
		    !jaco_str_eq(row->fields.v[i], "failover"))
			return SUMMARY_NONE;
	if (summary_is_backup(row, manifest))
		return SUMMARY_JOBS;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(summary_rules); i++)
		if (row->kind == summary_rules[i].kind &&
		    fnmatch(summary_rules[i].object, row->object, 0) == 0 &&
		    fnmatch(summary_rules[i].effect, row->effect ? row->effect : "", 0) == 0)
			return summary_rules[i].group;
	return SUMMARY_NONE;
}

/* Each port is named, since it may expose a service. */
static void summary_rewrite(struct wire_change *row, enum summary_group group,
			    const struct jaco_strings *names, size_t n_drills,
			    struct jaco_arena *arena)
{
	size_t n_backups = names->n - n_drills;

	*row = (struct wire_change){.kind = row->kind,
				    .object = jaco_arena_printf(arena, "%zu %s", names->n,
								summary_words[group].objects)};
	if (group == SUMMARY_JOBS)
		row->effect = jaco_arena_printf(
			arena, "%zu backup%s and %zu restore drill%s; -v lists them", n_backups,
			n_backups == 1 ? "" : "s", n_drills, n_drills == 1 ? "" : "s");
	else
		row->effect = jaco_arena_printf(
			arena, "%s: %s", summary_words[group].effect,
			jaco_changes_list(names->items, names->n,
					  group == SUMMARY_PORTS ? SIZE_MAX : NAMES_WIDTH, arena));
}

size_t summary_join(struct wire_change *rows, size_t n, const struct jaco_manifest *manifest,
		    struct jaco_arena *arena)
{
	struct jaco_strings names[SUMMARY_GROUPS] = {{0}};
	size_t first[SUMMARY_GROUPS] = {0}, kept = 0, n_drills = 0;

	for (size_t i = 0; i < n; i++) {
		enum summary_group group = summary_classify(&rows[i], manifest);

		if (group == SUMMARY_DROPPED && kept > 0)
			continue;
		if (group > SUMMARY_DROPPED) {
			n_drills += group == SUMMARY_JOBS &&
				    jaco_str_starts(rows[i].object, "job " JACO_DRILL_JOB);
			jaco_strings_add(arena, &names[group], strchr(rows[i].object, ' ') + 1);
			if (names[group].n > 1)
				continue;
			first[group] = kept;
		}
		rows[kept++] = rows[i];
	}
	for (enum summary_group group = SUMMARY_JOBS; group < SUMMARY_GROUPS; group++)
		if (names[group].n > 1)
			summary_rewrite(&rows[first[group]], group, &names[group], n_drills, arena);
	return kept;
}
