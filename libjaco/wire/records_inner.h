/* SPDX-License-Identifier: Apache-2.0
 *
 * records_inner.h - copies the lists of a manifest into those of a record. */
#pragma once

#include "libjaco/wire/records.h"

static inline struct wire_strs records_to_strs(const struct jaco_strings *strings,
					       struct jaco_arena *arena)
{
	struct wire_strs strs = {.n = strings->n};

	strs.v = jaco_arena_alloc_n(arena, strings->n + 1, sizeof(*strs.v));
	for (size_t i = 0; i < strings->n; i++)
		strs.v[i] = strings->items[i];
	return strs;
}

static inline struct wire_dict records_to_dict(const struct jaco_pairs *pairs,
					       struct jaco_arena *arena)
{
	struct wire_dict dict = {.n = pairs->n};

	dict.v = jaco_arena_alloc_n(arena, pairs->n + 1, sizeof(*dict.v));
	for (size_t i = 0; i < pairs->n; i++)
		dict.v[i] = (struct wire_pair){pairs->items[i].key, pairs->items[i].value};
	return dict;
}
