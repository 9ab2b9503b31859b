/* SPDX-License-Identifier: Apache-2.0
 *
 * visit.h - visits every file of a volume once, without following links. */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

#include "libjaco/base/err.h"

#define VISIT_PATH_MAX 4000
#define VISIT_BYTES    65536

struct visit {
	const char *path; /* begins with the volume's label */
	int fd;           /* O_PATH */
	struct stat st;
	const char *target; /* of a symbolic link, else "" */
	bool has_children;
	bool is_left; /* the second visit of a directory, after its children */
};

typedef int visit_fn(void *ctx, const struct visit *file, struct jaco_err *err);
typedef int visit_data_fn(void *ctx, off_t offset, const void *data, size_t n,
			  struct jaco_err *err);

/* @args has LABEL NAME KEPT for each of the @n numbered subdirectories of @base.  The volume is its
 * KEPT if that exists, as on a file system that both nodes share, and else its NAME.  Sockets, a
 * standby's journal and files that are deleted meanwhile are left out. */
int visit_all(int base, char **args, size_t n, visit_fn *each, void *ctx, struct jaco_err *err);

/* Pass on the blocks of VISIT_BYTES of a regular file, except those that have only zeros.  So it
 * makes no difference where the file has holes. */
int visit_read(const struct visit *file, visit_data_fn *each, void *ctx, struct jaco_err *err);
