/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/faults.h"

#include <string.h>

#include "libjaco/base/str.h"

#define CODE_KEY   "fault"
#define PIECES_MAX 3 /* details that one long value may take */

const struct jaco_faults_row jaco_faults_rows[JACO_FAULTS_END] = {
	{.code = NULL},
#define FAULT(id, code, error, summary, detail, remedy)                                            \
	{code, JACO_##error, summary, detail, remedy},
#include "libjaco/model/faults.def"
};

enum jaco_faults_id jaco_faults_find(const char *code)
{
	for (size_t id = 1; code && id < JACO_FAULTS_END; id++)
		if (jaco_str_eq(jaco_faults_rows[id].code, code))
			return (enum jaco_faults_id)id;
	return JACO_FAULTS_NONE;
}

enum jaco_faults_id jaco_faults_of(const struct jaco_err *err)
{
	return jaco_faults_find(jaco_err_get_detail(err, CODE_KEY));
}

const char *jaco_faults_number(char out[static 24], uint64_t n)
{
	(void)jaco_str_format(out, 24, "%llu", (unsigned long long)n);
	return out;
}

const char *jaco_faults_value(const char *const *values, const char *key)
{
	while (values && *values && !jaco_str_eq(*values, key))
		values += 2;
	return values && *values ? values[1] : NULL;
}

const char *jaco_faults_fill(const char *template, size_t n, const char *const *values,
			     struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (const char *at = template; at < template + n && *at; at++) {
		size_t len =
			values && *at == '{' ? strspn(at + 1, "abcdefghijklmnopqrstuvwxyz") : 0;
		const char *value;

		if (!len || at[len + 1] != '}') {
			jaco_buf_add_char(&text, *at);
			continue;
		}
		value = jaco_faults_value(values, jaco_arena_strndup(arena, at + 1, len));
		jaco_buf_add_str(&text, value ? value : "?");
		at += len + 1;
	}
	return jaco_arena_strdup(arena, jaco_buf_str(&text));
}

const char *jaco_faults_join(const char *summary, const char *detail, struct jaco_arena *arena)
{
	char *text = detail && *detail ? jaco_arena_printf(arena, "%s: %s", summary, detail)
				       : jaco_arena_strdup(arena, summary);

	for (char *at = text; (at = strstr(at, "; "));)
		*at = ',';
	return text;
}

static const char *faults_fill_part(const char *template, const char *const *values,
				    struct jaco_arena *arena)
{
	return template ? jaco_faults_fill(template, strlen(template), values, arena) : "";
}

static void faults_format(char out[static JACO_ERR_TEXT_MAX], const struct jaco_faults_row *row,
			  const char *const *values, struct jaco_arena *arena)
{
	(void)jaco_str_format(out, JACO_ERR_TEXT_MAX, "%s%s%s",
			      jaco_faults_join(faults_fill_part(row->summary, values, arena),
					       faults_fill_part(row->detail, values, arena), arena),
			      row->remedy ? "; " : "",
			      faults_fill_part(row->remedy, values, arena));
	jaco_str_make_utf8(out);
}

/* The first detail is the code.  A long value continues in the next details, under the same key. */
static const char *const *faults_read_values(const struct jaco_err *err, struct jaco_arena *arena)
{
	char **values = jaco_arena_alloc_n(arena, 2 * err->n_details + 1, sizeof(*values));
	size_t n = 0;

	for (size_t i = 1; i < err->n_details; i++) {
		if (!n || !jaco_str_eq(values[n - 2], err->details[i].key)) {
			values[n] = jaco_arena_strdup(arena, err->details[i].key);
			n += 2;
		}
		values[n - 1] = jaco_arena_printf(arena, "%s%s", values[n - 1] ? values[n - 1] : "",
						  err->details[i].value);
	}
	for (size_t i = 1; i < n; i += 2)
		jaco_str_make_utf8(values[i]);
	return (const char *const *)values;
}

int jaco_faults_set(struct jaco_err *err, enum jaco_faults_id id, const char *const *values)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_faults_row *row = &jaco_faults_rows[id];

	(void)jaco_err_set(err, row->error, "%s", "");
	jaco_err_detail(err, CODE_KEY, "%s", row->code);
	for (; *values; values += 2) {
		const char *rest = values[1];

		for (int i = 0; rest && i < PIECES_MAX && err->n_details < JACO_ERR_DETAILS_MAX;
		     i++) {
			size_t at = err->n_details++, size = sizeof(err->details[at].value);

			(void)jaco_str_copy(err->details[at].key, sizeof(err->details[at].key),
					    *values);
			rest = jaco_str_copy(err->details[at].value, size, rest) ? NULL
										 : rest + size - 1;
		}
	}
	faults_format(err->text, row, faults_read_values(err, &arena), &arena);
	return jaco_err_pass(err);
}

const char *const *jaco_faults_values(const struct jaco_err *err, struct jaco_arena *arena)
{
	enum jaco_faults_id id = jaco_faults_of(err);
	const char *const *values = faults_read_values(err, arena);
	char text[JACO_ERR_TEXT_MAX];

	faults_format(text, &jaco_faults_rows[id], values, arena);
	return id && jaco_str_eq(text, err->text) ? values : NULL;
}
