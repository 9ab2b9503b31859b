/* SPDX-License-Identifier: Apache-2.0
 *
 * The commands of a remedy, run as printed, change only the deployment that they are for. */
#include "libjaco/status/remedy.h"
#include "tests/lib/test.h"

static void check(struct wire_deployment deployment, const char *remedy, const char *expected)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *got = jaco_remedy_for(&deployment, remedy, &arena);

	JT_STR(got, expected);
	JT_STR(jaco_remedy_for(&deployment, got, &arena), expected);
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

JT_MAIN(JT_RUN(apply_for_an_original_has_no_options),
	JT_RUN(every_apply_for_a_preview_names_the_preview),
	JT_RUN(apply_for_a_renamed_copy_names_the_copy))
