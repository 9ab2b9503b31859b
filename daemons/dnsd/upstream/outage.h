/* SPDX-License-Identifier: Apache-2.0
 *
 * outage.h - decides whether the upstream resolvers are down.  Pure.
 *
 * They are down when 10 queries in a row, over at least 20 s, got no answer from any of them.  The
 * outage ends with the first answer, or after a minute without a query. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Zero-initialized: none. */
struct outage {
	uint64_t n_failed;
	int64_t first_ms, last_ms;
};

/* Record the result of one query. */
void outage_add(struct outage *outage, bool is_answered, int64_t now_ms);
bool outage_is_active(const struct outage *outage, int64_t now_ms);
