/* SPDX-License-Identifier: Apache-2.0
 *
 * Timeouts across steps of the wall clock. */
#include "daemons/schedd/world/clock.h"

#include "tests/lib/test.h"

#define NOW    INT64_C(1800000000000)
#define SECOND INT64_C(1000)
#define DAY    (86400 * SECOND)

/* A leader since NOW, whose clock is stepped by @step_ms ten seconds later. */
static struct clock stepped(int64_t step_ms)
{
	struct clock clock = {.steady_ms = 0};

	JT_EQ(clock_observe(&clock, NOW, 0), 0);
	JT_EQ(clock_observe(&clock, NOW + 10 * SECOND + step_ms, 10 * SECOND), step_ms);
	return clock;
}

JT_CASE(times_are_kept_when_clocks_differ_only_by_skew)
{
	struct clock clock = stepped(0);

	JT_EQ(clock_observe(&clock, NOW + 50 * SECOND, 20 * SECOND), 0);
	JT_EQ(clock_correct(&clock, NOW - DAY, NOW), NOW - DAY);
	JT_EQ(clock_correct(&clock, NOW + 30 * SECOND, NOW), NOW + 30 * SECOND);
}

JT_CASE(a_wait_starts_again_once_when_the_clock_steps_back)
{
	struct clock clock = stepped(-DAY);
	int64_t step_ms = NOW + 10 * SECOND - DAY;

	JT_EQ(clock_correct(&clock, NOW, step_ms), step_ms);
	JT_EQ(clock_observe(&clock, step_ms + 600 * SECOND, 610 * SECOND), 0);
	JT_EQ(clock_correct(&clock, NOW, step_ms + 600 * SECOND), step_ms);
}

JT_CASE(a_wait_starts_again_when_the_previous_leader_was_ahead)
{
	struct clock clock = stepped(0);

	JT_EQ(clock_correct(&clock, NOW + DAY, NOW + 10 * SECOND), NOW);
}

JT_CASE(no_wait_ends_when_the_clock_steps_forward)
{
	struct clock clock = stepped(30 * DAY);
	struct world_node node = {.unreachable_since_ms = NOW};
	struct world_replica replicas[] = {{.since_ms = NOW}, {.since_ms = NOW + 30 * DAY}};
	struct world_preview preview = {.applied_ms = NOW - DAY, .expires_ms = NOW + DAY};
	struct world world = {.now_ms = NOW + 30 * DAY + 10 * SECOND,
			      .nodes = &node,
			      .n_nodes = 1,
			      .replicas = replicas,
			      .n_replicas = 2,
			      .previews = &preview,
			      .n_previews = 1};

	clock_correct_world(&clock, &world);
	JT_EQ(world.now_ms - node.unreachable_since_ms, 10 * SECOND);
	JT_EQ(node.no_engine_since_ms, 0);
	JT_EQ(world.now_ms - replicas[0].since_ms, 10 * SECOND);
	JT_EQ(world.now_ms - replicas[1].since_ms, 10 * SECOND);
	JT_EQ(preview.expires_ms - world.now_ms, DAY - 10 * SECOND);
}

/* The time that is left at @now_ms for a preview that lives for one day. */
static int64_t preview_left(struct clock *clock, int64_t applied_ms, int64_t now_ms)
{
	struct world_preview preview = {.applied_ms = applied_ms, .expires_ms = applied_ms + DAY};
	struct world world = {.now_ms = now_ms, .previews = &preview, .n_previews = 1};

	clock_correct_world(clock, &world);
	return preview.expires_ms - now_ms;
}

JT_CASE(a_preview_from_a_node_that_is_ahead_lives_its_full_time)
{
	struct clock clock = stepped(0);

	JT_EQ(preview_left(&clock, NOW + 400 * DAY, NOW + 10 * DAY), DAY);
	JT_EQ(preview_left(&clock, NOW + 400 * DAY, NOW + 11 * DAY), 0);
	JT_EQ(preview_left(&clock, NOW + 20 * DAY + 120 * SECOND, NOW + 20 * DAY), DAY);
}

JT_CASE(a_removed_node_counts_as_connected_until_it_was_last_reachable)
{
	struct world_node nodes[] = {{.name = "n1", .is_reachable = true},
				     {.name = "n2", .is_reachable = true},
				     {.name = "n3", .is_reachable = true}};
	struct world world = {.now_ms = 1000, .nodes = nodes, .n_nodes = 3};
	struct clock clock = {.steady_ms = 0};

	clock_correct_world(&clock, &world);
	world.now_ms = 2000;
	world.n_nodes = 2;
	clock_correct_world(&clock, &world);
	JT_EQ(world.connected_ms, 2000);
	world.now_ms = 3000;
	nodes[1].is_reachable = false;
	clock_correct_world(&clock, &world);
	world.now_ms = 4000;
	world.n_nodes = 1;
	clock_correct_world(&clock, &world);
	JT_EQ(world.connected_ms, 3000);
}

JT_MAIN(JT_RUN(times_are_kept_when_clocks_differ_only_by_skew),
	JT_RUN(a_wait_starts_again_once_when_the_clock_steps_back),
	JT_RUN(a_wait_starts_again_when_the_previous_leader_was_ahead),
	JT_RUN(a_removed_node_counts_as_connected_until_it_was_last_reachable),
	JT_RUN(no_wait_ends_when_the_clock_steps_forward),
	JT_RUN(a_preview_from_a_node_that_is_ahead_lives_its_full_time))
