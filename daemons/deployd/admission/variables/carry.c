/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/variables/carry.h"

#include <string.h>

#include "libjaco/base/str.h"

/* The length of the ${NAME} at @text, if it stands for a value that was set; else 0. */
static size_t carry_measure_mask(struct jaco_values *base, const char *text)
{
	size_t n = jaco_str_starts(text, "${") ? strcspn(text + 2, "${}") : 0;

	return n > 0 && text[n + 2] == '}' &&
			       jaco_variables_find_set(base,
						       jaco_arena_strndup(base->arena, text + 2, n))
		       ? n + 3
		       : 0;
}

/* @text with all its dollars doubled, except those of masks; NULL if it has no mask. */
static const char *carry_read_edited(struct jaco_values *base, const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	bool has_mask = false;

	for (; *text; text++) {
		bool is_mask = carry_measure_mask(base, text) > 0;

		has_mask |= is_mask;
		if (*text == '$' && !is_mask)
			jaco_buf_add_char(&out, '$');
		jaco_buf_add_char(&out, *text);
	}
	return has_mask ? jaco_arena_strdup(base->arena, jaco_buf_str(&out)) : NULL;
}

/* Does @text begin and end as @mask does, before its first value and after its last? */
static bool carry_has_frame(struct jaco_values *base, const char *mask, const char *text)
{
	const char *first = NULL, *rest = "";

	for (const char *at = mask; *at; at++) {
		size_t n = carry_measure_mask(base, at);

		first = n && !first ? at : first;
		rest = n ? at + n : rest;
	}
	return first && strncmp(text, mask, (size_t)(first - mask)) == 0 &&
	       jaco_str_ends(text, rest);
}

struct wire_variable_use carry_use(struct jaco_values *base, const struct wire_variable_use *use,
				   const struct jaco_yaml_node *node)
{
	struct jaco_expansion before = jaco_variables_expand(base, use);
	struct wire_variable_use edited = {.keys = use->keys};

	if (jaco_variables_is_current(&before, node))
		return *use;
	if (jaco_str_eq(before.text, before.mask) || jaco_str_starts(use->keys, "\nsecrets\n"))
		return (struct wire_variable_use){.keys = NULL}; /* or secret.set has replaced it */
	edited.text = carry_read_edited(base, node->text);
	if (edited.text)
		return edited;
	return carry_has_frame(base, before.mask, node->text)
		       ? *use
		       : (struct wire_variable_use){.keys = NULL};
}
