/* SPDX-License-Identifier: Apache-2.0
 *
 * journal.h - changes a complete copy atomically: records are stored, committed, and then applied.
 *
 * The journal is a file in the first volume, and exists only during a pass.  After a crash, it is
 * deleted if it was not committed, and applied again otherwise.  The records of one walk may be
 * applied twice, since they touch each name once.  Those of several walks may not, so the journal
 * notes how many walks are on disk. */
#pragma once

#include "daemons/helpers/copy/record.h"

#define JOURNAL_VOLUMES_MAX 64

struct journal {
	int base;              /* borrowed */
	uint64_t boot;         /* as in struct receiver */
	int top;               /* the first volume; locked */
	int fd;                /* -1: no record since the last commit */
	struct jaco_buf queue; /* not written yet */
	uint64_t unchecked;    /* bytes since the free space was checked */
	struct journal_need {
		uint64_t bytes, files;
	} needs[JOURNAL_VOLUMES_MAX]; /* what applying it may allocate in each volume */
};

/* Wait until no other process has the copy open, and finish or drop the journal that one has left.
 * Call journal_close() even after an error. */
int journal_open(struct journal *journal, int base, uint64_t boot, struct jaco_err *err);

/* Store @record, whose encoding is @raw: a change, or the RECORD_END of a walk.
 * Errors: LIMIT_EXCEEDED - the disk is too full to apply the journal. */
int journal_add(struct journal *journal, const struct record *record, const void *raw, size_t n,
		struct jaco_err *err);

/* Commit and apply what was added.  Errors: as above, before anything has changed. */
int journal_commit(struct journal *journal, struct jaco_err *err);

/* Drop what was not committed. */
void journal_close(struct journal *journal);
