/* SPDX-License-Identifier: Apache-2.0
 *
 * report_volumes.c - builds volume rows: the node with the data and the replica that uses it. */
#include "libjaco/rules/copies.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/report/report.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

const char *const jaco_report_data_prefixes[] = {
	"/deployment/", "/replica/",  "/obs/replica/", "/obs/node/",       "/node/", "/counter/",
	"/standby/",    "/expected/", "/operation/",   JACO_DATA_PREFIXES, NULL};

#define REVISIONS_KEPT 10 /* the default of revision_history */

/* A node that cannot find their directory does not list the anonymous volumes of a container. */
static bool volume_is_anonymous_of(const struct jaco_view *view, const struct wire_replica *replica,
				   const struct wire_replica_gen *gen, const char *volume)
{
	size_t n = strlen(JACO_REPLICA_VOLUME_PREFIX);
	const struct wire_obs_gen *seen = jaco_str_starts(volume, JACO_REPLICA_VOLUME_PREFIX)
						  ? jaco_view_seen(view, replica->id, gen)
						  : NULL;

	if (seen && seen->keeps_data && seen->volumes.n == 0)
		return jaco_str_starts(volume + n, replica->id) &&
		       volume[n + strlen(replica->id)] == '.';
	return seen && wire_strs_has(&seen->volumes, volume);
}

/* A finished job run is kept only for its log and no longer writes. */
static bool volume_is_written_by(const struct jaco_view *view, const struct wire_replica *replica,
				 const struct wire_replica_gen *gen, const char *volume)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, replica->deployment);
	const struct wire_service *service = jaco_records_service(record, replica->service);

	return service && !(service->job && gen->intent == JACO_INTENT_DRAIN) &&
	       (wire_strs_has(&service->volumes, volume) ||
		jaco_records_is_user(jaco_records_piece(record, volume), service->name) ||
		volume_is_anonymous_of(view, replica, gen, volume));
}

static const char *volume_find_user(const struct jaco_view *view, const struct wire_volume_row *row,
				    struct jaco_arena *arena)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/", row->deployment);
	const struct wire_replica *user = NULL;

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_str_eq(replica->generations.v[i].host, row->node) &&
			    volume_is_written_by(view, replica, &replica->generations.v[i],
						 row->volume))
				user = replica;
		if (user && !user->done)
			break;
	}
	return user ? user->id : NULL;
}

/* Returns a deployment that mounts @volume, or NULL. */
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

static void volume_add_size(const struct jaco_view *view, struct wire_volume_row *row)
{
	const struct wire_obs_volumes *seen =
		jaco_view_getf(view, "/obs/node/%s/volumes", row->node);
	const struct wire_data_size *size =
		seen ? JACO_FIND(seen->sizes.v, seen->sizes.n, .place, row->volume) : NULL;

	if (size)
		JACO_SET(row, volume_row, size_bytes, size->bytes);
}

/* Unlike its replica, its service is also known while that is stopped or asleep.  Of several, a
 * lasting writer is named. */
static void volume_describe(const struct jaco_view *view, struct wire_volume_row *row,
			    struct jaco_arena *arena)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(view, row->deployment);
	const struct wire_piece *piece = jaco_records_piece(record, row->volume);
	const struct wire_expected *table =
		jaco_view_getf(view, "/expected/%s/" JACO_COPIES_PART, row->deployment);
	int best = 0;

	row->used_by = volume_find_user(view, row, arena);
	volume_add_size(view, row);
	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		int rank = service->job ? 1
			   : service->one_shot
				   ? 2
				   : 3 + (piece && wire_strs_has(&piece->writers, service->name));

		if (rank >= best && (wire_strs_has(&service->volumes, row->volume) ||
				     jaco_records_is_user(piece, service->name))) {
			row->data_of = service->name;
			best = rank;
		}
	}
	for (size_t i = 0; record && table && !row->data_of && i < table->copies.n; i++) {
		const struct wire_copy *copy = &table->copies.v[i];

		if (!jaco_str_eq(copy->place, row->volume) || !jaco_str_eq(copy->node, row->node))
			continue;
		if (copy->users.n > 0)
			row->data_of = copy->users.v[0];
		else if (copy->until >= record->previous ||
			 copy->until + REVISIONS_KEPT > record->revision)
			row->rollback = record->previous ? copy->until : 0;
	}
}

/* A volume that its own deployment has left may be in use by another one. */
static void volume_describe_heir(const struct jaco_view *view, struct wire_volume_row *row,
				 struct jaco_arena *arena)
{
	struct wire_volume_row theirs = *row;

