/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/upstream/share.h"

#include "tests/lib/test.h"

#define PLACES 1000

/* Somebody who takes all he gets. */
struct greedy {
	struct share *share;
	uint32_t source;
	size_t n;
};

/* All of them in turn, until nobody gets any more.  Returns the places left. */
static size_t fill(struct greedy *all, size_t n)
{
	size_t n_free = PLACES;
	bool is_full = false;

	while (!is_full) {
		is_full = true;
		for (size_t i = 0; i < n; i++) {
			if (!share_admits(all[i].share, all[i].source, n_free))
				continue;
			share_take(all[i].share, all[i].source);
			all[i].n++;
			n_free--;
			is_full = false;
		}
	}
	return n_free;
}

JT_CASE(one_container_gets_a_third_and_leaves_the_rest_to_the_others)
{
	struct share own = {.n = 0}, other = {.n = 0};
	struct greedy one = {.share = &own, .source = 2};
	size_t n_free = fill(&one, 1);

	JT_EQ(one.n, (PLACES + 2) / 3);
	JT_TRUE(share_admits(&own, 3, n_free));
	JT_TRUE(share_admits(&other, 2, n_free));
	JT_FALSE(share_admits(&own, 2, n_free));
}

JT_CASE(a_network_of_many_gets_half_and_each_of_them_as_much)
{
	struct share own = {.n = 0}, other = {.n = 0};
	struct greedy all[50];
	size_t n_free;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(all); i++)
		all[i] = (struct greedy){.share = &own, .source = (uint32_t)(0x0af40002 + i)};
	n_free = fill(all, JACO_ARRAY_SIZE(all));
	JT_TRUE(n_free >= PLACES / 2);
	JT_TRUE(share_admits(&own, 0x0af400f0, n_free));
	JT_TRUE(share_admits(&other, 0x0af40102, n_free));
	for (size_t i = 1; i < JACO_ARRAY_SIZE(all); i++)
		JT_TRUE(all[0].n - all[i].n <= 1);
}

JT_CASE(the_last_place_is_for_who_has_none)
{
	static struct share networks[PLACES];
	struct share late = {.n = 0};
	struct greedy all[PLACES - 1];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(all); i++)
		all[i] = (struct greedy){.share = &networks[i], .source = 2};
	JT_EQ(fill(all, JACO_ARRAY_SIZE(all)), 1);
	JT_TRUE(share_admits(&late, 2, 1));
	JT_FALSE(share_admits(&late, 2, 0));
}

JT_CASE(what_is_given_back_is_there_again)
{
	struct share own = {.n = 0};
	struct greedy one = {.share = &own, .source = 7};
	size_t n_free = fill(&one, 1);

	for (; one.n > 0; one.n--, n_free++)
		share_give(&own, 7);
	JT_EQ(n_free, PLACES);
	JT_EQ(share_held(&own, 7), 0);
	JT_TRUE(share_admits(&own, 7, 1));
}

JT_MAIN(JT_RUN(one_container_gets_a_third_and_leaves_the_rest_to_the_others),
	JT_RUN(a_network_of_many_gets_half_and_each_of_them_as_much),
	JT_RUN(the_last_place_is_for_who_has_none), JT_RUN(what_is_given_back_is_there_again))
