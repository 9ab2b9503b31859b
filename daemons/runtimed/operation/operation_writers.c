/* SPDX-License-Identifier: Apache-2.0
 *
 * operation_writers.c - finds the containers that use the old data of an operation. */
#include "daemons/runtimed/operation/operation.h"

#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/wire/records.h"

/* Does @slot mount that volume, or another one with the same device? */
static bool operation_is_bound_by(const struct wire_operation_volume *one, const struct slot *slot)
{
	const struct wire_deployment *owner =
		one->bound && !slot->is_once
			? jaco_keys_find_deployment(slot->rt->view, slot->deployment)
			: NULL;

	return jaco_pieces_access(slot->service, one->bound, JACO_REACH_EXACT) ||
	       (owner &&
		jaco_records_is_user(jaco_records_piece(owner, one->from), slot->service_name));
}

/* A container keeps the directory that it mounted, so its readers must restart too. */
bool operation_is_used_by(const struct wire_operation *record, const struct slot *slot)
{
	for (size_t i = 0; !slot->is_filling && i < record->volumes.n; i++)
		if (slot_writes(slot, record->deployment, record->volumes.v[i].from) !=
			    JACO_WRITER_NO ||
		    operation_is_bound_by(&record->volumes.v[i], slot))
			return true;
	return false;
}

bool operation_has_writers(const struct runtimed *rt, const struct wire_operation *record)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->is_listed || (slot_may_run(slot) && operation_is_used_by(record, slot)))
			return true;
	return !rt->is_engine_up;
}
