/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/moment.h"

#define SAME_MS  1000
#define NIGHT_MS (UINT64_C(10) * 60000) /* between the backups of one scheduled time */
#define LATER_MS (UINT64_C(75) * 60000) /* from a dump to the next hourly backup of files */

bool moment_is_torn(const struct moment_part *parts, size_t n)
{
	for (const struct moment_part *old = parts; old < parts + n; old++)
		for (const struct moment_part *new = parts; new < parts + n; new ++) {
			uint64_t allowed = new->is_files   ? LATER_MS
					   : old->is_files ? SAME_MS
							   : NIGHT_MS;

			if (new->chosen_ms > old->chosen_ms + allowed)
				return true;
		}
	return false;
}

static struct moment_state moment_find_before(const struct moment_part *part, uint64_t ms)
{
	struct moment_state state = {.ms = spans_find_time(&part->spans, ms, UINT64_MAX)};

	for (size_t i = 0; i < part->rows.n; i++) {
		const struct wire_saved_row *row = &part->rows.items[i];

		if (row->time <= ms && row->time > state.ms)
			state = (struct moment_state){row->time, row->id};
	}
	return state;
}

static struct moment_state moment_find_after(const struct moment_part *part, uint64_t ms)
{
	for (size_t i = part->rows.n; i-- > 0;) {
		const struct wire_saved_row *row = &part->rows.items[i];

		if (row->time >= ms && row->time <= JACO_MIN(ms + LATER_MS, part->chosen_ms))
			return (struct moment_state){row->time, row->id};
	}
	return (struct moment_state){.ms = 0};
}

/* Only a dump has to do with the files from just before it: a log can end earlier. */
static bool moment_try(struct moment_part *parts, size_t n, uint64_t ms)
{
	struct moment_state newest = {.ms = 0};

	for (struct moment_part *part = parts; part < parts + n; part++) {
		part->common = moment_find_before(part, JACO_MIN(ms, part->chosen_ms));
		if (!part->is_files && part->common.ms > newest.ms)
			newest = part->common;
	}
	for (struct moment_part *part = parts; part < parts + n; part++) {
		if (part->is_files) {
			struct moment_state after =
				moment_find_after(part, newest.ms ? newest.ms : ms);

			if (after.ms || !newest.id)
				part->common = after;
		}
		if (!part->common.ms || part->common.ms + NIGHT_MS < ms)
			return false;
	}
	return true;
}

bool moment_find(struct moment_part *parts, size_t n)
{
	uint64_t best = 0;

	for (const struct moment_part *part = parts; part < parts + n; part++)
		for (size_t i = 0; i <= part->rows.n; i++) {
			uint64_t ms = i ? part->rows.items[i - 1].time : part->chosen_ms;

			if (ms > best && ms <= part->chosen_ms && moment_try(parts, n, ms))
				best = ms;
		}
	return best && moment_try(parts, n, best);
}

/* --at takes the backups from before its time, hence one more millisecond. */
uint64_t moment_find_at(const struct moment_part *parts, size_t n)
{
	uint64_t ms = 0;

	for (size_t i = 0; i < n; i++)
		ms = JACO_MAX(ms, parts[i].common.ms);
	for (size_t i = 0; i < n; i++)
		if (moment_find_before(&parts[i], ms).ms != parts[i].common.ms)
			return 0;
	return ms + 1;
}

uint64_t moment_find_gap(const struct moment_part *parts, size_t n)
{
	uint64_t files = UINT64_MAX, database = 0;

	for (size_t i = 0; i < n; i++)
		if (parts[i].is_files)
			files = JACO_MIN(files, parts[i].common.ms);
		else
			database = JACO_MAX(database, parts[i].common.ms);
	return database > files ? database - files : 0;
}
