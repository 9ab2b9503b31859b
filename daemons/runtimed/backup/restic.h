/* SPDX-License-Identifier: Apache-2.0
 *
 * restic.h - runs one action of script.sh for an operation, in a one-off container, and puts its
 * progress in the fill. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

#define RESTIC_LINE_BYTES 1024

struct restic {
	struct fill *fill;
	struct once *once; /* NULL: it is not running */
	bool is_found;     /* the script has named the backup that it reads */
	bool is_files;     /* which is no dump */
	/* The script has found a dump; may be NULL. */
	void (*on_found)(struct fill *fill);
	/* @words is its last line on stderr; or, with @status -1, why it did not start. */
	void (*on_end)(struct fill *fill, int status, const char *words);
	char out[RESTIC_LINE_BYTES], err[RESTIC_LINE_BYTES];
	size_t n_out, n_err; /* of the line that is being received */
};

/* The settings of the backup that @fill restores; valid until the pass ends.  NULL if its
 * deployment no longer has it. */
const struct jaco_backup *restic_find_backup(const struct fill *fill);

/* Run "@action PART @args...", where @args ends with NULL.  @place is mounted as by
 * once_mount_target(), unless it is NULL.  on_end may be called at once. */
void restic_run(struct restic *restic, const char *action, const char *const *args,
		const char *place);

/* After on_found: the pipe with the dump, which does not block; or -1 with errno. */
int restic_open_dump(const struct restic *restic);

/* No callback follows. */
void restic_stop(struct restic *restic);

/* Call this in every pass. */
void restic_check(struct restic *restic);
