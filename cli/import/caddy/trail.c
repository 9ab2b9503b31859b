/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/trail.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

#define SENTENCE_BYTES 400
#define NOTES_MAX      16

void trail_block(struct trail *trail, const char *fmt, ...)
{
	char text[SENTENCE_BYTES];
	va_list args;

	if (trail->obstacle)
		return;
	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	trail->obstacle = jaco_arena_strdup(trail->arena, text);
}

void trail_note(struct trail *trail, const char *fmt, ...)
{
	char text[SENTENCE_BYTES];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (trail->notes.n < NOTES_MAX && !jaco_strings_has(&trail->notes, text))
		jaco_strings_add(trail->arena, &trail->notes,
				 jaco_arena_strdup(trail->arena, text));
}

static bool trail_has_word(const char *words, const char *word)
{
	while (*words) {
		size_t n = strcspn(words, " ");

		if (strlen(word) == n && strncmp(words, word, n) == 0)
			return true;
		words += n + (words[n] == ' ');
	}
	return false;
}

const char *trail_find_unknown(const json_t *object, const char *known)
{
	const json_t *value;
	const char *key;

	json_object_foreach((json_t *)object, key, value)
	{
		if (!trail_has_word(known, key) && !jaco_str_eq(key, "@id"))
			return key;
	}
	return NULL;
}

const char *trail_text(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}
