/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/bucket.h"

#include "tests/lib/test.h"

static unsigned take(struct bucket *bucket, const struct bucket_rule *rule, int64_t now_ms)
{
	unsigned n = 0;

	while (bucket_take(bucket, rule, now_ms))
		n++;
	return n;
}

JT_CASE(bucket_allows_a_burst_and_then_refills_steadily)
{
	const struct bucket_rule rule = {.burst = 30, .one_us = 50000};
	struct bucket bucket = {0};

	JT_EQ(take(&bucket, &rule, 1000000), 30);
	JT_EQ(take(&bucket, &rule, 1000049), 0);
	JT_EQ(take(&bucket, &rule, 1000050), 1);
	JT_EQ(take(&bucket, &rule, 1001050), 20);
	JT_EQ(take(&bucket, &rule, 9000000), 30);
	bucket_refund(&bucket, &rule);
	JT_EQ(take(&bucket, &rule, 9000000), 1);
}

JT_MAIN(JT_RUN(bucket_allows_a_burst_and_then_refills_steadily))
