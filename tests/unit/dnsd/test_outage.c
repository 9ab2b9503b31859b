/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/upstream/outage.h"

#include "tests/lib/test.h"

/* Returns the time of the last query. */
static int64_t fail_queries(struct outage *outage, int n, int64_t gap_ms)
{
	*outage = (struct outage){.n_failed = 0};
	for (int i = 1; i <= n; i++)
		outage_add(outage, false, i * gap_ms);
	return n * gap_ms;
}

JT_CASE(a_burst_or_a_few_failed_queries_are_no_outage)
{
	struct outage outage;

	JT_FALSE(outage_is_active(&outage, fail_queries(&outage, 1000, 10)));
	JT_FALSE(outage_is_active(&outage, fail_queries(&outage, 9, 10000)));
	JT_FALSE(outage_is_active(&outage, fail_queries(&outage, 100, 61000)));
}

JT_CASE(an_outage_ends_with_an_answer_or_a_quiet_minute)
{
	struct outage outage;
	int64_t now_ms = fail_queries(&outage, 10, 3000);

	JT_TRUE(outage_is_active(&outage, now_ms + 60000));
	JT_FALSE(outage_is_active(&outage, now_ms + 60001));
	outage_add(&outage, true, now_ms);
	JT_FALSE(outage_is_active(&outage, now_ms));
}

JT_MAIN(JT_RUN(a_burst_or_a_few_failed_queries_are_no_outage),
	JT_RUN(an_outage_ends_with_an_answer_or_a_quiet_minute))
