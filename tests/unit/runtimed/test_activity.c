/* SPDX-License-Identifier: Apache-2.0
 *
 * test_activity.c - which samples of a container count as its work, and for how long. */
#include "daemons/runtimed/change/activity.h"

#include <stdlib.h>
#include <unistd.h>

#include "daemons/runtimed/change/vitals.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define AT(s)   (INT64_C(1000000) + INT64_C(1000) * (s))
#define TICK_US 25000 /* the times of files come from a coarse clock */

JT_CASE(cpu_time_counts_for_30_seconds_and_not_that_of_checks)
{
	struct activity activity = {.began_ms = AT(0)};

	activity_note_cpu(&activity, 9000, AT(0));
	activity_note_cpu(&activity, 12000, AT(5));
	for (int s = 10; s <= 30; s += 5) {
		activity_note_check(&activity, 600);
		activity_note_cpu(&activity, activity.total_cpu_ms + 500, AT(s));
	}
	JT_EQ(activity_cpu_ms(&activity, AT(30)), 3000);
	activity_note_check(&activity, 4000); /* it has waited for the work */
	activity_note_cpu(&activity, activity.total_cpu_ms + 4500, AT(35));
	JT_EQ(activity_cpu_ms(&activity, AT(35)), 3500);
}

static void answer(struct activity *activity, struct activity_database *database, int s,
		   struct activity_answer state)
{
	activity_note_answer(activity, database, &state, AT(s));
}

JT_CASE(a_transaction_counts_longer_if_it_is_seen_twice)
{
	struct activity activity = {.began_ms = AT(0)};
	struct activity_database database = {.writes = 0};

	answer(&activity, &database, 0, (struct activity_answer){.is_open = true});
	JT_TRUE(activity_has(&activity, ACTIVITY_TRANSACTION, AT(5)));
	JT_FALSE(activity_has(&activity, ACTIVITY_TRANSACTION, AT(10)));
	answer(&activity, &database, 5, (struct activity_answer){.is_open = true});
	JT_TRUE(activity_has(&activity, ACTIVITY_TRANSACTION, AT(34)));
	JT_FALSE(activity_has(&activity, ACTIVITY_TRANSACTION, AT(35)));
}

JT_CASE(writes_to_a_database_count_by_who_may_have_made_them)
{
	struct activity activity = {.began_ms = AT(0)};
	struct activity_database database = {.writes = 0};

	answer(&activity, &database, 0, (struct activity_answer){7, .is_recent = true});
	answer(&activity, &database, 5, (struct activity_answer){7, .is_recent = true});
	answer(&activity, &database, 10, (struct activity_answer){8});
	JT_FALSE(activity_has(&activity, ACTIVITY_TALKS, AT(10)));
	database.connected_ms = AT(15);
	answer(&activity, &database, 15, (struct activity_answer){9});
	JT_TRUE(activity_has(&activity, ACTIVITY_TALKS, AT(15)));
	JT_FALSE(activity_has(&activity, ACTIVITY_WRITES, AT(15)));
	answer(&activity, &database, 20, (struct activity_answer){10, .is_recent = true});
	JT_TRUE(activity_has(&activity, ACTIVITY_WRITES, AT(49)));
	database.dialed_ms = AT(55);
	answer(&activity, &database, 60, (struct activity_answer){11});
	JT_TRUE(activity_has(&activity, ACTIVITY_WRITES, AT(60)));
}

JT_CASE(a_database_that_does_not_answer_leaves_a_doubt_only_if_it_is_used)
{
	struct activity activity = {.began_ms = AT(0)};
	struct activity_database used = {.connected_ms = AT(0)}, unused = {.writes = 0};

	activity_note_answer(&activity, &unused, NULL, AT(0));
	activity_note_answer(&activity, &unused, NULL, AT(5));
	activity_note_answer(&activity, &used, NULL, AT(0));
	JT_FALSE(activity_has(&activity, ACTIVITY_HIDDEN, AT(5)));
	activity_note_answer(&activity, &used, NULL, AT(5));
	JT_TRUE(activity_has(&activity, ACTIVITY_HIDDEN, AT(5)));
}

static void run_script(const char *directory, const char *script)
{
	char line[512];

	(void)jaco_str_format(line, sizeof(line), "set -e; cd %s; %s", directory, script);
	JT_EQ(system(line), 0);
}

static struct activity_checks checks;

static struct vitals_files search_files(const char *path, int64_t since_ms)
{
	struct jaco_pair place = {"/data", path};
	struct vitals_search *search = vitals_begin_search(
		NULL, &(struct jaco_pairs){.items = &place, .n = 1}, since_ms, &checks);
	struct vitals_files files;

	while (!vitals_read_search(search, &files))
		(void)usleep(1000);
	vitals_end_search(search);
	return files;
}

JT_CASE(changes_of_real_files_are_found_except_in_logs)
{
	static const struct {
		const char *script;
		bool is_written, is_created;
	} rows[] = {{"cat sub/old >/dev/null; echo 1 >>error.log; echo 1 >logs/today"},
		    {"echo 2 >>sub/old", true},
		    {"echo 2 >sub/new", false, true},
		    {"rm sub/old", false, true}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		char directory[] = "/tmp/jaco-vitals-XXXXXX";
		struct vitals_files files;
		int64_t since_ms;

		JT_NOT_NULL(mkdtemp(directory));
		run_script(directory, "mkdir sub logs; echo 1 >sub/old; echo 1 >error.log");
		(void)usleep(TICK_US);
		since_ms = jaco_time_wall_ms();
		(void)usleep(TICK_US);
		run_script(directory, rows[i].script);
		files = search_files(directory, since_ms);
		run_script(directory, "rm -r \"$PWD\"");
		JT_TRUE(files.is_known);
		JT_EQ(files.written_ms != 0, rows[i].is_written);
		JT_EQ(files.created_ms != 0, rows[i].is_created);
		JT_FALSE(search_files(directory, since_ms).is_known);
	}
	JT_FALSE(search_files("", 0).is_known);
}

JT_CASE(changes_during_a_short_check_are_those_of_the_check)
{
	char directory[] = "/tmp/jaco-vitals-XXXXXX";
	int64_t began_ms = jaco_time_wall_ms();

	JT_NOT_NULL(mkdtemp(directory));
	activity_begin_check(&checks, began_ms);
	JT_EQ(search_files(directory, 1).created_ms, 0);
	activity_end_check(&checks, began_ms + ACTIVITY_CHECK_MS + 1);
	JT_TRUE(search_files(directory, 1).created_ms != 0);
	JT_EQ(rmdir(directory), 0);
}

JT_MAIN(JT_RUN(changes_during_a_short_check_are_those_of_the_check),
	JT_RUN(cpu_time_counts_for_30_seconds_and_not_that_of_checks),
	JT_RUN(a_transaction_counts_longer_if_it_is_seen_twice),
	JT_RUN(writes_to_a_database_count_by_who_may_have_made_them),
	JT_RUN(a_database_that_does_not_answer_leaves_a_doubt_only_if_it_is_used),
	JT_RUN(changes_of_real_files_are_found_except_in_logs))
