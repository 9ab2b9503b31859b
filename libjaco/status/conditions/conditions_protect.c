/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_protect.c - detects data that protect: true neither covers nor excludes. */
#include "libjaco/base/str.h"
#include "libjaco/rules/copies.h"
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

/* The name of @copy if its loss would be final; else NULL.  A path without an id has no files. */
static const char *protect_name_exposed(const struct jaco_copies *copies,
					const struct wire_copy *copy)
{
	const struct wire_piece *piece = jaco_records_piece(copies->deployment, copy->place);

	if (!copy->written || copy->users.n == 0 || (*copy->place == '/' && !copy->id))
		return NULL;
	if (piece && !piece->excluded && jaco_copies_is_split(copies, copy->place))
		return *piece->place == '/' ? piece->place : piece->name;
	if (jaco_copies_find_backup(copies, copy->place))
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

void jaco_conditions_protect_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct wire_strs names = {.n = 0};
	struct jaco_conditions_item *item;
	struct jaco_copies copies;

	if (!record->protect || record->deleting)
		return;
	copies = jaco_copies_read(list->view, record, list->arena);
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
