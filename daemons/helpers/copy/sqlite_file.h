/* SPDX-License-Identifier: Apache-2.0
 *
 * sqlite_file.h - tells which files of a directory are one SQLite database.
 *
 * The recent commits of a database are in its log, and a log of another time destroys it.  So
 * they are compared and copied together, or not at all. */
#pragma once

#include <limits.h>

/* The endings of the files beside a database.  The first SQLITE_FILE_LOGS of them hold data. */
extern const char *const sqlite_file_endings[3];

#define SQLITE_FILE_LOGS 2

struct sqlite_file_name {
	char text[NAME_MAX + sizeof("-journal")];
};

struct sqlite_file_name sqlite_file_name(const char *database, const char *ending);

/* Is @name in the directory @dir a database?  An encrypted one is known only by its log. */
bool sqlite_file_is_database(int dir, const char *name);

/* Does @name belong to a database in @dir?  It need not exist. */
bool sqlite_file_is_part(int dir, const char *name);
