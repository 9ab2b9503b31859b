/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/repeat.h"

void jaco_repeat_add(struct jaco_repeat *repeat, struct jaco_repeat_rule rule, int64_t now_ms)
{
	int64_t gap_ms = now_ms - repeat->last_ms;

	if (repeat->count == 0 || gap_ms < 0 || gap_ms > rule.gap_ms)
		*repeat = (struct jaco_repeat){.count = 0};
	else if (gap_ms > repeat->longest_gap_ms)
		repeat->longest_gap_ms = gap_ms;
	repeat->count += repeat->count < UINT32_MAX;
	repeat->last_ms = now_ms;
}

uint32_t jaco_repeat_count(const struct jaco_repeat *repeat, struct jaco_repeat_rule rule,
			   int64_t now_ms)
{
	int64_t quiet_ms = now_ms - repeat->last_ms;

	return repeat->count >= rule.times && quiet_ms >= 0 &&
			       quiet_ms <= 2 * repeat->longest_gap_ms
		       ? repeat->count
		       : 0;
}
