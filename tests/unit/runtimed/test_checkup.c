/* SPDX-License-Identifier: Apache-2.0
 *
 * When a new container without a health check counts as healthy at once. */
#include "daemons/runtimed/reconcile/checkup.c"

#include "tests/lib/test.h"

/* Otherwise a release that crashes after three seconds replaces most replicas before that. */
JT_CASE(only_a_container_that_outlasted_the_monitor_time_vouches_for_others)
{
	static struct runtimed rt;
	static struct jaco_service web = {.name = "web", .rollout.monitor_ms = 5000};
	static struct slot first = {.rt = &rt,
				    .has_health_begun = true,
				    .r.health.verdict = HEALTH_GOOD,
				    .c.state = ENGINE_RUNNING,
				    .up_since_ms = 100000};
	static const struct slot second = {.rt = &rt, .service = &web};

	TAILQ_INIT(&rt.slots);
	TAILQ_INSERT_TAIL(&rt.slots, &first, entry);
	JT_FALSE(checkup_is_vouched_for(&second, 104999));
	JT_TRUE(checkup_is_vouched_for(&second, 105000));

	web.rollout.monitor_ms = 0;
	JT_FALSE(checkup_is_vouched_for(&second, 100000 + HEALTH_SETTLE_MS - 1));
	JT_TRUE(checkup_is_vouched_for(&second, 100000 + HEALTH_SETTLE_MS));
}

JT_MAIN(JT_RUN(only_a_container_that_outlasted_the_monitor_time_vouches_for_others))
