/* SPDX-License-Identifier: Apache-2.0
 *
 * differ.h - compares the copy that a takeover has left behind with the data in use.
 *
 * Both sides read every file.  Times prove nothing, and a copy without a difference is deleted.
 * @args and @n are those of visit_all(). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "libjaco/base/err.h"

/* Write the digests of the data in use to stdout: a RECORD_KEY, a RECORD_HASH for each file with
 * its hash in a and its mtime in b, and a RECORD_END. */
int differ_list(int base, char **args, size_t n, struct jaco_err *err);

/* Read such digests from stdin.  Print "name PATH" for the first files that they lack, and then
 * "compared MISSING CHANGED DELETED".  A file that only the digests have counts as deleted, unless
 * it was written after @switched_ms.  The files of a database's engine are never named or missing:
 * they count as changed. */
int differ_compare(int base, char **args, size_t n, uint64_t switched_ms, struct jaco_err *err);

/* Instead, write these files to stdout as a tar archive, below missing/ and changed/.  An SQLite
 * database comes with its logs if any of them differs. */
int differ_export(int base, char **args, size_t n, struct jaco_err *err);
