/* SPDX-License-Identifier: Apache-2.0
 *
 * report_volumes.c - builds volume rows: the node with the data and the replica that uses it. */
#include "libjaco/status/report.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

/* A finished job run is kept only for its log and no longer writes. */
static bool volume_is_written_by(const struct jaco_view *view, const struct wire_replica *replica,
				 const struct wire_replica_gen *gen, const char *volume)
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(view, replica->deployment), replica->service);

	return service && !(service->job && gen->intent == JACO_INTENT_DRAIN) &&
	       wire_strs_has(&service->volumes, volume);
}

static const char *volume_find_user(const struct jaco_view *view, const struct wire_volume_row *row,
				    struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/", row->deployment);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;

		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_str_eq(replica->generations.v[i].host, row->node) &&
			    volume_is_written_by(view, replica, &replica->generations.v[i],
						 row->volume))
				return replica->id;
	}
	return NULL;
}

/* Returns the deployment that took over a docker compose volume, or NULL. */
static const char *volume_find_owner(const struct jaco_view *view, const char *volume)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *deployment = entry->msg;

		for (size_t i = 0; i < deployment->services.n; i++)
			if (wire_strs_has(&deployment->services.v[i].volumes, volume))
				return deployment->name;
	}
	return NULL;
}

struct wire_volume_row *jaco_report_volumes(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena, size_t *out_n)
{
	struct wire_volume_row *rows = NULL;
	const struct jaco_view_entry *entry;

	*out_n = 0;
	JACO_VIEW_FOREACH(view, "/obs/node/", entry) {
		const struct wire_obs_volumes *seen = entry->msg;
		const char *node = entry->key + strlen("/obs/node/");

		size_t n = entry->desc == &wire_obs_volumes_desc ? seen->volumes.n : 0;
		size_t n_others = entry->desc == &wire_obs_volumes_desc ? seen->others.n : 0;

		for (size_t i = 0; i < n + n_others; i++) {
			const char *name =
				i < n ? seen->volumes.v[i].name : seen->others.v[i - n].name;
			const char *owner = i < n ? seen->volumes.v[i].deployment
						  : volume_find_owner(view, name);
			struct wire_volume_row *row;

			if (!owner || (deployment && !jaco_str_eq(owner, deployment)))
				continue;
			rows = jaco_arena_append(arena, rows, *out_n, sizeof(*rows));
			row = &rows[(*out_n)++];
			*row = (struct wire_volume_row){
				.volume = name,
				.deployment = owner,
				.node = jaco_arena_strndup(arena, node, strcspn(node, "/"))};
			row->used_by = volume_find_user(view, row, arena);
		}
	}
	return rows;
}
