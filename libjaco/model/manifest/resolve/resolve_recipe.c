/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_recipe.c - gives each database without a dump: command the recipe of its service.
 *
 * An SQLite file has no server to dump it, and shares its volume with other files of the
 * application, which a load into an empty volume would lose.  So its part becomes a copy of that
 * volume. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/recipe/recipe.h"

#define DAY_MS INT64_C(86400000)

static bool recipe_is_needed(const struct jaco_backup *part)
{
	return part->kind == JACO_BACKUP_DUMP && !part->dump;
}

/* The directory at @path as the user wrote it. */
static const char *recipe_name_directory(const struct compose_doc *doc, const char *path)
{
	for (size_t i = 0; i < doc->n_directories; i++)
		if (jaco_str_eq(doc->directories[i].path, path))
			return doc->directories[i].source;
	return path;
}

static bool recipe_use_sqlite(struct jaco_read *read, const struct compose_doc *doc,
			      const struct jaco_service *service, const char *path,
			      struct jaco_backup *part)
{
	const struct jaco_mount *mount = jaco_recipe_find_mount(service, path);

	if (mount && mount->type == JACO_MOUNT_BIND)
		return jaco_read_error(
			read, part->pos,
			jaco_arena_printf(
				read->arena,
				"list it under volumes: instead, as {name: %.255s, stop: auto}",
				recipe_name_directory(doc, mount->source)),
			"the SQLite database of %.63s is in a directory, not in a named volume",
			service->name);
	if (!mount || mount->type != JACO_MOUNT_VOLUME)
		return jaco_read_error(
			read, part->pos,
			"mount a named volume there, or set sqlite: to the file's path",
			"the SQLite database of %.63s, at %.255s, is in no named volume",
			service->name, path);
	if (part->check)
		return jaco_read_error(read, part->pos, "remove check:",
				       "check: cannot run for SQLite, whose volume is copied");
	*part = (struct jaco_backup){.kind = JACO_BACKUP_VOLUME,
				     .is_still = true,
				     .may_copy = true,
				     .part = mount->source,
				     .sqlite = path,
				     .pos = part->pos};
	return true;
}

static bool recipe_use(struct jaco_read *read, const struct compose_doc *doc,
		       const struct jaco_service *service, struct jaco_backup *part)
{
	const struct jaco_recipe *recipe =
		part->recipe ? jaco_recipe_find_type(part->recipe) : jaco_recipe_find(service);
	const char *obstacle, *remedy;

	if (part->omit.n > 0 && recipe && !jaco_str_eq(recipe->type, "postgres"))
		return jaco_read_error(read, part->pos, "remove omit:",
				       "omit is only for PostgreSQL");
	if (part->sqlite || (recipe && recipe->is_sqlite))
		return recipe_use_sqlite(read, doc, service,
					 part->sqlite ? part->sqlite : recipe->paths, part);
	if (!recipe || !recipe->script)
		return jaco_read_error(
			read, part->pos,
			jaco_arena_printf(
				read->arena,
				"write {service: %.63s, type: TYPE} for " JACO_RECIPE_TYPES
				"; sqlite: PATH instead of type for SQLite; else your own "
				"dump: and load:",
				service->name),
			"JACO does not recognize the database of %.63s by its image or volumes",
			service->name);
	if (!jaco_recipe_find_mount(service, NULL))
		return jaco_read_error(read, part->pos, "mount a volume at its data directory",
				       "%.63s has no volume, so its data could not be restored",
				       service->name);
	if (part->check && recipe->is_offline)
		return jaco_read_error(read, part->pos, "remove check:, or add dump: and load:",
				       "check: cannot run for %s, which reads a restored dump only "
				       "when it starts",
				       recipe->type);
	obstacle = recipe->find_obstacle ? recipe->find_obstacle(service, &remedy) : NULL;
	if (obstacle)
		(void)jaco_read_mistake(read, part->pos, remedy, "cannot back up %.63s: %s",
					service->name, obstacle);
	part->own_check = part->check;
	jaco_recipe_expand(recipe, service, read->arena, part);
	return true;
}

/* point_in_time applies to every database whose recipe has a log.  protect derives that key only
 * for PostgreSQL, so that the previous release can read its keys. */
