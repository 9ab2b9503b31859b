/* SPDX-License-Identifier: Apache-2.0
 *
 * drain.h - decides whether a replica stays on its node in any drain.  Pure.
 *
 * raftd refuses a drain for such a replica, and with --force schedd does not wait for it. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"

struct jaco_drain_facts {
	bool has_data;      /* that it must not leave */
	bool is_promotable; /* a drain can count on its standby */
	bool is_tied;       /* only this node has something else that it needs */
	const char *need;   /* that, unless it is data; or NULL */
	bool is_pinned;     /* none of its other hosts is a member */
};

/* NULL: it is not bound. */
static inline const char *jaco_drain_why_bound(struct jaco_drain_facts facts,
					       struct jaco_arena *arena)
{
	if (facts.has_data ? facts.is_promotable : !facts.is_tied)
		return facts.is_pinned ? "it may run on no other node" : NULL;
	return facts.need ? jaco_arena_printf(arena, "no other node has %s", facts.need)
			  : "its data is on that node";
}
