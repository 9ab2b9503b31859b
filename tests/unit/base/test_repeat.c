/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/repeat.h"

#include "tests/lib/test.h"

static const struct jaco_repeat_rule rule = {.times = 3, .gap_ms = 100};

JT_CASE(a_series_is_active_until_twice_its_longest_gap_has_passed)
{
	struct jaco_repeat repeat = {.count = 0};

	jaco_repeat_add(&repeat, rule, 1000);
	jaco_repeat_add(&repeat, rule, 1070);
	JT_EQ(jaco_repeat_count(&repeat, rule, 1070), 0);
	jaco_repeat_add(&repeat, rule, 1080);
	JT_EQ(jaco_repeat_count(&repeat, rule, 1080), 3);
	JT_EQ(jaco_repeat_count(&repeat, rule, 1220), 3);
	JT_EQ(jaco_repeat_count(&repeat, rule, 1221), 0);
}

JT_CASE(a_long_gap_or_a_clock_that_went_back_starts_a_new_series)
{
	struct jaco_repeat repeat = {.count = 0};

	jaco_repeat_add(&repeat, rule, 1000);
	jaco_repeat_add(&repeat, rule, 1100);
	jaco_repeat_add(&repeat, rule, 1201);
	JT_EQ(jaco_repeat_count(&repeat, rule, 1201), 0);
	jaco_repeat_add(&repeat, rule, 1210);
	jaco_repeat_add(&repeat, rule, 500);
	JT_EQ(jaco_repeat_count(&repeat, rule, 500), 0);
}

JT_MAIN(JT_RUN(a_series_is_active_until_twice_its_longest_gap_has_passed),
	JT_RUN(a_long_gap_or_a_clock_that_went_back_starts_a_new_series))
