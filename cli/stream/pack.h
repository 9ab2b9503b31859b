/* SPDX-License-Identifier: Apache-2.0
 *
 * pack.h - writes a local file or directory as a tar archive. */
#pragma once

#include "cli/stream/tar.h"

struct pack_options {
	const char *as;   /* the name of @path in the archive; ".": its contents */
	bool has_owners;  /* otherwise root owns every entry */
	bool is_followed; /* follow @path itself if it is a symlink */
	/* Sees each entry before it is written, and may change its owner; NULL: none. */
	void (*on_entry)(void *ctx, struct tar_entry *entry);
	void *ctx;
};

/* Symlinks below @path are archived as symlinks; sockets, devices and pipes are skipped and
 * counted.  Errors: PATH_NOT_FOUND; CONFLICT - a file shrank; INTERNAL with errno; any error of
 * @write. */
int pack(const char *path, const struct pack_options *options, tar_write_fn *write, void *ctx,
	 uint64_t *out_left_out, struct jaco_err *err);
