/* SPDX-License-Identifier: Apache-2.0
 *
 * record.h - the format of the stream from the sender of a copy to its receiver.
 *
 * Pure.  A record is a header, a path and data.  Numbers are little-endian, so the two nodes may
 * have different architectures.  Nodes of different versions exchange these records: never change
 * the meaning of a type.  A path is relative, and its first component names the volume. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define RECORD_HEADER_BYTES 23
#define RECORD_PATH_MAX     16383
#define RECORD_DATA_MAX     (1U << 20)

#define RECORD_IDENTITY_BYTES 17              /* roots.h */
#define RECORD_JOURNAL        ".jaco-journal" /* in volume 0 of a standby; never copied */
/* Nor are the files that begin like this: they belong to one node.  See files/tail.h. */
#define RECORD_OWN      ".jaco-standby."
#define RECORD_REPLAYED RECORD_OWN "replay" /* a server has run on the copy */

enum record_type {
	RECORD_TOTAL = 1, /* a: estimated bytes of data in the first pass; no path */
	RECORD_END,       /* a: enum record_end; b: bytes of all earlier records; no path */
	RECORD_REMOVE,    /* with everything below it */
	RECORD_CREATE, /* replaces the path; a: S_IFMT; b: major << 32 | minor; data: link target */
	RECORD_LINK,   /* replaces the path with a hard link; data: the existing path */
	RECORD_DATA,   /* a: offset */
	RECORD_HOLE,   /* a: offset; b: length */
	RECORD_ATTRS,  /* a: size; b: for its mark (marks.h), or 0; data: see attrs.h */
	/* only for standbys: */
	RECORD_KEY,  /* data: the key of the hashes that follow; no path */
	RECORD_HASH, /* a, b: start and end of a block of the copy; data: its hash */
	RECORD_NOTE, /* a: enum record_note; data: a text; no path */
	/* Only if the sender has asked for it.  a: the stamp in the copy's mark, or 0; b: its own
	 * stamp; data: its size in 8 bytes if no RECORD_HASH follows for its contents */
	RECORD_MARK,
};

/* What the sender of a standby tells runtimed, passes.h. */
enum record_note {
	RECORD_NOTE_ORIGIN,    /* the text is the identity of the original; b: token of marks.h */
	RECORD_NOTE_LOADED,    /* it knows what the copy has */
	RECORD_NOTE_WARM,      /* the copy is close; the text is send_find_slow_file_system() */
	RECORD_NOTE_QUIET,     /* two walks found the same, which is thus the state of one moment */
	RECORD_NOTE_STILL,     /* nothing changed during the walk */
	RECORD_NOTE_DISTURBED, /* the text is the path of a file that did */
	RECORD_NOTE_OVERFLOW,  /* the changes do not fit into memory */
	RECORD_NOTE_DROPPED,   /* the pass has ended without a commit */
	/* These answer no letter, and earlier releases ignore them: */
	RECORD_NOTE_UNWATCHED, /* each walk visits every file; the text is the obstacle (watch.h) */
	RECORD_NOTE_MISSED,    /* the text is a path whose change earlier passes lacked (audit.h) */
	RECORD_NOTE_UNHASHED,  /* many files have changed whose hashes the description left out */
};

enum record_end {
	RECORD_END_WARM, /* the copy is close to the original, whose writers still run */
	RECORD_END_LAST, /* the copy equals the original */
};

struct record {
	enum record_type type;
	uint64_t a, b;
	const char *path; /* followed by a NUL in the stream; "": none */
	const void *data;
	size_t n;
};

/* Append @record to @out.  Its path and its data must be within the limits. */
void record_write(struct jaco_buf *out, const struct record *record);

/* Parse the record at the start of @in; @out borrows from it.  Returns the record's length, or 0 if
 * it is incomplete.  Errors: PARSE_FAILED - also for a path that could leave its volume. */
int record_parse(const void *in, size_t n, struct record *out, struct jaco_err *err);

/* True for the path of a standby's journal, or of its other own files. */
bool record_is_own(const char *path);
