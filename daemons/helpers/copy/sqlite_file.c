/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/sqlite_file.h"

#include <fcntl.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/names.h"
#include "libjaco/base/str.h"

const char *const sqlite_file_endings[3] = {"-wal", "-journal", "-shm"};

static const char database_magic[] = "SQLite format 3";
static const unsigned char log_magic[] = {0x37, 0x7f, 0x06};

struct sqlite_file_name sqlite_file_name(const char *database, const char *ending)
{
	struct sqlite_file_name name;

	(void)jaco_str_format(name.text, sizeof(name.text), "%s%s", database, ending);
	return name;
}

/* Opening a device can have an effect, so only a regular file is read. */
static bool sqlite_file_starts(int dir, const char *name, const void *magic, size_t n)
{
	jaco_auto(names_fd) int found = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC), fd = -1;
	char head[sizeof(database_magic)];
	struct stat st;

	if (found < 0 || fstat(found, &st) < 0 || !S_ISREG(st.st_mode))
		return false;
	fd = open(attrs_path_of(found).text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return fd >= 0 && read(fd, head, n) == (ssize_t)n && memcmp(head, magic, n) == 0;
}

bool sqlite_file_is_database(int dir, const char *name)
{
	struct stat st;

	return sqlite_file_starts(dir, name, database_magic, sizeof(database_magic)) ||
	       (sqlite_file_starts(dir, sqlite_file_name(name, "-wal").text, log_magic,
				   sizeof(log_magic)) &&
		fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode));
}

bool sqlite_file_is_part(int dir, const char *name)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(sqlite_file_endings); i++) {
		struct sqlite_file_name database = sqlite_file_name(name, "");

		if (!jaco_str_ends(database.text, sqlite_file_endings[i]))
			continue;
		database.text[strlen(database.text) - strlen(sqlite_file_endings[i])] = '\0';
		return sqlite_file_is_database(dir, database.text);
	}
	return false;
}