	theirs.deployment =
		row->used_by || row->standby_of ? NULL : volume_find_owner(view, row->volume);
	if (!theirs.deployment || jaco_str_eq(theirs.deployment, row->deployment))
		return;
	volume_describe(view, &theirs, arena);
	row->used_by = theirs.used_by;
	row->data_of = theirs.data_of;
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

/* Say why a volume that nothing uses was left behind. */
static void volume_describe_kept(const struct jaco_view *view, struct wire_volume_row *row,
				 struct jaco_arena *arena)
{
	const struct wire_operation *by =
		row->used_by || row->data_of || row->standby_of
			? NULL
			: jaco_operation_find_replacer(view, row->volume, row->node);
	char age[16];

	if (!by)
		return;
	jaco_report_age(age, by->started);
	row->kept = jaco_arena_printf(arena, "%s, %s %s ago", by->part,
				      jaco_operation_type(by)->done, age);
}

/* The deployment of a volume that docker compose has created: it mounts it, or did. */
static const char *volume_find_adopter(const struct jaco_view *view, const char *volume,
				       const char *node)
{
	const char *owner = volume_find_owner(view, volume);
	const struct wire_operation *by =
		owner ? NULL : jaco_operation_find_replacer(view, volume, node);

	return by ? by->deployment : owner;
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
	volume_describe(rows->view, &row, rows->arena);
	*JACO_ARENA_APPEND(rows->arena, rows->v, rows->n) = row;
}

/* Is @path a whole relative directory, and not a part of one? */
static bool volume_is_directory(const struct wire_deployment *record, const char *path)
{
	for (size_t i = 0; i < record->services.n; i++)
		if (wire_strs_has(&record->services.v[i].directories, path))
			return true;
	return false;
}

/* The directories that services write to.  Those that they may lose have no copy on record. */
static void volume_add_directories(struct volume_rows *rows, const struct wire_deployment *record)
{
	const char *prefix = jaco_arena_printf(rows->arena, "/replica/%s/", record->name);
	struct jaco_copies copies = jaco_copies_read(rows->view, record, rows->arena);
	struct wire_volume_row row = {.deployment = record->name};

	JACO_VIEW_FOREACH_RECORD(rows->view, prefix, wire_replica, replica) {
		const struct wire_service *service = jaco_records_service(record, replica->service);
		size_t n = service && !service->job && !replica->done ? replica->generations.n : 0;

		for (size_t i = 0; n > 0 && i < service->directories.n; i++) {
			row.volume = service->directories.v[i];
			row.node = replica->generations.v[n - 1].host;
			volume_add_directory(rows, row);
		}
	}
	for (size_t i = 0; i < copies.n; i++) {
		const struct wire_piece *piece = jaco_records_piece(record, copies.v[i].place);

		row.volume = copies.v[i].place;
		row.node = copies.v[i].node;
		if (*row.volume == '/' && piece && copies.v[i].written && row.node &&
		    (!piece->name || volume_is_directory(record, row.volume)))
			volume_add_directory(rows, row);
	}
}

struct wire_volume_row *jaco_report_directories(const struct jaco_view *view,
						const char *deployment, struct jaco_arena *arena,
						size_t *out_n)
{
	struct volume_rows rows = {.view = view, .arena = arena};

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, record)
		if (!deployment || jaco_str_eq(record->name, deployment))
			volume_add_directories(&rows, record);
	*out_n = rows.n;
	return rows.v;
}

struct wire_volume_row *jaco_report_volumes(const struct jaco_view *view, const char *deployment,
					    struct jaco_arena *arena, size_t *out_n)
{
	struct wire_volume_row *rows = jaco_report_directories(view, deployment, arena, out_n);
	const struct wire_deployment *asked =
		deployment ? jaco_keys_find_deployment(view, deployment) : NULL;
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/obs/node/", entry) {
		const struct wire_obs_volumes *seen = entry->msg;
		const char *node = entry->key + strlen("/obs/node/");

		size_t n = entry->desc == &wire_obs_volumes_desc ? seen->volumes.n : 0;
		size_t n_others = entry->desc == &wire_obs_volumes_desc ? seen->others.n : 0;

		for (size_t i = 0; i < n + n_others; i++) {
			const char *name =
				i < n ? seen->volumes.v[i].name : seen->others.v[i - n].name;
			const char *host = jaco_arena_strndup(arena, node, strcspn(node, "/"));
			const char *owner = i < n ? seen->volumes.v[i].deployment
						  : volume_find_adopter(view, name, host);
			struct wire_volume_row row = {
				.volume = name, .deployment = owner, .node = host};

			if (!owner ||
			    (deployment && !jaco_str_eq(owner, deployment) &&
			     !(asked && jaco_holder_of(&wire_deployment_desc, asked, name).part)))
				continue;
			volume_describe(view, &row, arena);
			row.standby_of = volume_find_standby(view, &row, arena);
			volume_describe_heir(view, &row, arena);
			volume_describe_kept(view, &row, arena);
			*JACO_ARENA_APPEND(arena, rows, *out_n) = row;
		}
	}
	return rows;
}
