/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/files/put.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/sqlite_file.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"

#define BLOCK_BYTES 65536
#define TEMPORARY   ".jaco-restore-"

struct put {
	bool replaces;
	char temporary[sizeof(TEMPORARY) + 16];
	char path[PATH_MAX]; /* of the current entry, for messages */
	size_t n_written, n_same, n_differ, n_blocked;
	char first[256], reason[512];
	char block[2][BLOCK_BYTES];
};

/* The same directory in the backup and in the volume. */
struct put_dirs {
	int from, to;
};

/* An O_PATH descriptor, which stays the same file whatever happens to its name. */
struct put_file {
	int fd; /* negative: there is none */
	struct stat st;
};

static void put_file_cleanup(const struct put_file *file)
{
	names_fd_cleanup(&file->fd);
}

static int put_find(int dir, const char *name, struct put_file *out, struct jaco_err *err)
{
	out->fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (out->fd < 0 ? errno != ENOENT && errno != ENAMETOOLONG : fstat(out->fd, &out->st) < 0)
		return jaco_err_errno(err, "cannot open it");
	return 0;
}

static int put_open_to_read(const struct put_file *file)
{
	return open(attrs_path_of(file->fd).text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

/* --- the result --- */

static void put_note_blocked(struct put *put, const char *why)
{
	if (put->n_blocked++ == 0)
		(void)jaco_str_format(put->reason, sizeof(put->reason), "%.300s %s", put->path,
				      why);
}

static void put_note_difference(struct put *put)
{
	if (put->n_differ++ == 0)
		(void)jaco_str_copy(put->first, sizeof(put->first), put->path);
}

/* Make @text a valid string of JSON.  It is only shown. */
static const char *put_make_plain(char *text)
{
	jaco_str_make_utf8(text);
	for (char *at = text; *at; at++)
		if (*at == '"' || *at == '\\' || (unsigned char)*at < ' ')
			*at = '?';
	return text;
}

/* --- one file --- */

/* A file that cannot be read counts as different. */
static bool put_has_same_bytes(struct put *put, const struct put_file *a, const struct put_file *b)
{
	jaco_auto(names_fd) int one = put_open_to_read(a), other = put_open_to_read(b);
	ssize_t n;

	do {
		n = read(one, put->block[0], BLOCK_BYTES);
		if (n < 0 || read(other, put->block[1], BLOCK_BYTES) != n ||
		    memcmp(put->block[0], put->block[1], (size_t)n) != 0)
			return false;
	} while (n > 0);
	return true;
}

static bool put_is_same(struct put *put, const struct put_file *saved, const struct put_file *live)
{
	ssize_t n;

	if ((saved->st.st_mode & S_IFMT) != (live->st.st_mode & S_IFMT))
		return false;
	if (S_ISREG(saved->st.st_mode))
		return saved->st.st_size == live->st.st_size &&
		       put_has_same_bytes(put, saved, live);
	n = readlinkat(saved->fd, "", put->block[0], BLOCK_BYTES);
	return n >= 0 && readlinkat(live->fd, "", put->block[1], BLOCK_BYTES) == n &&
	       memcmp(put->block[0], put->block[1], (size_t)n) == 0;
}

static int put_copy_attributes(const struct put_file *saved, int fd, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf attrs = JACO_BUF_INIT;

	if (attrs_read(saved->fd, &saved->st, &attrs, err) < 0)
		return jaco_err_pass(err);
	return attrs_apply(fd, attrs.data, attrs.n, err);
}

/* Blocks of zeros become holes. */
static int put_copy_bytes(struct put *put, const struct put_file *saved, int out,
			  struct jaco_err *err)
{
	jaco_auto(names_fd) int in = put_open_to_read(saved);
	char *block = put->block[0];
	off_t at = 0;
	ssize_t n;

	while ((n = pread(in, block, BLOCK_BYTES, at)) > 0) {
		if (block[0] || memcmp(block, block + 1, (size_t)n - 1) != 0)
			n = pwrite(out, block, (size_t)n, at);
		if (n < 0)
			break;
		at += n;
	}
	return n < 0 || ftruncate(out, at) < 0 ? jaco_err_errno(err, "cannot write it") : 0;
}

/* Where the file system allows that, the file has no name until it is complete, so a restore that
 * is killed leaves nothing behind. */
static int put_make_file(struct put *put, const struct put_file *saved, int dir,
			 struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = openat(dir, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
	bool has_name = fd < 0;

	if (has_name)
		fd = openat(dir, put->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return jaco_err_errno(err, "cannot create it");
	if (put_copy_bytes(put, saved, fd, err) < 0 || put_copy_attributes(saved, fd, err) < 0)
		return jaco_err_pass(err);
	if (fsync(fd) < 0 || (!has_name && linkat(AT_FDCWD, attrs_path_of(fd).text, dir,
						  put->temporary, AT_SYMLINK_FOLLOW) < 0))
		return jaco_err_errno(err, "cannot write it");
	return 0;
}

/* Make a symbolic link or an empty directory. */
static int put_make_other(struct put *put, const struct put_file *saved, int dir,
			  struct jaco_err *err)
{
	jaco_auto(put_file) struct put_file made = {.fd = -1};
	char *target = put->block[0];
	ssize_t n = readlinkat(saved->fd, "", target, BLOCK_BYTES - 1);

	target[n > 0 ? n : 0] = '\0';
	if ((S_ISDIR(saved->st.st_mode) ? mkdirat(dir, put->temporary, 0700)
					: symlinkat(target, dir, put->temporary)) < 0)
		return jaco_err_errno(err, "cannot create it");
	if (put_find(dir, put->temporary, &made, err) < 0)
		return jaco_err_pass(err);
	if (made.fd < 0 || (made.st.st_mode & S_IFMT) != (saved->st.st_mode & S_IFMT))
		return jaco_err_set(err, JACO_CONFLICT, "another program has changed it");
	return put_copy_attributes(saved, made.fd, err);
}

/* Without @replaces, a file that has appeared meanwhile stays.  NFS cannot promise that. */
static int put_rename(const struct put *put, int dir, const char *name, bool replaces,
		      struct jaco_err *err)
{
	if (renameat2(dir, put->temporary, dir, name, replaces ? 0 : RENAME_NOREPLACE) < 0 &&
	    (errno != EINVAL || renameat(dir, put->temporary, dir, name) < 0))
		return jaco_err_errno(err, "cannot create it");
	return 0;
}

static int put_create(struct put *put, const struct put_file *saved, int dir, const char *name,
		      bool replaces, struct jaco_err *err)
{
	int rc =
		(S_ISREG(saved->st.st_mode) ? put_make_file : put_make_other)(put, saved, dir, err);

	if (rc >= 0)
		rc = put_rename(put, dir, name, replaces, err);
	if (rc < 0)
		(void)unlinkat(dir, put->temporary, S_ISDIR(saved->st.st_mode) ? AT_REMOVEDIR : 0);
	else if (!S_ISDIR(saved->st.st_mode))
		put->n_written++;
	return rc;
}

/* --- SQLite --- */

/* An empty log is as good as none. */
static bool put_has_same_logs(struct put *put, struct put_dirs dirs, const char *database)
{
	for (size_t i = 0; i < SQLITE_FILE_LOGS; i++) {
		jaco_auto(put_file) struct put_file saved = {.fd = -1}, live = {.fd = -1};
		struct sqlite_file_name name = sqlite_file_name(database, sqlite_file_endings[i]);
		struct jaco_err ignored = JACO_ERR_INIT;

		if (put_find(dirs.from, name.text, &saved, &ignored) < 0 ||
		    put_find(dirs.to, name.text, &live, &ignored) < 0)
			return false;
		if ((saved.st.st_size > 0 || live.st.st_size > 0) &&
		    !put_is_same(put, &saved, &live))
			return false;
	}
	return true;
}

/* Give a missing database the journals of its backup, and no others.  Returns 0 if the volume has
 * one that may not be replaced, else 1. */
static int put_journals(struct put *put, struct put_dirs dirs, const char *database,
			struct jaco_err *err)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(sqlite_file_endings); i++) {
		struct sqlite_file_name name = sqlite_file_name(database, sqlite_file_endings[i]);
		struct stat st;

		if (fstatat(dirs.to, name.text, &st, AT_SYMLINK_NOFOLLOW) < 0)
			continue;
		if (!put->replaces)
			return 0;
		if (unlinkat(dirs.to, name.text, 0) < 0)
			return jaco_err_errno(err, "cannot remove its %s file",
					      sqlite_file_endings[i]);
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(sqlite_file_endings); i++) {
		struct sqlite_file_name name = sqlite_file_name(database, sqlite_file_endings[i]);
		jaco_auto(put_file) struct put_file saved = {.fd = -1};

		if (put_find(dirs.from, name.text, &saved, err) < 0 ||
		    (saved.fd >= 0 && S_ISREG(saved.st.st_mode) &&
		     put_create(put, &saved, dirs.to, name.text, false, err) < 0))
			return jaco_err_pass(err);
	}
	return 1;
}

/* --- the tree --- */

static int put_leaf(struct put *put, struct put_dirs dirs, const char *name,
		    const struct put_file *saved, const struct put_file *live, struct jaco_err *err)
{
	bool exists = live->fd >= 0, is_database = sqlite_file_is_database(dirs.to, name);
	int may_write = !exists || put->replaces;

	if (exists && put_is_same(put, saved, live) &&
	    (!is_database || put_has_same_logs(put, dirs, name))) {
		put->n_same++;
		return 0;
	}
	if (exists && (S_ISDIR(live->st.st_mode) || is_database)) {
		put_note_blocked(put, S_ISDIR(live->st.st_mode)
					      ? "is a directory now"
					      : "is an SQLite database, which may be in use");
		return 0;
	}
	if (may_write && sqlite_file_is_database(dirs.from, name))
		may_write = put_journals(put, dirs, name, err);
	if (may_write == 0)
		put_note_difference(put);
	return may_write > 0 ? put_create(put, saved, dirs.to, name, exists, err) : may_write;
}

static int put_entry(struct put *put, struct put_dirs dirs, const char *name, char *rest,
		     struct jaco_err *err);

/* Put all entries, or only the path @rest if that is not NULL. */
static int put_entries(struct put *put, struct put_dirs dirs, char *rest, struct jaco_err *err)
{
	jaco_auto(names) struct names names = {.n = 0};
	jaco_auto(names_fd) int flushed = openat(dirs.to, ".", O_RDONLY | O_CLOEXEC);
	const char *only = strsep(&rest, "/");
	size_t length = strlen(put->path);

	if (!only && names_read(&names, dirs.from, err) < 0)
		return jaco_err_pass(err);
	for (size_t i = 0; i < (only ? 1 : names.n); i++) {
		const char *name = only ? only : names.items[i];

		(void)jaco_str_format(put->path + length, sizeof(put->path) - length, "%s%s",
				      length ? "/" : "", name);
		if (!sqlite_file_is_part(dirs.from, name) && !sqlite_file_is_part(dirs.to, name)) {
			if (put_entry(put, dirs, name, rest, err) < 0)
				return jaco_err_pass(err);
		} else if (only) {
			put_note_blocked(put, "is a part of an SQLite database");
		}
	}
	put->path[length] = '\0';
	return fsync(flushed) < 0 && errno != EINVAL ? jaco_err_errno(err, "cannot flush it") : 0;
}

static int put_entry(struct put *put, struct put_dirs dirs, const char *name, char *rest,
		     struct jaco_err *err)
{
	jaco_auto(put_file) struct put_file saved = {.fd = -1}, live = {.fd = -1};
	bool is_new;

	if (jaco_str_eq(name, ".."))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the path leaves the volume");
	if (put_find(dirs.from, name, &saved, err) < 0 || put_find(dirs.to, name, &live, err) < 0)
		return jaco_err_pass(err);
	if (saved.fd < 0 || (rest && !S_ISDIR(saved.st.st_mode)))
		return jaco_err_set(err, JACO_PATH_NOT_FOUND, "it is not in the backup");
	if (S_ISREG(saved.st.st_mode) || S_ISLNK(saved.st.st_mode))
		return put_leaf(put, dirs, name, &saved, &live, err);
	if (!S_ISDIR(saved.st.st_mode)) /* a pipe or a device has no data */
		return 0;
	is_new = live.fd < 0;
	if (is_new && (put_create(put, &saved, dirs.to, name, false, err) < 0 ||
		       put_find(dirs.to, name, &live, err) < 0))
		return jaco_err_pass(err);
	if (live.fd < 0 || !S_ISDIR(live.st.st_mode)) {
		put_note_blocked(put, "is a link or a file now, not a directory");
		return 0;
	}
	if (put_entries(put, (struct put_dirs){saved.fd, live.fd}, rest, err) < 0)
		return jaco_err_pass(err);
	return is_new ? put_copy_attributes(&saved, live.fd, err) : 0; /* its time has changed */
}

int put_run(const char *from, const char *to, const char *path, bool replaces, struct jaco_err *err)
{
	static struct put put = {.temporary = TEMPORARY};
	jaco_auto(names_fd) int saved = open(from, O_PATH | O_DIRECTORY | O_CLOEXEC);
	jaco_auto(names_fd) int live = open(to, O_PATH | O_DIRECTORY | O_CLOEXEC);
	char rest[PATH_MAX];

	if (saved < 0 || live < 0)
		return jaco_err_errno(err, "cannot restore single files of this data");
	if (!jaco_str_copy(rest, sizeof(rest), path))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the path is too long");
	put.replaces = replaces;
	jaco_random_hex(put.temporary + strlen(TEMPORARY), 8);
	if (put_entries(&put, (struct put_dirs){saved, live}, jaco_str_eq(path, ".") ? NULL : rest,
			err) < 0)
		return jaco_err_wrap(err, "cannot restore %.150s", put_make_plain(put.path));
	printf("{\"written\":%zu,\"same\":%zu,\"differ\":%zu,\"blocked\":%zu,\"first\":\"%s\","
	       "\"reason\":\"%s\"}\n",
	       put.n_written, put.n_same, put.n_differ, put.n_blocked, put_make_plain(put.first),
	       put_make_plain(put.reason));
	return 0;
}
