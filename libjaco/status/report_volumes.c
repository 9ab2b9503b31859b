/* SPDX-License-Identifier: Apache-2.0
 *
 * report_volumes.c - builds volume rows: the node with the data and the replica that uses it. */
#include "libjaco/status/report.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

const char *const jaco_report_data_prefixes[] = {"/deployment/", "/replica/", "/obs/replica/",
						 "/obs/node/",   "/node/",    "/counter/",
						 "/volume/",     "/standby/", NULL};

/* A finished job run is kept only for its log and no longer writes. */
static bool volume_is_written_by(const struct jaco_view *view, const struct wire_replica *replica,
				 const struct wire_replica_gen *gen, const char *volume)
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(view, replica->deployment), replica->service);

	return service && !(service->job && gen->intent == JACO_INTENT_DRAIN) &&
	       (wire_strs_has(&service->volumes, volume) ||
		wire_strs_has(&service->directories, volume));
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
		struct jaco_holder holder = jaco_holder_of(entry->desc, entry->msg, volume);

		if (holder.kind != JACO_HOLDER_NONE)
			return holder.deployment;
	}
	return NULL;
}

/* Unlike its user, this is also known while the service is stopped or asleep. */
static const char *volume_find_service(const struct jaco_view *view,
				       const struct wire_volume_row *row)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, row->deployment);
	const char *found = NULL;

	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];

		if ((!found || !service->job) &&
		    (wire_strs_has(&service->volumes, row->volume) ||
		     wire_strs_has(&service->directories, row->volume)))
			found = service->name;
	}
	return found;
}

/* The service whose standby has the volume of @row, or NULL. */
static const char *volume_find_standby(const struct jaco_view *view,
				       const struct wire_volume_row *row, struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/standby/%s/", row->deployment);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, prefix, entry) {
		struct jaco_holder holder = jaco_holder_of(entry->desc, entry->msg, row->volume);

		if (holder.kind != JACO_HOLDER_NONE)
			return holder.part;
	}
	return NULL;
}

struct volume_rows {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	struct wire_volume_row *v;
	size_t n;
};

static void volume_add_directory(struct volume_rows *rows, struct wire_volume_row row)
{
	for (size_t i = 0; i < rows->n; i++)
		if (jaco_str_eq(rows->v[i].volume, row.volume) &&
		    jaco_str_eq(rows->v[i].deployment, row.deployment) &&
		    jaco_str_eq(rows->v[i].node, row.node))
			return;
	row.used_by = volume_find_user(rows->view, &row, rows->arena);
	row.data_of = volume_find_service(rows->view, &row);
	rows->v = jaco_arena_append(rows->arena, rows->v, rows->n, sizeof(*rows->v));
	rows->v[rows->n++] = row;
}

/* Where a service without replicas has the directory @path: it was moved there, or last used. */
static const char *volume_find_home(const struct volume_rows *rows, const char *deployment,
				    const char *service, const char *path)
{
	const char *prefix = jaco_arena_printf(rows->arena, "/volume/%s/", deployment);
	const struct wire_counter *counter =
		jaco_view_getf(rows->view, "/counter/%s/%s", deployment, service);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(rows->view, prefix, entry) {
		const struct wire_kept_volume *kept = entry->msg;

		if (jaco_str_eq(kept->engine_name, path) &&
		    (kept->revision || !counter || !counter->home))
			return kept->node;
	}
	return counter ? counter->home : NULL;
}

/* Nodes do not list directories, so these rows come from the services that mount them. */
static void volume_add_directories(struct volume_rows *rows, const char *deployment,
				   const struct wire_service *service)
{
	const char *prefix =
		jaco_arena_printf(rows->arena, "/replica/%s/%s/", deployment, service->name);

	for (size_t i = 0; !service->job && i < service->directories.n; i++) {
		struct wire_volume_row row = {.volume = service->directories.v[i],
					      .deployment = deployment};
		const struct jaco_view_entry *entry;

		JACO_VIEW_FOREACH(rows->view, prefix, entry) {
			const struct wire_replica *replica = entry->msg;

			if (replica->generations.n == 0)
				continue;
			row.node = replica->generations.v[replica->generations.n - 1].host;
			volume_add_directory(rows, row);
		}
		if (row.node)
			continue;
		row.node = volume_find_home(rows, deployment, service->name, row.volume);
		if (row.node)
			volume_add_directory(rows, row);
	}
}

struct wire_volume_row *jaco_report_directories(const struct jaco_view *view,
						const char *deployment, struct jaco_arena *arena,
						size_t *out_n)
{
	struct volume_rows rows = {.view = view, .arena = arena};
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *record = entry->msg;

		for (size_t i = 0; i < record->services.n; i++)
			if (!deployment || jaco_str_eq(record->name, deployment))
				volume_add_directories(&rows, record->name, &record->services.v[i]);
	}
	*out_n = rows.n;
	return rows.v;
}

struct wire_volume_row *jaco_report_volumes(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena, size_t *out_n)
{
	struct wire_volume_row *rows = jaco_report_directories(view, deployment, arena, out_n);
	const struct jaco_view_entry *entry;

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
			row->data_of = volume_find_service(view, row);
			row->standby_of = volume_find_standby(view, row, arena);
		}
	}
	return rows;
}
