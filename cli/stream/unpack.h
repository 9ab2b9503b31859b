/* SPDX-License-Identifier: Apache-2.0
 *
 * unpack.h - extracts an untrusted archive into one local directory, and never outside it.
 *
 * Paths are resolved from that directory one component at a time.  No component may be a symlink,
 * whether extracted or pre-existing, and ".." is rejected.  Symlinks themselves are extracted
 * unchanged, whatever their target; devices and pipes are skipped. */
#pragma once

#include "cli/stream/tar.h"

struct unpack_options {
	const char *as;  /* local name of the first entry; "": extract only its contents */
	bool has_owners; /* also restore owners and set-id bits */
};

/* Every entry must be the first entry or lie below it.  Files appear atomically: each is renamed
 * into place after its last byte is written.
 *
 * Errors: PARSE_FAILED, PERMISSION_DENIED - an entry would escape @dir; CONFLICT - a file exists
 * where a directory belongs, or the reverse; INTERNAL with errno; read errors.
 * @out_left_out is increased for each device or pipe, which are skipped. */
int unpack(struct tar_reader *reader, int dir, const struct unpack_options *options,
	   uint64_t *out_left_out, struct jaco_err *err);
