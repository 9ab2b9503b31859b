/* SPDX-License-Identifier: Apache-2.0
 *
 * record.h - the format of the stream from the sender of a copy to its receiver.
 *
 * Pure.  A record is a header, a path and data.  Numbers are little-endian, so the two nodes may
 * have different architectures.  Nodes of different versions exchange these records: never change
 * the meaning of a type.  A path is relative, and its first component names the volume. */
#pragma once

#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define RECORD_HEADER_BYTES 23
#define RECORD_PATH_MAX     16383
#define RECORD_DATA_MAX     (1U << 20)

enum record_type {
	RECORD_TOTAL = 1, /* a: estimated bytes of data in the first pass; no path */
	RECORD_END,       /* a: enum record_end; b: bytes of all earlier records; no path */
	RECORD_REMOVE,    /* with everything below it */
	RECORD_CREATE, /* replaces the path; a: S_IFMT; b: major << 32 | minor; data: link target */
	RECORD_LINK,   /* replaces the path with a hard link; data: the existing path */
	RECORD_DATA,   /* a: offset */
	RECORD_HOLE,   /* a: offset; b: length */
	RECORD_ATTRS,  /* a: size; data: see attrs.h */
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
