/* SPDX-License-Identifier: Apache-2.0
 *
 * release.h - frees the files of a stopped PostgreSQL from a standby that it no longer has. */
#pragma once

#include "libjaco/base/err.h"

/* In each data directory at or a few levels below @base/0/@path, remove the setting that makes
 * commits wait for @standby, and its slot.  @path may be missing. */
int release_data(int base, const char *path, const char *standby, struct jaco_err *err);
