/* SPDX-License-Identifier: Apache-2.0
 *
 * operation_writers.c - finds the containers that use the old data of an operation. */
#include "daemons/runtimed/operation/operation.h"

/* A container keeps the directory that it mounted, so its readers must restart too. */
bool operation_is_used_by(const struct wire_operation *record, const struct slot *slot)
{
	for (size_t i = 0; !slot->is_filling && i < record->volumes.n; i++)
		if (slot_writes(slot, record->deployment, record->volumes.v[i].from) !=
		    JACO_WRITER_NO)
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
