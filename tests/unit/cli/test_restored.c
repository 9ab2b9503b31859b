/* SPDX-License-Identifier: Apache-2.0
 *
 * test_restored.c - when the storage's record of a restore decides the next one. */
#include "cli/backup/restored.h"

#include "tests/lib/test.h"

#define WHEN 1000000

static bool is_latest(uint64_t at, uint64_t dump_ms, uint64_t since, uint64_t until)
{
	struct wire_saved_row dumps[] = {{.id = "new", .time = dump_ms}, {.id = "old", .time = 1}};
	struct wire_saved_row rows[] = {{.time = since, .until = until}, {.time = 10, .until = 50}};

	return restored_is_latest(&(struct restored){WHEN, at, "old"},
				  &(struct backup_rows){dumps, 2}, &(struct spans){{rows, 2}});
}

JT_CASE(record_counts_until_something_newer_is_saved)
{
	JT_TRUE(is_latest(0, WHEN - 1, 100, WHEN + 5000));
	JT_TRUE(is_latest(20, WHEN - 1, 100, WHEN + 5000));
	JT_TRUE(!is_latest(20, WHEN + 1, 100, WHEN));
	JT_TRUE(!is_latest(20, 2, WHEN + 1, WHEN + 2));
	JT_TRUE(!is_latest(20, 2, WHEN - 1, WHEN + 3600000)); /* its node's clock is behind */
	JT_TRUE(!is_latest(5, 2, 100, WHEN));                 /* that log has expired */
}

JT_CASE(last_switch_wins_and_other_tags_are_ignored)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	json_auto_t *list =
		json_pack("[{s:[ss]}, {s:[sssi]}, i]", "tags", "a/b", "restored=9:4:ab", "tags",
			  "restored=8:0:cd", "restored=99", "restored=99:x:", 1, 2);
	struct restored last = restored_find_last(list, &arena);

	JT_EQ(last.when, 9);
	JT_EQ(last.at, 4);
}

JT_MAIN(JT_RUN(record_counts_until_something_newer_is_saved),
	JT_RUN(last_switch_wins_and_other_tags_are_ignored))
