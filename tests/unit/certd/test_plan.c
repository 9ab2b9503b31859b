/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/plan.h"

#include "libjaco/base/str.h"
#include "libjaco/model/name.h"
#include "tests/lib/test.h"

#define MINUTE INT64_C(60000)
#define DAY    (1440 * MINUTE)
#define NOW    (20000 * DAY)

JT_CASE(renewal_is_due_with_a_third_of_the_lifetime_left)
{
	static const int64_t lives[] = {6 * DAY, 45 * DAY, 90 * DAY, 398 * DAY};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(lives); i++) {
		int64_t due = plan_renewal("a.test", NOW, NOW + lives[i]);
		int64_t left = NOW + lives[i] - due;

		JT_TRUE(left >= lives[i] / 3 && left <= lives[i] / 3 + lives[i] / 30);
	}
	JT_NE(plan_renewal("a.test", NOW, NOW + 90 * DAY),
	      plan_renewal("b.test", NOW, NOW + 90 * DAY));
	JT_EQ(plan_renewal("a.test", NOW, NOW - DAY), NOW - DAY); /* a life that makes no sense */
}

JT_CASE(due_time_respects_lease_and_backoff)
{
	struct plan_domain domain = {.name = "a.test"};

	JT_EQ(plan_due(&domain), 0);
	domain.next_try_ms = NOW + 15 * MINUTE;
	JT_EQ(plan_due(&domain), NOW + 15 * MINUTE);
	domain.is_held = true;
	domain.held_until_ms = NOW + 20 * MINUTE;
	JT_EQ(plan_due(&domain), NOW + 20 * MINUTE);
	domain.is_held = false;
	domain.issued_ms = NOW;
	domain.not_after_ms = NOW + 90 * DAY;
	JT_TRUE(plan_due(&domain) > NOW + 50 * DAY);
}

/* Who brought it may have forgotten it: the next one is there before it ends. */
JT_CASE(an_imported_certificate_is_kept_until_its_last_day)
{
	struct plan_domain domain = {.name = "a.test",
				     .issued_ms = NOW,
				     .not_after_ms = NOW + 90 * DAY,
				     .is_imported = true};

	JT_EQ(plan_due(&domain), NOW + 89 * DAY);
	domain.is_asked = true;
	JT_EQ(plan_due(&domain), 0);
}

/* Spread over it, also when all of it has gone by. */
JT_CASE(renewal_is_due_within_the_window_of_the_ca)
{
	struct plan_domain a = {.name = "a.test",
				.issued_ms = NOW,
				.not_after_ms = NOW + 90 * DAY,
				.from_ms = NOW + 10 * DAY,
				.until_ms = NOW + 12 * DAY},
			   b = a;

	b.name = "b.test";
	JT_TRUE(plan_due(&a) >= a.from_ms && plan_due(&a) <= a.until_ms);
	JT_NE(plan_due(&a), plan_due(&b));
	a.from_ms = NOW + 95 * DAY; /* there would be no time left for a second try */
	a.until_ms = NOW + 96 * DAY;
	JT_EQ(plan_due(&a), NOW + 75 * DAY);
	a.next_try_ms = NOW + 80 * DAY;
	JT_EQ(plan_due(&a), NOW + 80 * DAY);
}

/* The window of each new certificate lies in the past again. */
JT_CASE(renewals_are_bounded_when_the_window_is_always_in_the_past)
{
	static const int64_t lives[] = {DAY, 6 * DAY, 90 * DAY};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(lives); i++) {
		struct plan_domain domain = {
			.name = "a.test", .from_ms = NOW - 2 * DAY, .until_ms = NOW - DAY};
		int64_t now = NOW;
		int n = 0;

		for (; now < NOW + lives[i] && n <= 200; n++) {
			domain.issued_ms = now;
			domain.not_after_ms = now + lives[i];
			now = JACO_MAX(now, plan_due(&domain));
		}
		JT_EQ(n, 200);
	}
}

JT_CASE(staging_directory_is_derived_or_configured)
{
	JT_STR(plan_staging("https://acme-v02.api.letsencrypt.org/directory", ""),
	       "https://acme-staging-v02.api.letsencrypt.org/directory");
	JT_NULL(plan_staging("https://ca.test/dir", ""));
	JT_STR(plan_staging("https://ca.test/dir", "https://staging.test/dir"),
	       "https://staging.test/dir");
}

