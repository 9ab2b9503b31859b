/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/disk.h"

#include "daemons/runtimed/slot/gauge.h"
#include "tests/lib/test.h"

#define GIB (1ull << 30)
#define HOUR_MS (3600 * 1000LL)

JT_CASE(disk_is_full_below_a_reserve)
{
	JT_FALSE(engine_room_is_full(2 * GIB, 4000 * GIB, false));
	JT_TRUE(engine_room_is_full(GIB - 1, 4000 * GIB, false));
	JT_FALSE(engine_room_is_full(GIB, 10 * GIB, false)); /* a part of a small one is enough */
	JT_TRUE(engine_room_is_full(GIB / 4, 10 * GIB, false));
	JT_FALSE(engine_room_is_full(0, 0, false));
}

JT_CASE(full_disk_clears_with_hysteresis)
{
	JT_TRUE(engine_room_is_full(GIB + 1, 4000 * GIB, true));
	JT_FALSE(engine_room_is_full(2 * GIB, 4000 * GIB, true));
}

JT_CASE(disk_low_on_inodes_is_full_unless_it_has_no_inode_limit)
{
	JT_TRUE(engine_room_lacks_inodes(9999, 5000000, false));
	JT_FALSE(engine_room_lacks_inodes(10000, 5000000, false));
	JT_TRUE(engine_room_lacks_inodes(10000, 5000000, true));
	JT_FALSE(engine_room_lacks_inodes(500, 1000, false));
	JT_FALSE(engine_room_lacks_inodes(0, 0, true));
}

JT_CASE(image_pruning_starts_before_the_disk_is_full)
{
	JT_TRUE(engine_room_is_tight(5 * GIB, 40 * GIB));
	JT_FALSE(engine_room_is_tight(6 * GIB, 40 * GIB));
	JT_FALSE(engine_room_is_tight(20 * GIB, 4000 * GIB));
	JT_FALSE(engine_room_is_tight(0, 0));
}

JT_CASE(copy_leaves_a_reserve_above_that_of_a_full_disk)
{
	JT_EQ(engine_room_lacks_for_copy(12 * GIB, 4000 * GIB, 10 * GIB), 0);
	JT_EQ(engine_room_lacks_for_copy(11 * GIB, 4000 * GIB, 10 * GIB), GIB);
	JT_EQ(engine_room_lacks_for_copy(GIB / 2, 10 * GIB, 0), GIB / 2);
	JT_FALSE(engine_room_is_full(GIB, 10 * GIB, true));
	JT_EQ(engine_room_lacks_for_copy(0, 0, 0), 0);
}

JT_CASE(no_space_error_is_recognized_by_its_message)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_DOCKER_ERROR, "write /data/file: no space left on device");
	JT_TRUE(engine_room_is_no_space_error(&err));
	jaco_err_set(&err, JACO_DOCKER_ERROR, "manifest unknown");
	JT_FALSE(engine_room_is_no_space_error(&err));
}

static bool is_low(struct gauge *gauge, uint64_t used_gib, uint64_t left_gib, bool is_temporary)
{
	gauge_add(gauge, (struct gauge_level){used_gib * GIB, left_gib * GIB}, 20 * GIB,
		  is_temporary, 0);
	return gauge->is_low;
}

JT_CASE(alarm_begins_at_90_percent_and_ends_below_88)
{
	struct gauge gauge = {.is_low = false};

	JT_FALSE(is_low(&gauge, 89, 11, false));
	JT_TRUE(is_low(&gauge, 90, 10, false));
	JT_TRUE(is_low(&gauge, 88, 12, false));
	JT_FALSE(is_low(&gauge, 87, 13, false));
	JT_FALSE(is_low(&gauge, 0, 0, false)); /* the inodes of Btrfs */
	JT_FALSE(is_low(&gauge, 3900, 100, false));
	JT_TRUE(is_low(&gauge, 3981, 19, false));
}

JT_CASE(temporary_copy_neither_raises_nor_ends_an_alarm)
{
	struct gauge gauge = {.is_low = false};

	JT_FALSE(is_low(&gauge, 95, 5, true));
	JT_TRUE(is_low(&gauge, 91, 9, false));
	JT_TRUE(is_low(&gauge, 95, 5, true));
}

/* A disk of 100 GiB has @gib in use at the start of each hour, and @peak more in its middle.
 * Returns the hours until it is full, or 0. */
static int64_t forecast(const uint64_t *gib, size_t n, uint64_t peak)
{
	struct gauge gauge = {.is_low = false};

	for (size_t i = 0; i < 2 * n; i++) {
		uint64_t used = (gib[i / 2] + i % 2 * peak) * GIB;

		gauge_add(&gauge, (struct gauge_level){used, 100 * GIB - used}, 20 * GIB, false,
			  (int64_t)i * HOUR_MS / 2);
	}
	return gauge.full_in_ms / HOUR_MS;
}

#define FORECAST(peak, ...)                                                                        \
	forecast((uint64_t[]){__VA_ARGS__}, sizeof((uint64_t[]){__VA_ARGS__}) / 8, peak)

JT_CASE(only_steady_growth_that_fills_the_disk_within_a_day_is_an_alarm)
{
	JT_EQ(FORECAST(0, 50, 52, 54, 56, 58, 60), 20);
	JT_EQ(FORECAST(0, 10, 12, 14, 16), 0);      /* it has 42 hours */
	JT_EQ(FORECAST(0, 50, 60, 70), 0);          /* too short to tell */
	JT_EQ(FORECAST(0, 20, 40, 40, 60, 80), 0);  /* single steps */
	JT_EQ(FORECAST(35, 50, 50, 50, 50, 50), 0); /* temporary files */
	JT_EQ(FORECAST(0, 54, 56, 58, 60, 61), 39); /* it does not flap */
	JT_EQ(FORECAST(0, 54, 56, 58, 60, 30), 0);  /* somebody has freed space */
}

JT_MAIN(JT_RUN(alarm_begins_at_90_percent_and_ends_below_88),
	JT_RUN(temporary_copy_neither_raises_nor_ends_an_alarm),
	JT_RUN(only_steady_growth_that_fills_the_disk_within_a_day_is_an_alarm),
	JT_RUN(disk_is_full_below_a_reserve),
	JT_RUN(copy_leaves_a_reserve_above_that_of_a_full_disk),
	JT_RUN(disk_low_on_inodes_is_full_unless_it_has_no_inode_limit),
	JT_RUN(image_pruning_starts_before_the_disk_is_full),
	JT_RUN(no_space_error_is_recognized_by_its_message),
	JT_RUN(full_disk_clears_with_hysteresis))
