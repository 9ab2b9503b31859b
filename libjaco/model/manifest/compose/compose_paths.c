/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_paths.c - reads the client's list of sources that are mounted by their path on a node. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"

#define PATHS_REMEDY "remove " JACO_PATHS_KEY ", which the jaco command writes"

struct path_form {
	const char *path, *type, *node;
	struct jaco_opt_i64 uid, gid, mode;
};

static const struct jaco_key_row path_rows[] = {
	{"gid", JACO_HONOURED, jaco_fill_i64, offsetof(struct path_form, gid)},
	{"mode", JACO_HONOURED, jaco_compose_fill_mode, offsetof(struct path_form, mode)},
	{"node", JACO_HONOURED, jaco_fill_text, offsetof(struct path_form, node)},
	{"path", JACO_HONOURED, jaco_fill_text, offsetof(struct path_form, path)},
	{"type", JACO_HONOURED, jaco_fill_text, offsetof(struct path_form, type)},
	{"uid", JACO_HONOURED, jaco_fill_i64, offsetof(struct path_form, uid)},
	{NULL},
};

static const char *const path_types[] = {[JACO_PATH_DIRECTORY] = "directory",
					 [JACO_PATH_FILE] = "file",
					 [JACO_PATH_REQUIRED] = "required",
					 [JACO_PATH_IMPORTED] = "imported"};

const char *jaco_compose_path_type(enum jaco_path_type type)
{
	return path_types[type];
}

static bool paths_convert(struct jaco_read *read, const struct jaco_yaml_entry *entry,
			  const struct path_form *form, struct jaco_node_path *out)
{
	size_t type = 0;

	while (type < JACO_ARRAY_SIZE(path_types) && !jaco_str_eq(form->type, path_types[type]))
		type++;
	if (type == JACO_ARRAY_SIZE(path_types) || (type == JACO_PATH_IMPORTED && !form->node))
		return jaco_read_error(read, entry->pos, PATHS_REMEDY,
				       "a path needs a known type, and an imported one its node");
	if (!form->path || *form->path != '/' || !form->path[1] || strchr(form->path, ':') ||
	    strlen(form->path) > COMPOSE_DIRECTORY_PATH_MAX || strlen(entry->key) > JACO_PATH_MAX)
		return jaco_read_error(read, entry->pos, PATHS_REMEDY,
				       "the path must be absolute and short, without a colon");
	if ((uint64_t)form->uid.value >= UINT32_MAX || (uint64_t)form->gid.value >= UINT32_MAX ||
	    (uint64_t)form->mode.value > 0777)
		return jaco_read_error(read, entry->pos, PATHS_REMEDY,
				       "the owner or the mode is out of range");
	*out = (struct jaco_node_path){.source = entry->key,
				       .path = form->path,
				       .type = (enum jaco_path_type)type,
				       .uid = (uint32_t)form->uid.value,
				       .gid = (uint32_t)form->gid.value,
				       .mode = (uint32_t)form->mode.value,
				       .node = form->node};
	return true;
}

void jaco_compose_fill_paths(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_doc *doc = out;

	if (!jaco_read_is_map(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_PATHS_MAX, "paths"))
		return;
	doc->paths = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*doc->paths));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		struct path_form form = {.path = NULL};

		if (jaco_read_is_map(read, entry->value)) {
			jaco_read_rows(read, entry->value, path_rows, &form, "a path");
			doc->n_paths +=
				paths_convert(read, entry, &form, &doc->paths[doc->n_paths]);
		}
	}
}
