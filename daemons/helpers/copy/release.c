/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/release.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/receive.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define DIR_FLAGS    (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define DEPTH_MAX    4
#define SETTINGS     "postgresql.auto.conf"
#define NEW_SETTINGS SETTINGS ".jaco"
#define SETTINGS_MAX (1 << 20)

static int release_write_settings(int dir, const struct stat *st, const char *text, size_t n)
{
	jaco_auto(names_fd) int fd = -1;

	(void)unlinkat(dir, NEW_SETTINGS, 0);
	fd = openat(dir, NEW_SETTINGS, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd < 0 || write(fd, text, n) != (ssize_t)n || fchown(fd, st->st_uid, st->st_gid) < 0 ||
	    fchmod(fd, st->st_mode & 0777) < 0 || fsync(fd) < 0 ||
	    renameat(dir, NEW_SETTINGS, dir, SETTINGS) < 0)
		return -1;
	return fsync(dir);
}

/* The line is as ALTER SYSTEM writes it, after the comments that begin the file. */
static int release_settings(int dir, const struct stat *st, const char *standby)
{
	jaco_auto(names_fd) int fd =
		openat(dir, SETTINGS, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	jaco_auto(jaco_ptr) char *text = jaco_alloc(SETTINGS_MAX + 1);
	ssize_t n = fd < 0 ? -1 : read(fd, text, SETTINGS_MAX);
	char start[256], *line;
	size_t length;

	if (n != st->st_size)
		return n < 0 ? -1 : 0;
	(void)jaco_str_format(start, sizeof(start), "\nsynchronous_standby_names = '%s,", standby);
	line = strstr(text, start);
	if (!line)
		return 0;
	length = 1 + strcspn(line + 1, "\n");
	memmove(line, line + length, (size_t)(text + n - line) - length);
	return release_write_settings(dir, st, text, (size_t)n - length);
}

static int release_server(int dir, const struct stat *st, const char *standby, struct jaco_err *err)
{
	jaco_auto(names_fd) int slots = openat(dir, "pg_replslot", DIR_FLAGS);
	char second[256];

	if (release_settings(dir, st, standby) < 0)
		return jaco_err_errno(err, "cannot change " SETTINGS);
	/* a server that has just been started needs its slot's files, and drops it itself */
	if (slots < 0 || faccessat(dir, "postmaster.pid", F_OK, 0) == 0)
		return 0;
	(void)jaco_str_format(second, sizeof(second), "%s0", standby); /* see pg_primary.sh */
	if (receive_remove(slots, standby, err) < 0 || receive_remove(slots, second, err) < 0)
		return -(int)err->code;
	return fsync(slots) < 0 ? jaco_err_errno(err, "cannot flush pg_replslot to disk") : 0;
}

static int release_tree(int parent, const char *name, unsigned depth, const char *standby,
			struct jaco_err *err)
{
	jaco_auto(names_fd) int dir = openat(parent, name, DIR_FLAGS);
	jaco_auto(names) struct names names = {.n = 0};
	struct stat st;

	if (dir < 0)
		return errno == ENOENT || errno == ENOTDIR || errno == ELOOP
			       ? 0
			       : jaco_err_errno(err, "cannot open %.200s", name);
	if (fstatat(dir, SETTINGS, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
		return release_server(dir, &st, standby, err);
	if (depth < DEPTH_MAX && names_read(&names, dir, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < names.n; i++)
		if (release_tree(dir, names.items[i], depth + 1, standby, err) < 0)
			return -(int)err->code;
	return 0;
}

int release_data(int base, const char *path, const char *standby, struct jaco_err *err)
{
	jaco_auto(names_fd) int volume = openat(base, "0", DIR_FLAGS);

	return volume < 0 ? jaco_err_errno(err, "cannot open the volume")
			  : release_tree(volume, path, 0, standby, err);
}
