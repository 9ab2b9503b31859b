/* SPDX-License-Identifier: Apache-2.0
 *
 * primaries_spread() against all choices, for every cluster of three nodes and five services. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/cluster/primaries.h"

#define N 5

static size_t most(const struct primaries_pair *pairs, unsigned switched)
{
	size_t counts[3] = {0}, max = 0;

	for (size_t i = 0; i < N; i++)
		if (++counts[switched >> i & 1 ? pairs[i].standby : pairs[i].primary] > max)
			max++;
	return max;
}

static void check(unsigned layout, size_t max, unsigned fixed)
{
	struct primaries_pair pairs[N];
	unsigned chosen = 0;
	bool fits;

	for (size_t i = 0; i < N; i++, layout /= 6)
		pairs[i] = (struct primaries_pair){.primary = layout % 3,
						   .standby = (layout + 1 + layout / 3 % 2) % 3,
						   .may_switch = !(fixed >> i & 1)};
	fits = primaries_spread(pairs, N, max);
	for (size_t i = 0; i < N; i++)
		chosen |= (unsigned)pairs[i].switches << i;
	assert_false(chosen & fixed);
	assert_int_equal(fits, most(pairs, chosen) <= max);
	for (unsigned other = 0; other < 1u << N; other++) {
		if (other & fixed)
			continue;
		if (!fits)
			assert_true(most(pairs, other) >= most(pairs, chosen));
		else if (most(pairs, other) <= max)
			assert_true(__builtin_popcount(other) >= __builtin_popcount(chosen));
	}
}

static void test_no_choice_is_more_even_or_has_fewer_switches(void **state)
{
	for (unsigned layout = 0; layout < 6 * 6 * 6 * 6 * 6; layout++)
		for (size_t max = 0; max < 4; max++) {
			check(layout, max, 0);
			check(layout, max, 3);
		}
}

static void test_a_primary_returns_to_the_node_that_has_rebooted(void **state)
{
	struct primaries_pair pairs[] = {{0, 1, true}, {0, 1, true}, {0, 2, true}, {1, 2, true}};

	assert_true(primaries_spread(pairs, 4, 2));
	assert_true(pairs[2].switches && !pairs[0].switches && !pairs[1].switches);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_primary_returns_to_the_node_that_has_rebooted),
		cmocka_unit_test(test_no_choice_is_more_even_or_has_fewer_switches)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
