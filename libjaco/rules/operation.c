/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.c - every operation fills new data beside the data in use, and then switches to it.
 *
 * Nothing is overwritten: a new volume has a new name, and a directory that is replaced is kept
 * under another one.  Writers stop only for the last copy, or while directories are exchanged.  A
 * single database is filled and exchanged in its running server (recipe/single.sh). */
#include "libjaco/rules/operation.h"

#include <inttypes.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

const char *jaco_operation_key(const char *deployment, uint64_t id, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "/operation/%s/%" PRIu64, deployment, id);
}

const char *jaco_operation_name_volume(const struct wire_operation *operation, const char *name,
				       struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "jaco_%s_%s.%" PRIu64 ".%" PRIu64, operation->deployment,
				 name, operation->id, operation->started / 1000);
}

bool jaco_operation_is_pending(const struct wire_operation *operation)
{
	return !operation->switched && operation->phase != JACO_PHASE_FAILED;
}

bool jaco_operation_has_open_loss(const struct wire_operation *operation)
{
	return operation->rewound && !operation->settled;
}

const struct jaco_operation_type *jaco_operation_type(const struct wire_operation *operation)
{
	static const struct jaco_operation_type types[JACO_OPERATION_END] = {
		[JACO_OPERATION_RESTORE] = {"backup restore", "restored", .replaces = true,
					    .rewinds = true},
		[JACO_OPERATION_MOVE] = {"volume move", "moved", .has_hold = true,
					 .changes_node = true},
		[JACO_OPERATION_PROMOTE] = {"promote", "promoted", .has_hold = true,
					    .changes_node = true},
		[JACO_OPERATION_UPGRADE] = {"apply", "upgraded", .has_hold = true},
		[JACO_OPERATION_IMPORT] = {"volume import", "imported", .replaces = true,
					   .rewinds = true},
		[JACO_OPERATION_RESET] = {"backup restore", "emptied", .replaces = true},
		[JACO_OPERATION_UNDO] = {"backup restore", "switched back", .replaces = true,
					 .rewinds = true},
	};

	JACO_ASSERT((size_t)operation->kind < JACO_ARRAY_SIZE(types));
	return &types[operation->kind];
}

bool jaco_operation_is_directory(const struct wire_operation *operation)
{
	return jaco_operation_type(operation)->replaces && operation->volumes.n > 0 &&
	       operation->volumes.v[0].from[0] == '/';
}

bool jaco_operation_exchanges(const struct wire_operation *operation)
{
	return operation->database ||
	       (jaco_operation_is_directory(operation) &&
		(operation->source != JACO_SOURCE_FILES ||
		 jaco_str_eq(operation->result, operation->volumes.v[0].to)));
}

struct jaco_single jaco_operation_read_single(const struct wire_operation *operation)
{
	return (struct jaco_single){
		.recipe = operation->recipe,
		.database = operation->database,
		.id = operation->id,
		.started_ms = operation->started,
		.earlier = operation->kind == JACO_OPERATION_UNDO ? operation->snapshot : NULL};
}

const char *jaco_operation_name_copy(const struct wire_operation *operation,
				     struct jaco_arena *arena)
{
	struct jaco_single single = jaco_operation_read_single(operation);

	return operation->keeps ? jaco_single_name_copy(&single, arena) : NULL;
}

bool jaco_operation_holds(const struct wire_operation *operation, const char *host)
{
	if (jaco_operation_type(operation)->has_hold)
		return jaco_str_eq(operation->from_node, host) &&
		       (operation->phase == JACO_PHASE_HOLD ||
			operation->phase == JACO_PHASE_SWITCH);
	return !operation->database && jaco_operation_exchanges(operation) &&
	       jaco_str_eq(operation->node, host) &&
	       (operation->phase == JACO_PHASE_SWITCH || operation->phase == JACO_PHASE_REVERT);
}

bool jaco_operation_stops(const struct jaco_view *view, const char *deployment)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *all = jaco_keys_operation(&arena, jaco_arena_printf(&arena, "%s/", deployment));
	uint64_t held = 0;

	JACO_VIEW_FOREACH_RECORD(view, all, wire_operation, one) {
		if (one->group && one->phase == JACO_PHASE_SWITCH)
			return true;
		if (one->group && one->phase == JACO_PHASE_HOLD)
			held = one->group;
	}
	JACO_VIEW_FOREACH_RECORD(view, all, wire_operation, one)
		if (held && one->group == held && one->phase != JACO_PHASE_HOLD)
			return false;
	return held != 0;
}

