/* SPDX-License-Identifier: Apache-2.0
 *
 * former.h - finds the former copy: the data that a takeover has left on the old node.  Pure.
 *
 * That node compares it with the data in use (runtimed/loss/loss.c). */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* The engine name or path of volume @index of @takeover on its from_node.  NULL: the volume is gone
 * or in use again.  No node reports whether such a directory exists. */
const char *jaco_former_find(const struct jaco_view *view, const struct wire_operation *takeover,
			     size_t index, struct jaco_arena *arena);

/* Is @operation a takeover that may have lost writes, and is all of its former copy left? */
bool jaco_former_exists(const struct jaco_view *view, const struct wire_operation *operation,
			struct jaco_arena *arena);

/* False for PostgreSQL's replication, whose files always differ and are useless on their own. */
bool jaco_former_is_comparable(const struct jaco_view *view, const struct wire_operation *takeover);

/* Has the comparison found no difference? */
bool jaco_former_is_equal(const struct wire_operation *takeover);

/* Is JACO to remove the copy?  It owns it, and the data that it equals is still in use. */
bool jaco_former_is_redundant(const struct jaco_view *view, const struct wire_operation *takeover,
			      struct jaco_arena *arena);
