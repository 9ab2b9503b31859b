/* SPDX-License-Identifier: Apache-2.0
 *
 * clock.h - keeps steps of the wall clock out of the scheduler's timeouts.
 *
 * Pure.  Timeouts run from wall times in stored records.  After a step back, those times are in the
 * future and would block a rollout or a failover for as long as the clock was wrong.  After a step
 * forward, every timeout would expire at once. */
#pragma once

#include "daemons/schedd/world/world.h"

/* Zeroed whenever this node is not the leader. */
struct clock {
	int64_t offset_ms; /* wall time minus monotonic time */
	int64_t steady_ms; /* wall time of the last step or the first observation; 0: none yet */
	int64_t skipped_ms; /* length of the last step if it went forward, otherwise 0 */
	uint64_t future_sum; /* of the world's times in the future, to notice a new one */
	int64_t future_seen_ms; /* when that sum last changed */
	uint64_t reachable_sum; /* of the names of the reachable nodes */
	int64_t reachable_ms;   /* when that sum last changed */
};

/* Returns by how much the wall clock was stepped since the last call; 0 if it is only skew. */
int64_t clock_observe(struct clock *clock, int64_t wall_ms, int64_t monotonic_ms);

/* The time of a past event as the clock would show it now.  A time in the future becomes the time
 * of the last step or leader change, since the event happened before that.  0 stays 0. */
int64_t clock_correct(const struct clock *clock, int64_t past_ms, int64_t now_ms);

/* Correct every time in @world from which a timeout runs.  A node whose clock is still ahead
 * keeps recording times in the future, so these count from the last change among them.
 * Also sets connected_ms, since the store keeps nothing about a node that was removed. */
void clock_correct_world(struct clock *clock, struct world *world);
