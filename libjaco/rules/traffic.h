/* SPDX-License-Identifier: Apache-2.0
 *
 * traffic.h - decides whether a symptom of requests, such as 404 or slowness, is a fault.
 *
 * Pure.  schedd applies it to a new replica and the conditions to a route, so they agree. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* From the first such request to the last; a warm-up may be shorter. */
#define JACO_TRAFFIC_SPAN_MS 10000
#define JACO_TRAFFIC_MIN     5 /* fewer such requests prove nothing */

/* Is @part at least three quarters of @all, which is not 0? */
static inline bool jaco_traffic_is_most(uint64_t part, uint64_t all)
{
	return all && 4 * part >= 3 * all;
}

static inline bool jaco_traffic_is_fault(uint64_t part, uint64_t all)
{
	return part >= JACO_TRAFFIC_MIN && jaco_traffic_is_most(part, all);
}
