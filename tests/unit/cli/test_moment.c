/* SPDX-License-Identifier: Apache-2.0
 *
 * test_moment.c - the one time that a restore offers for all parts. */
#include "cli/backup/moment.h"

#include "tests/lib/test.h"

#define HOUR  3600
#define NIGHT (27 * HOUR)

/* Seconds.  The first part is a database, the others are files. */
static const struct row {
	unsigned backups[3][3], log_end, common[3];
	bool is_torn, has_at;
} table[] = {
	/* a log ends at the oldest files */
	{{{NIGHT}, {NIGHT + HOUR, NIGHT}},
	 NIGHT + HOUR + 90,
	 {NIGHT + HOUR, NIGHT + HOUR},
	 true,
	 true},
	{{{NIGHT}, {NIGHT + 50}, {NIGHT + 20}},
	 NIGHT + HOUR,
	 {NIGHT + 20, NIGHT + 50, NIGHT + 20},
	 true,
	 false},
	/* a dump gets the first files after it */
	{{{NIGHT}, {2 * NIGHT, NIGHT + HOUR, NIGHT + 4}}, 0, {NIGHT, NIGHT + 4}, true, true},
	{{{NIGHT}, {2 * NIGHT, NIGHT + HOUR, NIGHT - 4}}, 0, {NIGHT, NIGHT + HOUR}, true, true},
	/* or else those of its night */
	{{{NIGHT}, {2 * NIGHT, NIGHT - 4}}, 0, {NIGHT, NIGHT - 4}, true, true},
	{{{2 * NIGHT, NIGHT}, {NIGHT + 4}}, 0, {NIGHT, NIGHT + 4}, true, true},
	{{{NIGHT}, {NIGHT + 4}}, 0, {NIGHT, NIGHT + 4}, false, true},
	{{{2 * NIGHT}, {NIGHT}}, 0, {0}, true, false},
};

static void check(const struct row *row)
{
	struct wire_saved_row rows[3][3], log = {.time = 1, .until = row->log_end * 1000ull};
	struct moment_part parts[3];
	size_t n = row->backups[2][0] ? 3 : 2;

	for (size_t i = 0; i < n; i++) {
		parts[i] = (struct moment_part){.is_files = i > 0,
						.rows = {rows[i], 0},
						.chosen_ms = row->backups[i][0] * 1000ull};
		for (size_t k = 0; k < 3 && row->backups[i][k]; k++)
			rows[i][parts[i].rows.n++] = (struct wire_saved_row){
				.id = "id", .time = row->backups[i][k] * 1000ull};
	}
	if (row->log_end) {
		parts[0].spans.rows = (struct backup_rows){&log, 1};
		parts[0].chosen_ms = log.until;
	}
	JT_EQ(moment_is_torn(parts, n), row->is_torn);
	JT_EQ(moment_find(parts, n), row->common[0] != 0);
	for (size_t i = 0; row->common[0] && i < n; i++)
		JT_EQ(parts[i].common.ms / 1000, row->common[i]);
	JT_EQ(row->common[0] && moment_find_at(parts, n), row->has_at);
}

JT_CASE(parts_get_the_states_of_the_table)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(table); i++)
		check(&table[i]);
}

JT_MAIN(JT_RUN(parts_get_the_states_of_the_table))
