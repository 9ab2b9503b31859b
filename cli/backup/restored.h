/* SPDX-License-Identifier: Apache-2.0
 *
 * restored.h - reads the storage's record of the last restore of a part. */
#pragma once

#include "cli/backup/spans.h"

struct restored {
	uint64_t when;  /* of its switch; 0: the part was never restored */
	uint64_t at;    /* the log was replayed up to this time; 0: not at all */
	const char *id; /* otherwise, its backup */
};

/* The last one in @list, which is restic's.  Tags of another form are ignored. */
struct restored restored_find_last(const json_t *list, struct jaco_arena *arena);

int restored_read(struct cli *cli, const char *node, const struct backup_part *part,
		  struct restored *out, struct jaco_err *err);

/* Does the storage have its data, and nothing that was saved after it? */
bool restored_is_latest(const struct restored *last, const struct backup_rows *backups,
			const struct spans *spans);

/* The end of the log of the database that it has replaced; 0: there is none. */
uint64_t restored_find_undo(const struct restored *last, const struct spans *spans);
