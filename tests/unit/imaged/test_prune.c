/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/prune.h"

#include "tests/lib/test.h"

JT_CASE(unused_image_is_pruned_after_a_week_or_when_space_is_low)
{
	const int64_t day_ms = 24 * 3600 * 1000ll;

	JT_FALSE(prune_is_due(0, 100 * day_ms, true));
	JT_FALSE(prune_is_due(day_ms, 7 * day_ms, false));
	JT_TRUE(prune_is_due(day_ms, 8 * day_ms, false));
	JT_TRUE(prune_is_due(day_ms, day_ms, true));
}

JT_MAIN(JT_RUN(unused_image_is_pruned_after_a_week_or_when_space_is_low))
