/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_backup.c - turns backup: into jobs: one for each database and volume, which runs restic
 * on the node that has the data, and one that tests its backups.
 *
 * Each job is added to the compose file as a service, so all other code treats it like one.
 * runtimed provides the script, JACO_BACKUP_RUN, and the keys of the storage. */
#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/resolve/resolve.h"
#include "libjaco/model/recipe/binary_log.h"

struct backups {
	struct jaco_read *read;
	const struct overlay_backup *backup;
	struct jaco_yaml_node *compose;
};

static const char *backup_job_name(struct jaco_arena *arena, const struct jaco_backup *part)
{
	return jaco_arena_printf(arena, "%s%s", part->is_drill ? JACO_DRILL_JOB : JACO_BACKUP_JOB,
				 part->part);
}

static void backup_set_text(const struct backups *backups, struct jaco_yaml_node *map,
			    const char *key, const char *text, struct jaco_pos pos)
{
	struct jaco_arena *arena = backups->read->arena;

	jaco_yaml_append_text(arena, map, key, pos, text);
}

static void backup_set_list(const struct backups *backups, struct jaco_yaml_node *map,
			    const char *key, const struct jaco_strings *texts, struct jaco_pos pos)
{
	struct jaco_arena *arena = backups->read->arena;
	struct jaco_yaml_node *list = jaco_yaml_new(arena, JACO_YAML_SEQ, pos);

	for (size_t i = 0; i < texts->n; i++)
		backup_set_text(backups, list, NULL, texts->items[i], pos);
	jaco_yaml_append(arena, map, key, pos, list);
}

static struct jaco_yaml_node *backup_make_service(const struct backups *backups,
						  const struct jaco_backup *part)
{
	struct jaco_arena *arena = backups->read->arena;
	struct jaco_yaml_node *map = jaco_yaml_new(arena, JACO_YAML_MAP, part->pos);
	struct jaco_strings argv = {.n = 0}, mounts = {.n = 0};

	jaco_strings_add(arena, &argv, part->is_drill ? "drill" : "save");
	jaco_strings_add(arena, &argv,
			 jaco_arena_printf(arena, "%s/%s", backups->read->deployment, part->part));
	for (size_t i = 0; !part->is_drill && i < backups->backup->keep.n; i++)
		jaco_strings_add(arena, &argv, backups->backup->keep.items[i]);
	if (part->is_drill && part->check)
		jaco_strings_add(arena, &argv, "check");
	backup_set_text(backups, map, "image", JACO_BACKUP_IMAGE, part->pos);
	backup_set_text(backups, map, "entrypoint", "/bin/sh " JACO_BACKUP_RUN, part->pos);
	backup_set_list(backups, map, "command", &argv, part->pos);
	if (part->is_auto && !part->is_drill) /* for the script of 0.2 */
		backup_set_list(backups, map, "environment",
				&(struct jaco_strings){(const char *[]){"STOP=auto"}, 1},
				part->pos);
	if (part->kind == JACO_BACKUP_VOLUME && !part->is_drill) {
		jaco_strings_add(arena, &mounts,
				 jaco_arena_printf(arena, "%s:" JACO_BACKUP_DATA ":ro",
						   part->path ? part->path : part->part));
		backup_set_list(backups, map, "volumes", &mounts, part->pos);
	}
	return map;
}

/* protect stores stop: true for a database without a dump, which nodes of earlier releases need.
 * Only the user's own stop: true rules out a copy. */
static void backup_allow_copy(const struct jaco_yaml_node *compose, struct jaco_backup *part)
{
	const struct jaco_yaml_node *keys = jaco_yaml_get(compose, JACO_DERIVED_KEY);
	const struct jaco_yaml_node *added = jaco_yaml_get(
		jaco_yaml_get(keys ? keys : jaco_yaml_get(compose, JACO_PROTECT_KEY), "backup"),
		"volumes");

	if (part->kind != JACO_BACKUP_VOLUME)
		return;
	part->may_copy = !part->is_still || part->is_auto;
	for (size_t i = 0; added && !part->path && i < added->n; i++)
		part->may_copy |=
			jaco_str_eq(jaco_yaml_text(added->entries[i].value, "name"), part->part);
}

