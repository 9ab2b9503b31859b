/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/forecast/future.h"

#include <string.h>

#include "libjaco/base/assert.h"

#define SLOT_BYTES sizeof(struct jaco_view_entry *)

struct future future_begin(const struct jaco_view *view, int64_t now_ms, struct jaco_arena *arena)
{
	return (struct future){
		.view = {.v = jaco_arena_memdup(arena, view->v, view->n * SLOT_BYTES),
			 .n = view->n,
			 .cap = view->n,
			 .revision = view->revision,
			 .is_current = view->is_current,
			 .is_loaded = true},
		.arena = arena,
		.now_ms = now_ms};
}

static const struct jaco_desc *future_get_type(const char *key)
{
	const struct jaco_keyspace *space = jaco_keyspace_find(key);

	JACO_ASSERT(space);
	return space->desc;
}

static void future_store(struct future *future, const char *key, const void *record)
{
	struct jaco_view *view = &future->view;
	size_t i = jaco_view_lower(view, key);

	if (!jaco_view_entry(view, key)) {
		view->v = jaco_arena_grow(future->arena, view->v, &view->cap, view->n + 1,
					  SLOT_BYTES);
		memmove(view->v + i + 1, view->v + i, (view->n++ - i) * SLOT_BYTES);
	}
	view->v[i] = jaco_arena_alloc(future->arena, sizeof(struct jaco_view_entry));
	*view->v[i] = (struct jaco_view_entry){.key = jaco_arena_strdup(future->arena, key),
					       .revision = ++view->revision,
					       .desc = future_get_type(key),
					       .msg = record};
}

void *future_edit(struct future *future, const char *key)
{
	const struct jaco_view_entry *entry = jaco_view_entry(&future->view, key);
	size_t bytes = future_get_type(key)->size;
	void *record = entry ? jaco_arena_memdup(future->arena, entry->msg, bytes)
			     : jaco_arena_alloc(future->arena, bytes);

	future_store(future, key, record);
	return record;
}

void future_remove(struct future *future, const char *key)
{
	struct jaco_view *view = &future->view;
	size_t i = jaco_view_lower(view, key);

	if (!jaco_view_entry(view, key))
		return;
	memmove(view->v + i, view->v + i + 1, (--view->n - i) * SLOT_BYTES);
	view->revision++;
}

void future_commit(struct future *future, const struct wire_txn *txn)
{
	for (size_t i = 0; i < txn->puts.n; i++) {
		const struct wire_put *put = &txn->puts.v[i];
		const struct jaco_desc *desc = future_get_type(put->key);
		void *record = jaco_arena_alloc(future->arena, desc->size);

		if (jaco_unpack(desc, put->value.data, put->value.n, future->arena, record,
				&JACO_ERR_INIT) >= 0)
			future_store(future, put->key, record);
	}
	for (size_t i = 0; i < txn->deletes.n; i++)
		future_remove(future, txn->deletes.v[i]);
}