JT_CASE(a_renewal_is_urgent_in_the_last_sixth)
{
	struct plan_domain domain = {
		.name = "a.test", .issued_ms = NOW, .not_after_ms = NOW + 90 * DAY};

	JT_FALSE(plan_is_urgent(&domain, NOW + 74 * DAY));
	JT_TRUE(plan_is_urgent(&domain, NOW + 76 * DAY));
}

JT_CASE(retries_back_off_exponentially)
{
	static const int64_t counted[] = {15, 30, 60, 60}, silent[] = {1, 2, 4, 8, 16, 16};

	for (uint32_t i = 0; i < JACO_ARRAY_SIZE(counted); i++)
		JT_EQ(plan_backoff(i + 1, true), counted[i] * MINUTE);
	for (uint32_t i = 0; i < JACO_ARRAY_SIZE(silent); i++)
		JT_EQ(plan_backoff(i + 1, false), silent[i] * MINUTE);
}

/* An authority that gives out five certificates a week for a name is out of order for a day. */
JT_CASE(stalled_order_is_rarely_abandoned)
{
	int64_t gone = 0;
	int n_lost = 0;

	for (uint32_t i = 1; gone < DAY; i++) {
		n_lost += plan_should_abandon(i);
		gone += plan_backoff(i, false);
	}
	JT_EQ(n_lost, 4);
	JT_FALSE(plan_should_abandon(1));
}

/* Who takes care of a domain changes only when its host goes. */
JT_CASE(domains_are_spread_evenly_over_hosts)
{
	static const char *const hosts[] = {"n1", "n2", "n3"};
	size_t shares[3] = {0};
	char domain[32];

	for (int i = 0; i < 300; i++) {
		size_t best = 0;

		(void)jaco_str_format(domain, sizeof(domain), "d%d.test", i);
		for (size_t h = 1; h < 3; h++)
			if (plan_rank(domain, hosts[h], NOW) > plan_rank(domain, hosts[best], NOW))
				best = h;
		shares[best]++;
	}
	for (size_t h = 0; h < 3; h++)
		JT_TRUE(shares[h] > 60 && shares[h] < 140);
}

/* One that has no DNS, or no way out, is relieved. */
JT_CASE(each_domain_rotates_through_all_hosts_within_a_week)
{
	static const char *const hosts[] = {"n1", "n2", "n3"};
	char domain[32];

	for (int i = 0; i < 50; i++) {
		int64_t now = NOW;
		unsigned had = 0;

		(void)jaco_str_format(domain, sizeof(domain), "d%d.test", i);
		for (; now < NOW + 7 * DAY; now = plan_shift_end(now)) {
			size_t best = 0;

			for (size_t h = 1; h < 3; h++)
				if (plan_rank(domain, hosts[h], now) >
				    plan_rank(domain, hosts[best], now))
					best = h;
			had |= 1u << best;
			JT_EQ(plan_rank(domain, hosts[best], plan_shift_end(now) - 1),
			      plan_rank(domain, hosts[best], now));
		}
		JT_TRUE(had == 7);
	}
}

JT_CASE(waits_stored_with_a_clock_ahead_are_discarded_after_correction)
{
	const int64_t now = INT64_C(1800000000000), hour = 3600000, day = 24 * hour;

	JT_EQ(plan_lease_end(now + PLAN_LEASE_MS + 1000, now), now + PLAN_LEASE_MS + 1000);
	JT_EQ(plan_lease_end(now + hour, now), 0);
	JT_EQ(plan_next_try(now + 7 * day, now + 1000, now), now + 7 * day);
	JT_EQ(plan_next_try(now + day + hour, now + day, now), 0);
	JT_EQ(plan_next_try(now + day, 0, now), now + day);
	JT_EQ(plan_next_try(now + 700 * day, 0, now), 0);
}

JT_MAIN(JT_RUN(waits_stored_with_a_clock_ahead_are_discarded_after_correction),
	JT_RUN(renewal_is_due_with_a_third_of_the_lifetime_left),
	JT_RUN(due_time_respects_lease_and_backoff),
	JT_RUN(an_imported_certificate_is_kept_until_its_last_day),
	JT_RUN(renewal_is_due_within_the_window_of_the_ca),
	JT_RUN(renewals_are_bounded_when_the_window_is_always_in_the_past),
	JT_RUN(staging_directory_is_derived_or_configured),
	JT_RUN(a_renewal_is_urgent_in_the_last_sixth), JT_RUN(retries_back_off_exponentially),
	JT_RUN(stalled_order_is_rarely_abandoned), JT_RUN(domains_are_spread_evenly_over_hosts),
	JT_RUN(each_domain_rotates_through_all_hosts_within_a_week))
