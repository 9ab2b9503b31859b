/* SPDX-License-Identifier: Apache-2.0
 *
 * attrs.h - reads and sets the owner, mode, times, ACLs and extended attributes of a file.
 *
 * Files are passed as O_PATH descriptors, so a symbolic link is never followed, and a name that is
 * replaced meanwhile does not matter.  Security labels belong to the host and are left alone. */
#pragma once

#include <sys/stat.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

#define ATTRS_MARK "trusted.jaco" /* marks.h; it is never copied, and attrs_apply() removes it */

struct attrs_path {
	char text[32];
};

/* A path to exactly the file of @fd, for the system calls that reject O_PATH descriptors. */
struct attrs_path attrs_path_of(int fd);

/* Append the attributes of @fd, whose status is @st, to @out. */
int attrs_read(int fd, const struct stat *st, struct jaco_buf *out, struct jaco_err *err);

/* Give @fd exactly the attributes that attrs_read() returned.  Errors: PARSE_FAILED; INTERNAL. */
int attrs_apply(int fd, const void *data, size_t n, struct jaco_err *err);
