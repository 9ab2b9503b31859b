/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/gauge.h"

#include <string.h>

#define HOUR_MS        (3600 * 1000LL)
#define DAY_MS         (24 * HOUR_MS)
#define LOW_PERMILLE   900
#define CLEAR_PERMILLE 880

uint32_t gauge_permille(struct gauge_level level)
{
	double used = (double)level.used;

	return level.used ? (uint32_t)(used * 1000 / (used + (double)level.left)) : 0;
}

static void gauge_add_to_hour(struct gauge *gauge, uint64_t used, int64_t now_ms)
{
	size_t n = gauge->n_hours;

	if (n > 0 && now_ms - gauge->hours[n - 1].begun_ms < HOUR_MS) {
		if (used < gauge->hours[n - 1].used)
			gauge->hours[n - 1].used = used;
		return;
	}
	if (n == GAUGE_HOURS)
		memmove(gauge->hours, gauge->hours + 1, --n * sizeof(*gauge->hours));
	gauge->hours[n].begun_ms = now_ms;
	gauge->hours[n].used = used;
	gauge->n_hours = n + 1;
}

/* The growth per millisecond in the slowest hour; not positive if there is none. */
static double gauge_find_growth(const struct gauge *gauge)
{
	double slowest = 0;

	for (size_t i = 1; gauge->n_hours == GAUGE_HOURS && i < GAUGE_HOURS; i++) {
		double rate = ((double)gauge->hours[i].used - (double)gauge->hours[i - 1].used) /
			      (double)(gauge->hours[i].begun_ms - gauge->hours[i - 1].begun_ms);

		if (i == 1 || rate < slowest)
			slowest = rate;
	}
	return slowest;
}

/* An alarm ends only well below its threshold, so that it does not flap. */
void gauge_add(struct gauge *gauge, struct gauge_level level, uint64_t ample, bool is_temporary,
	       int64_t now_ms)
{
	uint32_t permille = gauge_permille(level);
	double horizon_ms = gauge->full_in_ms ? 2 * DAY_MS : DAY_MS, rate;

	gauge->level = level;
	gauge->is_low = gauge->is_low
				? permille >= CLEAR_PERMILLE && level.left < ample + ample / 5
				: permille >= LOW_PERMILLE && level.left < ample && !is_temporary;
	if (is_temporary)
		return;
	gauge_add_to_hour(gauge, level.used, now_ms);
	rate = gauge_find_growth(gauge);
	gauge->full_in_ms = (double)level.left < rate * horizon_ms
				    ? (int64_t)((double)level.left / rate) + 1
				    : 0;
}
