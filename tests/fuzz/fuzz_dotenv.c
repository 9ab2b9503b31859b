/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_dotenv.c - any bytes as an env file, with quotes and raw; as variables of a deployment that
 * refer to each other; and as a value that must survive its export, also into that file. */
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/variables/dotenv.h"
#include "libjaco/rules/variables.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expand(struct jaco_pairs pairs, const char *text, struct jaco_arena *arena)
{
	struct wire_variables table = {.has = 0};
	jaco_auto(jaco_values) struct jaco_values values;

	for (size_t i = 0; i < pairs.n; i++)
		*JACO_ARENA_APPEND(arena, table.list.v, table.list.n) = (struct wire_variable){
			.name = pairs.items[i].key,
			.text = pairs.items[i].value,
			.origin = i % 3 == 2 ? JACO_ORIGIN_SET : JACO_ORIGIN_FILE};
	values = jaco_variables_open(&table, arena);
	(void)jaco_variables_expand(&values,
				    &(struct wire_variable_use){.keys = "\nk", .text = text});
}

static void export(const char *value, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_INIT;
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(arena);

	if (jaco_variables_check("KEY", value, &JACO_ERR_INIT) < 0)
		return;
	jaco_dotenv_add_line(&line, "KEY", value);
	JACO_ASSERT(jaco_dotenv_parse("f", jaco_buf_str(&line), line.n, &vars, &JACO_ERR_INIT) ==
		    0);
	JACO_ASSERT(jaco_str_eq(jaco_vars_get(&vars, "KEY"), value));
}

static void merge(const uint8_t *data, size_t size, struct jaco_arena *arena)
{
	static const struct jaco_dotenv_line lines[] = {
		{"URL", "a b@db", "${A}@db"}, {"A", "a b"}, {"B", "it's\n"}, {"C", NULL}};
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(arena);
	struct jaco_strings changed = {.n = 0};

	if (jaco_dotenv_merge(&(struct jaco_document){"f", (const char *)data, size}, lines,
			      JACO_ARRAY_SIZE(lines), NULL, arena, &out, &changed,
			      &JACO_ERR_INIT) < 0)
		return;
	JACO_ASSERT(jaco_dotenv_parse("f", jaco_buf_str(&out), out.n, &vars, &JACO_ERR_INIT) == 0);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(lines); i++)
		JACO_ASSERT(jaco_str_eq(jaco_vars_get(&vars, lines[i].name), lines[i].value));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_vars) struct jaco_vars outer = JACO_VARS_INIT(&arena);
	jaco_auto(jaco_vars) struct jaco_vars vars = JACO_VARS_INIT(&arena);
	jaco_auto(jaco_vars) struct jaco_vars raw = JACO_VARS_INIT(&arena);
	const char *text = jaco_arena_strndup(&arena, (const char *)data, size);
	struct jaco_err err = JACO_ERR_INIT;

	jaco_vars_set(&outer, "OUT", "outer");
	vars.outer = &outer;
	(void)jaco_dotenv_parse("f", (const char *)data, size, &vars, &err);
	(void)jaco_dotenv_parse_raw("f", (const char *)data, size, &raw, &err);
	(void)jaco_vars_list(&vars, &arena);
	expand(jaco_vars_list(&raw, &arena), text, &arena);
	export(text, &arena);
	merge(data, size, &arena);
	return 0;
}
