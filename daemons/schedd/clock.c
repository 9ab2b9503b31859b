/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/clock.h"

#include "libjaco/base/skew.h"

int64_t clock_observe(struct clock *clock, int64_t wall_ms, int64_t monotonic_ms)
{
	int64_t step_ms = clock->steady_ms ? wall_ms - monotonic_ms - clock->offset_ms : 0;

	clock->offset_ms = wall_ms - monotonic_ms;
	if (clock->steady_ms && step_ms >= -JACO_SKEW_MS && step_ms <= JACO_SKEW_MS)
		return 0;
	clock->steady_ms = wall_ms;
	clock->skipped_ms = step_ms > 0 ? step_ms : 0;
	return step_ms;
}

int64_t clock_correct(const struct clock *clock, int64_t past_ms, int64_t now_ms)
{
	if (jaco_skew_is_future(past_ms, now_ms))
		return clock->steady_ms ? clock->steady_ms : now_ms;
	if (past_ms && past_ms <= clock->steady_ms - clock->skipped_ms)
		return past_ms + clock->skipped_ms;
	return past_ms;
}

static void clock_fix(const struct clock *clock, const struct world *world, int64_t *past_ms)
{
	*past_ms = clock_correct(clock, *past_ms, world->now_ms);
}

static void clock_fix_nodes(const struct clock *clock, struct world *world)
{
	for (size_t i = 0; i < world->n_nodes; i++) {
		clock_fix(clock, world, &world->nodes[i].drain_started_ms);
		clock_fix(clock, world, &world->nodes[i].drain_progress_ms);
		clock_fix(clock, world, &world->nodes[i].no_engine_since_ms);
		clock_fix(clock, world, &world->nodes[i].unreachable_since_ms);
	}
}

/* Finished runs are history, and keep their times. */
static void clock_fix_runs(const struct clock *clock, struct world *world)
{
	for (size_t i = 0; i < world->n_crons; i++)
		for (size_t k = 0; k < world->crons[i].n_runs; k++)
			if (world->crons[i].runs[k].state == JACO_RUN_RUNNING)
				clock_fix(clock, world, &world->crons[i].runs[k].started_ms);
}

static void clock_fix_previews(const struct clock *clock, struct world *world)
{
	for (size_t i = 0; i < world->n_previews; i++) {
		struct world_preview *preview = &world->previews[i];
		int64_t life_ms = preview->expires_ms - preview->applied_ms;

		clock_fix(clock, world, &preview->applied_ms);
		preview->expires_ms = preview->applied_ms + life_ms;
	}
}

void clock_correct_world(const struct clock *clock, struct world *world)
{
	for (size_t i = 0; i < world->n_services; i++)
		clock_fix(clock, world, &world->services[i].used_ms);
	for (size_t i = 0; i < world->n_replicas; i++) {
		clock_fix(clock, world, &world->replicas[i].since_ms);
		clock_fix(clock, world, &world->replicas[i].now.placed_ms);
	}
	for (size_t i = 0; i < world->n_observed; i++)
		clock_fix(clock, world, &world->observed[i].since_ms);
	for (size_t i = 0; i < world->n_rollouts; i++)
		clock_fix(clock, world, &world->rollouts[i].since_ms);
	clock_fix_nodes(clock, world);
	clock_fix_runs(clock, world);
	clock_fix_previews(clock, world);
}
