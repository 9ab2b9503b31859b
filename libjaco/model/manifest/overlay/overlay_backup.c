/* SPDX-License-Identifier: Apache-2.0
 *
 * overlay_backup.c - reads backup: of jaco.yaml. */
#include <string.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/overlay/overlay.h"
#include "libjaco/model/recipe/recipe.h"

#define KEEP_MAX   1000
#define TIMEOUT_MS 86400000 /* a hanging dump would block all later ones */
#define DAY_MS     INT64_C(86400000)

static const char *const keep_default[] = {"--keep-daily",   "7", "--keep-weekly", "4",
					   "--keep-monthly", "6"};

/* --- retention --- */

static void backup_add_keep(struct jaco_read *read, const struct jaco_yaml_node *node, void *out,
			    const char *option)
{
	struct jaco_strings *keep = &((struct overlay_backup *)out)->keep;
	int64_t n;

	if (!jaco_read_i64(read, node, 1, KEEP_MAX, &n))
		return;
	jaco_strings_add(read->arena, keep, option);
	jaco_strings_add(read->arena, keep, jaco_arena_printf(read->arena, "%d", (int)n));
}

#define KEEP(period)                                                                               \
	static void fill_##period(struct jaco_read *read, const struct jaco_yaml_node *node,       \
				  void *out)                                                       \
	{                                                                                          \
		backup_add_keep(read, node, out, "--keep-" #period);                               \
	}
KEEP(daily)
KEEP(hourly)
KEEP(last)
KEEP(monthly)
KEEP(weekly)
KEEP(yearly)

static const struct jaco_key_row jaco_overlay_keep_rows[] = {
	{"daily", JACO_HONOURED, fill_daily},
	{"hourly", JACO_HONOURED, fill_hourly},
	{"last", JACO_HONOURED, fill_last},
	{"monthly", JACO_HONOURED, fill_monthly},
	{"weekly", JACO_HONOURED, fill_weekly},
	{"yearly", JACO_HONOURED, fill_yearly},
	{NULL},
};

/* --- volumes and databases --- */

static void backup_add_part(struct jaco_read *read, struct overlay_backup *backup,
			    const struct jaco_backup *part)
{
	for (size_t i = 0; i < backup->n_parts; i++)
		if (strcmp(backup->parts[i].part, part->part) == 0) {
			jaco_read_error(read, part->pos, "keep one entry",
					"\"%.63s\" appears twice in backup", part->part);
			return;
		}
	*JACO_ARENA_APPEND(read->arena, backup->parts, backup->n_parts) = *part;
}

static void backup_fill_stop(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_backup *part = out;

	part->is_still = part->is_auto = jaco_str_eq(node->text, "auto");
	if (!part->is_auto)
		jaco_fill_bool(read, node, &part->is_still);
	part->never_stops = !part->is_still;
}

static const struct jaco_key_row volume_rows[] = {
	{"name", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, part)},
	{"stop", JACO_HONOURED, backup_fill_stop},
	{NULL},
};

#define PATH_TAIL 40 /* of a path that is too long for the name of a job */

bool jaco_overlay_backup_name_directory(struct jaco_read *read, struct jaco_backup *part)
{
	char *name;
	size_t n;

	part->path = jaco_compose_clean_path(read->arena, part->part);
	if (!part->path[1] || strchr(part->path, ':'))
		return jaco_read_error(read, part->pos,
				       "back up a directory below it, or rename it",
				       "%s cannot be backed up", part->path);
	name = jaco_arena_strdup(read->arena, part->path + 1);
	for (char *at = name; *at; at++)
		if (!jaco_ascii_is_alnum(*at))
			*at = '-';
	n = strlen(name);
	part->part =
		n <= JACO_NAME_MAX - strlen(JACO_BACKUP_JOB)
			? name
			: jaco_arena_printf(read->arena, "%08x-%s",
					    (uint32_t)jaco_hash_text(JACO_HASH_START, part->path),
					    name + n - PATH_TAIL);
	return true;
}

/* @item is a volume name, a host directory, or {name: data, stop: true}. */
static void backup_add_volume(struct jaco_read *read, const struct jaco_yaml_node *item,
			      struct overlay_backup *backup)
{
	struct jaco_backup part = {.kind = JACO_BACKUP_VOLUME, .pos = item->pos};

	if (item->kind == JACO_YAML_MAP)
		jaco_fill_rows(read, item, volume_rows, &part, "a volume");
	else if (!jaco_read_text(read, item, &part.part))
		return;
	if (part.part && (*part.part != '/' || jaco_overlay_backup_name_directory(read, &part)))
		backup_add_part(read, backup, &part);
	else if (!part.part)
		jaco_read_error(read, item->pos, "write {name: data, stop: true}",
				"a volume needs a name");
}

static void backup_fill_volumes(struct jaco_read *read, const struct jaco_yaml_node *node,
				void *out)
{
	if (jaco_read_is_unset(node))
		return;
	if (node->kind != JACO_YAML_SEQ)
		backup_add_volume(read, node, out);
	for (size_t i = 0; node->kind == JACO_YAML_SEQ && i < node->n; i++) {
		jaco_read_push_item(read, node, i);
		backup_add_volume(read, node->entries[i].value, out);
		jaco_read_pop(read);
	}
}

static const struct jaco_key_row database_rows[] = {
	{"check", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, check)},
	{"dump", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, dump)},
	{"load", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, load)},
	{"omit", JACO_HONOURED, jaco_fill_set, offsetof(struct jaco_backup, omit)},
	{"service", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, service)},
	{"sqlite", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, sqlite)},
	{"type", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_backup, recipe)},
	{NULL},
};

