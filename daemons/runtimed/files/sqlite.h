/* SPDX-License-Identifier: Apache-2.0
 *
 * sqlite.h - finds damaged pages in restored copies of SQLite databases. */
#pragma once

#include "libjaco/base/err.h"

/* @path must be a regular file. */
bool sqlite_has_header(const char *path);

/* Check each database below @directory, which is changed by that.  Prints two numbers: the
 * databases that passed, and those that this version of SQLite cannot check.
 * Errors: VALIDATION_FAILED - names the first damaged one. */
int sqlite_run(const char *directory, struct jaco_err *err);
