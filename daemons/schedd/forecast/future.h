/* SPDX-License-Identifier: Apache-2.0
 *
 * future.h - a copy of the view with a clock of its own.  Changing it affects nothing else. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Borrows the unchanged records from the original.  A replaced record stays valid. */
struct future {
	struct jaco_view view; /* each change raises its revision */
	struct jaco_arena *arena;
	int64_t now_ms;
};

struct future future_begin(const struct jaco_view *view, int64_t now_ms, struct jaco_arena *arena);

/* Returns a copy of the record at @key, which has replaced it and may be changed.  A new one is
 * zeroed.  Its lists are still borrowed: call FUTURE_OWN() before you change their items. */
void *future_edit(struct future *future, const char *key);

#define FUTURE_OWN(future, list)                                                                   \
	((list).v = jaco_arena_memdup((future)->arena, (list).v, (list).n * sizeof(*(list).v)))

void future_remove(struct future *future, const char *key);

/* Without its compares. */
void future_commit(struct future *future, const struct wire_txn *txn);
