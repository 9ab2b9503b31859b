/* SPDX-License-Identifier: Apache-2.0
 *
 * save.h - replaces a file of the user's project. */
#pragma once

#include <sys/types.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

/* Readers see the old text or the new one.  The file keeps its mode, its owner as far as this user
 * may set that, and a symbolic link to it.  A new one gets @mode. */
int save_file(const char *path, const struct jaco_buf *text, mode_t mode, struct jaco_err *err);
