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
	char text[JACO_CHANGE_TEXT_MAX + 1];

	JT_EQ(listing_hash(&a) == listing_hash(&b), !expected);
	listing_compare(&a, &b, text);
	JT_STR(text, expected ? expected : "the schema");
	listing_fini(&a);
	listing_fini(&b);
}

JT_CASE(order_of_lines_is_no_change)
{
	check_change("1 table a\n2 table b\n", "2 table b\n1 table a\n", NULL);
}

JT_CASE(changed_new_and_dropped_objects_are_named_once)
{
	check_change("1 table a\n2 table b\n", "3 table a\n2 table b\n", "the schema (table a)");
	check_change("", "1\ttable a\n2\ttable a\n", "the schema (table a)");
	check_change("1 table d\n1 table c\n", "1 table b\n1 table a\n",
		     "the schema (table a, table b and 2 more)");
}

JT_CASE(name_cannot_become_a_command_of_a_remedy)
{
	check_change("", "1 table `jaco delete shop`\033\n",
		     "the schema (table ?jaco delete shop?\?)");
}

JT_CASE(lines_beyond_the_limit_still_change_the_hash)
{
	struct listing listing = {.n = 0};
	uint64_t before;

	for (size_t i = 0; i < LISTING_LINES_MAX; i++)
		listing_add(&listing, "1 table a", strlen("1 table a"));
	before = listing_hash(&listing);
	listing_add(&listing, "1 table b", strlen("1 table b"));
	JT_NE(listing_hash(&listing), before);
	JT_EQ(listing.n, LISTING_LINES_MAX);
	listing_fini(&listing);
}

JT_MAIN(JT_RUN(order_of_lines_is_no_change), JT_RUN(changed_new_and_dropped_objects_are_named_once),
	JT_RUN(name_cannot_become_a_command_of_a_remedy),
	JT_RUN(lines_beyond_the_limit_still_change_the_hash))
