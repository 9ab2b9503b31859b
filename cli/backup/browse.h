/* SPDX-License-Identifier: Apache-2.0
 *
 * browse.h - lists the files of backups, and opens one file or directory of a backup. */
#pragma once

#include "cli/backup/restore_part.h"

/* A path in the backups of a part. */
struct browse {
	struct restore restore;
	const char *ref;              /* DEPLOYMENT/PART */
	const char *words;            /* "REF --path PATH", quoted for a shell */
	struct wire_backup_open open; /* with the path, and the backup of --id or --at */

	/* set by browse_open() */
	struct channel channel;
	uint64_t time, bytes;
	bool is_dir;
};

/* Look up the part in the first argument, and @path as the user typed it.
 * Errors: VALIDATION_FAILED - it is not one part with files, or @path is invalid. */
int browse_begin(struct cli *cli, const char *path, struct browse *out, struct jaco_err *err);

/* Send @browse->open, and set its snapshot to the backup that the node has chosen.  Close the
 * channel even if this fails.  Errors: PATH_NOT_FOUND; those of channel_open_backup(). */
int browse_open(struct cli *cli, struct browse *browse, struct jaco_err *err);

/* The next line of the channel, which the caller releases.  NULL at its end, or after an error. */
json_t *browse_read_line(struct browse *browse, struct jaco_err *err);

/* "backup 1a2b3c4d of 2026-12-20 14:02:00 CET" */
const char *browse_describe(struct cli *cli, const struct browse *browse);

/* jaco backup list --path */
int browse_list_versions(struct cli *cli, struct jaco_err *err);

static inline uint64_t browse_get_number(const json_t *line, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(line, key));
}

/* "" if @line lacks it. */
static inline const char *browse_get_text(const json_t *line, const char *key)
{
	const char *text = json_string_value(json_object_get(line, key));

	return text ? text : "";
}
