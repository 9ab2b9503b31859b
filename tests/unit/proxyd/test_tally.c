/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/tally.h"

#include "tests/lib/test.h"

static struct tally_sum add(struct tally *tally, uint32_t ok, uint32_t failed, int64_t now_ms)
{
	tally_add(tally, &(struct tally_counts){.ok = ok, .failed = failed}, now_ms);
	return tally_sum(tally);
}

JT_CASE(counts_expire_after_a_minute)
{
	struct tally tally = {.newest = 0};
	struct tally_sum sum;

	(void)add(&tally, 7, 2, 101000);
	sum = add(&tally, 1, 1, 130000);
	JT_EQ(sum.counts.ok, 8);
	JT_EQ(sum.first_failed_ms, 101000);
	JT_EQ(sum.last_failed_ms, 130000);
	JT_EQ(add(&tally, 0, 0, 159999).counts.failed, 3);
	sum = add(&tally, 0, 0, 160000);
	JT_EQ(sum.counts.failed, 1);
	JT_EQ(sum.first_failed_ms, 130000);
	JT_EQ(add(&tally, 0, 0, 9000000).counts.ok, 0);
}

JT_CASE(rarer_failures_need_more_successes_to_recover)
{
	struct tally all = {.newest = 0}, tenth = {.newest = 0};

	(void)add(&all, 0, 100, 1000);
	JT_FALSE(add(&all, 3, 0, 2000).is_recovered);
	JT_TRUE(add(&all, 1, 0, 3000).is_recovered);
	(void)add(&tenth, 90, 10, 1000);
	JT_FALSE(add(&tenth, 39, 0, 2000).is_recovered);
	JT_TRUE(add(&tenth, 1, 0, 3000).is_recovered);
}

JT_CASE(forgiven_failures_count_again_after_the_next_one)
{
	struct tally tally = {.newest = 0};

	(void)add(&tally, 0, 10, 1000);
	tally_forgive(&tally);
	JT_TRUE(add(&tally, 0, 0, 2000).is_recovered);
	JT_FALSE(add(&tally, 0, 1, 3000).is_recovered);
}

JT_CASE(few_rare_or_past_failures_are_not_serious)
{
	struct tally_sum sum = {.counts = {.failed = 2}};

	JT_FALSE(tally_is_serious(&sum));
	sum.counts = (struct tally_counts){.ok = 58, .failed = 3};
	JT_FALSE(tally_is_serious(&sum));
	sum.counts.ok = 57;
	JT_TRUE(tally_is_serious(&sum));
	sum.is_recovered = true;
	JT_FALSE(tally_is_serious(&sum));
}

JT_MAIN(JT_RUN(few_rare_or_past_failures_are_not_serious), JT_RUN(counts_expire_after_a_minute),
	JT_RUN(rarer_failures_need_more_successes_to_recover),
	JT_RUN(forgiven_failures_count_again_after_the_next_one))
