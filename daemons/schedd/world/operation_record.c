/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/operation_record.h"

#include "daemons/schedd/world/record.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/conditions/conditions.h"

static void operation_record_add_work(struct world_operation *out, const struct jaco_view *view,
				      const struct wire_operation *record)
{
	const struct wire_obs_operations *seen =
		jaco_view_getf(view, "/obs/node/%s/operations", record->node);
	const struct wire_obs_operation *work = jaco_operation_find_work(record, seen);

	out->silent_ms = record_ms(jaco_conditions_node_silent(view, record->node, "runtimed"));
	if (work)
		out->work = (struct world_work){.worker = seen->worker,
						.attempt = work->attempt,
						.phase = work->phase,
						.is_finished = work->finished,
						.bytes = work->bytes,
						.snapshot = work->snapshot,
						.copied = work->copied,
						.keeps = work->keeps,
						.lacks_room = work->lacks_room,
						.result = work->result,
						.error = work->error};
}

/* The node of a promotion reports on its standby instead. */
static void operation_record_add_standby(struct world_operation *out, const struct jaco_view *view,
					 const struct wire_operation *record,
					 struct jaco_arena *arena)
{
	const struct wire_standby *standby =
		jaco_view_get(view, jaco_standby_key(record->deployment, record->standby, arena));
	struct jaco_standby_seen seen;

	out->abandons = record->abandons;
	out->is_lossless = record->lossless;
	if (!standby || standby->operation != record->id) {
		out->work.error = "its standby no longer exists";
		return;
	}
	seen = jaco_standby_see(view, standby);
	out->is_synchronous = seen.takeover.is_synchronous;
	out->is_exchanged =
		seen.copy.exchanged == record->id || !jaco_standby_has_directory(standby);
	out->work.is_finished = record->id == (record->phase == JACO_PHASE_FILL ? seen.copy.prepared
										: seen.copy.sealed);
	/* Only its end lets a new round begin, and commits may be waiting for that. */
	if (record->phase == JACO_PHASE_FILL && !record->abandons &&
	    seen.primary.stalled == standby->round)
		out->work.error = "its standby has stopped receiving the log";
	if (seen.copy.failed == record->id)
		out->work.error =
			seen.copy.problem ? seen.copy.problem : "the standby is not usable";
}

static int64_t operation_record_find_standby(const struct jaco_view *view,
					     const struct wire_deployment *owner,
					     const char *service)
{
	struct jaco_standby_seen seen = jaco_standby_find(view, owner, service);

	return seen.record && seen.copy.complete && seen.copy.copied && !seen.is_copy_away
		       ? record_ms(seen.copy.copied) - seen.skew_ms
		       : 0;
}

static struct world_operation operation_record_read(const struct jaco_view *view,
						    const struct jaco_view_entry *entry,
						    struct jaco_arena *arena)
{
	const struct wire_operation *record = entry->msg;
	const struct wire_deployment *owner = jaco_keys_find_deployment(view, record->deployment);
	struct world_operation out = {
		.deployment = record->deployment,
		.id = record->id,
		.group = record->group,
		.source = record->source,
		.phase = record->phase,
		.names = jaco_arena_alloc_n(arena, record->volumes.n + 1, sizeof(char *)),
		.volumes = jaco_arena_alloc_n(arena, record->volumes.n + 1, sizeof(char *)),
		.n_volumes = record->volumes.n,
		.is_directory = jaco_operation_is_directory(record),
		.has_hold = jaco_operation_type(record)->has_hold,
		.exchanges = jaco_operation_exchanges(record),
		.is_clone = record->backup_of != NULL,
		.is_orphan = !owner || owner->deleting || owner->created != record->created,
		.services = record->services.v,
		.n_services = record->services.n,
		.node = record->node,
		.from_node = record->from_node,
		.is_chosen = record->chosen,
		.since_ms = record_ms(record->since),
		.worker = record->worker,
		.attempt = record->attempt,
		.bytes = record->bytes,
		.switched = jaco_data_epoch(record->epoch, record->switched),
		.guests = record->guests.v,
		.n_guests = record->guests.n,
		.snapshot = record->snapshot,
		.result = record->result,
		.message = record->message,
		.is_cleaned = record->cleaned,
		.is_dismissed = record->dismissed,
		.has_open_loss = jaco_operation_has_open_loss(record),
		.copied = record->copied,
		.is_reverted = record->reverted,
		.writers = record->writers.v,
		.n_writers = record->writers.n,
		.database = record->database,
		.service = record->service,
		.exchanged_ms = record_ms(record->exchanged),
		.keeps = record->keeps,
		.lacks_room = record->lacks_room,
		.mod = entry->revision};

	if (owner && owner->updated <= record->since) /* else a later release may be at fault */
		out.patience_ms = record_ms(record->patience_ms);
	for (size_t i = 0; i < record->volumes.n; i++) {
		out.names[i] = record->volumes.v[i].name;
		out.volumes[i] = record->volumes.v[i].from;
	}
	if (record->node)
		operation_record_add_work(&out, view, record);
	if (record->database && owner && record->phase == JACO_PHASE_SWITCH)
		out.standby_ms = operation_record_find_standby(view, owner, record->service);
	if (record->source == JACO_SOURCE_STANDBY)
		operation_record_add_standby(&out, view, record, arena);
	return out;
}

void operation_record_fill(struct world *world, const struct jaco_view *view,
			   struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/operation/", entry)
		*JACO_ARENA_APPEND(arena, world->operations, world->n_operations) =
			operation_record_read(view, entry, arena);
}

struct wire_operation operation_record_update(const struct wire_operation *stored,
					      const struct world_operation *operation)
{
	struct wire_operation out = *stored;

	out.phase = operation->phase;
	out.node = operation->node;
	out.chosen = operation->is_chosen;
	out.from_node = operation->from_node;
	out.since = (uint64_t)operation->since_ms;
	out.worker = operation->worker;
	out.attempt = operation->attempt;
	out.bytes = operation->bytes;
	out.snapshot = operation->snapshot;
	out.copied = operation->copied;
	out.result = operation->result;
	out.message = operation->message;
	out.cleaned = operation->is_cleaned;
	out.dismissed = operation->is_dismissed;
	out.abandons = operation->abandons;
	out.lossless = operation->is_lossless;
	out.exchanged = (uint64_t)operation->exchanged_ms;
	out.keeps = operation->keeps;
	out.lacks_room = operation->lacks_room;
	return out;
}
