/* SPDX-License-Identifier: Apache-2.0
 *
 * merge.h - puts the files from Git into a writable directory, and keeps them up to date.
 *
 * The rule is that of dpkg for configuration files: a file is added, replaced or removed only if
 * nobody has changed it on the node.  MERGE_RECORD in the directory says what was sent last, so it
 * moves and is restored with the data.  It has the name of those files (JACO_SENT_DIGITS bytes),
 * and then hashes of their paths and contents.  Containers can write it, so it holds no paths. */
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "libjaco/base/err.h"

#define MERGE_RECORD ".jaco-sent"

struct merge_spec {
	int from, to;        /* the files, and the directory */
	const char *content; /* begins with their name, as jaco_imageref_content() does */
	bool is_new;         /* the directory has no data yet */
	bool is_edited;      /* as in struct jaco_directory */
};

/* A directory without a record is the user's, such as a checkout on this node.  It is left alone
 * unless it lacks an edit.  @out_kept is the first changed file that the node keeps, or "". */
int merge_run(const struct merge_spec *spec, char out_kept[static PATH_MAX], struct jaco_err *err);
