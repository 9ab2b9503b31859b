/* SPDX-License-Identifier: Apache-2.0
 *
 * read_rows.c - a mapping by its table of rows, and the fillers that rows name. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

static int compare_row(const void *key, const void *row)
{
	return strcmp(key, ((const struct jaco_key_row *)row)->key);
}

static void refuse_unknown(struct jaco_read *read, const struct jaco_yaml_entry *entry,
			   const struct jaco_key_row *rows, const char *what)
{
	const char *names[128];
	size_t n = 0;
	const char *nearest;
	const char *home = NULL;

	/* A file of nothing else: what is not shown needs no search for what was meant. */
	if (!jaco_findings_has_room(read->findings, JACO_VALIDATION_FAILED)) {
		jaco_read_error(read, entry->pos, NULL, "unknown key");
		return;
	}
	for (const struct jaco_key_row *row = rows; row->key && n + 1 < JACO_ARRAY_SIZE(names);
	     row++)
		if (row->outcome < JACO_REFUSED)
			names[n++] = row->key;
	names[n] = NULL;
	nearest = jaco_str_nearest(entry->key, names);
	/* "service" is "services" misspelt, though a route has such a key */
	if (read->find_home && !(nearest && jaco_str_distance(entry->key, nearest, 1) <= 1))
		home = read->find_home(read, entry);
	if (home)
		jaco_read_error(read, entry->pos, home, "unknown key \"%.80s\" in %s", entry->key,
				what);
	else if (nearest)
		jaco_read_error(read, entry->pos,
				jaco_arena_printf(read->arena, "did you mean \"%s\"?", nearest),
				"unknown key \"%.80s\" in %s", entry->key, what);
	else
		jaco_read_error(read, entry->pos, "remove it, or prefix it with x- to keep it",
				"unknown key \"%.80s\" in %s", entry->key, what);
}

static void read_row(struct jaco_read *read, const struct jaco_yaml_entry *entry,
		     const struct jaco_key_row *row, void *base)
{
	switch (row->outcome) {
	case JACO_HONOURED:
		if (row->rows)
			jaco_fill_rows(read, entry->value, row->rows, (char *)base + row->offset,
				       row->text);
		else
			row->fill(read, entry->value, (char *)base + row->offset);
		return;
	case JACO_DIFFERENCE:
		if (row->text && !jaco_yaml_is_null(entry->value))
			jaco_read_warn(read, entry->pos, "%s", row->text);
		row->fill(read, entry->value, (char *)base + row->offset);
		return;
	case JACO_IGNORED:
		if (row->text)
			jaco_read_warn(read, entry->pos, "%s", row->text);
		return;
	case JACO_SILENT:
		return;
	case JACO_REFUSED:
		jaco_read_error(read, entry->pos, row->text, "\"%s\" is not supported", entry->key);
		return;
	case JACO_LEGACY: {
		struct jaco_finding finding = {
			.code = JACO_LEGACY_COMPOSE_FIELD,
			.severity = JACO_SEVERITY_ERROR,
			.pos = entry->pos,
			.path = jaco_read_path(read),
			.message = jaco_arena_printf(read->arena,
						     "\"%s\" is a key of the old compose format",
						     entry->key),
			.remedy = jaco_arena_printf(read->arena, "use \"%s\"", row->text),
			.detail_key = "modern_equivalent",
			.detail_value = row->text,
		};

		jaco_findings_add(read->findings, &finding);
		return;
	}
	}
}

void jaco_read_rows(struct jaco_read *read, const struct jaco_yaml_node *map,
		    const struct jaco_key_row *rows, void *base, const char *what)
{
	size_t n_rows = 0;

	while (rows[n_rows].key)
		n_rows++;
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, map, &entry);) {
		const struct jaco_key_row *row =
			bsearch(entry->key, rows, n_rows, sizeof(*rows), compare_row);

		if (!row && jaco_str_starts(entry->key, "x-"))
			continue;
		if (row)
			read_row(read, entry, row, base);
		else
			refuse_unknown(read, entry, rows, what);
	}
}

void jaco_fill_text(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char *text = NULL;

	if (jaco_read_text(read, node, &text))
		*(const char **)out = text && *text ? text : NULL;
}

void jaco_fill_bool(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	if (!jaco_read_is_unset(node))
		(void)jaco_read_bool(read, node, out);
}

void jaco_fill_tri(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	bool value;

	if (!jaco_read_is_unset(node) && jaco_read_bool(read, node, &value))
		*(enum jaco_tri *)out = value ? JACO_TRI_TRUE : JACO_TRI_FALSE;
}

void jaco_fill_i64(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *number = out;

	if (!jaco_read_is_unset(node) &&
	    jaco_read_i64(read, node, INT64_MIN / 2, INT64_MAX / 2, &number->value))
		number->is_set = true;
}

void jaco_fill_size(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *number = out;

	if (!jaco_read_is_unset(node) && jaco_read_size(read, node, &number->value))
		number->is_set = true;
}

void jaco_fill_duration(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *number = out;

	if (!jaco_read_is_unset(node) && jaco_read_duration(read, node, &number->value))
		number->is_set = true;
}

void jaco_fill_rules(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_strings *rules = out;
	size_t kept = 0;

	if (!jaco_read_strings(read, node, rules))
		return;
	for (size_t i = 0; node->kind == JACO_YAML_SEQ && i < node->n; i++)
		if (jaco_read_is_unset(node->entries[i].value))
			jaco_read_skip_empty(read, node->entries[i].value);
	for (size_t i = 0; i < rules->n; i++)
		if (*rules->items[i])
			rules->items[kept++] = rules->items[i];
	rules->n = kept;
}

void jaco_fill_set(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	jaco_fill_rules(read, node, out);
	jaco_strings_sort(out, true);
}

void jaco_fill_rows(struct jaco_read *read, const struct jaco_yaml_node *node,
		    const struct jaco_key_row *rows, void *base, const char *what)
{
	if (!jaco_read_is_unset(node) && jaco_read_is_map(read, node))
		jaco_read_rows(read, node, rows, base, what);
}

void jaco_fill_pairs(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	(void)jaco_read_pairs(read, node, out);
}

void jaco_fill_argv(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	(void)jaco_read_argv(read, node, out);
}
