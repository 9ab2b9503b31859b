/* SPDX-License-Identifier: Apache-2.0
 *
 * Settings that the dashboard adds to the files of a deployment. */
#include "cli/dashboard/amend.h"

#include "tests/lib/test.h"

/* @expected: NULL if it must be refused. */
static void amends(const char *text, const char *addition, const char *expected)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_EQ(amend_document(text, addition, &out, &err), expected ? 0 : -JACO_VALIDATION_FAILED);
	JT_STR(jaco_buf_str(&out), expected ? expected : "");
}

JT_CASE(other_sections_keep_their_comments_and_style)
{
	amends("a: [1] # one\nb:\n- x\n\n# three\nc: {d: 1}\n", "b: [z]",
	       "a: [1] # one\nb:\n  - x\n  - z\n\n# three\nc: {d: 1}\n");
	amends("a: 1 # one", "b: 2", "a: 1 # one\nb: 2\n");
}

JT_CASE(an_item_of_the_same_name_is_not_added_twice)
{
	amends("s: [{name: db, replicas: 1}]", "s: [{name: db, standby: true}]",
	       "s:\n  -\n    name: db\n    replicas: 1\n    standby: true\n");
	amends("v: [{name: a, stop: true}]", "v: [a, b]",
	       "v:\n  -\n    name: a\n    stop: true\n  - b\n");
}

JT_CASE(short_forms_are_extended_and_values_are_replaced)
{
	amends("v: a\n", "v: [b]", "v:\n  - a\n  - b\n");
	amends("backup: off\n", "backup: {v: [b]}", "backup:\n  v:\n    - b\n");
	amends("e: {A: 1, B: 2}\n", "e: {A: \"x: #\"}", "e:\n  A: \"x: #\"\n  B: 2\n");
}

JT_CASE(a_file_in_flow_style_or_with_anchors_keeps_its_meaning)
{
	amends("{a: 1, b: 2}", "a: 3", "a: 3\nb: 2\n");
	amends("a: &x [1]\nb: *x\n", "a: [2]", "a:\n  - 1\n  - 2\nb:\n  - 1\n");
}

JT_CASE(a_list_is_never_replaced)
{
	amends("s: {e: [A=1]}", "s: {e: {B: 2}}", NULL);
}

JT_CASE(anything_but_two_mappings_is_refused)
{
	amends("a: [", "a: 1", NULL);
	amends("a: 1", "", NULL);
	amends("a: 1", "{}", NULL);
}

JT_MAIN(JT_RUN(other_sections_keep_their_comments_and_style),
	JT_RUN(an_item_of_the_same_name_is_not_added_twice),
	JT_RUN(short_forms_are_extended_and_values_are_replaced),
	JT_RUN(a_file_in_flow_style_or_with_anchors_keeps_its_meaning),
	JT_RUN(a_list_is_never_replaced),
	JT_RUN(anything_but_two_mappings_is_refused))
