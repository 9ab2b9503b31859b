/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/procfs.h"

#include "libjaco/base/auto.h"
#include "tests/lib/test.h"

/* As a little-endian kernel prints them. */
static const char sockets[] =
	"  sl  local_address rem_address   st tx_queue\n"
	"   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000\n"
	"   1: 0100007F:1F90 00000000:0000 0A 00000000:00000000\n"
	"   2: 0B00007F:A001 00000000:0000 0A 00000000:00000000\n"
	"   3: 0200F40A:0050 0100F40A:C000 01 00000000:00000000\n"
	"   4: 00000000000000000000000000000000:0BB8 00000000000000000000000000000000:0000 0A 0\n"
	"   5: 00000000000000000000000001000000:0BB9 00000000000000000000000000000000:0000 0A 0\n"
	"   6: 00000000:0016 00000000:0000 0A";

static const char mounts[] =
	"1 0 0:1 / /data rw - nfs4 nas:/ rw\n"
	"2 0 8:1 /a /data rw,relatime shared:1 - ext4 /dev/sda1 ro,errors=remount-ro\n"
	"3 0 8:2 /b /logs rw - ext4 /dev/sda2 rw,errors=remount-ro\n"
	"4 0 0:2 / /nas rw - nfs4 nas:/ rw\n";

JT_CASE(only_the_programs_listening_sockets_are_listed)
{
	struct procfs_listeners listeners = {.n = 0};

	procfs_add_listeners(&listeners, sockets);
	JT_EQ(listeners.n, 3);
	JT_STR(listeners.v[0], "127.0.0.1:8080");
	JT_STR(listeners.v[1], "[::]:3000");
	JT_STR(listeners.v[2], "[::1]:3001");
}

JT_CASE(a_program_has_moved_only_if_it_listens_elsewhere_instead)
{
	static const struct procfs_listeners before = {{"[::]:22", "[::]:3000", "[::]:40001"}, 3};
	static const struct {
		struct procfs_listeners now;
		enum procfs_move move;
	} rows[] = {{{{"0.0.0.0:3000", "[::]:22", "[::]:9000"}, 3}, PROCFS_SAME},
		    {{{"[::]:22", "[::]:40002", "127.0.0.1:9000"}, 3}, PROCFS_FEWER},
		    {{{"[::]:22", "[::]:3001"}, 2}, PROCFS_MOVED},
		    {{{"127.0.0.1:3000"}, 1}, PROCFS_MOVED}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		JT_EQ(procfs_compare_listeners(&before, &rows[i].now), rows[i].move);
}

JT_CASE(a_file_system_that_turned_read_only_is_noticed)
{
	struct procfs_mount mount;

	JT_TRUE(procfs_find_mount(mounts, "/data", &mount));
	JT_TRUE(mount.is_read_only && mount.is_local);
	JT_TRUE(procfs_find_mount(mounts, "/logs", &mount));
	JT_FALSE(mount.is_read_only);
	JT_TRUE(procfs_find_mount(mounts, "/nas", &mount));
	JT_FALSE(mount.is_local);
	JT_FALSE(procfs_find_mount(mounts, "/dat", &mount));
}

JT_CASE(a_closed_port_is_explained_by_the_other_sockets)
{
	struct procfs_listeners listeners = {.n = 0};
	char why[128];

	JT_FALSE(procfs_explain_port(&listeners, 8080, why, sizeof(why)));
	procfs_add_listeners(&listeners, sockets);
	JT_FALSE(procfs_explain_port(&listeners, 3000, why, sizeof(why)));
	JT_TRUE(procfs_explain_port(&listeners, 8080, why, sizeof(why)));
	JT_STR(why, "the program listens on 127.0.0.1:8080 only");
	JT_TRUE(procfs_explain_port(&listeners, 80, why, sizeof(why)));
	JT_STR(why, "the program listens on [::]:3000, not on port 80");
}

JT_CASE(connections_to_other_hosts_are_listed_also_after_their_end)
{
	const char *text = "0: 0100007F:C000 0100007F:1538 01 0\n"
			   "1: 0200F40A:C001 0300F40A:1538 02 0\n"
			   "2: 0200F40A:C002 0300F40A:1538 06 0\n";
	struct procfs_connection one;

	JT_TRUE(procfs_next_connection(&text, &one));
	JT_TRUE(one.local_port == 0xc002 && one.port == 5432 && !one.is_open && one.ip.b[15] == 3);
	JT_FALSE(procfs_next_connection(&text, &one));
	text = sockets;
	JT_TRUE(procfs_next_connection(&text, &one) && one.is_open);
	JT_FALSE(procfs_next_connection(&text, &one));
}

JT_CASE(cpu_time_is_that_of_a_process_and_its_descendants)
{
	struct procfs_process all[] = {{9, 8, 100}, {5, 1, 1000}, {8, 7, 10}, {6, 5, 1000}, {0}};

	JT_TRUE(procfs_parse_process("7 (a) S 9 (b) S 5 7 7 0 -1 4 0 0 0 0 1 2 3 4 20 0\n",
				     &all[4]));
	JT_EQ(all[4].parent, 5);
	JT_EQ(procfs_sum_ticks(all, JACO_ARRAY_SIZE(all), 7), 120);
	JT_EQ(procfs_sum_ticks(all, JACO_ARRAY_SIZE(all), 4), 0);
	JT_FALSE(procfs_parse_process("7 (a) S 5 7", &all[4]));
}

JT_MAIN(JT_RUN(connections_to_other_hosts_are_listed_also_after_their_end),
	JT_RUN(cpu_time_is_that_of_a_process_and_its_descendants),
	JT_RUN(a_closed_port_is_explained_by_the_other_sockets),
	JT_RUN(only_the_programs_listening_sockets_are_listed),
	JT_RUN(a_program_has_moved_only_if_it_listens_elsewhere_instead),
	JT_RUN(a_file_system_that_turned_read_only_is_noticed))
