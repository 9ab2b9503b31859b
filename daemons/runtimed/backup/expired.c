/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/expired.h"

#include <string.h>

#include "daemons/runtimed/backup/snapshots.h"

struct wire_strs expired_read(const char *text, struct jaco_arena *arena)
{
	struct wire_strs ids = {.v = jaco_arena_alloc_n(arena, EXPIRED_MAX, sizeof(*ids.v))};

	while (*text && ids.n < EXPIRED_MAX) {
		size_t n = strcspn(text, "\n");

		if (n >= SNAPSHOTS_SHORT_DIGITS && n <= SNAPSHOTS_ID_DIGITS &&
		    strspn(text, "0123456789abcdef") == n)
			ids.v[ids.n++] = jaco_arena_strndup(arena, text, n);
		text += n + (text[n] != '\0');
	}
	return ids;
}

struct wire_strs expired_drop(struct wire_strs list, struct wire_strs ids, struct jaco_arena *arena)
{
	struct wire_strs out = {.v = jaco_arena_alloc_n(arena, EXPIRED_MAX, sizeof(*out.v))};

	for (size_t i = 0; i < list.n && out.n < EXPIRED_MAX; i++)
		if (!wire_strs_has(&ids, list.v[i]))
			out.v[out.n++] = list.v[i];
	return out;
}

struct wire_strs expired_add(struct wire_strs list, struct wire_strs ids, struct jaco_arena *arena)
{
	struct wire_strs out = expired_drop(list, (struct wire_strs){.n = 0}, arena);

	for (size_t i = 0; i < ids.n && out.n < EXPIRED_MAX; i++)
		if (!wire_strs_has(&out, ids.v[i]))
			out.v[out.n++] = ids.v[i];
	return out;
}
