/* SPDX-License-Identifier: Apache-2.0
 *
 * snapshots.h - reads restic's list of snapshots, and finds those of one part.  Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define SNAPSHOTS_ID_DIGITS    16
#define SNAPSHOTS_SHORT_DIGITS 8

/* By the tag: PART, PART:base, PART:log, PART.confirmed, PART.restored, PART.repaired or
 * jaco.pruned. */
enum snapshot_kind {
	SNAPSHOT_BACKUP,
	SNAPSHOT_BASE,
	SNAPSHOT_LOG,
	SNAPSHOT_CONFIRMED,
	SNAPSHOT_RESTORED,
	SNAPSHOT_REPAIRED, /* single files were restored */
	SNAPSHOT_PRUNED,
	SNAPSHOT_KIND_END
};

/* Some fields of the tag position=, which log.sh describes. */
struct snapshot_position {
	const char *text; /* all fields, separated by spaces */
	const char *group, *base;
	uint64_t series, timeline, lsn, since, until, first, base_from;
};

struct snapshot {
	char id[SNAPSHOTS_ID_DIGITS + 1];
	enum snapshot_kind kind;
	int64_t time_ms;
	uint64_t bytes;
	bool is_hourly, is_update;         /* by its host; an update counts as hourly too */
	bool is_files;                     /* of a volume or directory, not a dump */
	struct snapshot_position position; /* of SNAPSHOT_LOG */
};

struct snapshots {
	struct snapshot *v; /* in restic's order: oldest first */
	size_t n;
};

/* Read the output of `restic snapshots --json`.  Snapshots that JACO did not write for @part are
 * left out, so they are neither restored nor removed.  A part that was renamed has all its names,
 * separated by commas.  Errors: VALIDATION_FAILED. */
int snapshots_read(const char *json, size_t n, const char *part, struct jaco_arena *arena,
		   struct snapshots *out, struct jaco_err *err);

/* Print the ids that `restic forget --dry-run --json` would remove.  Errors: VALIDATION_FAILED. */
int snapshots_print_rejected(const char *json, size_t n, struct jaco_buf *out,
			     struct jaco_err *err);

/* The backup whose id has the first eight digits @id, or the newest for "latest"; or NULL. */
const struct snapshot *snapshots_find(const struct snapshots *all, const char *id);

/* By how many percent the data shrank, if by more than half, and has not grown back; else 0.
 * Backups before the last confirmation do not count.  Each one is also compared with the last
 * regular backup, since hourly ones would split a loss into small steps.  Data that has shrunk and
 * grown back without a restore in the three days before is a queue or a cache. */
unsigned snapshots_find_shrink(const struct snapshots *all);

/* A prune reads the whole repository under an exclusive lock.  So it is due only once a day, and
 * after a confirmation, with which a user asks for it. */
bool snapshots_is_prune_due(const struct snapshots *all, int64_t now_ms);