/* If @part is the name or the source of a directory next to the compose file, give it its path. */
static void backup_find_directory(const struct jaco_yaml_node *compose, struct jaco_backup *part)
{
	const struct jaco_yaml_node *all = jaco_yaml_get(compose, JACO_DIRECTORIES_KEY);

	if (part->kind != JACO_BACKUP_VOLUME || part->path || !all || all->kind != JACO_YAML_MAP)
		return;
	for (size_t i = 0; i < all->n && !part->path; i++) {
		const struct jaco_yaml_entry *one = &all->entries[i];

		if (!jaco_str_eq(one->key, part->part) &&
		    !jaco_str_eq(jaco_yaml_text(one->value, "source"), part->part))
			continue;
		part->part = one->key;
		part->path = jaco_yaml_text(one->value, "path");
		part->is_relative = true;
	}
}

/* The source of a read-only directory stands for its path.  Sent files need no backup. */
static void backup_find_read(struct jaco_read *read, const struct jaco_yaml_node *compose,
			     struct overlay_backup *backup)
{
	size_t n = 0;

	for (size_t i = 0; i < backup->n_parts; i++) {
		struct jaco_backup part = backup->parts[i];
		const struct jaco_yaml_node *entry =
			part.kind == JACO_BACKUP_VOLUME && !part.path
				? jaco_yaml_get(jaco_yaml_get(compose, JACO_READ_KEY), part.part)
				: NULL;

		if (entry)
			part.part = jaco_yaml_text(entry, "path");
		if (!entry || (part.part && *part.part == '/' &&
			       jaco_overlay_backup_name_directory(read, &part)))
			backup->parts[n++] = part;
	}
	backup->n_parts = n;
}

/* Check that the compose file has the volume or service. */
static bool backup_check_part(const struct backups *backups, const struct jaco_backup *part)
{
	bool is_volume = part->kind == JACO_BACKUP_VOLUME;
	const struct jaco_yaml_node *all =
		jaco_yaml_get(backups->compose, is_volume ? "volumes" : "services");

	if (part->kind == JACO_BACKUP_STATE || part->path ||
	    (all && jaco_yaml_get(all, part->part)))
		return true;
	if (is_volume &&
	    jaco_yaml_get(jaco_yaml_get(backups->compose, JACO_ANONYMOUS_KEY), part->part))
		return true;
	if (part->is_drill) /* reported with the backup */
		return false;
	jaco_findings_error(backups->read->findings,
			    is_volume ? JACO_VALIDATION_FAILED : JACO_UNKNOWN_SERVICE, part->pos,
			    is_volume ? "backup.volumes" : "backup.databases",
			    is_volume ? "name a volume that the compose file has under volumes:, "
					"or a directory that a service mounts"
				      : "name a service of the compose file",
			    "%s \"%.63s\" is not in the compose file",
			    is_volume ? "volume" : "service", part->part);
	return false;
}

/* Add a restore drill for each part, except for dumps without a load: command. */
static void backup_add_drills(struct jaco_read *read, struct overlay_backup *backup)
{
	const char *schedule = backup->drill.job.schedule;
	size_t n = schedule ? backup->n_parts : 0;

	backup->drill = backup->job;
	backup->drill.job.schedule = schedule;
	for (size_t i = 0; i < n; i++) {
		struct jaco_backup part = backup->parts[i];

		if (part.kind == JACO_BACKUP_DUMP && !part.load)
			continue;
		part.is_drill = true;
		part.may_copy = false;
		part.dump = NULL;
		*JACO_ARENA_APPEND(read->arena, backup->parts, backup->n_parts) = part;
	}
}

static bool backup_is_hourly(const struct overlay *overlay, const struct jaco_backup *part)
{
	return overlay->is_protected && !overlay->preview.of && !overlay->backup.has_schedule &&
	       part->may_copy;
}

