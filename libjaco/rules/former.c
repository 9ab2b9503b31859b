/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/former.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/holder.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/standby_kind.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/operation.h"
#include "libjaco/wire/records.h"

/* The first operation that brings the directory back to that node sets the former copy aside. */
static const char *former_find_directory(const struct jaco_view *view,
					 const struct wire_operation *takeover,
					 const struct wire_operation_volume *volume,
					 struct jaco_arena *arena)
{
	const char *prefix =
		jaco_keys_operation(arena, jaco_arena_printf(arena, "%s/", takeover->deployment));
	const struct wire_operation *first = NULL;

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_operation, one)
		if (one->id > takeover->id && one->switched &&
		    (one->kind != JACO_OPERATION_RESTORE || one->rewound) &&
		    jaco_str_eq(one->node, takeover->from_node) &&
		    JACO_FIND(one->volumes.v, one->volumes.n, .from, volume->from) &&
		    (!first || one->id < first->id))
			first = one;
	return first ? jaco_operation_previous(first, volume, arena) : volume->from;
}

const char *jaco_former_find(const struct jaco_view *view, const struct wire_operation *takeover,
			     size_t index, struct jaco_arena *arena)
{
	const struct wire_operation_volume *volume = &takeover->volumes.v[index];
	const struct wire_obs_volumes *seen =
		jaco_view_getf(view, "/obs/node/%s/volumes", takeover->from_node);

	if (volume->from[0] == '/')
		return former_find_directory(view, takeover, volume, arena);
	if (!seen || !jaco_copies_is_listed(seen, volume->from))
		return NULL;
	return jaco_holder_find(view, volume->from).kind == JACO_HOLDER_NONE ? volume->from : NULL;
}

bool jaco_former_exists(const struct jaco_view *view, const struct wire_operation *operation,
			struct jaco_arena *arena)
{
	if (!operation->rewound || !operation->abandons || !operation->from_node ||
	    !jaco_keys_find_node(view, operation->from_node))
		return false;
	for (size_t i = 0; i < operation->volumes.n; i++)
		if (!jaco_former_find(view, operation, i, arena))
			return false;
	return operation->volumes.n > 0;
}

bool jaco_former_is_comparable(const struct jaco_view *view, const struct wire_operation *takeover)
{
	const struct wire_service *owner = jaco_records_service(
		jaco_keys_find_deployment(view, takeover->deployment), takeover->part);

	return !owner || !owner->standby || JACO_STANDBY_COPIES_FILES(owner->standby);
}

bool jaco_former_is_equal(const struct wire_operation *takeover)
{
	const struct wire_difference *found = takeover->difference;

	return found && !found->missing && !found->changed && !found->deleted;
}

bool jaco_former_is_redundant(const struct jaco_view *view, const struct wire_operation *takeover,
			      struct jaco_arena *arena)
{
	struct jaco_data data;

	if (!takeover->removes || !jaco_former_is_equal(takeover))
		return false;
	data = jaco_data_read_named(view, takeover->deployment, arena);
	for (size_t i = 0; i < takeover->volumes.n; i++) {
		const struct wire_operation_volume *one = &takeover->volumes.v[i];
		const struct wire_data *record = jaco_data_trace(&data, one->from, one->name);

		if (!record ||
		    record->epoch != jaco_data_epoch(takeover->epoch, takeover->switched) ||
		    !jaco_str_eq(jaco_former_find(view, takeover, i, arena), one->from))
			return false;
	}
	return true;
}
