/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/stray.h"

#include "daemons/runtimed/decide/procfs.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define REPEAT_MS 3000
#define WATCH_MS  600000 /* after its start */

/* The predecessor still runs when its successor is prepared, also if it must stop first. */
static void stray_record_former(struct slot *slot)
{
	struct procfs_listeners listeners;
	const struct slot *old;

	slot->stray.has_looked = true;
	TAILQ_FOREACH(old, &slot->rt->slots, entry)
		if (!slot->stray.former && old->generation < slot->generation &&
		    old->r.state == JACO_REPLICA_RUNNING && jaco_str_eq(old->id, slot->id) &&
		    diagnose_list_listeners(old, &listeners) && listeners.n > 0) {
			slot->stray.former = jaco_alloc(sizeof(listeners));
			*slot->stray.former = listeners;
		}
}

/* Sets slot->stray.is_found. */
static int64_t stray_check(struct slot *slot, int64_t now_ms)
{
	struct procfs_listeners listeners;
	enum procfs_move move;

	if (!slot->stray.has_looked)
		stray_record_former(slot);
	if (!slot->stray.former || !slot->has_container || !engine_container_is_up(&slot->c))
		return INT64_MAX;
	if (now_ms < slot->stray.next_ms)
		return slot->stray.next_ms;
	move = diagnose_list_listeners(slot, &listeners)
		       ? procfs_compare_listeners(slot->stray.former, &listeners)
		       : PROCFS_FEWER;
	slot->stray.is_found = move == PROCFS_MOVED;
	slot->stray.next_ms = now_ms + REPEAT_MS;
	if (move == PROCFS_SAME || now_ms - slot->up_since_ms > WATCH_MS)
		stray_end(slot);
	return slot->stray.former ? slot->stray.next_ms : INT64_MAX;
}

void stray_end(struct slot *slot)
{
	jaco_free(slot->stray.former);
	slot->stray.former = NULL;
}

const struct part stray_part = {.visit = stray_check};