const struct jaco_yaml_node *jaco_backup_add_jobs(struct jaco_read *read, struct overlay *overlay,
						  const struct jaco_yaml_node *compose)
{
	struct overlay_backup *backup = &overlay->backup;
	struct backups backups = {.read = read, .backup = backup};
	struct jaco_yaml_node *services;
	struct overlay_job *jobs;

	overlay->has_binary_log = jaco_yaml_get(compose, JACO_BINARY_LOG_KEY) != NULL;
	if (backup->n_parts == 0 || compose->kind != JACO_YAML_MAP)
		return compose;
	for (size_t i = 0; i < backup->n_parts; i++) {
		backup_allow_copy(compose, &backup->parts[i]);
		backup_find_directory(compose, &backup->parts[i]);
	}
	backup_find_read(read, compose, backup);
	jaco_resolve_recipes(read, overlay, compose);
	backup_add_drills(read, backup);
	backups.compose = jaco_yaml_copy(read->arena, compose);
	services = jaco_yaml_get(backups.compose, "services");
	jobs = jaco_arena_alloc_n(read->arena, overlay->n_jobs + backup->n_parts + 1,
				  sizeof(*jobs));
	if (overlay->n_jobs)
		memcpy(jobs, overlay->jobs, overlay->n_jobs * sizeof(*jobs));
	overlay->jobs = jobs;
	for (size_t i = 0; i < backup->n_parts; i++) {
		const struct jaco_backup *part = &backup->parts[i];
		struct overlay_job *job = &jobs[overlay->n_jobs];

		if (!backup_check_part(&backups, part) || !services ||
		    services->kind != JACO_YAML_MAP)
			continue;
		*job = part->is_drill ? backup->drill : backup->job;
		job->name = backup_job_name(read->arena, part);
		if (jaco_yaml_get(services, job->name)) {
			jaco_findings_error(
				read->findings, JACO_VALIDATION_FAILED, part->pos, "backup",
				"rename the service",
				"the compose file has a service \"%.63s\", which is the "
				"name of the backup job",
				job->name);
			continue;
		}
		job->pos = job->job.pos = part->pos;
		job->job.is_hourly = backup_is_hourly(overlay, part);
		jaco_yaml_set(read->arena, services, job->name, part->pos,
			      backup_make_service(&backups, part));
		overlay->n_jobs++;
	}
	return backups.compose;
}

/* A service that shares the job's PID, IPC or network namespace could read the storage keys. */
static void backup_reject_sharing(struct resolve *resolve, const char *job)
{
	const char *mode = jaco_arena_printf(resolve->read->arena, "service:%s", job);

	for (size_t i = 0; i < resolve->manifest->n_services; i++) {
		const struct jaco_service *s = &resolve->manifest->services[i];

		if (jaco_str_eq(s->network_service, job) || jaco_str_eq(s->pid, mode) ||
		    jaco_str_eq(s->ipc, mode))
			jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, s->pos, s->name, NULL,
					   "share with another service",
					   "nothing can be shared with backup job \"%.63s\"", job);
	}
}

/* Returns the first service that mounts the host directory.  The job runs on its node. */
static const char *backup_find_user(struct resolve *resolve, const struct jaco_backup *backup)
{
	const struct jaco_manifest *manifest = resolve->manifest;

	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; !manifest->services[i].job && k < manifest->services[i].n_mounts;
		     k++)
			if (manifest->services[i].mounts[k].type == JACO_MOUNT_BIND &&
			    jaco_str_eq(manifest->services[i].mounts[k].source, backup->path))
				return manifest->services[i].name;
	jaco_findings_error(resolve->read->findings, JACO_VALIDATION_FAILED, backup->pos,
			    "backup.volumes", "write the path as in the compose file",
			    "no service mounts host directory %s", backup->path);
	return NULL;
}

static void backup_mark_job(struct resolve *resolve, struct jaco_service *s,
			    const struct jaco_backup *backup)
{
	s->backup = backup;
	s->beside = backup->path && !backup->is_drill ? backup_find_user(resolve, backup)
						      : backup->service;
	if (backup->kind != JACO_BACKUP_STATE || backup->is_drill)
		return;
	s->gates = jaco_arena_alloc(resolve->read->arena, sizeof(*s->gates));
	*s->gates = (struct jaco_gate){.key = "backup",
				       .why = "the state of the cluster",
				       .pos = backup->pos,
				       .is_of_scope = true};
	s->n_gates = 1;
}

static bool backup_has_files_of(const struct jaco_backup *part, const struct jaco_mount *mount)
{
	return part->kind == JACO_BACKUP_VOLUME && mount->source &&
	       (part->path ? jaco_path_is_below(mount->source, part->path)
			   : jaco_str_eq(mount->source, part->part));
}

