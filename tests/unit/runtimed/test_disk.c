/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/disk.h"

#include "daemons/runtimed/image/prune.h"
#include "tests/lib/test.h"

#define GIB (1ull << 30)

JT_CASE(disk_is_full_below_a_reserve)
{
	JT_FALSE(disk_is_full(2 * GIB, 4000 * GIB, false));
	JT_TRUE(disk_is_full(GIB - 1, 4000 * GIB, false));
	JT_FALSE(disk_is_full(GIB, 10 * GIB, false)); /* a part of a small one is enough */
	JT_TRUE(disk_is_full(GIB / 4, 10 * GIB, false));
	JT_FALSE(disk_is_full(0, 0, false));
}

JT_CASE(full_disk_clears_with_hysteresis)
{
	JT_TRUE(disk_is_full(GIB + 1, 4000 * GIB, true));
	JT_FALSE(disk_is_full(2 * GIB, 4000 * GIB, true));
}

JT_CASE(disk_low_on_inodes_is_full_unless_it_has_no_inode_limit)
{
	JT_TRUE(disk_lacks_inodes(9999, 5000000, false));
	JT_FALSE(disk_lacks_inodes(10000, 5000000, false));
	JT_TRUE(disk_lacks_inodes(10000, 5000000, true));
	JT_FALSE(disk_lacks_inodes(500, 1000, false));
	JT_FALSE(disk_lacks_inodes(0, 0, true));
}

JT_CASE(image_pruning_starts_before_the_disk_is_full)
{
	JT_TRUE(disk_is_tight(5 * GIB, 40 * GIB));
	JT_FALSE(disk_is_tight(6 * GIB, 40 * GIB));
	JT_FALSE(disk_is_tight(20 * GIB, 4000 * GIB));
	JT_FALSE(disk_is_tight(0, 0));
}

JT_CASE(copy_leaves_a_reserve_above_that_of_a_full_disk)
{
	JT_EQ(disk_lacks_for_copy(12 * GIB, 4000 * GIB, 10 * GIB), 0);
	JT_EQ(disk_lacks_for_copy(11 * GIB, 4000 * GIB, 10 * GIB), GIB);
	JT_EQ(disk_lacks_for_copy(GIB / 2, 10 * GIB, 0), GIB / 2);
	JT_FALSE(disk_is_full(GIB, 10 * GIB, true));
	JT_EQ(disk_lacks_for_copy(0, 0, 0), 0);
}

JT_CASE(no_space_error_is_recognized_by_its_message)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_DOCKER_ERROR, "write /data/file: no space left on device");
	JT_TRUE(disk_is_no_space_error(&err));
	jaco_err_set(&err, JACO_DOCKER_ERROR, "manifest unknown");
	JT_FALSE(disk_is_no_space_error(&err));
}

JT_CASE(unused_image_is_pruned_after_a_week_or_when_space_is_low)
{
	const int64_t day_ms = 24 * 3600 * 1000ll;

	JT_FALSE(prune_is_due(0, 100 * day_ms, true));
	JT_FALSE(prune_is_due(day_ms, 7 * day_ms, false));
	JT_TRUE(prune_is_due(day_ms, 8 * day_ms, false));
	JT_TRUE(prune_is_due(day_ms, day_ms, true));
}

JT_MAIN(JT_RUN(unused_image_is_pruned_after_a_week_or_when_space_is_low),
	JT_RUN(disk_is_full_below_a_reserve),
	JT_RUN(copy_leaves_a_reserve_above_that_of_a_full_disk),
	JT_RUN(disk_low_on_inodes_is_full_unless_it_has_no_inode_limit),
	JT_RUN(image_pruning_starts_before_the_disk_is_full),
	JT_RUN(no_space_error_is_recognized_by_its_message),
	JT_RUN(full_disk_clears_with_hysteresis))
