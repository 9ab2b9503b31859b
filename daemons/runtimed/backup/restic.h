/* SPDX-License-Identifier: Apache-2.0
 *
 * restic.h - runs one action of the backup script (backup/script.sh) for a restore, in a one-off
 * container, and copies its progress to the fill. */
#pragma once

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/volume/fill.h"

#define RESTIC_LINE_BYTES 1024

struct restic {
	struct fill *fill;
	struct once *once; /* NULL: it is not running */
	/* The script has found the backup; may be NULL. */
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

/* Call this in every pass. */
void restic_check(struct restic *restic);

/* No callback follows. */
void restic_stop(struct restic *restic);
