/* SPDX-License-Identifier: Apache-2.0
 *
 * moment.h - finds one time to which all parts of a deployment can be restored.  Pure.
 *
 * An application stores a file, and then the row that names it.  So files may be somewhat newer
 * than a database, but should not be older. */
#pragma once

#include "cli/backup/spans.h"

struct moment_state {
	uint64_t ms;    /* 0: there is none */
	const char *id; /* of a backup; NULL: from the log, or the data in use */
};

struct moment_part {
	const char *name;
	bool is_files;
	struct backup_rows rows; /* newest first */
	struct spans spans;
	uint64_t chosen_ms; /* the time of its data after this restore */
	struct moment_state common;
};

/* Are the chosen times so far apart that rows may name missing files? */
bool moment_is_torn(const struct moment_part *parts, size_t n);

/* Set the common states to the latest that fit together.  None is later than the chosen one, since
 * the user may have rejected what followed.  False: there are none. */
bool moment_find(struct moment_part *parts, size_t n);

/* After moment_find(): the time for --at that selects all common states, or 0. */
uint64_t moment_find_at(const struct moment_part *parts, size_t n);

/* After moment_find(): by how much the oldest files still precede the newest database. */
uint64_t moment_find_gap(const struct moment_part *parts, size_t n);
