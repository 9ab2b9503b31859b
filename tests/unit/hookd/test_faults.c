/* SPDX-License-Identifier: Apache-2.0
 *
 * Which conditions become events, and when. */
#include "daemons/hookd/history/faults.h"

#include "libjaco/base/buf.h"
#include "tests/lib/test.h"

static void on_event(void *ctx, const char *object, const char *what, const char *deployment)
{
	jaco_buf_printf(ctx, "%s [%s] %s\n", object, deployment, what);
}

static void expect(struct faults *faults, struct jaco_conditions_item *items, size_t n,
		   const char *events)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf got = JACO_BUF_INIT;
	const struct jaco_conditions list = {.arena = &arena, .v = items, .n = n};

	faults_update(faults, &list, on_event, &got);
	JT_STR(jaco_buf_str(&got), events);
}

JT_CASE(fault_is_recorded_at_its_start_with_each_new_code_and_at_its_end)
{
	struct jaco_conditions_item down = {.key = "deployment shop",
					    .code = "node_unreachable",
					    .deployment = "shop",
					    .effect = "shop/db is down",
					    .cause = "n2 is unreachable",
					    .is_result = true};
	struct faults faults = {.n = 0};

	expect(&faults, &down, 1,
	       "deployment shop fault [shop] shop/db is down: n2 is unreachable\n");
	down.cause = "n2 is unreachable for 2m";
	expect(&faults, &down, 1, "");
	down.code = "data_missing";
	down.cause = "its data is missing";
	expect(&faults, &down, 1,
	       "deployment shop fault [shop] shop/db is down: its data is missing\n");
	expect(&faults, NULL, 0, "deployment shop fault [shop] ended: shop/db is down\n");
	expect(&faults, NULL, 0, "");
	faults_fini(&faults);
}

JT_CASE(notes_and_passing_conditions_are_no_faults_and_domains_are_not_under_a_node)
{
	struct jaco_conditions_item items[] = {
		{.key = "a", .host = "n1", .effect = "cordoned", .cause = "", .is_note = true},
		{.key = "b", .host = "n1", .effect = "starting", .cause = "", .is_passing = true},
		{.key = "c", .host = "n1", .effect = "disk full", .cause = ""},
		{.key = "c", .code = "other", .host = "n1", .effect = "same key", .cause = ""},
		{.key = "d", .host = "n1", .domain = "a.test", .effect = "no HTTPS", .cause = ""}};
	struct faults faults = {.n = 0};

	expect(&faults, items, 5, "node n1 fault [] disk full\ncluster fault [] no HTTPS\n");
	expect(&faults, items, 5, "");
	faults_fini(&faults);
}

JT_MAIN(JT_RUN(fault_is_recorded_at_its_start_with_each_new_code_and_at_its_end),
	JT_RUN(notes_and_passing_conditions_are_no_faults_and_domains_are_not_under_a_node))
