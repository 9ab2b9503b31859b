/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/update.h"

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/rules/archive.h"

const struct jaco_backup *update_get_part(const struct jaco_service *job)
{
	return job->backup && !job->backup->is_drill && job->backup->kind != JACO_BACKUP_STATE
		       ? job->backup
		       : NULL;
}

const struct jaco_backup *update_find_backup(const struct jaco_manifest *manifest, const char *part)
{
	for (size_t i = 0; manifest && i < manifest->n_services; i++) {
		const struct jaco_backup *backup = update_get_part(&manifest->services[i]);

		if (backup && jaco_str_eq(backup->part, part))
			return backup;
	}
	return NULL;
}

bool update_writes_files(const struct jaco_manifest *manifest, const struct jaco_service *service,
			 const struct jaco_backup *backup)
{
	const struct jaco_volume *volume = jaco_manifest_volume(manifest, backup->part);
	const char *place = backup->path ? backup->path : volume ? volume->engine_name : NULL;

	return jaco_pieces_access(service, place, JACO_REACH_INSIDE) == JACO_ACCESS_WRITE ||
	       jaco_pieces_access(service, place, JACO_REACH_ABOVE) == JACO_ACCESS_WRITE;
}

/* A server whose files are saved instead of a dump is a database all the same. */
bool update_is_database(const struct jaco_manifest *manifest, const struct jaco_backup *backup)
{
	for (size_t i = 0; backup->kind == JACO_BACKUP_VOLUME && i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		if (!service->job && jaco_recipe_find(service) &&
		    !update_find_backup(manifest, service->name) &&
		    update_writes_files(manifest, service, backup))
			return true;
	}
	return backup->kind == JACO_BACKUP_DUMP;
}

void update_add_parts(const struct jaco_manifest *manifest, const struct jaco_service *service,
		      bool with_files, struct wire_strs *parts, struct jaco_arena *arena)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_backup *backup = update_get_part(&manifest->services[i]);

		if (backup && (update_is_database(manifest, backup) ||
			       ((with_files || backup->is_database) &&
				update_writes_files(manifest, service, backup))))
			wire_strs_add(parts, backup->part, arena);
	}
}

static bool update_has_new_image(const struct apply *apply, const struct jaco_service *service)
{
	const struct jaco_service *old = jaco_manifest_service(apply->old_manifest, service->name);

	return old && !service->job &&
	       !(jaco_str_eq(old->image, service->image) &&
		 jaco_str_eq(old->update, service->update));
}

static bool update_is_pulled(const struct jaco_service *service)
{
	return !service->build.is_set && !jaco_str_starts(service->image, JACO_BUILT);
}

bool update_pulls(const struct apply *apply)
{
	bool changes_built = false;

	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *service = &apply->manifest->services[i];
		const struct jaco_service *old =
			jaco_manifest_service(apply->old_manifest, service->name);

		if (update_is_pulled(service) && update_has_new_image(apply, service))
			return true;
		changes_built |= !update_is_pulled(service) &&
				 !(old && jaco_str_eq(old->spec_hash, service->spec_hash));
	}
	return !changes_built && apply->diff.n > 0;
}

/* An earlier image converts nothing, but a rollback can also take back another one. */
static bool update_leads_forward(const struct apply *apply)
{
	uint64_t restored = apply->old.restores ? apply->old.restores : apply->old_text.data_of;

	return !apply->cause->restored || (restored && apply->cause->restored->number > restored);
}

/* A major upgrade has stopped its database, and keeps the old data itself. */
static bool update_may_back_up(const struct apply *apply)
{
	return apply->manifest->is_protected && !apply->manifest->preview_of &&
	       !apply->cause->restored && !apply->upgrade.plan.service &&
	       apply->facts->has_storage;
}

/* A log restores nothing until its base backup is complete, as just after a restore. */
bool update_has_log(const struct apply *apply, const struct jaco_backup *backup)
{
	const struct wire_obs_archive *seen =
		jaco_archive_find(apply->facts->view, apply->old.name, backup->part);

	return backup->log_ms && seen && seen->saved && !seen->gap && !seen->problem;
}

/* A part that is new in this release has nothing to return to. */
void update_decide(struct apply *apply)
{
	const struct jaco_manifest *manifest = apply->manifest;
	struct wire_strs all = {.n = 0}, pulled = {.n = 0};

	if (!apply->old_manifest || !update_leads_forward(apply))
		return;
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		if (!update_has_new_image(apply, service))
			continue;
		update_add_parts(manifest, service, update_is_pulled(service), &all, apply->arena);
		if (update_is_pulled(service) && update_may_back_up(apply))
			update_add_parts(manifest, service, true, &pulled, apply->arena);
	}
	for (size_t i = 0; i < all.n; i++) {
		const struct jaco_backup *before =
			update_find_backup(apply->old_manifest, all.v[i]);

		if (!before)
			continue;
		wire_strs_add(&apply->next.converts, all.v[i], apply->arena);
		if (wire_strs_has(&pulled, all.v[i]) && !update_has_log(apply, before))
			wire_strs_add(&apply->backups, all.v[i], apply->arena);
	}
}

void update_put(const struct apply *apply, struct wire_deployment *deployment)
{
	for (size_t i = 0; i < apply->backups.n; i++) {
		const char *job =
			jaco_arena_printf(apply->arena, JACO_BACKUP_JOB "%s", apply->backups.v[i]);

		deploy_service(deployment, job)->job->update = apply->facts->now_ms;
	}
}
