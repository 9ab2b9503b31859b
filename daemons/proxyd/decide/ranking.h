/* SPDX-License-Identifier: Apache-2.0
 *
 * ranking.h - counts the requests of a route by path, and keeps the slowest and most failing paths.
 *
 * Pure, and of fixed size: a new path displaces the least important one.  Times are monotonic. */
#pragma once

#include "daemons/proxyd/decide/paths.h"

#define RANKING_PATHS   48
#define RANKING_HALF_MS 300000 /* the counts cover one to two of these */
#define RANKING_SLOW_US 100000
#define RANKING_EXACT   32 /* requests of each second that a sampler takes */
#define RANKING_WEIGHT  64 /* of the later ones, it takes one in so many */

struct ranking_counts {
	uint64_t requests, failures, total_us, longest_us;
};

/* Zeroed: empty. */
struct ranking {
	/* Apart from the rest, so that a search reads little memory. */
	uint32_t ids[RANKING_PATHS];
	uint64_t scores[RANKING_PATHS];
	struct ranking_path {
		char name[PATHS_NAME_BYTES];
		struct ranking_counts before, current;
	} paths[RANKING_PATHS];
	int64_t half; /* number of the current one since the clock began */
};

/* Zeroed: ready. */
struct ranking_sampler {
	int64_t until_ms;
	uint32_t n, random;
};

/* How many requests does this one stand for?  0: skip it.  The choice is random, since a fixed step
 * would see only one path of a client that alternates between two. */
static inline unsigned ranking_weigh(struct ranking_sampler *sampler, int64_t now_ms)
{
	if (now_ms >= sampler->until_ms) {
		sampler->until_ms = now_ms + 1000;
		sampler->n = 0;
	}
	if (sampler->n++ < RANKING_EXACT)
		return 1;
	sampler->random = sampler->random * 1664525 + 1013904223;
	return sampler->random <= UINT32_MAX / RANKING_WEIGHT ? RANKING_WEIGHT : 0;
}

/* Add @more to the counts of @pattern. */
void ranking_note(struct ranking *ranking, const struct paths_pattern *pattern,
		  const struct ranking_counts *more, int64_t now_ms);

/* Drop the counts that are too old. */
void ranking_expire(struct ranking *ranking, int64_t now_ms);

/* Without requests, @path is unused. */
struct ranking_counts ranking_sum(const struct ranking_path *path);

/* How much a path matters: its average time, and a second for each failure. */
uint64_t ranking_score(const struct ranking_counts *counts);
