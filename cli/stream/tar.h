/* SPDX-License-Identifier: Apache-2.0
 *
 * tar.h - reads and writes tar archives as streams: POSIX.1-2008 ustar and pax (pax utility, "ustar
 * Interchange Format", "pax Header Block"), and GNU long names when reading.
 *
 * All I/O goes through two callbacks; there is no descriptor or event loop.  Input is untrusted;
 * unpack.h decides where an entry may be written.
 *
 * libarchive is no replacement.  It takes a stream that is cut off between two entries for a
 * complete archive, and an import must not.  Debian's build also loads libxml2 and ICU, which add
 * 37 MB of libraries to the portable archive, and about 3 ms to each start of jaco. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define TAR_PATH_MAX 4096 /* PATH_MAX of Linux */

enum tar_kind { TAR_FILE, TAR_DIR, TAR_LINK, TAR_SYMLINK, TAR_OTHER /* devices and pipes */ };

struct tar_entry {
	enum tar_kind kind;
	char path[TAR_PATH_MAX]; /* as stored in the archive */
	char link[TAR_PATH_MAX]; /* target of a hard or symbolic link */
	uint32_t mode;
	uint32_t uid, gid;
	uint64_t size; /* 0 unless it is a regular file */
	int64_t mtime_s;
};

/* Transfers exactly @n bytes, or fails. */
typedef int tar_read_fn(void *ctx, void *out, size_t n, struct jaco_err *err);
typedef int tar_write_fn(void *ctx, const void *data, size_t n, struct jaco_err *err);

struct tar_reader {
	tar_read_fn *read;
	void *ctx;
	struct tar_entry entry;
	uint64_t left;    /* unread bytes of the entry's content */
	uint32_t padding; /* bytes after the content */
};

/* Skip the rest of the current entry and read the next into reader->entry.  Returns 1, or 0 at the
 * end of the archive.  Errors: PARSE_FAILED - not tar, or an unsupported variant; read errors. */
int tar_next(struct tar_reader *reader, struct jaco_err *err);

/* Read up to @n bytes of the entry's content; returns 0 at its end. */
int64_t tar_content(struct tar_reader *reader, void *out, size_t n, struct jaco_err *err);

/* A tee, to parse an archive while forwarding it: use as reader->read and reader->ctx. */
struct tar_pass {
	tar_read_fn *read;
	void *from;
	tar_write_fn *write;
	void *to;
};
int tar_pass(void *ctx, void *out, size_t n, struct jaco_err *err);

/* Read to the end of the archive; success means that it is complete. */
int tar_skip_all(struct tar_reader *reader, struct jaco_err *err);

/* Write the header of @entry.  The caller then writes the content and calls tar_pad(). */
int tar_put(tar_write_fn *write, void *ctx, const struct tar_entry *entry, struct jaco_err *err);
int tar_pad(tar_write_fn *write, void *ctx, uint64_t size, struct jaco_err *err);
int tar_finish(tar_write_fn *write, void *ctx, struct jaco_err *err);
