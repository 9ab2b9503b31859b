/* SPDX-License-Identifier: Apache-2.0
 *
 * changes.c - see changes.h. */
#include "libjaco/status/report/changes.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/status/legacy.h"

struct wire_change jaco_changes_read(const struct wire_change *row)
{
	return row->subject ? *row : jaco_legacy_change(row);
}

const struct wire_change *jaco_changes_find_service(const struct wire_applied *plan,
						    const char *service)
{
	for (size_t i = 0; i < plan->changes.n; i++) {
		struct wire_change row = jaco_changes_read(&plan->changes.v[i]);

		if (row.subject == JACO_SUBJECT_SERVICE && jaco_str_eq(row.name, service))
			return &plan->changes.v[i];
	}
	return NULL;
}

static bool changes_are_adjacent(const struct wire_change *row, const struct wire_change *next)
{
	const struct wire_change_ports *a = row->ports, *b = next->ports;

	return a && b && row->fields.n + next->fields.n == 0 && next->kind == row->kind &&
	       b->first == a->last + 1 && b->protocol == a->protocol && b->local == a->local &&
	       jaco_str_eq(b->address, a->address) && jaco_str_eq(next->effect, row->effect);
}

static void changes_extend_ports(struct wire_change *row, uint32_t last, struct jaco_arena *arena)
{
	struct wire_change_ports *ports = jaco_arena_memdup(arena, row->ports, sizeof(*ports));
	const char *at = ports->address ? ports->address : "its node";

	ports->last = last;
	row->ports = ports;
	row->name = jaco_arena_printf(arena, "%u-%u/%s%s%s", ports->first, last,
				      jaco_enum_word(&jaco_protocol_enum, (int)ports->protocol),
				      ports->local ? " at " : "", ports->local ? at : "");
	row->object = jaco_arena_printf(arena, "port %s", row->name);
}

static void changes_truncate_fields(struct wire_change *row, struct jaco_arena *arena)
{
	size_t left = row->fields.n - JACO_CHANGES_FIELDS;
	const char **names;

	if (row->fields.n <= JACO_CHANGES_FIELDS + 1)
		return;
	names = jaco_arena_alloc_n(arena, JACO_CHANGES_FIELDS + 1, sizeof(*names));
	memcpy(names, row->fields.v, JACO_CHANGES_FIELDS * sizeof(*names));
	names[JACO_CHANGES_FIELDS] = jaco_arena_printf(arena, "%zu more", left);
	row->fields.v = names;
	row->fields.n = JACO_CHANGES_FIELDS + 1;
}

size_t jaco_changes_join(struct wire_change *rows, size_t n, struct jaco_arena *arena)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		struct wire_change row = jaco_changes_read(&rows[i]);

		if (!rows[i].subject && row.subject == JACO_SUBJECT_PORT)
			row.ports = jaco_legacy_ports(row.name, arena);
		if (kept && changes_are_adjacent(&rows[kept - 1], &row)) {
			changes_extend_ports(&rows[kept - 1], row.ports->last, arena);
			continue;
		}
		rows[kept] = row;
		changes_truncate_fields(&rows[kept++], arena);
	}
	return kept;
}

const char *jaco_changes_list(const char *const *names, size_t n, size_t width,
			      struct jaco_arena *arena)
{
	const char *text = names[0];

	for (size_t i = 1; i < n; i++) {
		if (strlen(text) + strlen(names[i]) > width && i + 1 < n)
			return jaco_arena_printf(arena, "%s and %zu more", text, n - i);
		text = jaco_arena_printf(arena, "%s, %s", text, names[i]);
	}
	return text;
}
