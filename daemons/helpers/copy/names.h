/* SPDX-License-Identifier: Apache-2.0
 *
 * names.h - lists a directory, and closes descriptors at the end of a scope. */
#pragma once

#include "libjaco/base/err.h"

struct names {
	char **items; /* sorted by strcmp(), without "." and ".." */
	size_t n;
};

/* List the directory @fd, which may be an O_PATH descriptor.  A deleted one is empty. */
int names_read(struct names *names, int fd, struct jaco_err *err);

void names_cleanup(struct names *names);

/* Like jaco_fd, whose library needs more than the C library. */
void names_fd_cleanup(const int *fd);
