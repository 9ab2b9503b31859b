/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/shortage.h"

#include "tests/lib/test.h"

#define SEEN(minute, five_minutes, used) ((struct shortage_seen){minute, five_minutes, used})
#define JUDGE(before, ...)               judge(SHORTAGE_##before, __VA_ARGS__)

static const struct shortage_seen idle = {0, 0, 50}, unknown = {-1, -1, 100};

static enum shortage_kind judge(enum shortage_kind before, struct shortage_seen memory,
				struct shortage_seen disk, struct shortage_seen processor)
{
	const struct shortage_seen seen[SHORTAGE_END] = {[SHORTAGE_MEMORY] = memory,
							 [SHORTAGE_DISK] = disk,
							 [SHORTAGE_PROCESSOR] = processor};

	return shortage_judge(seen, before);
}

JT_CASE(each_kind_has_its_limit_and_memory_comes_first)
{
	JT_EQ(JUDGE(NONE, idle, idle, idle), SHORTAGE_NONE);
	JT_EQ(JUDGE(NONE, SEEN(19, 50, 99), SEEN(89, 90, 0), SEEN(79, 90, 900)), SHORTAGE_NONE);
	JT_EQ(JUDGE(NONE, SEEN(20, 5, 90), SEEN(95, 95, 0), SEEN(95, 95, 200)), SHORTAGE_MEMORY);
	JT_EQ(JUDGE(NONE, idle, SEEN(90, 20, 0), SEEN(95, 95, 200)), SHORTAGE_DISK);
	JT_EQ(JUDGE(NONE, idle, idle, SEEN(80, 20, 100)), SHORTAGE_PROCESSOR);
}

JT_CASE(kernel_without_pressure_data_reports_no_shortage)
{
	JT_EQ(JUDGE(NONE, unknown, unknown, unknown), SHORTAGE_NONE);
	JT_EQ(JUDGE(MEMORY, unknown, unknown, unknown), SHORTAGE_NONE);
}

/* It waits for its own limit, and the node has enough. */
JT_CASE(a_container_at_its_limit_is_no_shortage_of_the_node)
{
	JT_EQ(JUDGE(NONE, SEEN(95, 95, 60), idle, SEEN(95, 95, 30)), SHORTAGE_NONE);
	JT_EQ(JUDGE(MEMORY, SEEN(95, 95, 60), idle, idle), SHORTAGE_NONE);
}

JT_CASE(shortage_clears_with_hysteresis)
{
	JT_EQ(JUDGE(MEMORY, SEEN(0, 10, 90), idle, idle), SHORTAGE_MEMORY);
	JT_EQ(JUDGE(MEMORY, SEEN(0, 9, 90), idle, idle), SHORTAGE_NONE);
	JT_EQ(JUDGE(PROCESSOR, idle, idle, SEEN(40, 0, 75)), SHORTAGE_PROCESSOR);
	JT_EQ(JUDGE(PROCESSOR, idle, idle, SEEN(39, 0, 75)), SHORTAGE_NONE);
}

JT_MAIN(JT_RUN(each_kind_has_its_limit_and_memory_comes_first),
	JT_RUN(kernel_without_pressure_data_reports_no_shortage),
	JT_RUN(a_container_at_its_limit_is_no_shortage_of_the_node),
	JT_RUN(shortage_clears_with_hysteresis))
