/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/restored.h"

#include <string.h>

#include "libjaco/base/str.h"

#define TAG "restored=" /* see runtimed's backup/script.sh */
/* The replaced database has stopped by then.  A log that continues belongs to its successor, even
 * if a clock that is behind makes it seem to begin before the switch. */
#define STOPPED_MS 300000

static bool restored_parse(const char *tag, struct jaco_arena *arena, struct restored *out)
{
	char *rest = tag && jaco_str_starts(tag, TAG) ? jaco_arena_strdup(arena, tag + strlen(TAG))
						      : NULL;
	const char *when = strsep(&rest, ":"), *at = strsep(&rest, ":");

	out->id = rest;
	return rest && jaco_str_to_u64(when, INT64_MAX, &out->when) &&
	       jaco_str_to_u64(at, INT64_MAX, &out->at);
}

struct restored restored_find_last(const json_t *list, struct jaco_arena *arena)
{
	struct restored last = {.when = 0}, one;

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *tags = json_object_get(json_array_get(list, i), "tags");

		for (size_t k = 0; k < json_array_size(tags); k++)
			if (restored_parse(json_string_value(json_array_get(tags, k)), arena,
					   &one) &&
			    one.when > last.when)
				last = one;
	}
	return last;
}

int restored_read(struct cli *cli, const char *node, const struct backup_part *part,
		  struct restored *out, struct jaco_err *err)
{
	struct wire_backup_open open = {
		.node = node, .deployment = part->deployment, .part = part->name, .restores = true};
	json_auto_t *list = backups_read_list(cli, &open, err);

	*out = restored_find_last(list, &cli->arena);
	return list ? 0 : jaco_err_pass(err);
}

bool restored_is_latest(const struct restored *last, const struct backup_rows *backups,
			const struct spans *spans)
{
	const struct wire_saved_row *span = spans->rows.n ? &spans->rows.items[0] : NULL;

	if (!last->when || (backups->n && backups->items[0].time > last->when) ||
	    (span && (span->time > last->when || span->until > last->when + STOPPED_MS)))
		return false;
	return last->at ? spans_find_time(spans, last->at, UINT64_MAX) > 0
			: JACO_FIND(backups->items, backups->n, .id, last->id) != NULL;
}

uint64_t restored_find_undo(const struct restored *last, const struct spans *spans)
{
	for (size_t i = 0; i < spans->rows.n; i++) {
		const struct wire_saved_row *span = &spans->rows.items[i];

		if (span->time <= last->when && span->until <= last->when + STOPPED_MS)
			return span->until;
	}
	return 0;
}
