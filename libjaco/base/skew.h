/* SPDX-License-Identifier: Apache-2.0
 *
 * skew.h - recognizes times that a wrong wall clock recorded.
 *
 * A clock may be years off and then be corrected.  Code that waits from a recorded wall time must
 * check it here, or the wait lasts as long as the clock was wrong. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Correct clocks of two nodes may differ by this much. */
#define JACO_SKEW_MS INT64_C(60000)
/* A larger difference is shown to users. */
#define JACO_SKEW_NOTICED_MS INT64_C(5000)

/* Is @past_ms, the wall time of a past event, later than skew can explain?  Both times may be any
 * number. */
static inline bool jaco_skew_is_future(int64_t past_ms, int64_t now_ms)
{
	return past_ms > now_ms && (uint64_t)past_ms - (uint64_t)now_ms > (uint64_t)JACO_SKEW_MS;
}
