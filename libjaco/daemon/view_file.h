/* SPDX-License-Identifier: Apache-2.0
 *
 * view_file.h - the file in which a view is saved: all entries, followed by batches of changes.
 *
 * Nothing is flushed.  Each batch has a checksum, and reading ends at the first damaged one, so the
 * result is always a state that the view has had.  Earlier versions ignore the batches. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "libjaco/base/err.h"
#include "libjaco/wire/wire.h"

struct jaco_view_file {
	char path[512];     /* "": the view is not saved */
	size_t whole_bytes; /* as this process last wrote it; 0: it has not, or that has failed */
	size_t bytes;       /* with the batches since */
	ino_t inode;
};

/* An entry without a value is deleted. */
typedef void jaco_view_file_fn(void *ctx, const struct wire_entry *entry);

/* Call @fn for each entry in order.  Returns 1, or 0 if there is no file of a known format.
 * Errors: those of jaco_fs_read(); VALIDATION_FAILED, possibly after calls of @fn. */
int jaco_view_file_read(const struct jaco_view_file *file, jaco_view_file_fn *fn, void *ctx,
			uint64_t *out_revision, struct jaco_err *err);

/* Replace the file. */
int jaco_view_file_write(struct jaco_view_file *file, uint64_t revision,
			 const struct wire_entry *entries, size_t n, struct jaco_err *err);

/* Append a batch.  False: the file must be replaced instead, because the batches have outgrown the
 * rest, another process has changed it, or the write has failed. */
bool jaco_view_file_append(struct jaco_view_file *file, uint64_t revision,
			   const struct wire_entry *entries, size_t n);
