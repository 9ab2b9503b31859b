/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/renamed.h"

#include "daemons/deployd/admission/looks.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/advice.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/sources.h"
#include "libjaco/rules/expected.h"

#define FORMER_MAX 16 /* expected.former in state.def */

/* --- which part had the data --- */

static bool renamed_is_job(const struct jaco_service *service)
{
	return service->backup && !service->backup->is_drill;
}

static const struct jaco_service *renamed_find_job(const struct jaco_manifest *manifest,
						   const char *part)
{
	for (size_t i = 0; manifest && i < manifest->n_services; i++)
		if (renamed_is_job(&manifest->services[i]) &&
		    jaco_str_eq(manifest->services[i].backup->part, part))
			return &manifest->services[i];
	return NULL;
}

/* Two databases may share a volume for their exports, so @now must have all the data of @old. */
static bool renamed_is_same_database(const struct jaco_service *old, const struct jaco_service *now)
{
	bool has_data = false;

	for (size_t i = 0; old && now && i < old->n_mounts; i++) {
		const struct jaco_mount *mount = &old->mounts[i];

		if (jaco_mounts_role(old, mount) != JACO_MOUNTS_DATA && !mount->directory)
			continue;
		if (mount->read_only || jaco_mounts_is_outside_dump(old, mount))
			continue;
		if (!jaco_pieces_access(now, jaco_pieces_place(mount), JACO_REACH_ABOVE))
			return false;
		has_data = true;
	}
	return has_data;
}

/* Has the user filled the new place @to, which the writer of @from mounts in its stead?  Data that
 * starts empty, or that a service has used before, has nothing to do with the old backups. */
static bool renamed_is_copy(const struct apply *apply, const char *from, const char *to)
{
	const struct jaco_service *old, *now;

	if (!from || !to || !apply->cause->is_by_user ||
	    jaco_pieces_access_by_any(apply->manifest, from) ||
	    jaco_pieces_access_by_any(apply->old_manifest, to) ||
	    jaco_copies_is_recorded(&apply->copies, to, true))
		return false;
	old = jaco_sources_find_writer(apply->old_manifest, from);
	now = old ? jaco_manifest_service(apply->manifest, old->name) : NULL;
	for (size_t i = 0; now && i < old->n_mounts; i++) {
		const struct jaco_mount *mount =
			JACO_FIND(now->mounts, now->n_mounts, .target, old->mounts[i].target);
		struct looks_spot spot = {jaco_copies_find_last(&apply->copies, old->name), to};

		if (mount && jaco_str_eq(jaco_pieces_place(&old->mounts[i]), from) &&
		    jaco_str_eq(jaco_pieces_place(mount), to))
			return looks_find(apply, spot) == JACO_CONTENT_FILLED;
	}
	return false;
}

/* Do the jobs @old and @now, which may be NULL, save the same data in the same form? */
static bool renamed_is_same_data(const struct apply *apply, const struct jaco_service *old,
				 const struct jaco_service *now)
{
	const char *from, *to;

	if (!old || !now || !renamed_is_job(old) || !renamed_is_job(now) ||
	    old->backup->kind != now->backup->kind ||
	    !jaco_str_eq(old->backup->sqlite, now->backup->sqlite))
		return false;
	if (old->backup->kind == JACO_BACKUP_DUMP)
		return renamed_is_same_database(
			jaco_manifest_service(apply->old_manifest, old->backup->service),
			jaco_manifest_service(apply->manifest, now->backup->service));
	if (old->n_mounts == 0 || now->n_mounts == 0)
		return false;
	from = jaco_pieces_place(old->mounts);
	to = jaco_pieces_place(now->mounts);
	return jaco_str_eq(from, to) || renamed_is_copy(apply, from, to);
}

static size_t renamed_count_heirs(const struct apply *apply, const struct jaco_service *old)
{
	size_t n = 0;

	for (size_t i = 0; i < apply->manifest->n_services; i++)
		n += renamed_is_same_data(apply, old, &apply->manifest->services[i]);
	return n;
}

/* The job whose files the dumps of @job replace, or NULL. */
static const struct jaco_service *renamed_find_files(const struct apply *apply,
						     const struct jaco_service *job)
{
	const struct jaco_service *database =
		job->backup->recipe ? jaco_manifest_service(apply->manifest, job->backup->service)
				    : NULL;
	const struct jaco_mount *data = database ? jaco_mounts_find_only_data(database) : NULL;
	const char *place = data ? jaco_pieces_place(data) : NULL;

	if (!place)
		return NULL;
	for (size_t i = 0; i < apply->old_manifest->n_services; i++) {
		const struct jaco_service *old = &apply->old_manifest->services[i];

		if (renamed_is_job(old) && old->backup->kind == JACO_BACKUP_VOLUME &&
		    old->n_mounts > 0 && jaco_str_eq(jaco_pieces_place(old->mounts), place) &&
		    renamed_count_heirs(apply, old) == 0)
			return old;
	}
	return NULL;
}

