/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/index.h"

#include <string.h>

#include <jansson.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"

static const char *index_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

/* If only one side names a variant, the engine may choose the entry. */
static bool index_entry_fits(const json_t *entry, const char *platform, struct jaco_arena *arena)
{
	const json_t *of = json_object_get(entry, "platform");
	const char *variant = index_text(of, "variant");
	const char *name = jaco_arena_printf(arena, "%.64s/%.64s", index_text(of, "os"),
					     index_text(of, "architecture"));

	if (!jaco_str_starts(platform, name))
		return false;
	platform += strlen(name);
	return !*platform ||
	       (*platform == '/' && (!*variant || jaco_str_eq(platform + 1, variant)));
}

/* The digests of the images for @platform, concatenated; "": none. */
static const char *index_select(const json_t *root, const char *digest, const char *platform,
				struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf digests = JACO_BUF_INIT;
	const json_t *entries = json_object_get(root, "manifests");

	if (!entries)
		return digest;
	for (size_t i = 0; i < json_array_size(entries); i++)
		if (index_entry_fits(json_array_get(entries, i), platform, arena))
			jaco_buf_add_str(&digests,
					 index_text(json_array_get(entries, i), "digest"));
	return jaco_arena_strdup(arena, jaco_buf_str(&digests));
}

bool index_is_update(const struct index_document *now, const struct index_document *next,
		     const char *platforms)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	json_auto_t *now_root = json_loadb(now->json, now->bytes, 0, NULL);
	json_auto_t *next_root = json_loadb(next->json, next->bytes, 0, NULL);
	bool is_readable = json_is_object(now_root) && json_is_object(next_root);
	bool is_listed = false, has_changed = false, is_incomplete = false;
	char *save = NULL;

	for (char *platform = strtok_r(jaco_arena_strdup(&arena, platforms), " ", &save);
	     platform && is_readable; platform = strtok_r(NULL, " ", &save)) {
		const char *before = index_select(now_root, now->digest, platform, &arena);
		const char *after = index_select(next_root, next->digest, platform, &arena);

		is_listed |= *before != '\0';
		has_changed |= !jaco_str_eq(before, after);
		is_incomplete |= *before && !*after;
	}
	return !is_listed || (has_changed && !is_incomplete);
}