bool jaco_operation_pauses(const struct wire_operation *operation)
{
	return operation->source == JACO_SOURCE_STANDBY && !operation->abandons &&
	       operation->phase != JACO_PHASE_FILL && operation->phase != JACO_PHASE_DONE &&
	       operation->phase != JACO_PHASE_FAILED;
}

struct wire_dict jaco_operation_list_places(const struct wire_operation *operation,
					    struct jaco_arena *arena)
{
	struct wire_dict places = {.n = 0};

	for (size_t i = 0; i < operation->volumes.n; i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];

		wire_dict_add(&places, one->from, *one->from == '/' ? one->from : one->to, arena);
	}
	return places;
}

const char *jaco_operation_previous(const struct wire_operation *operation,
				    const struct wire_operation_volume *volume,
				    struct jaco_arena *arena)
{
	bool is_rejected = operation->reverted && jaco_operation_is_directory(operation);

	if (volume->from[0] != '/')
		return volume->from;
	return jaco_arena_printf(arena, "%s.%s-%" PRIu64 "-%" PRIu64, volume->from,
				 is_rejected ? "failed" : "before", operation->id,
				 operation->started / 1000);
}

const struct wire_obs_operation *jaco_operation_find_work(const struct wire_operation *operation,
							  const struct wire_obs_operations *seen)
{
	for (size_t i = 0; seen && i < seen->operations.n; i++)
		if (seen->operations.v[i].id == operation->id)
			return &seen->operations.v[i];
	return NULL;
}

struct wire_operation jaco_operation_reverse(const struct wire_operation *operation,
					     struct jaco_arena *arena)
{
	struct wire_operation back = *operation;

	JACO_ASSERT(operation->switched && !operation->reverted);
	back.reverted = true;
	back.node = operation->from_node;
	back.from_node = operation->node;
	back.volumes.v = jaco_arena_alloc_n(arena, back.volumes.n + 1, sizeof(*back.volumes.v));
	for (size_t i = 0; i < back.volumes.n; i++) {
		const struct wire_operation_volume *one = &operation->volumes.v[i];

		back.volumes.v[i] = *one;
		back.volumes.v[i].from = *one->from == '/' ? one->from : one->to;
		back.volumes.v[i].to = jaco_operation_is_directory(operation)
					       ? jaco_operation_previous(operation, one, arena)
					       : one->from;
	}
	return back;
}

/* Restored files that stay next to a directory have replaced nothing. */
static bool operation_has_changed_files(const struct wire_operation *one)
{
	return one->switched && !one->reverted && !jaco_operation_type(one)->changes_node &&
	       (one->source != JACO_SOURCE_FILES || !jaco_operation_is_directory(one) ||
		jaco_str_eq(one->result, one->volumes.v[0].from));
}

const struct wire_operation *jaco_operation_find_undoable(const struct jaco_view *view,
							  const struct wire_deployment *deployment,
							  const char *part, const char *database,
							  struct jaco_arena *arena)
{
	const char *prefix =
		jaco_keys_operation(arena, jaco_arena_printf(arena, "%s/", deployment->name));
	const struct wire_operation *last = NULL;

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_operation, one)
		if (one->created == deployment->created && operation_has_changed_files(one) &&
		    (jaco_str_eq(one->part, part) ||
		     JACO_FIND(one->volumes.v, one->volumes.n, .name, part)) &&
		    (!database || !one->database || jaco_str_eq(one->database, database)) &&
		    (!last || one->id > last->id))
			last = one;
	return last && jaco_operation_type(last)->replaces && (!database || last->database) ? last
											    : NULL;
}

const struct wire_operation *jaco_operation_find_replacer(const struct jaco_view *view,
							  const char *volume, const char *node)
{
	const struct wire_operation *last = NULL;

	JACO_VIEW_FOREACH_RECORD(view, "/operation/", wire_operation, one)
		if (one->switched && !one->reverted && jaco_str_eq(one->from_node, node) &&
		    JACO_FIND(one->volumes.v, one->volumes.n, .from, volume) &&
		    (!last || one->id > last->id))
			last = one;
	return last;
}
