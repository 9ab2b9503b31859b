/* SPDX-License-Identifier: Apache-2.0
 *
 * test_walk.c - which changes to real files count as a migration. */
#include "daemons/runtimed/change/walk.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define TICK_US 25000 /* the times of files come from a coarse clock */

static const struct row {
	const char *script, *change;
} rows[] = {
	{"cat sub/old >/dev/null", ""},
	{"chmod 600 sub/old; chown -R $(id -u) .", ""},
	{"echo 1 >app.pid; echo 1 >sub/gone.pid; rm sub/gone.pid; mkfifo pipe", ""},
	{"echo 1 >>error.log; mkdir logs cache; echo 1 >logs/today", ""},
	{": >db-wal; echo 1 >db-shm", ""},
	{"echo 2 >>sub/old", "the file /data/sub/old"},
	{"mkdir v2; : >v2/format", "the file /data/v2/format"},
	{"echo 1 >000003.log", "the file /data/000003.log"},
	{"echo 1 >db-wal", "the file /data/db-wal"},
	{"rm sub/old", "the directory /data/sub"},
	{"mv sub/old sub/new", "the directory /data/sub"},
	{": >'a`b'", "the file /data/a?b"},
};

static void run_script(const char *directory, const char *script)
{
	char line[512];

	(void)jaco_str_format(line, sizeof(line), "set -e; cd %s; %s", directory, script);
	JT_EQ(system(line), 0);
}

static void await_walk(const struct walk *walk)
{
	while (walk_is_busy(walk))
		(void)usleep(1000);
}

/* What a container finds that mounts @path and runs @script there. */
static struct walk_result walk_around(const char *path, const char *script)
{
	struct jaco_pair place = {"/data", path};
	struct walk *walk = walk_new(NULL, &(struct jaco_pairs){.items = &place, .n = 1});
	struct walk_result result;

	await_walk(walk);
	(void)usleep(TICK_US);
	if (script)
		run_script(path, script);
	walk_compare(walk);
	await_walk(walk);
	result = walk_get_result(walk);
	walk_free(walk);
	return result;
}

JT_CASE(data_counts_and_scratch_files_do_not)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		char directory[] = "/tmp/jaco-walk-XXXXXX";
		struct walk_result result;

		JT_NOT_NULL(mkdtemp(directory));
		run_script(directory, "mkdir sub; echo 1 >sub/old; echo 1 >error.log");
		(void)usleep(TICK_US);
		result = walk_around(directory, rows[i].script);
		run_script(directory, "rm -r \"$PWD\"");
		JT_STR(result.change, rows[i].change);
		JT_TRUE(result.is_known);
	}
}

JT_CASE(path_that_cannot_be_read_is_not_known)
{
	JT_FALSE(walk_around("", NULL).is_known);
}

JT_MAIN(JT_RUN(data_counts_and_scratch_files_do_not), JT_RUN(path_that_cannot_be_read_is_not_known))
