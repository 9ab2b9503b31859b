/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/pace.h"

#include "tests/lib/test.h"

/* How many passes of @cost_ms run within @during_ms when each asks for the next one. */
static int passes_in(struct jaco_pace *pace, int64_t during_ms, int64_t cost_ms)
{
	struct jaco_time now = {.ns = 1000 * JACO_S};
	struct jaco_time end = jaco_time_add_ms(now, during_ms);
	int n = 0;

	while (jaco_time_before(now, end)) {
		jaco_pace_begin(pace, now);
		now = jaco_time_add_ms(now, cost_ms);
		jaco_pace_end(pace, now);
		now = jaco_time_add_ms(now, jaco_pace_wait_ms(pace, now));
		n++;
	}
	return n;
}

JT_CASE(burst_after_idle_runs_without_delay)
{
	struct jaco_pace pace = {.distance_ms = 20};

	JT_EQ(passes_in(&pace, 8, 0), 4);
}

JT_CASE(continuous_changes_are_rate_limited)
{
	struct jaco_pace pace = {.distance_ms = 20};

	JT_EQ(passes_in(&pace, 2000, 0), 103);
}

JT_CASE(time_spent_in_passes_earns_no_burst_credit)
{
	struct jaco_pace pace = {.distance_ms = 20};

	JT_EQ(passes_in(&pace, 12000, 100), 101);
}

JT_MAIN(JT_RUN(burst_after_idle_runs_without_delay), JT_RUN(continuous_changes_are_rate_limited),
	JT_RUN(time_spent_in_passes_earns_no_burst_credit))
