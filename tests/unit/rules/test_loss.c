/* SPDX-License-Identifier: Apache-2.0
 *
 * test_loss.c - when the loss of nodes costs the majority. */
#include "libjaco/rules/loss.h"

#include "tests/lib/test.h"

JT_CASE(more_than_half_of_the_voters_must_remain)
{
	JT_TRUE(jaco_loss_has_majority(1, 0));
	JT_TRUE(jaco_loss_has_majority(5, 2));
	JT_FALSE(jaco_loss_has_majority(2, 1));
	JT_FALSE(jaco_loss_has_majority(3, 2));
}

JT_CASE(only_a_cluster_of_two_stops_a_healthy_service)
{
	for (size_t n = 1; n < 10; n++)
		JT_TRUE(jaco_loss_can_fence(n) == (n == 2));
}

JT_MAIN(JT_RUN(more_than_half_of_the_voters_must_remain),
	JT_RUN(only_a_cluster_of_two_stops_a_healthy_service))
