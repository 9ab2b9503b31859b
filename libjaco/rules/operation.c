/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/operation.h"

#include <inttypes.h>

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

/* A move and a promotion take the services to another node. */
static bool operation_is_from_node(enum jaco_operation_source source)
{
	return source == JACO_SOURCE_NODE || source == JACO_SOURCE_STANDBY;
}

bool jaco_operation_is_directory(const struct wire_operation *operation)
{
	return !operation_is_from_node(operation->source) &&
	       operation->source != JACO_SOURCE_SERVER && operation->volumes.n > 0 &&
	       operation->volumes.v[0].from[0] == '/';
}

bool jaco_operation_holds(const struct wire_operation *operation, const char *host)
{
	if (operation_is_from_node(operation->source) || operation->source == JACO_SOURCE_SERVER)
		return jaco_str_eq(operation->from_node, host) &&
		       (operation->phase == JACO_PHASE_HOLD ||
			operation->phase == JACO_PHASE_SWITCH);
	return operation->source == JACO_SOURCE_DUMP && jaco_operation_is_directory(operation) &&
	       operation->phase == JACO_PHASE_SWITCH && jaco_str_eq(operation->node, host);
}

bool jaco_operation_pauses(const struct wire_operation *operation)
{
	return operation->source == JACO_SOURCE_STANDBY && !operation->abandons &&
	       operation->phase != JACO_PHASE_DONE && operation->phase != JACO_PHASE_FAILED;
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
