/* SPDX-License-Identifier: Apache-2.0
 *
 * test_standby_interval.c - how often a standby of files is copied, and when it is behind. */
#include "libjaco/rules/standby.h"

#include "tests/lib/test.h"

JT_CASE(interval_follows_the_cost_of_a_pass)
{
	static const struct {
		int64_t took_ms, frozen_ms, credit_ms, interval_ms, left_ms;
	} rows[] = {
		{20, 0, 0, 7000, 7000},         /* idle */
		{20, 0, 60000, 7000, 60000},    /* the credit has a limit */
		{500, 50, 0, 7000, 2000},       /* an ordinary application */
		{500, 70, 0, 7000, 0},          /* the longest freeze at the shortest interval */
		{900, 200, 0, 20000, 0},        /* many files */
		{900, 200, 5000, 15000, 0},     /* the credit pays for a part */
		{900, 500, 60000, 7000, 17000}, /* one long freeze after many short ones */
		{4000, 50, 0, 20000, 15000},    /* many changes */
		{600000, 50, 0, 60000, 55000},  /* a slow link: the next pass starts at once */
		{3000, 900, 0, 90000, 0},       /* freezes may need more than a minute */
		{9000, 2700, 0, 270000, 0},     /* three snapshots in one pass */
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		int64_t credit_ms = rows[i].credit_ms;

		JT_EQ(jaco_standby_pace(rows[i].took_ms, rows[i].frozen_ms, &credit_ms),
		      rows[i].interval_ms);
		JT_EQ(credit_ms, rows[i].left_ms);
	}
}

JT_CASE(writers_are_frozen_for_at_most_one_percent_of_the_time)
{
	int64_t credit_ms = 0, all_ms = 0, all_frozen_ms = 0;

	for (int64_t i = 0; i < 1000; i++) {
		int64_t frozen_ms = i % 50 < 40 ? i % 60 : i * 37 % 950;

		all_ms += jaco_standby_pace(2 * frozen_ms, frozen_ms, &credit_ms);
		all_frozen_ms += frozen_ms;
		JT_TRUE(100 * all_frozen_ms <= all_ms);
	}
}

JT_CASE(max_loss_shortens_the_interval)
{
	JT_EQ(jaco_standby_longest_interval_ms(3000, 30000), 13000);
	JT_EQ(jaco_standby_longest_interval_ms(3000, 20000), 7000);
	JT_EQ(jaco_standby_longest_interval_ms(3000, 306000), 197000);
	JT_EQ(jaco_standby_longest_interval_ms(60000, 30000), 90000);
}

#define NOW      1000000
#define AWAY(ms) .is_primary_away = true, .heard_ms = NOW - (ms)

JT_CASE(standby_is_behind_if_it_may_lack_more_than_max_loss)
{
	static const struct {
		struct jaco_standby_seen seen;
		bool is_behind;
	} rows[] = {
		{{.copy.copied = NOW - 24000}, false},
		{{.copy.copied = NOW - 24001}, true},
		{{.copy.copied = 0}, true},
		{{.copy.streaming = true}, false},
		{{.copy.streaming = true, .is_copy_away = true}, true},
		{{.takeover.is_synchronous = true}, false},
		{{.copy = {.copied = NOW, .lag_ms = 60000}}, true},
		{{.copy = {.copied = NOW, .lag_ms = UINT64_MAX}}, true},
		{{AWAY(90000), .copy = {.copied = NOW - 100000, .lag_ms = 60000}}, false},
		{{AWAY(70000), .copy.copied = NOW - 100000}, true},
		{{.copy.copied = NOW - 100000, .skew_ms = -90000}, false},
		{{.copy.copied = NOW, .skew_ms = 90000}, true},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		struct jaco_standby_seen seen = rows[i].seen;

		seen.max_loss_ms = jaco_standby_max_loss_ms(NULL);
		JT_EQ(jaco_standby_is_behind(&seen, NOW), rows[i].is_behind);
	}
}

JT_MAIN(JT_RUN(interval_follows_the_cost_of_a_pass),
	JT_RUN(writers_are_frozen_for_at_most_one_percent_of_the_time),
	JT_RUN(max_loss_shortens_the_interval),
	JT_RUN(standby_is_behind_if_it_may_lack_more_than_max_loss))
