/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/disk.h"

#include "daemons/runtimed/image/prune.h"
#include "tests/lib/test.h"

#define GIB (1ull << 30)

JT_CASE(a_disk_is_full_before_nothing_is_left)
{
	JT_FALSE(disk_is_full(2 * GIB, 4000 * GIB, false));
	JT_TRUE(disk_is_full(GIB - 1, 4000 * GIB, false));
	JT_FALSE(disk_is_full(GIB, 10 * GIB, false)); /* a part of a small one is enough */
	JT_TRUE(disk_is_full(GIB / 4, 10 * GIB, false));
	JT_FALSE(disk_is_full(0, 0, false));
}

JT_CASE(it_has_room_again_when_it_has_some_to_spare)
{
	JT_TRUE(disk_is_full(GIB + 1, 4000 * GIB, true));
	JT_FALSE(disk_is_full(2 * GIB, 4000 * GIB, true));
}

JT_CASE(a_disk_without_inodes_is_full_unless_it_counts_none)
{
	JT_TRUE(disk_lacks_inodes(9999, 5000000, false));
	JT_FALSE(disk_lacks_inodes(10000, 5000000, false));
	JT_TRUE(disk_lacks_inodes(10000, 5000000, true));
	JT_FALSE(disk_lacks_inodes(500, 1000, false));
	JT_FALSE(disk_lacks_inodes(0, 0, true));
}

JT_CASE(unneeded_images_go_before_the_disk_is_full)
{
	JT_TRUE(disk_is_tight(5 * GIB, 40 * GIB));
	JT_FALSE(disk_is_tight(6 * GIB, 40 * GIB));
	JT_FALSE(disk_is_tight(20 * GIB, 4000 * GIB));
	JT_FALSE(disk_is_tight(0, 0));
}

JT_CASE(an_engine_says_in_words_that_it_has_no_room)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_DOCKER_ERROR, "write /data/file: no space left on device");
	JT_TRUE(disk_is_no_space_error(&err));
	jaco_err_set(&err, JACO_DOCKER_ERROR, "manifest unknown");
	JT_FALSE(disk_is_no_space_error(&err));
}

JT_CASE(an_image_that_nobody_names_goes_after_a_week_or_for_want_of_room)
{
	const int64_t day_ms = 24 * 3600 * 1000ll;

	JT_FALSE(prune_is_due(0, 100 * day_ms, true));
	JT_FALSE(prune_is_due(day_ms, 7 * day_ms, false));
	JT_TRUE(prune_is_due(day_ms, 8 * day_ms, false));
	JT_TRUE(prune_is_due(day_ms, day_ms, true));
}

JT_MAIN(JT_RUN(an_image_that_nobody_names_goes_after_a_week_or_for_want_of_room),
	JT_RUN(a_disk_is_full_before_nothing_is_left),
	JT_RUN(a_disk_without_inodes_is_full_unless_it_counts_none),
	JT_RUN(unneeded_images_go_before_the_disk_is_full),
	JT_RUN(an_engine_says_in_words_that_it_has_no_room),
	JT_RUN(it_has_room_again_when_it_has_some_to_spare))
