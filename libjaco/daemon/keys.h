/* SPDX-License-Identifier: Apache-2.0
 *
 * keys.h - a key builder and a typed lookup for each KEYSPACE row of state.def.  For "/node/":
 *
 *     const char *jaco_keys_node(arena, "n1")                     "/node/n1"
 *     const struct wire_node *jaco_keys_find_node(view, "n1")     its record, or NULL
 *
 * A wrong prefix or record type is then a compile error. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

#include "libjaco/wire/pass_methods.h"
#undef KEYSPACE
#define KEYSPACE(name, prefix, record, may_read, may_write, doc)                                   \
	static inline const char *jaco_keys_##name(struct jaco_arena *arena, const char *rest)     \
	{                                                                                          \
		return jaco_arena_printf(arena, prefix "%s", rest);                                \
	}                                                                                          \
	static inline const struct wire_##record *jaco_keys_find_##name(                           \
		const struct jaco_view *view, const char *rest)                                    \
	{                                                                                          \
		return jaco_view_getf(view, prefix "%s", rest);                                    \
	}
#define METHOD(d, m, name, in, out, r, f)
#include "libjaco/wire/def/state.def"
#include "libjaco/wire/pass_end.h"
