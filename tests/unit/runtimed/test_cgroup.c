/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/oom.h"
#include "daemons/runtimed/slot/cgroup.h"
#include "daemons/runtimed/slot/cgroup_usage.h"
#include "daemons/runtimed/slot/pressure.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "libjaco/io/fs.h"
#include "tests/lib/test.h"

#define ID "5c0ffee5c0ffee"

static char root[] = "/tmp/jaco-test-remains-XXXXXX";

static const char *at(const char *path)
{
	static char full[512];

	(void)snprintf(full, sizeof(full), "%s/%s", root, path);
	return full;
}

static void write_file(const char *path, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_fs_replace_cache(at(path), text, strlen(text), 0600, &err), &err);
}

static void make_dir(const char *path)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_fs_mkdirs(at(path), 0700, &err), &err);
}

/* Here a program in the container has made one below its own. */
static const char *const own[] = {"system.slice/docker-" ID ".scope", "docker/" ID,
				  "machine.slice/libpod-" ID ".scope", "libpod_parent/libpod-" ID};

JT_CASE(usage_is_read_from_cgroup_v1_and_v2_without_the_page_cache)
{
	struct cgroup_usage usage;

	make_dir("usage/v2");
	write_file("usage/v2/cpu.stat", "usage_usec 1500\nuser_usec 1000\n");
	write_file("usage/v2/memory.current", "9000\n");
	write_file("usage/v2/memory.stat", "anon 1\nactive_file 7\ninactive_file 2000\n");
	JT_TRUE(cgroup_usage_read(at("usage/v2"), &usage));
	JT_EQ(usage.cpu_us, 1500);
	JT_EQ(usage.memory_bytes, 7000);
	make_dir("usage/cpuacct/docker/c");
	make_dir("usage/memory/docker/c");
	write_file("usage/cpuacct/docker/c/cpuacct.usage", "2500000\n");
	write_file("usage/memory/docker/c/memory.usage_in_bytes", "8000\n");
	write_file("usage/memory/docker/c/memory.stat",
		   "inactive_file 1\ntotal_inactive_file 3000\n");
	JT_TRUE(cgroup_usage_read(at("usage/pids/docker/c"), &usage));
	JT_EQ(usage.cpu_us, 2500);
	JT_EQ(usage.memory_bytes, 5000);
	JT_FALSE(cgroup_usage_read(at("usage/pids/docker/gone"), &usage));
}

JT_CASE(cgroup_is_found_under_each_engine_naming_scheme)
{
	char found[SLOT_GROUP_BYTES] = "", path[SLOT_GROUP_BYTES];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(own); i++) {
		(void)snprintf(path, sizeof(path), "%s/init.scope", own[i]);
		make_dir(path);
		(void)snprintf(path, sizeof(path), "%s/cgroup.events", own[i]);
		JT_FALSE(cgroup_find(root, ID, found));
		write_file(path, "populated 0\nfrozen 0\n"); /* left behind, or not in use yet */
		JT_FALSE(cgroup_find(root, ID, found));
		write_file(path, "populated 1\nfrozen 0\n");
		JT_TRUE(cgroup_find(root, ID, found));
		JT_STR(found, at(own[i]));
		JT_FALSE(cgroup_find(root, "badc0de", found));
		JT_FALSE(cgroup_find(root, "", found));
		JT_EQ(unlink(at(path)), 0);
		(void)snprintf(path, sizeof(path), "%s/pids.current", own[i]); /* version 1 */
		write_file(path, "0\n");
		JT_FALSE(cgroup_find(root, ID, found));
		write_file(path, "10\n");
		JT_TRUE(cgroup_find(root, ID, found));
		JT_EQ(unlink(at(path)), 0);
	}
}

JT_CASE(oom_kills_are_read_from_cgroup_v1_and_v2)
{
	uint64_t kills = 9;

	make_dir("two/docker");
	JT_FALSE(oom_read(at("two/docker"), &kills));
	write_file("two/docker/memory.events", "low 0\noom 5\noom_kill 3\noom_group_kill 0\n");
	JT_TRUE(oom_read(at("two/docker"), &kills));
	JT_EQ(kills, 3);
	make_dir("one/pids/docker");
	make_dir("one/memory/docker");
	write_file("one/memory/docker/memory.oom_control",
		   "oom_kill_disable 0\nunder_oom 0\noom_kill 4\n");
	JT_TRUE(oom_read(at("one/pids/docker"), &kills));
	JT_EQ(kills, 4);
}

