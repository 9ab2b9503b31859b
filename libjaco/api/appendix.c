/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/appendix.h"

#include <string.h>

#define OVERRIDES_MARK                                                                             \
	VOLUME_APPENDED_MARK "where data is that was taken over.\n" VOLUME_LIST_KEY ":\n"

struct wire_bin appendix_strip(struct wire_bin compose)
{
	const char *mark = compose.n ? memmem(compose.data, compose.n, VOLUME_APPENDED_MARK,
					      strlen(VOLUME_APPENDED_MARK))
				     : NULL;

	return mark ? (struct wire_bin){compose.data, (size_t)(mark - (const char *)compose.data)}
		    : compose;
}

struct wire_bin appendix_strip_volumes(struct wire_bin compose, struct jaco_arena *arena)
{
	const char *text = compose.data;
	const char *list =
		compose.n ? memmem(text, compose.n, OVERRIDES_MARK, strlen(OVERRIDES_MARK)) : NULL;
	size_t before, after;
	char *rest;

	if (!list)
		return compose;
	before = (size_t)(list - text);
	after = before + 1 + appendix_strip((struct wire_bin){list + 1, compose.n - before - 1}).n;
	rest = jaco_arena_alloc(arena, before + compose.n - after + 1);
	memcpy(rest, text, before);
	memcpy(rest + before, text + after, compose.n - after);
	return (struct wire_bin){rest, before + compose.n - after};
}

static void appendix_add_quoted(struct jaco_buf *text, const char *value)
{
	jaco_buf_add_char(text, '"');
	for (const unsigned char *at = (const unsigned char *)value; *at; at++)
		if (*at < ' ' || *at == '"' || *at == '\\' || *at == 0x7f)
			jaco_buf_printf(text, "\\x%02x", *at);
		else
			jaco_buf_add_char(text, (char)*at);
	jaco_buf_add_char(text, '"');
}

struct wire_bin appendix_add(struct wire_bin compose, const char *mark,
			     const struct wire_dict *list, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	if (list->n == 0)
		return compose;
	jaco_buf_add(&text, compose.data, compose.n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, mark);
	for (size_t i = 0; i < list->n; i++) {
		jaco_buf_printf(&text, "  \"%s\": ", list->v[i].key);
		appendix_add_quoted(&text, list->v[i].value);
		jaco_buf_add_char(&text, '\n');
	}
	return (struct wire_bin){jaco_arena_memdup(arena, text.data, text.n + 1), text.n};
}

struct wire_dict appendix_list_volumes(const struct jaco_manifest *manifest,
				       struct jaco_arena *arena)
{
	struct wire_dict list = {.n = 0};

	for (size_t i = 0; i < manifest->n_volumes; i++)
		if (manifest->volumes[i].is_kept)
			wire_dict_add(&list, jaco_manifest_volume_key(&manifest->volumes[i], arena),
				      manifest->volumes[i].engine_name, arena);
	return list;
}
