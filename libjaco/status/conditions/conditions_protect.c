/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_protect.c - detects data and images that the backups leave out, although jaco.yaml
 * asks for them. */
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/unsaved.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/wire/records.h"

#define NAMED_MAX 3

static bool protect_has_standby(const struct wire_deployment *record, const char *name)
{
	for (size_t i = 0; name && i < record->services.n; i++)
		if (record->services.v[i].standby &&
		    wire_dict_get(&record->services.v[i].standby->data, name))
			return true;
	return false;
}

/* The node whose copy the last successful run of @job, which may be NULL, has saved; or NULL. */
static const char *protect_find_saved_node(const struct jaco_copies *copies,
					   const struct wire_service *job)
{
	const struct wire_cron *cron =
		job ? jaco_keys_find_cron(copies->view,
					  jaco_arena_printf(copies->arena, "%s/%s",
							    copies->deployment->name, job->name))
		    : NULL;
	const struct wire_job_run *last = jaco_records_hourly_run(cron);

	if (last && last->state != JACO_RUN_SUCCEEDED)
		last = NULL;
	for (size_t i = 0; cron && i < cron->runs.n; i++)
		if (cron->runs.v[i].state == JACO_RUN_SUCCEEDED &&
		    (!last || cron->runs.v[i].ended > last->ended))
			last = &cron->runs.v[i];
	return last ? last->host : NULL;
}

/* "files on n2 and n3", for a @piece with one copy on each node; NULL if its loss is intended. */
static const char *protect_name_split(const struct jaco_copies *copies,
				      const struct wire_piece *piece)
{
	const struct wire_service *job = jaco_copies_find_backup(copies, piece->place);
	const char *saved = protect_find_saved_node(copies, job), *text;
	struct wire_strs nodes = {.n = 0};

	if (!job && (piece->excluded || !copies->deployment->protect))
		return NULL;
	for (size_t i = 0; i < copies->n; i++) {
		const struct wire_copy *copy = &copies->v[i];

		if (jaco_str_eq(copy->place, piece->place) && copy->written && copy->node &&
		    !jaco_str_eq(copy->node, saved))
			wire_strs_add(&nodes, copy->node, copies->arena);
	}
	text = *piece->place == '/' ? piece->place : piece->name;
	for (size_t i = 0; i < nodes.n; i++)
		text = jaco_arena_printf(copies->arena, "%s %s %s", text, i ? "and" : "on",
					 nodes.v[i]);
	return nodes.n ? text : NULL;
}

/* The name of @copy if its loss would be final; else NULL.  A path without an id has no files. */
static const char *protect_name_exposed(const struct jaco_copies *copies,
					const struct wire_copy *copy)
{
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);

	if (!copy->written || copy->users.n == 0 || (*copy->place == '/' && !copy->id))
		return NULL;
	if (piece && jaco_copies_is_split(copies, copy->place))
		return protect_name_split(copies, piece);
	if (!copies->deployment->protect || jaco_copies_find_backup(copies, copy->place))
		return NULL;
	if (!piece)
		return jaco_arena_printf(copies->arena, "an anonymous volume of %s",
					 copy->users.v[0]);
	if (piece->name && /* the backup of a bound volume does not list its directory */
	    jaco_records_service(
		    copies->deployment,
		    jaco_arena_printf(copies->arena, JACO_BACKUP_JOB "%s", piece->name)))
		return NULL;
	if (piece->excluded || protect_has_standby(copies->deployment, piece->name))
		return NULL;
	return *piece->place == '/' ? piece->place : piece->name;
}

static void protect_check_copies(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct wire_strs names = {.n = 0};
	struct jaco_conditions_item *item;
	struct jaco_copies copies = jaco_copies_read(list->view, record, list->arena);

	for (size_t i = 0; i < copies.n && names.n <= NAMED_MAX; i++) {
		const char *name = protect_name_exposed(&copies, &copies.v[i]);

		if (name && !wire_strs_has(&names, name))
			wire_strs_add(&names, name, list->arena);
	}
	if (names.n == 0)
		return;
	item = jaco_conditions_item_add(list, JACO_CONDITIONS_DATA_UNPROTECTED, NULL, record->name,
					NULL, 0);
	item->deployment = record->name;
	item->cause = names.v[0];
	for (size_t i = 1; i < names.n; i++)
		item->cause = jaco_arena_printf(list->arena, "%s, %s", item->cause,
						i < NAMED_MAX ? names.v[i] : "and more");
}

static void protect_check_images(struct jaco_conditions *list, const struct wire_deployment *record)
{
	const struct wire_obs_unsaved *last = jaco_unsaved_find(list->view, record->name);

	if (last && last->problem && last->revision == record->revision &&
	    last->time >= record->created)
		jaco_conditions_item_add(list, JACO_CONDITIONS_IMAGE_NOT_SAVED, NULL, record->name,
					 last->problem, 0)
			->deployment = record->name;
}

static bool protect_has_backups(const struct wire_deployment *record)
{
	for (size_t i = 0; i < record->services.n; i++)
		if (record->services.v[i].job && record->services.v[i].job->backup)
			return true;
	return false;
}

void jaco_conditions_protect_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	bool has_backups = protect_has_backups(record);

	if (record->deleting || (!record->protect && !has_backups))
		return;
	protect_check_copies(list, record);
	if (has_backups)
		protect_check_images(list, record);
	if (has_backups && record->protect &&
	    !jaco_keys_find_deployment(list->view, JACO_BACKUP_DEPLOYMENT))
		jaco_conditions_item_add(list, JACO_CONDITIONS_NO_STORAGE, NULL, record->name, NULL,
					 0)
			->deployment = record->name;
}