static void recipe_add_log(struct jaco_read *read, const struct compose_doc *doc,
			   struct overlay *overlay)
{
	struct overlay_backup *backup = &overlay->backup;
	bool has_postgres = JACO_FIND(backup->parts, backup->n_parts, .recipe, "postgres");
	bool is_default = overlay->is_protected && !overlay->preview.of && !backup->is_log_off;
	bool is_used = false;

	for (size_t i = 0; i < backup->n_parts; i++) {
		struct jaco_backup *part = &backup->parts[i];
		const char *script =
			part->recipe ? jaco_recipe_find_type(part->recipe)->script : NULL;

		part->is_binary_log = script == recipe_mysql_sh && (backup->log_ms || is_default);
		if (!part->is_binary_log && (script != recipe_postgres_sh || !backup->log_ms))
			continue;
		part->log_ms = backup->log_ms ? backup->log_ms : JACO_PROTECT_LOG_DAYS * DAY_MS;
		part->is_log_optional = part->is_binary_log && (has_postgres || !backup->log_ms);
		for (size_t k = 0; k < doc->n_services; k++)
			if (jaco_str_eq(doc->services[k]->s.name, part->service))
				part->log_script =
					jaco_recipe_log(&doc->services[k]->s, part, read->arena);
		is_used = true;
	}
	if (backup->log_ms && !is_used)
		jaco_findings_error(read->findings, JACO_VALIDATION_FAILED, backup->log_pos,
				    "backup.point_in_time",
				    "list one under databases:, without dump:, or remove this line",
				    "point_in_time needs PostgreSQL, MariaDB or MySQL");
}

/* False if @part is wrong.  A service that is missing is reported with the job. */
static bool recipe_resolve_part(struct jaco_read *read, const struct compose_doc *doc,
				struct jaco_backup *part)
{
	for (size_t i = 0; recipe_is_needed(part) && i < doc->n_services; i++)
		if (jaco_str_eq(doc->services[i]->s.name, part->service))
			return recipe_use(read, doc, &doc->services[i]->s, part);
	return true;
}

/* The volume of an SQLite file may be listed already, or have the name of a database. */
static void recipe_keep_part(struct jaco_read *read, struct overlay_backup *backup,
			     const struct jaco_backup *part)
{
	for (size_t i = 0; i < backup->n_parts; i++) {
		struct jaco_backup *other = &backup->parts[i];

		if (strcmp(other->part, part->part) != 0)
			continue;
		if (other->kind == JACO_BACKUP_VOLUME && !other->path &&
		    part->kind == JACO_BACKUP_VOLUME && !part->path) {
			other->is_still = true;
			other->may_copy &= part->may_copy;
			other->is_auto = other->never_stops = false;
		} else {
			jaco_read_error(read, part->pos, "rename the volume or the service",
					"\"%.63s\" appears twice in backup", part->part);
		}
		return;
	}
	backup->parts[backup->n_parts++] = *part;
}

void jaco_resolve_recipes(struct jaco_read *read, struct overlay *overlay,
			  const struct jaco_yaml_node *compose)
{
	struct overlay_backup *backup = &overlay->backup;
	struct jaco_findings ignored = JACO_FINDINGS_INIT(read->arena);
	struct jaco_read quiet = {
		.arena = read->arena, .findings = &ignored, .deployment = read->deployment};
	size_t n = backup->n_parts, i = 0;
	struct compose_doc doc;

	while (i < n && !recipe_is_needed(&backup->parts[i]))
		i++;
	if (i == n && !backup->log_ms)
		return;
	/* The parts become services of the compose file, so it is read again later. */
	jaco_compose_read(&quiet, compose, &doc);
	jaco_read_push(read, "backup");
	jaco_read_push(read, "databases");
	backup->n_parts = 0;
	for (i = 0; i < n; i++) {
		struct jaco_backup part = backup->parts[i];

		if (recipe_resolve_part(read, &doc, &part))
			recipe_keep_part(read, backup, &part);
	}
	jaco_read_pop(read);
	jaco_read_pop(read);
	recipe_add_log(read, &doc, overlay);
}
