/* SPDX-License-Identifier: Apache-2.0
 *
 * data_legacy.c - reads /volume/<deployment>/<volume> as records of data.
 *
 * That form has one record for each name in a deployment, and the number of a revision in place of
 * the epoch.  Earlier releases stored it, and deployd converts it (data/legacy.h). */
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/data.h"

/* A record with a later revision is from an earlier deployment of that name. */
static uint64_t legacy_read_epoch(const struct wire_kept_volume *kept,
				  const struct wire_deployment *deployment)
{
	return kept->revision <= deployment->revision && !kept->renamed ? kept->revision : 0;
}

/* A directory can have two records: that of its last move, and one with a digest for a name. */
static void legacy_add_name(struct wire_data *record, const struct wire_kept_volume *kept,
			    uint64_t epoch, struct jaco_arena *arena)
{
	bool is_directory = *record->place == '/';
	bool has_digest = is_directory && jaco_str_starts(kept->volume, JACO_DIRECTORY_MARK);
	struct wire_data_name *name = record->names.v;

	if (kept->node &&
	    (!record->node || epoch > record->epoch || (has_digest && !record->epoch)))
		record->node = kept->node;
	record->epoch = JACO_MAX(record->epoch, epoch);
	if (!is_directory || !name) {
		name = JACO_ARENA_APPEND(arena, record->names.v, record->names.n);
		*name = (struct wire_data_name){.deployment = kept->deployment,
						.mount = kept->mount,
						.bound = is_directory ? NULL : record->place,
						.epoch = epoch};
	}
	if (!has_digest)
		name->volume = kept->volume;
	if (kept->instead)
		name->instead = kept->instead;
}

void jaco_data_add_legacy(struct jaco_data *data, const struct jaco_view *view,
			  const struct wire_deployment *deployment, struct jaco_arena *arena)
{
	struct jaco_data own = {.n = 0};
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/volume/%s/", deployment->name);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_kept_volume, kept) {
		struct wire_data *record = JACO_FIND(own.v, own.n, .place, kept->engine_name);

		if (!record) {
			record = JACO_ARENA_APPEND(arena, own.v, own.n);
			*record = (struct wire_data){.place = kept->engine_name};
		}
		legacy_add_name(record, kept, legacy_read_epoch(kept, deployment), arena);
	}
	for (size_t i = 0; i < own.n; i++)
		*JACO_ARENA_APPEND(arena, data->v, data->n) = own.v[i];
}

uint64_t jaco_data_get_epoch(const struct jaco_view *view, const struct wire_deployment *deployment,
			     const struct wire_service *service)
{
	uint64_t epoch = service->epoch;
	char prefix[JACO_KEY_MAX];

	if (service->volumes.n + service->directories.n == 0)
		return epoch;
	(void)jaco_str_format(prefix, sizeof(prefix), "/volume/%s/", deployment->name);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_kept_volume, kept)
		if (wire_strs_has(&service->volumes, kept->engine_name) ||
		    wire_strs_has(&service->directories, kept->engine_name))
			epoch = JACO_MAX(epoch, legacy_read_epoch(kept, deployment));
	return epoch;
}

bool jaco_data_is_current(const struct jaco_view *view, const char *place)
{
	JACO_VIEW_FOREACH_RECORD(view, "/volume/", wire_kept_volume, kept)
		if (jaco_str_eq(kept->engine_name, place))
			return true;
	JACO_VIEW_FOREACH_RECORD(view, "/data/", wire_data, record)
		if (jaco_str_eq(record->place, place))
			return true;
	return false;
}
