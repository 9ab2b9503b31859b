/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/procfs.h"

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

JT_MAIN(JT_RUN(a_closed_port_is_explained_by_the_other_sockets),
	JT_RUN(only_the_programs_listening_sockets_are_listed),
	JT_RUN(a_program_has_moved_only_if_it_listens_elsewhere_instead),
	JT_RUN(a_file_system_that_turned_read_only_is_noticed))
