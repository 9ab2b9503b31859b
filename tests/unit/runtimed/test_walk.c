/* SPDX-License-Identifier: Apache-2.0
 *
 * test_walk.c - which changes to real files count as a migration. */
#include "daemons/runtimed/change/walk.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/io/proc.h"
#include "tests/lib/test.h"

#define TICK_US 25000 /* the times of files come from a coarse clock */

/* Runs its statements, and leaves the WAL as a running program does. */
#define SQL(statements)                                                                            \
	"python3 -Sc 'import os, sqlite3; db = sqlite3.connect(\"sub/app.db\"); "                  \
	"db.executescript(\"pragma synchronous = off; " statements "\"); os._exit(0)'"

struct row {
	const char *script, *change;
	bool is_harmless; /* a file: if others create files too; a schema: for older code */
};

static const struct row file_rows[] = {
	{"cat sub/old >/dev/null", ""},
	{"chmod 600 sub/old; chown -R $(id -u) .", ""},
	{"echo 1 >app.pid; echo 1 >sub/gone.pid; rm sub/gone.pid; mkfifo pipe", ""},
	{"echo 1 >>error.log; mkdir logs cache; echo 1 >logs/today", ""},
	{": >db-wal; echo 1 >db-shm", ""},
	{"echo 2 >>sub/old", "the file /data/sub/old"},
	{"mkdir v2; : >v2/format", "the file /data/v2/format", true},
	{"echo 1 >000003.log", "the file /data/000003.log", true},
	{"echo 1 >db-wal", "the file /data/db-wal"},
	{"rm sub/old", "the directory /data/sub"},
	{"mv sub/old sub/new", "the directory /data/sub"},
	{"echo 2 >>sub/old; sleep 0.03; : >upload", "the file /data/sub/old"},
	{": >'a`b'", "the file /data/a?b", true},
};

static const struct row sqlite_rows[] = {
	{SQL("insert into orders values (1); vacuum; analyze"), ""},
	{SQL("alter table orders add coupon text; insert into migrations values (1)"),
	 "the schema (table migrations, table orders)", true},
	{SQL("create table tags(n not null unique); create index by_n on orders(n)"),
	 "the schema (table orders, table tags)", true},
	{SQL("create unique index once on orders(n)"), "the schema (table orders)"},
	{SQL("alter table orders add paid check (paid > (0))"), "the schema (table orders)"},
	{SQL("alter table orders rename n to number"), "the schema (table orders)"},
	{SQL("insert into migrations values (1)"), "the schema (table migrations)"},
	{SQL("pragma user_version = 2"), "the schema (user_version)"},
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
static struct walk_result walk_around(const char *path, const char *script, bool is_shared)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_pair place = {"/data", path};
	struct walk_request request = {
		.places = {.items = &place, .n = 1},
		.shared = {.items = &place.key, .n = is_shared},
		.program = jaco_proc_find_sibling("../../../daemons/runtimed/jaco-files", &arena)};
	struct walk *walk = walk_new(NULL, &request);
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

/* The same in a new directory, in which @setup has run. */
static struct walk_result walk_after(const char *setup, const char *script, bool is_shared)
{
	char directory[] = "/tmp/jaco-walk-XXXXXX";
	struct walk_result result;

	JT_NOT_NULL(mkdtemp(directory));
	run_script(directory, "mkdir sub; echo 1 >sub/old; echo 1 >error.log");
	run_script(directory, setup);
	(void)usleep(TICK_US);
	result = walk_around(directory, script, is_shared);
	run_script(directory, "rm -r \"$PWD\"");
	return result;
}

JT_CASE(data_counts_and_scratch_files_do_not)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(file_rows); i++) {
		const struct row *row = &file_rows[i];
		struct walk_result result = walk_after(":", row->script, false);

		JT_STR(result.change, row->change);
		JT_TRUE(result.is_known);
		result = walk_after(":", row->script, true);
		JT_STR(result.change, row->is_harmless ? "" : row->change);
	}
}

JT_CASE(time_of_a_new_file_is_that_of_its_birth)
{
	struct walk_result result = walk_after(":", ": >new; sleep 0.2; echo 1 >>new", false);

	JT_TRUE(result.time_ms > 0 && result.time_ms < jaco_time_wall_ms() - 200);
}

JT_CASE(sqlite_is_judged_by_its_schema)
{
	static const char *const setups[] = {
		SQL("create table orders(n); create table migrations(n)"),
		SQL("pragma journal_mode = wal; create table orders(n); create table "
		    "migrations(n)")};

	for (size_t i = 0; i < 2 * JACO_ARRAY_SIZE(sqlite_rows); i++) {
		const struct row *row = &sqlite_rows[i / 2];
		struct walk_result result = walk_after(setups[i % 2], row->script, false);

		JT_STR(result.change, "");
		JT_STR(result.schema.text, row->change);
		JT_EQ(result.schema.is_compatible, row->is_harmless);
		JT_TRUE(result.is_known);
	}
}

JT_CASE(sqlite_that_can_no_longer_be_read_has_changed)
{
	struct walk_result result =
		walk_after(SQL("create table orders(n)"), "yes | head -c 8192 >sub/app.db", true);

	JT_STR(result.change, "the file /data/sub/app.db");
}

JT_CASE(path_that_cannot_be_read_is_not_known)
{
	JT_FALSE(walk_around("", NULL, false).is_known);
}

JT_MAIN(JT_RUN(data_counts_and_scratch_files_do_not),
	JT_RUN(time_of_a_new_file_is_that_of_its_birth), JT_RUN(sqlite_is_judged_by_its_schema),
	JT_RUN(sqlite_that_can_no_longer_be_read_has_changed),
	JT_RUN(path_that_cannot_be_read_is_not_known))
