/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/wire/faults.h"

#include <string.h>

#include "libjaco/base/str.h"

const char *jaco_faults_export(const struct jaco_err *err, struct wire_fault **out_fault,
			       struct jaco_arena *arena)
{
	const char *const *values = err && err->code ? jaco_faults_values(err, arena) : NULL;
	struct wire_fault *fault = values ? jaco_arena_alloc(arena, sizeof(*fault)) : NULL;

	*out_fault = fault;
	if (fault) {
		fault->code = jaco_faults_rows[jaco_faults_of(err)].code;
		fault->values.v =
			jaco_arena_alloc_n(arena, JACO_ERR_DETAILS_MAX, sizeof(*fault->values.v));
	}
	for (; fault && *values; values += 2)
		if (jaco_str_eq(*values, "output"))
			fault->output = values[1];
		else
			fault->values.v[fault->values.n++] =
				(struct wire_pair){values[0], values[1]};
	return err && err->code ? jaco_arena_strdup(arena, err->text) : NULL;
}

void jaco_faults_import(struct jaco_err *out, const char *text, const struct wire_fault *fault)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	enum jaco_faults_id id = jaco_faults_find(fault ? fault->code : NULL);

	jaco_err_clear(out);
	if (fault && id)
		(void)jaco_faults_set(out, id, jaco_faults_list(fault, &arena));
	else if (text)
		(void)jaco_err_set(out, JACO_UNAVAILABLE, "%s", text);
	jaco_str_make_utf8(out->text); /* truncation may have split a character */
}

void jaco_faults_mark_uncertain(struct jaco_err *err)
{
	size_t n = strlen(err->text);

	(void)jaco_str_copy(err->text + n, sizeof(err->text) - n,
			    "; the change may or may not have been made");
	jaco_err_detail(err, "uncertain", "true");
}

const char *const *jaco_faults_list(const struct wire_fault *fault, struct jaco_arena *arena)
{
	const char **values = jaco_arena_alloc_n(arena, 2 * fault->values.n + 3, sizeof(*values));
	size_t n = 0;

	for (size_t i = 0; i < fault->values.n; i++) {
		values[n++] = fault->values.v[i].key;
		values[n++] = fault->values.v[i].value;
	}
	values[n++] = "output";
	values[n] = fault->output;
	return values;
}