/* They come and go while the container runs on. */
static const char *const decoys[] = {
	"system.slice/" ID ".service", /* a health check of podman */
	"system.slice/" ID ".timer",
	"machine.slice/libpod-conmon-" ID ".scope",
	"system.slice/var-lib-containers-storage-overlay\\x2dcontainers-" ID "-userdata-shm.mount",
	"system.slice/run-docker-runtime\\x2drunc-moby-" ID "-runc.mount",
	"docker/" ID "0"};

JT_CASE(unrelated_cgroups_containing_the_id_are_ignored)
{
	char found[SLOT_GROUP_BYTES] = "", path[SLOT_GROUP_BYTES];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(decoys); i++) {
		make_dir(decoys[i]);
		(void)snprintf(path, sizeof(path), "%s/cgroup.events", decoys[i]);
		write_file(path, "populated 1\nfrozen 0\n");
		JT_FALSE(cgroup_find(root, ID, found));
	}
}

JT_CASE(a_group_without_processes_is_empty)
{
	char group[512];

	(void)snprintf(group, sizeof(group), "%s", at("docker"));
	make_dir("docker");
	JT_FALSE(cgroup_is_empty(root, group)); /* no control groups are mounted there */
	write_file("cgroup.procs", "");
	JT_FALSE(cgroup_is_empty(root, group)); /* it does not tell */
	write_file("docker/cgroup.events", "populated 1\nfrozen 0\n");
	JT_FALSE(cgroup_is_empty(root, group));
	write_file("docker/cgroup.events", "populated 0\nfrozen 0\n");
	JT_TRUE(cgroup_is_empty(root, group));
	JT_EQ(unlink(at("docker/cgroup.events")), 0);
	write_file("docker/pids.current", "10\n"); /* version 1 */
	JT_FALSE(cgroup_is_empty(root, group));
	write_file("docker/pids.current", "0\n");
	JT_TRUE(cgroup_is_empty(root, group));
	JT_TRUE(cgroup_is_empty(root, at("docker/gone")));
	JT_FALSE(cgroup_is_empty(root,
				 at("cgroup.procs/odd"))); /* only "there is none" is an answer */
}

JT_CASE(throttling_is_found_in_a_parent_group_of_both_versions)
{
	char top[512];

	(void)snprintf(top, sizeof(top), "%s", at("quota"));
	make_dir("quota");
	make_dir("quota/cpu");
	make_dir("quota/cpu/server");
	write_file("quota/cpu.stat", "usage_usec 1\nnr_throttled 4\nthrottled_usec 7000\n");
	write_file("quota/cpu/cpu.stat", "nr_throttled 0\nthrottled_time 0\n");
	write_file("quota/cpu/server/cpu.stat", "nr_throttled 2\nthrottled_time 9000000\n");
	JT_EQ(pressure_read_throttled_ms(top, "0::/system.slice/jaco.service\n"), 7);
	JT_EQ(pressure_read_throttled_ms(top, "3:cpuset:/\n1:cpu:/server/unit\n0::/\n"), 9);
	JT_EQ(pressure_read_throttled_ms(top, "2:cpu,cpuacct:/server\n"), 9);
	JT_EQ(pressure_read_throttled_ms(top, "1:cpu:/\n0::/\n"), 0);
	JT_EQ(pressure_read_throttled_ms(top, ""), 0);
}

static int make_root(void **state)
{
	(void)state;
	return mkdtemp(root) ? 0 : -1;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at_depth)
{
	(void)st, (void)kind, (void)at_depth;
	return remove(path);
}

static int remove_root(void **state)
{
	(void)state;
	return nftw(root, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

int main(void)
{
	const struct CMUnitTest cases[] = {
		JT_RUN(throttling_is_found_in_a_parent_group_of_both_versions),
		JT_RUN(cgroup_is_found_under_each_engine_naming_scheme),
		JT_RUN(unrelated_cgroups_containing_the_id_are_ignored),
		JT_RUN(usage_is_read_from_cgroup_v1_and_v2_without_the_page_cache),
		JT_RUN(a_group_without_processes_is_empty),
		JT_RUN(oom_kills_are_read_from_cgroup_v1_and_v2)};

	return cmocka_run_group_tests(cases, make_root, remove_root);
}
