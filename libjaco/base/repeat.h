/* SPDX-License-Identifier: Apache-2.0
 *
 * repeat.h - recognizes a fault that repeats, so that it counts between its occurrences too.  Pure.
 *
 * Occurrences form a series while each follows the previous one within the rule's gap.  A series
 * with enough of them is active until twice its longest gap has passed without another one: a
 * fast series ends soon after it is fixed, and a slow one is not lost between occurrences. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct jaco_repeat_rule {
	uint32_t times; /* at least 2 */
	int64_t gap_ms;
};

/* Zero-initialized: no occurrence. */
struct jaco_repeat {
	uint32_t count; /* of the series */
	int64_t last_ms, longest_gap_ms;
};

/* Record an occurrence.  All times of one series must come from the same clock. */
void jaco_repeat_add(struct jaco_repeat *repeat, struct jaco_repeat_rule rule, int64_t now_ms);

/* The number of occurrences if the series is active, else 0. */
uint32_t jaco_repeat_count(const struct jaco_repeat *repeat, struct jaco_repeat_rule rule,
			   int64_t now_ms);
