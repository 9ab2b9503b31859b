/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/watchdog/permit.h"

#include "tests/lib/test.h"

static const struct permit permit = {.confirmed_ms = 100000, .fence_ms = 32000};

JT_CASE(permit_is_fresh_until_a_renewal_is_missed)
{
	JT_EQ(permit_judge(&permit, 100000), PERMIT_FRESH);
	JT_EQ(permit_judge(&permit, 107999), PERMIT_FRESH);
	JT_EQ(permit_judge(&permit, 108000), PERMIT_OVERDUE);
}

JT_CASE(permit_expires_after_the_grace_period_and_before_the_fence_ends)
{
	JT_EQ(permit_judge(&permit, 129999), PERMIT_OVERDUE);
	JT_EQ(permit_judge(&permit, 130000), PERMIT_EXPIRED);
}

JT_CASE(container_outlasts_a_stalled_leader_if_the_fence_allows_it)
{
	JT_EQ(permit_stop_ms(20000), 10000);
	JT_EQ(permit_stop_ms(30000), 25000);
	JT_EQ(permit_stop_ms(60000), 30000);
}

JT_CASE(grace_period_ends_before_the_watchdog_kills)
{
	for (uint32_t ms = 1000; ms < 200000; ms += 1000) {
		struct permit one = {.fence_ms = ms};

		JT_TRUE(permit_grace_ms(ms) >= ms / 10);
		JT_EQ(permit_judge(&one, permit_stop_ms(ms) + permit_grace_ms(ms) - 1),
		      PERMIT_OVERDUE);
	}
}

JT_CASE(permit_from_before_a_reboot_has_expired)
{
	JT_EQ(permit_judge(&permit, 99999), PERMIT_EXPIRED);
}

static bool record_confirms(uint32_t generation, const char *host, int intent)
{
	struct wire_replica_gen gen = {
		.generation = generation, .host = host, .spec_hash = "h", .intent = intent};
	struct wire_replica replica = {.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .generations = {.v = &gen, .n = 1}};
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_entry entry = {.key = "/replica/shop/db/0"};

	JT_EQ(jaco_pack(&packed, &wire_replica_desc, &replica, &err), 0);
	entry.value.data = (const void *)packed.data;
	entry.value.n = packed.n;
	return permit_is_confirmed(&(struct wire_got){.entry = &entry}, 2, "n1");
}

JT_CASE(only_a_record_that_runs_this_generation_here_confirms)
{
	JT_TRUE(record_confirms(2, "n1", JACO_INTENT_RUN));
	JT_TRUE(!record_confirms(3, "n1", JACO_INTENT_RUN));
	JT_TRUE(!record_confirms(2, "n2", JACO_INTENT_RUN));
	JT_TRUE(!record_confirms(2, "n1", JACO_INTENT_DRAIN));
	JT_TRUE(!permit_is_confirmed(&(struct wire_got){.entry = NULL}, 2, "n1"));
	JT_TRUE(!permit_is_confirmed(NULL, 2, "n1"));
}

JT_MAIN(JT_RUN(permit_is_fresh_until_a_renewal_is_missed),
	JT_RUN(permit_expires_after_the_grace_period_and_before_the_fence_ends),
	JT_RUN(container_outlasts_a_stalled_leader_if_the_fence_allows_it),
	JT_RUN(grace_period_ends_before_the_watchdog_kills),
	JT_RUN(permit_from_before_a_reboot_has_expired),
	JT_RUN(only_a_record_that_runs_this_generation_here_confirms))
