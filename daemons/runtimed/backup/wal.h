/* SPDX-License-Identifier: Apache-2.0
 *
 * wal.h - decides which times a saved log restores, and which of its snapshots are no
 * longer needed.  Pure.  log.sh describes series, groups and base backups. */
#pragma once

#include "daemons/runtimed/backup/snapshots.h"

#define WAL_END 0 /* as a time: the end of the log */

/* The last snapshot of a group, which has all of its pieces. */
struct wal_group {
	const struct snapshot *snapshot;
	const struct snapshot_position *position;
	const struct snapshot *base; /* NULL: its times cannot be restored */
};

struct wal_list {
	const struct snapshot **v;
	size_t n;
};

struct wal {
	struct wal_group *groups; /* oldest first */
	size_t n;
	struct wal_list bases;    /* oldest first */
	struct wal_list replaced; /* earlier snapshots of the groups */
};

struct wal_span {
	uint64_t since, until;
};

struct wal_plan {
	uint64_t at;
	const struct wal_group *last; /* has the timeline and the base backup */
	struct wal_list groups;       /* newest first */
	uint64_t bytes;               /* of these and the base backup */
};

struct wal wal_read(const struct snapshots *all, struct jaco_arena *arena);

/* Iterate over the spans that can be restored, oldest first.  *@at starts at 0. */
bool wal_next_span(const struct wal *wal, size_t *at, struct wal_span *out);

/* False if the log lacks the time @at.  An idle database sends nothing, so the last group reaches
 * up to @saved, which the database has reported. */
bool wal_plan(const struct wal *wal, uint64_t at, uint64_t saved, struct jaco_arena *arena,
	      struct wal_plan *out);

/* What can be removed if no time before @cutoff is needed.  The last group stays, and so does the
 * last one that can be restored. */
struct wal_list wal_list_old(const struct wal *wal, uint64_t cutoff, struct jaco_arena *arena);
