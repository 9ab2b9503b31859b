/* SPDX-License-Identifier: Apache-2.0
 *
 * duplicate.h - copies a volume that is not in use to an empty one on the same node. */
#pragma once

#include "libjaco/base/err.h"

/* Copy volume 0 of @base, which @args describe as for visit_all(), to volume 1.  Each name of a
 * file with hard links becomes a file of its own. */
int duplicate_volume(int base, char **args, struct jaco_err *err);
