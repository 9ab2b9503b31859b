/* SPDX-License-Identifier: Apache-2.0
 *
 * sieve.h - passes on some entries of a streamed tar archive, unchanged.  Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"
#include "libjaco/base/tar.h"

enum sieve_kind { SIEVE_FILE, SIEVE_DIRECTORY, SIEVE_SYMLINK, SIEVE_LINK };

/* Devices and pipes never pass. */
struct sieve_entry {
	enum sieve_kind kind;
	const char *path; /* below sieve.base, without a final slash */
	const char *link; /* the same for the target of a hard link; else NULL */
	uint64_t bytes;   /* that it takes in the archive */
	int64_t modified_ms;
};

/* Its owner zeroes it, and sets the first three members. */
struct sieve {
	const char *base; /* the directory that the names are relative to; "" for the root */
	bool (*admit)(void *ctx, const struct sieve_entry *entry);
	void *ctx;

	bool is_complete;  /* the input has ended.  Its two zero blocks do not pass */
	uint64_t n_passed; /* bytes */

	struct jaco_tar_reader reader;
	struct jaco_buf held; /* the headers of the next entry */
	char extension;       /* the type of the header whose content is being held; 0: none */
	size_t extension_at;
	bool is_passing;
	struct jaco_tar_entry entry;
};

/* Read the next @n bytes, and append to @out what passes.  Errors: PARSE_FAILED. */
int sieve_feed(struct sieve *sieve, const void *data, size_t n, struct jaco_buf *out,
	       struct jaco_err *err);

/* Leaves it zeroed. */
void sieve_fini(struct sieve *sieve);