static bool backup_copies(const struct overlay_backup *backup, const struct jaco_mount *mount)
{
	for (size_t i = 0; i < backup->n_parts; i++)
		if (backup_has_files_of(&backup->parts[i], mount))
			return true;
	return false;
}

static bool backup_has_database(const struct jaco_manifest *manifest,
				const struct jaco_backup *part)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_service *s = &manifest->services[i];
			const char *why;
			enum jaco_protect_way way =
				backup_has_files_of(part, &s->mounts[k])
					? jaco_protect_choose(manifest, s, &s->mounts[k], &why)
					: JACO_PROTECT_NONE;

			if (way == JACO_PROTECT_DUMP || way == JACO_PROTECT_STOPPED)
				return true;
		}
	return part->is_still && !part->is_auto;
}

/* Commands of the user may save anything, so only a recipe is known to leave files out. */
static void backup_warn_outside_dump(struct resolve *resolve, const struct jaco_backup *part,
				     const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (!jaco_mounts_is_outside_dump(service, mount) ||
		    backup_copies(&resolve->overlay->backup, mount))
			continue;
		jaco_findings_warn(resolve->read->findings, part->pos, "backup.databases",
				   jaco_arena_printf(resolve->read->arena,
						     "if they matter, add %.200s to backup.volumes",
						     jaco_mounts_backup_name(mount)),
				   "the dump of %.63s lacks the files in %.200s", service->name,
				   mount->target);
	}
}

/* Each replica would have a log of its own. */
static void backup_check_log(struct resolve *resolve, struct jaco_backup *part,
			     struct jaco_service *s)
{
	const struct overlay_backup *backup = &resolve->overlay->backup;
	bool is_single = s->replicas <= 1 && !s->per_host && s->placement != JACO_PLACE_GLOBAL;
	bool is_required = part->log_ms && !part->is_log_optional && !part->is_drill;
	const char *obstacle = part->is_binary_log ? jaco_binary_log_find_obstacle(s) : NULL;

	if (is_required && !is_single)
		jaco_findings_error(resolve->read->findings, JACO_VALIDATION_FAILED,
				    backup->log_pos, "backup.point_in_time",
				    "run one replica; for a copy, use standby: true",
				    "point_in_time needs a single replica of %.63s", s->name);
	else if (is_required && obstacle)
		jaco_findings_error(resolve->read->findings, JACO_VALIDATION_FAILED,
				    backup->log_pos, "backup.point_in_time",
				    "change that, or remove this line",
				    "%.63s cannot have point_in_time: %s", s->name, obstacle);
	if (!part->is_binary_log)
		return;
	part->log_obstacle = !is_single                         ? "it has several replicas"
			     : obstacle                         ? obstacle
			     : resolve->overlay->has_binary_log ? NULL
								: JACO_BINARY_LOG_LATER;
	s->has_binary_log = !part->log_obstacle;
	if (part->log_obstacle) {
		part->log_ms = 0;
		part->log_script = NULL;
	}
}

void jaco_resolve_backups(struct resolve *resolve)
{
	const struct overlay_backup *backup = &resolve->overlay->backup;
	struct jaco_manifest *manifest = resolve->manifest;

	for (size_t i = 0; i < backup->n_parts; i++) {
		const char *name = backup_job_name(resolve->read->arena, &backup->parts[i]);

		backup_reject_sharing(resolve, name);
		backup->parts[i].is_database = backup->parts[i].may_copy &&
					       backup_has_database(manifest, &backup->parts[i]);
		for (size_t k = 0; backup->parts[i].recipe && k < manifest->n_services; k++) {
			if (!jaco_str_eq(manifest->services[k].name, backup->parts[i].service))
				continue;
			if (!backup->parts[i].is_drill)
				backup_warn_outside_dump(resolve, &backup->parts[i],
							 &manifest->services[k]);
			backup_check_log(resolve, &backup->parts[i], &manifest->services[k]);
		}
		for (size_t k = 0; k < manifest->n_services; k++)
			if (strcmp(manifest->services[k].name, name) == 0)
				backup_mark_job(resolve, &manifest->services[k], &backup->parts[i]);
	}
}
