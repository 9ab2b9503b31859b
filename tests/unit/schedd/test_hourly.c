/* SPDX-License-Identifier: Apache-2.0
 *
 * test_hourly.c - what keeps an hourly backup from being due.  tests/generated has the rest. */
#include "daemons/schedd/release/hourly.h"

#include "tests/lib/test.h"

#define HOUR INT64_C(3600000)
#define NOW  (100 * HOUR)

static int64_t plan_next(int64_t next_ms, bool has_storage, bool lacks_data)
{
	struct world world = {.now_ms = NOW, .has_storage = has_storage};
	struct world_service job = {.job = &(struct world_job){.is_hourly = true},
				    .lacks_data = lacks_data};
	struct world_hourly hourly = {.next_ms = next_ms};

	(void)hourly_plan(&world, &job, &hourly);
	return hourly.next_ms;
}

JT_CASE(run_needs_storage_and_data)
{
	JT_EQ(plan_next(NOW, true, false), NOW);
	JT_EQ(plan_next(NOW, false, false), NOW + HOUR);
	JT_EQ(plan_next(NOW, true, true), NOW + HOUR);
	JT_EQ(plan_next(2 * NOW, true, false), NOW + HOUR); /* a clock was ahead */
}

JT_MAIN(JT_RUN(run_needs_storage_and_data))
