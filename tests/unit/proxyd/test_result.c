/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/pass/result.h"

#include "daemons/proxyd/pass/observe.h"
#include "daemons/proxyd/replica/upstream.h"
#include "libjaco/base/mem.h"
#include "tests/lib/test.h"

#define NOW_MS 1000000

/* Does a 502 after @ms count, on a route whose slowest success took @usual_ms? */
static bool is_failure(bool is_gone, int64_t ms, int64_t usual_ms)
{
	static struct worker worker = {.now_ms = NOW_MS};
	struct outcome *outcome = jaco_alloc(sizeof(*outcome) + sizeof(struct outcome_lane));
	struct upstream upstream = {.is_gone = is_gone};
	struct route route = {.outcome = outcome};
	uint32_t n;

	(void)pthread_mutex_init(&outcome->lock, NULL);
	outcome->n_lanes = 1;
	outcome->slow_ms = usual_ms;
	outcome->slow_until_ms = NOW_MS + 1;
	result_own_response(&(struct stream){.part.worker = &worker,
					     .route = &route,
					     .upstream = &upstream,
					     .status = 502,
					     .start_ms = NOW_MS - ms});
	n = outcome_total(outcome, OUTCOME_BROKEN);
	symptoms_free(outcome->symptoms);
	jaco_free(outcome);
	return n > 0;
}

JT_CASE(long_poll_that_outlasts_a_drain_is_no_failure)
{
	JT_FALSE(is_failure(true, 25000, 40000));
	JT_TRUE(is_failure(false, 25000, 40000));
	JT_TRUE(is_failure(true, 100, 40000));
	JT_TRUE(is_failure(true, 50000, 40000));
	JT_TRUE(is_failure(true, 25000, 0));
}

JT_MAIN(JT_RUN(long_poll_that_outlasts_a_drain_is_no_failure))
