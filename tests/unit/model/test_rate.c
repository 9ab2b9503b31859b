/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/rate.h"

#include "tests/lib/test.h"

JT_CASE(valid_rates_are_parsed_and_invalid_ones_rejected)
{
	static const char *const none[] = {"",     "20",    "0/s",  "/s",        "20/",
					   "20/d", "20/ss", "-1/s", "1000001/s", "99999999999/s",
					   "20 /s"};
	struct jaco_rate rate = {0};

	JT_TRUE(jaco_rate_parse("20/s", &rate));
	JT_EQ(rate.n, 20);
	JT_EQ(rate.per_ms, 1000);
	JT_TRUE(jaco_rate_parse("1000000/h", &rate));
	JT_EQ(rate.per_ms, 3600000);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(none); i++)
		JT_FALSE(jaco_rate_parse(none[i], &rate));
}

JT_MAIN(JT_RUN(valid_rates_are_parsed_and_invalid_ones_rejected))
