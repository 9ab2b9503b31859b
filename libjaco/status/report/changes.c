/* SPDX-License-Identifier: Apache-2.0
 *
 * changes.c - see changes.h. */
#include "libjaco/status/report/changes.h"

#include <string.h>

#include "libjaco/base/str.h"

struct port {
	unsigned long first, last;
	const char *rest; /* "/tcp at 127.0.0.1" */
};

static unsigned long changes_parse_number(const char **text)
{
	unsigned long number = 0;

	for (; **text >= '0' && **text <= '9'; ++*text)
		number = number * 10 + (unsigned long)(**text - '0');
	return number;
}

/* "port 9000/tcp", "port 9000-9100/tcp" */
static bool changes_parse_port(const struct wire_change *row, struct port *out)
{
	const char *at;

	if (strncmp(row->object, "port ", 5) != 0 || row->fields.n)
		return false;
	at = row->object + 5;
	out->first = out->last = changes_parse_number(&at);
	if (*at == '-') {
		at++;
		out->last = changes_parse_number(&at);
	}
	out->rest = at;
	return *at == '/';
}

static bool changes_are_adjacent(const struct wire_change *row, const struct port *port,
				 const struct wire_change *next, const struct port *after)
{
	return next->kind == row->kind && after->first == port->last + 1 &&
	       jaco_str_eq(after->rest, port->rest) && jaco_str_eq(next->effect, row->effect);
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
	struct port port = {0}, next;

	for (size_t i = 0; i < n; i++) {
		bool is_port = changes_parse_port(&rows[i], &next);

		if (is_port && kept && port.rest &&
		    changes_are_adjacent(&rows[kept - 1], &port, &rows[i], &next)) {
			port.last = next.last;
			rows[kept - 1].object = jaco_arena_printf(arena, "port %lu-%lu%s",
								  port.first, port.last, port.rest);
			continue;
		}
		port = is_port ? next : (struct port){0};
		rows[kept] = rows[i];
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
