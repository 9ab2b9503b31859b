/* SPDX-License-Identifier: Apache-2.0
 *
 * test_loss.c - what the loss of a node costs a service. */
#include "libjaco/rules/loss.h"

#include "tests/lib/test.h"

#define GONE(gone, all) .n_voters_gone = (gone), .n_voters = (all)
#define FENCED_NEARBY   .is_elsewhere = true, .is_fenced = true
#define STANDBY(...)                                                                               \
	.standby = &(const struct jaco_takeover_facts)                                             \
	{                                                                                          \
		__VA_ARGS__                                                                        \
	}
#define SYNC .is_complete = true, .is_synchronous = true

static const struct row {
	const char *name;
	struct jaco_loss_facts facts;
	enum jaco_loss_outcome outcome;
	bool loses;
} rows[] = {
	/* clang-format off */
	{"elsewhere", {GONE(1, 1), .is_elsewhere = true}, JACO_LOSS_NOTHING},
	{"fenced, one of three", {GONE(1, 3), FENCED_NEARBY}, JACO_LOSS_NOTHING},
	{"fenced, a node without a vote", {GONE(0, 1), FENCED_NEARBY}, JACO_LOSS_NOTHING},
	{"fenced, the only voter", {GONE(1, 1), FENCED_NEARBY}, JACO_LOSS_FENCED},
	{"fenced, half of the voters", {GONE(1, 2), FENCED_NEARBY}, JACO_LOSS_FENCED},
	{"no standby", {GONE(2, 5)}, JACO_LOSS_PLACEMENT},
	{"second of three", {GONE(2, 3), STANDBY(SYNC)}, JACO_LOSS_NO_MAJORITY},
	{"first copy", {GONE(1, 3), STANDBY(.is_complete = false)}, JACO_LOSS_PLACEMENT},
	{"synchronous", {GONE(1, 3), STANDBY(SYNC)}, JACO_LOSS_TAKEOVER},
	{"reschedule_after off", {GONE(1, 3), STANDBY(SYNC, .reschedule_after_ms = -1)},
	 JACO_LOSS_PROMOTION},
	{"copy", {GONE(1, 3), STANDBY(.is_complete = true)}, JACO_LOSS_PROMOTION, true},
	{"copy with failover", {GONE(1, 3), STANDBY(.is_complete = true, .may_lose = true)},
	 JACO_LOSS_TAKEOVER, true},
	/* clang-format on */
};

JT_CASE(each_row_gets_its_outcome)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct jaco_loss loss = jaco_loss_decide(&rows[i].facts);

		if (loss.outcome != rows[i].outcome || loss.loses != rows[i].loses)
			fail_msg("%s: outcome %d, loses %d", rows[i].name, loss.outcome,
				 loss.loses);
	}
}

JT_CASE(only_a_cluster_of_two_stops_a_healthy_service)
{
	for (size_t n = 1; n < 10; n++)
		JT_TRUE(jaco_loss_can_fence(n) == (n == 2));
}

JT_MAIN(JT_RUN(each_row_gets_its_outcome), JT_RUN(only_a_cluster_of_two_stops_a_healthy_service))
