/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/upstream/outage.h"

#define QUERIES_MIN 10
#define LASTS_MS    20000
#define QUIET_MS    60000

void outage_add(struct outage *outage, bool is_answered, int64_t now_ms)
{
	if (is_answered || now_ms - outage->last_ms > QUIET_MS)
		outage->n_failed = 0;
	if (is_answered)
		return;
	if (outage->n_failed++ == 0)
		outage->first_ms = now_ms;
	outage->last_ms = now_ms;
}

bool outage_is_active(const struct outage *outage, int64_t now_ms)
{
	return outage->n_failed >= QUERIES_MIN && outage->last_ms - outage->first_ms >= LASTS_MS &&
	       now_ms - outage->last_ms <= QUIET_MS;
}
