/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_parts.c - helpers shared by the readers of compose keys: lists, size limits and paths. */
#include <string.h>

#include "libjaco/model/manifest/compose/compose.h"

bool jaco_compose_check_count(struct jaco_read *read, const struct jaco_yaml_node *node, size_t max,
			      const char *what)
{
	if (node->n <= max)
		return true;
	return jaco_read_error_code(read, JACO_LIMIT_EXCEEDED, node->pos, "use fewer",
				    "%zu %s, at most %zu are allowed", node->n, what, max);
}

void jaco_compose_read_forms(struct jaco_read *read, const struct jaco_yaml_node *list,
			     struct jaco_service *service, jaco_compose_form_fn read_short,
			     jaco_compose_form_fn read_long)
{
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, list, &entry);) {
		const struct jaco_yaml_node *item = entry->value;

		if (item->kind == JACO_YAML_MAP)
			read_long(read, service, item);
		else if (jaco_read_is_unset(item))
			jaco_read_skip_empty(read, item);
		else if (jaco_read_is_scalar(read, item))
			read_short(read, service, item);
	}
}

const char *jaco_compose_clean_path(struct jaco_arena *arena, const char *path)
{
	size_t n = strlen(path);
	char *out = jaco_arena_alloc(arena, n + 2);
	size_t used = 0;

	while (*path) {
		size_t part;

		while (*path == '/')
			path++;
		part = strcspn(path, "/");
		if (part == 2 && memcmp(path, "..", 2) == 0) {
			while (used > 0 && out[--used] != '/')
				;
		} else if (part > 0 && !(part == 1 && *path == '.')) {
			out[used++] = '/';
			memcpy(out + used, path, part);
			used += part;
		}
		path += part;
	}
	if (used == 0)
		out[used++] = '/';
	out[used] = '\0';
	return out;
}
