/* SPDX-License-Identifier: Apache-2.0
 *
 * backups.h - finds the backed-up parts of deployments, and lists and reads their backups. */
#pragma once

#include <jansson.h>

#include "cli/stream/channel.h"

struct backup_part {
	const char *deployment, *name;
	bool is_volume; /* otherwise a database dump */
	bool has_drill;
};

struct backup_parts {
	const char *node; /* the node that reads the storage */
	struct backup_part *items;
	size_t n;
};

struct backup_rows {
	struct wire_saved_row *items;
	size_t n;
};

/* Wait a while for a node that can read the storage: its daemons may have just started. */
int backups_await_engine(struct cli *cli, struct jaco_err *err);

/* Find the parts that @ref (DEPLOYMENT[/PART]; NULL: all) names.  Errors: PATH_NOT_FOUND - none. */
int backups_find_parts(struct cli *cli, const char *ref, struct backup_parts *out,
		       struct jaco_err *err);

/* restic's snapshot list, an array with the newest last that the caller releases; NULL on error. */
json_t *backups_read_list(struct cli *cli, const struct wire_backup_open *open,
			  struct jaco_err *err);

/* Append the backups of @part, newest first. */
int backups_read_rows(struct cli *cli, const char *node, const struct backup_part *part,
		      struct backup_rows *rows, struct jaco_err *err);

/* Move @why to @err, for the exit status, and print the error that it replaces. */
void backups_keep_error(struct cli *cli, struct jaco_err *why, struct jaco_err *err);

/* Append a sentence to @err, unless it would be cut.  A hint is too short for commands with paths.
 * Returns the negated code. */
int backups_add_advice(struct jaco_err *err, const char *fmt, ...) JACO_PRINTF(2, 3);
