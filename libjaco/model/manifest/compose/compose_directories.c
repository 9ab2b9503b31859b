/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_directories.c - reads the client's list of writable directories next to the compose
 * file. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/name.h"

#define DIRECTORIES_REMEDY "remove " JACO_DIRECTORIES_KEY ", which the jaco command writes"

static const struct jaco_key_row directory_rows[] = {
	{"path", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_directory, path)},
	{"seed", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_directory, seed)},
	{"source", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_directory, source)},
	{"x-edited", JACO_HONOURED, jaco_fill_bool, offsetof(struct jaco_directory, is_edited)},
	{NULL},
};

static bool directories_is_own_seed(struct jaco_read *read, const char *image)
{
	return jaco_imageref_sent(image) == JACO_SENT_DIRECTORY &&
	       jaco_str_starts(image,
			       jaco_arena_printf(read->arena, JACO_BUILT "%s/", read->deployment));
}

static bool directories_check(struct jaco_read *read, const struct jaco_directory *one)
{
	struct jaco_err err;

	if (jaco_name_check_volume(one->name, &err) < 0)
		return jaco_read_error(read, one->pos, DIRECTORIES_REMEDY, "%s", err.text);
	if (!one->source || !one->path || *one->path != '/' || !one->path[1] ||
	    strchr(one->path, ':') || strlen(one->path) > COMPOSE_DIRECTORY_PATH_MAX)
		return jaco_read_error(read, one->pos, DIRECTORIES_REMEDY,
				       "a directory needs a source and an absolute path");
	if (one->seed && !directories_is_own_seed(read, one->seed))
		return jaco_read_error(read, one->pos, DIRECTORIES_REMEDY,
				       "%.120s does not have files of this deployment", one->seed);
	return true;
}

void jaco_compose_fill_directories(struct jaco_read *read, const struct jaco_yaml_node *node,
				   void *out)
{
	struct compose_doc *doc = out;

	if (!jaco_read_is_map(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_DIRECTORIES_MAX, "directories"))
		return;
	doc->directories = jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*doc->directories));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);) {
		struct jaco_directory one = {.name = entry->key, .pos = entry->pos};

		if (jaco_read_is_map(read, entry->value)) {
			jaco_read_rows(read, entry->value, directory_rows, &one, "a directory");
			if (directories_check(read, &one))
				doc->directories[doc->n_directories++] = one;
		}
	}
}