/* The name that the part of @job has in the revision in force.  A doubt leaves it as it is, since
 * a part removes the old backups of its former names. */
static const char *renamed_find_name(const struct apply *apply, const struct jaco_service *job)
{
	const struct jaco_manifest *old = apply->old_manifest;
	const struct jaco_service *found = NULL;
	const char *part = job->backup->part;

	if (!old || renamed_find_job(old, part))
		return part;
	for (size_t i = 0; i < old->n_services; i++) {
		if (!renamed_is_same_data(apply, &old->services[i], job))
			continue;
		if (found)
			return part;
		found = &old->services[i];
	}
	if (found)
		return renamed_count_heirs(apply, found) == 1 ? found->backup->part : part;
	found = renamed_find_files(apply, job);
	return found ? found->backup->part : part;
}

/* --- its record --- */

static const char *renamed_key(const struct apply *apply, const char *part)
{
	return jaco_keys_expected(
		apply->arena,
		jaco_arena_printf(apply->arena, "%s/%s", apply->manifest->deployment, part));
}

/* The record for the part of @job, with all the names that it had.  False if it had no other. */
static bool renamed_read(const struct apply *apply, const struct jaco_service *job,
			 struct wire_expected *out)
{
	const char *name = renamed_find_name(apply, job);
	const struct jaco_view *view = apply->facts->view;
	const struct jaco_view_entry *stored = jaco_view_entry(view, renamed_key(apply, name));
	struct wire_strs names = {.n = 0};
	struct jaco_expected one;

	*out = stored ? *(const struct wire_expected *)stored->msg
		      : (struct wire_expected){.deployment = apply->manifest->deployment};
	out->part = job->backup->part;
	if (!jaco_str_eq(name, out->part) &&
	    jaco_expected_find(view, out->deployment, name, &one)) {
		out->saved = jaco_expected_saved(&one);
		*JACO_ARENA_APPEND(apply->arena, names.v, names.n) = name;
	}
	for (size_t i = 0; i < out->former.n && names.n < FORMER_MAX; i++)
		if (!jaco_str_eq(out->former.v[i], out->part))
			*JACO_ARENA_APPEND(apply->arena, names.v, names.n) = out->former.v[i];
	out->former = names;
	return names.n >
	       0; /* a run that is under way, or has failed, may have saved a backup too */
}

void renamed_warn(struct apply *apply)
{
	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *job = &apply->manifest->services[i];
		struct wire_expected record;

		if (!renamed_is_job(job) || !renamed_read(apply, job, &record))
			continue;
		for (size_t k = 0; k < record.former.n; k++)
			if (renamed_find_job(apply->manifest, record.former.v[k]))
				jaco_advice_add(
					&apply->findings, job->backup->pos, "backup",
					"to keep them apart, choose another name",
					jaco_arena_printf(apply->arena,
							  "%s was named %s, so its backups of that "
							  "time will count as those of the new %s",
							  record.part, record.former.v[k],
							  record.former.v[k]));
	}
}

static void renamed_put_part(struct draft *txn, const struct apply *apply,
			     struct wire_expected *record)
{
	const char *key = renamed_key(apply, record->part);
	const struct jaco_view_entry *stored = jaco_view_entry(apply->facts->view, key);
	size_t n = 0;

	for (size_t i = 0; i < record->former.n; i++)
		if (!renamed_find_job(apply->manifest, record->former.v[i]))
			record->former.v[n++] = record->former.v[i];
	if (n == record->former.n && renamed_find_job(apply->old_manifest, record->part))
		return;
	record->former.n = n;
	if (stored || n > 0)
		draft_replace(txn, key, stored ? stored->revision : 0, &wire_expected_desc, record);
}

void renamed_put(struct draft *txn, const struct apply *apply)
{
	struct wire_expected record;

	for (size_t i = 0; i < apply->manifest->n_services; i++)
		if (renamed_is_job(&apply->manifest->services[i]) &&
		    renamed_read(apply, &apply->manifest->services[i], &record))
			renamed_put_part(txn, apply, &record);
}
