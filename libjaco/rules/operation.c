/* SPDX-License-Identifier: Apache-2.0
 *
 * operation.c - every operation fills new data beside the data in use, and then switches to it.
 *
 * Nothing is overwritten: a new volume has a new name, and a directory that is replaced is kept
 * under another one.  Writers stop only for the last copy, or while directories are exchanged. */
#include "libjaco/rules/operation.h"

#include <inttypes.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"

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
		[JACO_OPERATION_RESTORE] = {"backup restore", "restored", "backup restore"},
		[JACO_OPERATION_MOVE] = {"volume move", "moved", "volume move", .has_hold = true,
					 .changes_node = true},
		[JACO_OPERATION_PROMOTE] = {"promote", "promoted", "standby promoted",
					    .has_hold = true, .changes_node = true},
		[JACO_OPERATION_UPGRADE] = {"apply", "upgraded", .has_hold = true},
	};

	JACO_ASSERT((size_t)operation->kind < JACO_ARRAY_SIZE(types));
	return &types[operation->kind];
}

bool jaco_operation_is_directory(const struct wire_operation *operation)
{
	return !jaco_operation_type(operation)->has_hold && operation->volumes.n > 0 &&
	       operation->volumes.v[0].from[0] == '/';
}

bool jaco_operation_exchanges(const struct wire_operation *operation)
{
	return jaco_operation_is_directory(operation) &&
	       (operation->source == JACO_SOURCE_DUMP ||
		jaco_str_eq(operation->result, operation->volumes.v[0].to));
}

bool jaco_operation_holds(const struct wire_operation *operation, const char *host)
{
	if (jaco_operation_type(operation)->has_hold)
		return jaco_str_eq(operation->from_node, host) &&
		       (operation->phase == JACO_PHASE_HOLD ||
			operation->phase == JACO_PHASE_SWITCH);
	return jaco_operation_exchanges(operation) && operation->phase == JACO_PHASE_SWITCH &&
	       jaco_str_eq(operation->node, host);
}

bool jaco_operation_pauses(const struct wire_operation *operation)
{
	return operation->source == JACO_SOURCE_STANDBY && !operation->abandons &&
	       operation->phase != JACO_PHASE_FILL && operation->phase != JACO_PHASE_DONE &&
	       operation->phase != JACO_PHASE_FAILED;
}

const char *jaco_operation_previous(const struct wire_operation *operation,
				    const struct wire_operation_volume *volume,
				    struct jaco_arena *arena)
{
	return volume->from[0] == '/'
		       ? jaco_arena_printf(arena, "%s.before-%" PRIu64 "-%" PRIu64, volume->from,
					   operation->id, operation->started / 1000)
		       : volume->from;
}

const struct wire_obs_operation *jaco_operation_find_work(const struct wire_operation *operation,
							  const struct wire_obs_operations *seen)
{
	for (size_t i = 0; seen && i < seen->operations.n; i++)
		if (seen->operations.v[i].id == operation->id)
			return &seen->operations.v[i];
	return NULL;
}
