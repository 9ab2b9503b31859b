/* SPDX-License-Identifier: Apache-2.0
 *
 * The commands of a remedy, run as printed, change only the deployment that they are for. */
#include "libjaco/status/remedy.h"

#include <string.h>

#include "tests/lib/test.h"

static void check(struct wire_deployment deployment, const char *remedy, const char *expected)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *got = jaco_remedy_for(&deployment, remedy, &arena);

	JT_STR(got, expected);
}

JT_CASE(apply_for_an_original_has_no_options)
{
	check((struct wire_deployment){.name = "shop"}, "run `jaco apply`",
	      "run `jaco apply` in the directory of shop");
	check((struct wire_deployment){.name = "shop"}, "run `jaco apply` again; or wait",
	      "run `jaco apply` again in the directory of shop; or wait");
}

JT_CASE(every_apply_for_a_preview_names_the_preview)
{
	check((struct wire_deployment){.name = "shop-pr-7", .preview_of = "shop"},
	      "run `jaco apply`, or `jaco apply --build`",
	      "run `jaco apply --preview pr-7` in the directory of shop-pr-7, "
	      "or `jaco apply --preview pr-7 --build`");
}

JT_CASE(apply_for_a_renamed_copy_names_the_copy)
{
	check((struct wire_deployment){.name = "staging", .renamed = true}, "run `jaco apply`",
	      "run `jaco apply --name staging` in the directory of staging");
	check((struct wire_deployment){.name = "stage-a", .preview_of = "stage", .renamed = true},
	      "run `jaco apply`",
	      "run `jaco apply --name stage --preview a` in the directory of stage-a");
}

static struct jaco_remedy make(const char *template, const char *node, struct jaco_arena *arena)
{
	struct jaco_remedy remedy = {.text = NULL};

	jaco_remedy_add(&remedy, &(struct jaco_remedy_scope){.arena = arena}, template,
			JACO_VALUES("node", node, "script", node));
	return remedy;
}

JT_CASE(a_value_is_one_word_and_no_command)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_remedy remedy = make("on {node}: `ss 'a = {node}' {node}`", "`x y`", &arena);

	JT_EQ(remedy.n_commands, 1);
	JT_EQ(remedy.commands[0].words.n, 3);
	JT_STR(remedy.commands[0].words.v[1], "a = `x y`");
	remedy = make("run `{script}`", "a && b", &arena);
	JT_STR(remedy.text, "run `a && b`");
	JT_STR(remedy.commands[0].words.v[0], "sh");
	JT_STR(remedy.commands[0].words.v[2], "a && b");
}

JT_MAIN(JT_RUN(a_value_is_one_word_and_no_command), JT_RUN(apply_for_an_original_has_no_options),
	JT_RUN(every_apply_for_a_preview_names_the_preview),
	JT_RUN(apply_for_a_renamed_copy_names_the_copy))
