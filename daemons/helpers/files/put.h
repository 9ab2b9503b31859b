/* SPDX-License-Identifier: Apache-2.0
 *
 * put.h - copies restored files into a volume that a container may be changing.
 *
 * That container is hostile, so no symbolic link in the volume is followed.  A file appears whole,
 * with its owner, mode and times.  Nothing is removed, and existing directories keep their
 * attributes.  An existing SQLite database is never changed: its program has it open, and a journal
 * from another time would destroy it. */
#pragma once

#include "libjaco/base/err.h"

/* Copy @from/@path to @to/@path, with missing parents.  @path is "." or has no such component.
 * Files that differ stay, unless @replaces is set.
 *
 * Prints a line of JSON: the numbers of files that were "written", are the "same", "differ" or are
 * "blocked", the name of the "first" that differs, and the "reason" of the first blocked one. */
int put_run(const char *from, const char *to, const char *path, bool replaces,
	    struct jaco_err *err);
