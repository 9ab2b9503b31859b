/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/clock.h"

#include "libjaco/base/hash.h"
#include "libjaco/base/skew.h"

int64_t clock_observe(struct clock *clock, int64_t wall_ms, int64_t monotonic_ms)
{
	int64_t step_ms = clock->steady_ms ? wall_ms - monotonic_ms - clock->offset_ms : 0;

	clock->offset_ms = wall_ms - monotonic_ms;
	if (clock->steady_ms && step_ms >= -JACO_SKEW_MS && step_ms <= JACO_SKEW_MS)
		return 0;
	clock->steady_ms = clock->future_seen_ms = wall_ms;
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

typedef void clock_visit_fn(struct clock *clock, int64_t now_ms, int64_t *past_ms);

static void clock_sum_future(struct clock *clock, int64_t now_ms, int64_t *past_ms)
{
	if (jaco_skew_is_future(*past_ms, now_ms))
		clock->future_sum += (uint64_t)*past_ms;
}

static void clock_fix(struct clock *clock, int64_t now_ms, int64_t *past_ms)
{
	*past_ms = jaco_skew_is_future(*past_ms, now_ms) ? clock->future_seen_ms
							 : clock_correct(clock, *past_ms, now_ms);
}

static void clock_visit_nodes(struct clock *clock, struct world *world, clock_visit_fn *visit)
{
	for (size_t i = 0; i < world->n_nodes; i++) {
		visit(clock, world->now_ms, &world->nodes[i].drain_started_ms);
		visit(clock, world->now_ms, &world->nodes[i].drain_progress_ms);
		visit(clock, world->now_ms, &world->nodes[i].no_engine_since_ms);
		visit(clock, world->now_ms, &world->nodes[i].unreachable_since_ms);
	}
}

/* Finished runs are history, and keep their times. */
static void clock_visit_runs(struct clock *clock, struct world *world, clock_visit_fn *visit)
{
	for (size_t i = 0; i < world->n_crons; i++)
		for (size_t k = 0; k < world->crons[i].n_runs; k++)
			if (world->crons[i].runs[k].state == JACO_RUN_RUNNING)
				visit(clock, world->now_ms, &world->crons[i].runs[k].started_ms);
	for (size_t i = 0; i < world->n_crons; i++) {
		struct world_run *run = &world->crons[i].hourly.run;

		if (run->replica && run->state == JACO_RUN_RUNNING)
			visit(clock, world->now_ms, &run->started_ms);
	}
}

static void clock_visit_previews(struct clock *clock, struct world *world, clock_visit_fn *visit)
{
	for (size_t i = 0; i < world->n_previews; i++) {
		struct world_preview *preview = &world->previews[i];
		int64_t life_ms = preview->expires_ms - preview->applied_ms;

		visit(clock, world->now_ms, &preview->applied_ms);
		preview->expires_ms = preview->applied_ms + life_ms;
	}
}

static void clock_visit_world(struct clock *clock, struct world *world, clock_visit_fn *visit)
{
	for (size_t i = 0; i < world->n_services; i++)
		visit(clock, world->now_ms, &world->services[i].used_ms);
	for (size_t i = 0; i < world->n_replicas; i++) {
		visit(clock, world->now_ms, &world->replicas[i].since_ms);
		visit(clock, world->now_ms, &world->replicas[i].now.placed_ms);
	}
	for (size_t i = 0; i < world->n_observed; i++)
		visit(clock, world->now_ms, &world->observed[i].since_ms);
	for (size_t i = 0; i < world->n_rollouts; i++) {
		visit(clock, world->now_ms, &world->rollouts[i].since_ms);
		visit(clock, world->now_ms, &world->rollouts[i].trial.began_ms);
	}
	clock_visit_nodes(clock, world, visit);
	clock_visit_runs(clock, world, visit);
	clock_visit_previews(clock, world, visit);
}

static void clock_watch_nodes(struct clock *clock, struct world *world)
{
	uint64_t sum = JACO_HASH_START;

	for (size_t i = 0; i < world->n_nodes; i++)
		if (world->nodes[i].is_reachable)
			sum += jaco_hash_text(JACO_HASH_START, world->nodes[i].name);
	if (sum != clock->reachable_sum)
		clock->reachable_ms = world->now_ms;
	clock->reachable_sum = sum;
	world->connected_ms = clock_correct(clock, clock->reachable_ms, world->now_ms);
}

void clock_correct_world(struct clock *clock, struct world *world)
{
	uint64_t previous_sum = clock->future_sum;

	clock->future_sum = 0;
	clock_visit_world(clock, world, clock_sum_future);
	if (clock->future_sum != previous_sum)
		clock->future_seen_ms = world->now_ms;
	clock_visit_world(clock, world, clock_fix);
	clock_watch_nodes(clock, world);
}
