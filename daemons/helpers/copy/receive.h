/* SPDX-License-Identifier: Apache-2.0
 *
 * receive.h - applies the records of a sender to the volumes of this node.
 *
 * Paths are resolved one name at a time, and no symbolic link is followed.  The sender of a move
 * starts from nothing, so its first records empty the volumes. */
#pragma once

#include "daemons/helpers/copy/record.h"

struct receiver {
	int base;
	uint64_t boot;             /* this node's token (marks.h); 0: it writes no marks */
	int report;                /* gets the progress; -1: none */
	int file;                  /* open for writing; -1: none */
	struct jaco_buf file_path; /* of @file */
	uint64_t unflushed;        /* bytes written to @file since its writeback began */
	uint64_t stream_bytes;     /* of all records so far */
	uint64_t bytes, total;     /* of data */
	uint64_t reported;         /* @bytes at the last report */
};

#define RECEIVER_INIT(base_) ((struct receiver){.base = (base_), .report = -1, .file = -1})

/* Count @record, which has @n bytes.  Errors: PARSE_FAILED - it shows that others are missing. */
int receive_count(struct receiver *receiver, const struct record *record, size_t n,
		  struct jaco_err *err);

int receive_apply(struct receiver *receiver, const struct record *record, struct jaco_err *err);

/* Release what @receiver has open.  It may be used again. */
void receive_fini(struct receiver *receiver);

/* Apply the records from @in below the directory @base, until @in ends.  @report gets lines of the
 * form "STATE BYTES TOTAL".  STATE is "copying", or "warm" or "done" once the copy is on disk. */
int receive_all(int base, int in, int report, struct jaco_err *err);

/* Remove @name from @dir, with all that it contains.  Succeeds if it is missing. */
int receive_remove(int dir, const char *name, struct jaco_err *err);
