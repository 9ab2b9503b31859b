/* SPDX-License-Identifier: Apache-2.0
 *
 * A year of many names, through the code that decides when to order and whether one may.  The
 * authority is modelled apart from it, as Let's Encrypt describes its limits: a bucket for each,
 * which fills again all the time. */
#include "daemons/certd/acme/ledger.c"

#include "daemons/certd/plan.h"
#include "libjaco/base/random.h"
#include "tests/lib/test.h"

#define MINUTE  INT64_C(60000)
#define HOUR    (60 * MINUTE)
#define DAY     (24 * HOUR)
#define BEGIN   (20000 * DAY)
#define NAMES   600
#define SITES   10
#define FAILING 25 /* one proof in so many */

struct bucket {
	double gone;
	int64_t at_ms;
};

struct name {
	char text[32];
	struct order order;
	struct row row;
	struct plan_domain plan;
	struct bucket certs, proofs;
	uint32_t failures;
};

struct year {
	int64_t now_ms, life_ms;
	uint64_t seed;
	struct row account, sites[SITES];
	struct bucket orders, new_ones[SITES];
	struct name names[NAMES];
	size_t n_certs, n_failures;
};

/* Take one of @n in @period_ms, which must be there. */
static void take_one(struct bucket *bucket, int64_t now_ms, double n, int64_t period_ms)
{
	bucket->gone -= (double)(now_ms - bucket->at_ms) * n / (double)period_ms;
	bucket->gone = JACO_MAX(bucket->gone, 0.0) + 1;
	bucket->at_ms = now_ms;
	JT_TRUE(bucket->gone <= n);
}

static void fail_name(struct year *year, struct name *name, struct rows *rows)
{
	take_one(&name->proofs, year->now_ms, 5, HOUR);
	ledger_count_failure(rows);
	year->n_failures++;
	name->plan.next_try_ms = year->now_ms + plan_backoff(++name->failures, true);
}

static void issue(struct year *year, struct name *name, struct rows *rows, size_t site)
{
	if (!name->order.was_issued)
		take_one(&year->new_ones[site], year->now_ms, 50, 7 * DAY);
	take_one(&name->certs, year->now_ms, 5, 7 * DAY);
	ledger_count_certificate(rows, name->order.was_issued);
	name->order.was_issued = true;
	name->failures = 0;
	name->plan.next_try_ms = 0;
	name->plan.issued_ms = year->now_ms;
	name->plan.not_after_ms = year->now_ms + year->life_ms;
	year->n_certs++;
}

/* What order.c does with a name that is due. */
static void try_name(struct year *year, struct name *name, size_t site)
{
	struct rows rows = {.account = year->account,
			    .site = year->sites[site],
			    .name = name->row,
			    .now_ms = year->now_ms};
	struct verdict verdict = ledger_evaluate(&name->order, &rows, true);

	if (verdict.next_ms <= year->now_ms) {
		take_one(&year->orders, year->now_ms, 300, 3 * HOUR);
		ledger_count_order(&rows);
		if (jaco_prng_next(&year->seed) % FAILING == 0)
			fail_name(year, name, &rows);
		else if ((verdict = ledger_evaluate(&name->order, &rows, false)).next_ms <=
			 year->now_ms)
			issue(year, name, &rows, site);
	}
	if (verdict.next_ms > year->now_ms)
		name->plan.next_try_ms = verdict.next_ms;
	year->account = rows.account;
	year->sites[site] = rows.site;
	name->row = rows.name;
}

static void live(struct year *year, int64_t life_ms)
{
	year->now_ms = BEGIN;
	year->life_ms = life_ms;
	year->seed = 7;
	for (size_t i = 0; i < NAMES; i++) {
		struct name *name = &year->names[i];

		(void)jaco_str_format(name->text, sizeof(name->text), "n%zu.s%zu.org", i,
				      i % SITES);
		JT_TRUE(jaco_str_copy(name->order.domain, sizeof(name->order.domain), name->text));
		name->plan.name = name->text;
	}
	for (; year->now_ms < BEGIN + 365 * DAY; year->now_ms += 5 * MINUTE)
		for (size_t i = 0; i < NAMES; i++) {
			struct name *name = &year->names[i];

			if (plan_due(&name->plan) <= year->now_ms)
				try_name(year, name, i % SITES);
			JT_TRUE(!name->plan.not_after_ms || name->plan.not_after_ms > year->now_ms);
		}
}

static void check_year(int64_t life_ms)
{
	struct year *year = jaco_alloc(sizeof(*year));

	live(year, life_ms);
	for (size_t i = 0; i < NAMES; i++)
		JT_TRUE(year->names[i].plan.not_after_ms > year->now_ms);
	JT_TRUE(year->n_failures > 0);
	/* each is renewed when two thirds of its life have gone by, or a little earlier */
	JT_TRUE((int64_t)year->n_certs >= NAMES * (365 * DAY * 3 / 2 / life_ms - 2));
	JT_TRUE((int64_t)year->n_certs <= NAMES * (365 * DAY * 5 / 3 / life_ms + 2));
	jaco_free(year);
}

JT_CASE(year_of_45_day_certificates_hits_no_rate_limit)
{
	check_year(45 * DAY);
}

JT_CASE(year_of_6_day_certificates_hits_no_rate_limit)
{
	check_year(6 * DAY);
}

JT_MAIN(JT_RUN(year_of_45_day_certificates_hits_no_rate_limit),
	JT_RUN(year_of_6_day_certificates_hits_no_rate_limit))
