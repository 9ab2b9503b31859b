/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/port_history.h"

#include "tests/lib/test.h"

static bool is_closed_at(struct port_history *history, bool is_open, int64_t second)
{
	(void)port_history_add(history, (struct procfs_port){.is_open = is_open}, 45000,
			       second * 1000);
	return history->is_closed;
}

static bool is_stuck_at(struct port_history *history, int backlog, int drops, int second)
{
	(void)port_history_add(history,
			       (struct procfs_port){true, (uint64_t)backlog, (uint64_t)drops},
			       45000, (int64_t)second * 1000);
	return history->is_stuck;
}

JT_CASE(a_start_and_a_reload_get_time)
{
	struct port_history history = {.was_open = false};

	JT_FALSE(is_closed_at(&history, false, 1));
	JT_FALSE(is_closed_at(&history, false, 45));
	JT_TRUE(is_closed_at(&history, false, 46));
	JT_FALSE(is_closed_at(&history, true, 50));
	JT_FALSE(is_closed_at(&history, false, 60));
	JT_FALSE(is_closed_at(&history, false, 69));
	JT_TRUE(is_closed_at(&history, false, 70));
}

JT_CASE(backlog_that_only_grows_is_stuck_until_it_shrinks)
{
	struct port_history growing = {.was_open = false}, full = growing;

	for (int s = 1; s < 40; s += 2) {
		JT_EQ(is_stuck_at(&growing, s, 0, s), s > 30);
		JT_EQ(is_stuck_at(&full, 9000, s, s), s > 30);
	}
	JT_TRUE(is_stuck_at(&growing, 39, 0, 900));
	JT_FALSE(is_stuck_at(&growing, 38, 0, 910));
}

JT_CASE(busy_programs_and_stray_packets_are_not_stuck)
{
	struct port_history level = {.was_open = false}, varying = level, strays = level;

	for (int s = 1; s < 900; s += 2) {
		JT_FALSE(is_stuck_at(&level, 9, 0, s));
		JT_FALSE(is_stuck_at(&varying, s % 20, s, s));
		JT_FALSE(is_stuck_at(&strays, s / 60, 0, s));
	}
}

JT_CASE(only_sockets_that_other_hosts_reach_count)
{
	static const char udp[] =
		"1: 00000000:1388 00000000:0000 07 00000000:00000A00 00:0 0 0 0 77 2 0 3  \n"
		"2: 0100007F:1389 00000000:0000 07 00000000:00000000 00:0 0 0 0 78 2 0 0\n";
	struct procfs_port seen = {.is_open = false};

	procfs_add_port(&seen, udp, true, 5001);
	procfs_add_port(&seen, udp, false, 5000);
	JT_FALSE(seen.is_open);
	procfs_add_port(&seen, udp, true, 5000);
	JT_TRUE(seen.is_open && seen.backlog == 0xa00 && seen.drops == 3);
}

JT_MAIN(JT_RUN(a_start_and_a_reload_get_time),
	JT_RUN(backlog_that_only_grows_is_stuck_until_it_shrinks),
	JT_RUN(busy_programs_and_stray_packets_are_not_stuck),
	JT_RUN(only_sockets_that_other_hosts_reach_count))
