/* SPDX-License-Identifier: Apache-2.0
 *
 * sqlite.h - checks restored copies of SQLite databases, and joins one with its log. */
#pragma once

#include "libjaco/base/err.h"

/* Make the file @name in @directory complete without its logs.  Prints "whole" if it is so now or
 * is no database, and "apart" if it still needs them, as an encrypted or damaged one does. */
int sqlite_join(const char *directory, const char *name, struct jaco_err *err);

/* Check each database below @directory, which is changed by that.  Prints two numbers: the
 * databases that passed, and those that this version of SQLite cannot check.
 * Errors: VALIDATION_FAILED - names the first damaged one. */
int sqlite_run(const char *directory, struct jaco_err *err);