static bool backup_check_database(struct jaco_read *read, const struct jaco_backup *part)
{
	if (!part->service)
		return jaco_read_error(read, part->pos, "write the name of its service",
				       "a database needs a service");
	if (!!part->dump + !!part->recipe + !!part->sqlite > 1)
		return jaco_read_error(read, part->pos, "keep one of them",
				       "dump, type and sqlite exclude each other");
	if (part->omit.n > 0 && part->dump)
		return jaco_read_error(read, part->pos, "remove omit:",
				       "omit has no effect on your own load command");
	if (part->load && !part->dump)
		return jaco_read_error(read, part->pos,
				       "add dump:, or remove load:", "load needs a dump command");
	if (part->recipe && !jaco_recipe_find_type(part->recipe))
		return jaco_read_error(read, part->pos, "write " JACO_RECIPE_TYPES,
				       "there is no type \"%.63s\"", part->recipe);
	if (part->sqlite && *part->sqlite != '/')
		return jaco_read_error(
			read, part->pos, "write it as in sqlite: /data/app.db",
			"sqlite needs the absolute path of the file in the container");
	return true;
}

/* @item is the name of a service, or a map with service:. */
static void backup_add_database(struct jaco_read *read, const struct jaco_yaml_node *item,
				struct overlay_backup *backup)
{
	struct jaco_backup part = {.kind = JACO_BACKUP_DUMP, .pos = item->pos};

	if (item->kind == JACO_YAML_MAP)
		jaco_fill_rows(read, item, database_rows, &part, "a database");
	else if (!jaco_read_text(read, item, &part.service))
		return;
	if (!backup_check_database(read, &part))
		return;
	if (part.sqlite)
		part.sqlite = jaco_compose_clean_path(read->arena, part.sqlite);
	part.part = part.service;
	backup_add_part(read, backup, &part);
}

static void backup_fill_databases(struct jaco_read *read, const struct jaco_yaml_node *node,
				  void *out)
{
	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node))
		return;
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		backup_add_database(read, entry->value, out);
}

static void backup_fill_drill(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_job *drill = out;

	if (jaco_read_is_off(node))
		drill->job.schedule = NULL;
	else
		jaco_overlay_fill_schedule(read, node, drill);
}

static void backup_fill_point_in_time(struct jaco_read *read, const struct jaco_yaml_node *node,
				      void *out)
{
	struct overlay_backup *backup = out;
	int64_t ms;

	backup->is_log_off = jaco_read_is_off(node);
	if (jaco_read_is_unset(node) || !jaco_read_is_scalar(read, node) || backup->is_log_off)
		return;
	if (!jaco_read_parse_duration(node->text, false, &ms) || ms < DAY_MS || ms > 366 * DAY_MS) {
		jaco_read_error(read, node->pos, "write how far back it reaches, such as 7d",
				"point_in_time needs a duration from 1d to 366d");
		return;
	}
	backup->log_ms = ms;
	backup->log_pos = node->pos;
}

#define O(member) offsetof(struct overlay_backup, member)

static const struct jaco_key_row jaco_overlay_backup_rows[] = {
	{"databases", JACO_HONOURED, backup_fill_databases},
	{"drill", JACO_HONOURED, backup_fill_drill, O(drill)},
	{"keep", JACO_HONOURED, .rows = jaco_overlay_keep_rows, .text = "keep"},
	{"point_in_time", JACO_HONOURED, backup_fill_point_in_time},
	{"retries", JACO_HONOURED, jaco_overlay_fill_retries, O(job)},
	{"schedule", JACO_HONOURED, jaco_overlay_fill_schedule, O(job)},
	{"state", JACO_HONOURED, jaco_fill_bool, O(has_state)},
	{"timezone", JACO_HONOURED, jaco_overlay_fill_timezone, O(job)},
	{"volumes", JACO_HONOURED, backup_fill_volumes},
	{NULL},
};

void jaco_overlay_fill_backup(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct overlay_backup *backup = &((struct overlay *)out)->backup;
	const struct jaco_yaml_node *schedule;
	bool is_on = false;

	if (jaco_read_is_unset(node))
		return;
	backup->is_written = true;
	if (node->kind == JACO_YAML_SCALAR && jaco_read_bool(read, node, &is_on) && !is_on)
		return;
	if (!jaco_read_is_map(read, node))
		return;
	*backup = (struct overlay_backup){.is_written = true,
					  .job = {.pos = node->pos,
						  .job = {.schedule = "0 3 * * *",
							  .timezone = "UTC",
							  .retries = 3,
							  .timeout_ms = TIMEOUT_MS}},
					  .drill = {.job = {.schedule = "@monthly"}}};
	jaco_read_rows(read, node, jaco_overlay_backup_rows, backup, "backup");
	schedule = jaco_yaml_get(node, "schedule");
	backup->has_schedule = schedule && !jaco_read_is_unset(schedule);
	if (backup->has_state)
		backup_add_part(read, backup,
				&(struct jaco_backup){.kind = JACO_BACKUP_STATE,
						      .part = "state",
						      .pos = node->pos});
	if (backup->n_parts == 0)
		jaco_read_error(read, node->pos,
				"add databases: or volumes:", "backup lists nothing to back up");
	if (backup->keep.n == 0)
		for (size_t i = 0; i < JACO_ARRAY_SIZE(keep_default); i++)
			jaco_strings_add(read->arena, &backup->keep, keep_default[i]);
}
