/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/listing.h"

#include <string.h>

#include "tests/lib/test.h"

static struct listing read_listing(const char *text)
{
	struct listing listing = {.n = 0};

	for (; *text; text += strcspn(text, "\n") + 1)
		listing_add(&listing, text, strcspn(text, "\n"));
	return listing;
}

/* @expected is NULL if they are the same. */
static void check_change(const char *before, const char *after, const char *expected)
{
	struct listing a = read_listing(before), b = read_listing(after);
	struct listing_change change;

	JT_EQ(listing_hash(&a) == listing_hash(&b), !expected);
	listing_compare(&a, &b, &change);
	JT_STR(change.text, expected ? expected : "the schema");
	listing_fini(&a);
	listing_fini(&b);
}

JT_CASE(order_of_lines_is_no_change)
{
	check_change("a 1 table a\na 2 table b\n", "a 2 table b\na 1 table a\n", NULL);
}

JT_CASE(changed_new_and_dropped_objects_are_named_once)
{
	check_change("a 1 table a\na 2 table b\n", "a 3 table a\na 2 table b\n",
		     "the schema (table a)");
	check_change("", "a\t1\ttable a\na\t2\ttable a\n", "the schema (table a)");
	check_change("a 1 table d\na 1 table c\n", "a 1 table b\na 1 table a\n",
		     "the schema (table a, table b and 2 more)");
}

JT_CASE(only_additions_that_old_code_can_ignore_are_compatible)
{
	static const struct {
		const char *after;
		bool is_compatible;
	} rows[] = {
		{"s 1 table a\nm 1 table log\na 2 table a\n", true},
		{"s 1 table a\nm 2 table log\ns 1 table b\n", true},
		{"s 1 table a\nm 2 table log\n", false},
		{"s 1 table a\nm 1 table log\ns 1 table log2\nm 1 table log2\n", false},
		{"s 1 table a\nm 1 table log\ns 2 table a\na 1 table b\n", false},
		{"a 1 table a\nm 1 table log\n", false},
		{"m 1 table log\na 1 table b\n", false},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		struct listing a = read_listing("s 1 table a\nm 1 table log\n");
		struct listing b = read_listing(rows[i].after);
		struct listing_change change;

		listing_compare(&a, &b, &change);
		JT_EQ(change.is_compatible, rows[i].is_compatible);
		listing_fini(&a);
		listing_fini(&b);
	}
}

JT_CASE(name_cannot_become_a_command_of_a_remedy)
{
	check_change("", "a 1 table `jaco delete shop`\033\n",
		     "the schema (table ?jaco delete shop?\?)");
}

JT_CASE(lines_beyond_the_limit_still_change_the_hash)
{
	struct listing listing = {.n = 0};
	uint64_t before;

	for (size_t i = 0; i < LISTING_LINES_MAX; i++)
		listing_add(&listing, "a 1 table a", strlen("a 1 table a"));
	before = listing_hash(&listing);
	listing_add(&listing, "a 1 table b", strlen("a 1 table b"));
	JT_NE(listing_hash(&listing), before);
	JT_EQ(listing.n, LISTING_LINES_MAX);
	listing_fini(&listing);
}

JT_MAIN(JT_RUN(order_of_lines_is_no_change), JT_RUN(changed_new_and_dropped_objects_are_named_once),
	JT_RUN(only_additions_that_old_code_can_ignore_are_compatible),
	JT_RUN(name_cannot_become_a_command_of_a_remedy),
	JT_RUN(lines_beyond_the_limit_still_change_the_hash))
