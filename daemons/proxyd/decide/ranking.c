/* SPDX-License-Identifier: Apache-2.0
 *
 * ranking.c - see ranking.h. */
#include "daemons/proxyd/decide/ranking.h"

#include <string.h>

#include "libjaco/base/auto.h"

#define FAILURE_US 1000000

static void ranking_add(struct ranking_counts *sum, const struct ranking_counts *more)
{
	sum->requests += more->requests;
	sum->failures += more->failures;
	sum->total_us += more->total_us;
	sum->longest_us = JACO_MAX(sum->longest_us, more->longest_us);
}

struct ranking_counts ranking_sum(const struct ranking_path *path)
{
	struct ranking_counts sum = path->before;

	ranking_add(&sum, &path->current);
	return sum;
}

uint64_t ranking_score(const struct ranking_counts *counts)
{
	return counts->requests
		       ? 1 + counts->total_us / counts->requests + counts->failures * FAILURE_US
		       : 0;
}

/* The clocks of two workers differ a little, so an earlier time changes nothing. */
void ranking_expire(struct ranking *ranking, int64_t now_ms)
{
	static const struct ranking_counts none;
	int64_t half = now_ms / RANKING_HALF_MS;

	if (half <= ranking->half)
		return;
	for (size_t i = 0; i < RANKING_PATHS; i++) {
		struct ranking_path *path = &ranking->paths[i];

		path->before = half == ranking->half + 1 ? path->current : none;
		path->current = none;
		ranking->scores[i] = ranking_score(&path->before);
	}
	ranking->half = half;
}

static size_t ranking_find_least(const struct ranking *ranking)
{
	size_t least = 0;

	for (size_t i = 1; i < RANKING_PATHS; i++)
		if (ranking->scores[i] < ranking->scores[least])
			least = i;
	return least;
}

void ranking_note(struct ranking *ranking, const struct paths_pattern *pattern,
		  const struct ranking_counts *more, int64_t now_ms)
{
	struct ranking_counts sum;
	size_t i = 0;

	ranking_expire(ranking, now_ms);
	while (i < RANKING_PATHS && (ranking->ids[i] != pattern->id ||
				     strcmp(ranking->paths[i].name, pattern->name) != 0))
		i++;
	if (i == RANKING_PATHS) {
		i = ranking_find_least(ranking);
		ranking->ids[i] = pattern->id;
		ranking->paths[i] = (struct ranking_path){.name = ""};
		memcpy(ranking->paths[i].name, pattern->name, strlen(pattern->name));
	}
	ranking_add(&ranking->paths[i].current, more);
	sum = ranking_sum(&ranking->paths[i]);
	ranking->scores[i] = ranking_score(&sum);
}
