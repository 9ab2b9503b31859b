/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/rate_limit.h"

#include "libjaco/base/mem.h"
#include "tests/lib/test.h"

#define HOUR  INT64_C(3600000)
#define DAY   (24 * HOUR)
#define NOW   INT64_C(1800000000000)
#define NAMES 300

/* What Let's Encrypt has left, its way: it gives one back every n-th part of the period. */
struct bucket {
	double left, n;
	int64_t period, at;
};

static bool take(struct bucket *bucket, int64_t now)
{
	bucket->left += (double)(now - bucket->at) * bucket->n / (double)bucket->period;
	bucket->left = JACO_MIN(bucket->left, bucket->n);
	bucket->at = now;
	bucket->left -= 1;
	return bucket->left >= 0;
}

/* 300 names of one registered domain that are wanted at once, for a year. */
static void live_for_a_year(int64_t life)
{
	struct bucket fresh = {50, 50, 7 * DAY, NOW}, orders = {300, 300, 3 * HOUR, NOW},
		      same[NAMES];
	int64_t back_new = 0, back_orders = 0, back_same[NAMES] = {0}, ends[NAMES] = {0};
	int n_without = 0;

	for (int i = 0; i < NAMES; i++)
		same[i] = (struct bucket){5, 5, 7 * DAY, NOW};
	for (int64_t now = NOW; now < NOW + 365 * DAY; now += HOUR / 4)
		for (int i = 0; i < NAMES; i++) {
			if (ends[i] - life / 3 > now ||
			    rate_limit_next(RATE_LIMIT_ORDERS, back_orders, now) > now ||
			    rate_limit_next(RATE_LIMIT_SAME, back_same[i], now) > now ||
			    (!ends[i] && rate_limit_next(RATE_LIMIT_NEW, back_new, now) > now))
				continue;
			JT_TRUE(take(&orders, now) && take(&same[i], now));
			JT_TRUE(ends[i] || take(&fresh, now));
			back_orders = rate_limit_take(RATE_LIMIT_ORDERS, back_orders, now);
			back_same[i] = rate_limit_take(RATE_LIMIT_SAME, back_same[i], now);
			if (!ends[i])
				back_new = rate_limit_take(RATE_LIMIT_NEW, back_new, now);
			ends[i] = now + life;
		}
	for (int i = 0; i < NAMES; i++)
		n_without += ends[i] < NOW + 365 * DAY;
	JT_EQ(n_without, 0);
}

JT_CASE(all_names_get_certificates_for_a_year_within_rate_limits)
{
	live_for_a_year(90 * DAY);
	live_for_a_year(45 * DAY);
	live_for_a_year(6 * DAY);
}

JT_CASE(failed_validations_stay_below_five_per_hour)
{
	int64_t back = 0;
	int n = 0;

	for (int64_t now = NOW; now < NOW + HOUR / 60; now += 1000)
		if (rate_limit_next(RATE_LIMIT_FAILURES, back, now) <= now) {
			back = rate_limit_take(RATE_LIMIT_FAILURES, back, now);
			n++;
		}
	JT_EQ(n, 4);
	JT_TRUE(rate_limit_next(RATE_LIMIT_FAILURES, back, NOW) <= NOW + HOUR / 4);
}

JT_CASE(a_clock_that_was_wrong_costs_one_period_at_most)
{
	int64_t back = rate_limit_take(RATE_LIMIT_SAME, 0, NOW + 9000 * DAY);

	JT_TRUE(rate_limit_next(RATE_LIMIT_SAME, back, NOW) <= NOW);
	JT_TRUE(rate_limit_take(RATE_LIMIT_SAME, back, NOW) <= NOW + 9 * DAY);
}

JT_CASE(registered_domain_follows_the_public_suffix_list)
{
	JT_STR(rate_limit_site("a.shop.example.org"), "example.org");
	JT_STR(rate_limit_site("shop.example.co.uk"), "example.co.uk");
	JT_STR(rate_limit_site("me.github.io"), "me.github.io");
	JT_STR(rate_limit_site("co.uk"), "co.uk");
	JT_STR(rate_limit_site("nas"), "nas");
}

JT_CASE(rate_limit_error_is_classified_by_its_text)
{
	static const struct {
		const char *text;
		enum rate_limit blamed;
	} rows[] = {
		{"too many new orders (300) from this account in the last 3h0m0s",
		 RATE_LIMIT_ORDERS},
		{"too many new registrations (10) from this IP address in the last 3h0m0s",
		 RATE_LIMIT_ORDERS},
		{"too many certificates (50) already issued for \"example.org\" in the last "
		 "168h0m0s",
		 RATE_LIMIT_NEW},
		{"too many certificates (5) already issued for this exact set of identifiers",
		 RATE_LIMIT_SAME},
		{"too many failed authorizations (5) for \"example.org\" in the last 1h0m0s, see "
		 "https://ca.example/#authorization-failures-per-identifier-per-account",
		 RATE_LIMIT_SAME},
		{"", RATE_LIMIT_SAME},
	};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		JT_EQ(rate_limit_classify(rows[i].text, "example.org"), rows[i].blamed);
}

JT_MAIN(JT_RUN(all_names_get_certificates_for_a_year_within_rate_limits),
	JT_RUN(failed_validations_stay_below_five_per_hour),
	JT_RUN(a_clock_that_was_wrong_costs_one_period_at_most),
	JT_RUN(registered_domain_follows_the_public_suffix_list),
	JT_RUN(rate_limit_error_is_classified_by_its_text))
