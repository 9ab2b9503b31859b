/* SPDX-License-Identifier: Apache-2.0
 *
 * tree.h - lists and hashes the local files that a mount or a directory's seed consists of. */
#pragma once

#include <sys/stat.h>

#include "libjaco/base/digest.h"
#include "libjaco/model/manifest/manifest.h"

#define TREE_BYTES_MAX (1ull << 30)
#define TREE_FILES_MAX 200000

struct tree_entry {
	const char *name;  /* in the image: "files/css/site.css" */
	const char *local; /* NULL: it is an empty mount point */
	const char *link;  /* the target of a symbolic link */
	size_t parent;     /* index of its directory; 0 for the root too */
	mode_t mode;       /* with the type */
	uint32_t uid, gid;
	uint64_t bytes;
	int64_t mtime_s;
	char digest[JACO_SHA256_TEXT_BYTES]; /* of all that counts as a change; see tree_hash() */
};

struct tree {
	struct tree_entry *entries; /* each directory comes before its contents */
	size_t n, cap;
	uint64_t bytes;
	bool is_file;
	char digest[JACO_SHA256_TEXT_BYTES];
};

/* List the files of @parcel in @out, or say in @packed why they are not sent.  The reason is ""
 * for a seed without files, which is no fault.  All memory belongs to @arena.
 * Errors: LIMIT_EXCEEDED. */
int tree_scan(const struct jaco_parcel *parcel, struct jaco_arena *arena, struct tree *out,
	      struct jaco_packed *packed, struct jaco_err *err);

/* Set the digests.  They ignore times, and the owners of what everyone may read, so that another
 * checkout of the same files has the same ones. */
int tree_hash(struct tree *tree, struct jaco_err *err);

/* Pass the content of the regular file @entry to @write.  Errors: CONFLICT - it has shrunk. */
int tree_read(const struct tree_entry *entry,
	      int (*write)(void *ctx, const void *data, size_t n, struct jaco_err *err), void *ctx,
	      struct jaco_err *err);
