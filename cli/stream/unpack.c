/* SPDX-License-Identifier: Apache-2.0
 *
 * unpack.c - extracts entries while keeping their parent directories open.  A directory gets its
 * mode and mtime only when extraction leaves it, so that read-only directories can be filled. */
#include "cli/stream/unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define DEPTH_MAX   200 /* each level holds an open descriptor */
#define CHUNK_BYTES 65536
#define TEMP_BYTES  32 /* ".jaco-" and hex */

struct level {
	int fd;
	char *name;
	bool has_entry; /* the archive has an entry with these values: */
	uint32_t mode;
	int64_t mtime_s;
};

struct unpacking {
	const struct unpack_options *options;
	struct level levels[DEPTH_MAX];
	size_t n; /* levels[0] is the destination */
	uint64_t *n_left_out;
	bool has_root;
	char root[TAR_PATH_MAX];       /* path of the first entry; all others are below it */
	char path[TAR_PATH_MAX + 256]; /* the current entry, relative to the destination */
};

static int unpack_err_forbidden(const char *path, const char *why, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "%.300s %s: not unpacked", path, why);
}

/* --- paths --- */

/* Normalize "./a//b/" to "a/b".  False if the path contains ".." or is too long. */
static bool unpack_normalize(const char *path, char *out, size_t bytes)
{
	size_t n = 0;

	while (*path) {
		size_t part = strcspn(path, "/");

		if (part == 2 && path[0] == '.' && path[1] == '.')
			return false;
		if (part > 0 && !(part == 1 && path[0] == '.')) {
			if (n + part + 2 > bytes)
				return false;
			if (n > 0)
				out[n++] = '/';
			memcpy(out + n, path, part);
			n += part;
		}
		path += part + (path[part] == '/');
	}
	out[n] = '\0';
	return true;
}

/* Map the archive's @path to a path below the destination, in un->path. */
static int unpack_map_path(struct unpacking *un, const char *path, struct jaco_err *err)
{
	const char *as = un->options->as, *rest;
	char plain[TAR_PATH_MAX];
	size_t n = strlen(un->root);

	if (!unpack_normalize(path, plain, sizeof(plain)))
		return unpack_err_forbidden(path, "points outside the target", err);
	if (n > 0 && !jaco_path_is_below(plain, un->root))
		return unpack_err_forbidden(path, "is outside the requested path", err);
	rest = plain + n + (n > 0 && plain[n] == '/');
	if (!jaco_str_format(un->path, sizeof(un->path), "%s%s%s", as, *as && *rest ? "/" : "",
			     rest))
		return unpack_err_forbidden(path, "is too long", err);
	return 0;
}

/* --- directories --- */

static mode_t unpack_mask_mode(const struct unpacking *un, uint32_t mode)
{
	return mode & (un->options->has_owners ? 07777 : 0777);
}

static void unpack_leave_dir(struct unpacking *un)
{
	struct level *level = &un->levels[--un->n];
	const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = level->mtime_s}};

	if (level->has_entry) {
		(void)fchmod(level->fd, unpack_mask_mode(un, level->mode)); /* may be unsupported */
		(void)futimens(level->fd, times);
	}
	jaco_free(level->name);
	jaco_fd_close(&level->fd);
}

/* Descend into directory @name, creating it if needed. */
static int unpack_enter_dir(struct unpacking *un, const char *name, size_t n, struct jaco_err *err)
{
	int above = un->levels[un->n - 1].fd, fd;
	char *part;

	if (un->n == DEPTH_MAX)
		return unpack_err_forbidden(un->path, "is too deep", err);
	part = jaco_strndup(name, n);
	fd = mkdirat(above, part, 0755) < 0 && errno != EEXIST
		     ? -1
		     : openat(above, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd >= 0) {
		un->levels[un->n++] = (struct level){.fd = fd, .name = part};
		return 0;
	}
	if (errno == ELOOP || errno == ENOTDIR)
		(void)jaco_err_set(err, JACO_CONFLICT,
				   "%.300s: \"%.80s\" is a file or a link here, "
				   "which is not followed",
				   un->path, part);
	else
		(void)jaco_err_errno(err, "%s", un->path);
	jaco_free(part);
	return -(int)err->code;
}

/* Descend to the parent directory of un->path.  Returns the last component, or NULL on error. */
static const char *unpack_enter_parent(struct unpacking *un, struct jaco_err *err)
{
	const char *at = un->path, *slash;
	size_t depth = 1;

	for (; (slash = strchr(at, '/')); at = slash + 1, depth++) {
		size_t n = (size_t)(slash - at);

		if (depth < un->n && strlen(un->levels[depth].name) == n &&
		    memcmp(un->levels[depth].name, at, n) == 0)
			continue;
		while (un->n > depth)
			unpack_leave_dir(un);
		if (unpack_enter_dir(un, at, n, err) < 0)
			return NULL;
	}
	while (un->n > depth)
		unpack_leave_dir(un);
	return at;
}

static int unpack_directory(struct unpacking *un, const char *name, const struct tar_entry *entry,
			    struct jaco_err *err)
{
	struct level *level;

	if (unpack_enter_dir(un, name, strlen(name), err) < 0)
		return -(int)err->code;
	level = &un->levels[un->n - 1];
	level->has_entry = true;
	level->mode = entry->mode;
	level->mtime_s = entry->mtime_s;
	if (un->options->has_owners && fchown(level->fd, entry->uid, entry->gid) < 0)
		return jaco_err_errno(err, "%s: owner", un->path);
	(void)fchmod(level->fd, 0700); /* until we leave; errors surface later */
	return 0;
}

/* --- files and links --- */

/* Rename @temp to @name, replacing any existing entry except a directory. */
static int unpack_rename_temp(struct unpacking *un, const char *temp, const char *name,
			      struct jaco_err *err)
{
	int dir = un->levels[un->n - 1].fd;

	if (renameat(dir, temp, dir, name) == 0) {
		(void)unlinkat(dir, temp, 0); /* remains if both are links to one file */
		return 0;
	}
	if (errno == EISDIR || errno == EEXIST || errno == ENOTEMPTY)
		(void)jaco_err_set(err, JACO_CONFLICT, "%.300s is a directory here", un->path);
	else
		(void)jaco_err_errno(err, "%s", un->path);
	(void)unlinkat(dir, temp, 0);
	return -(int)err->code;
}

static void unpack_temp_name(char out[static TEMP_BYTES])
{
	memcpy(out, ".jaco-", 7);
	jaco_random_hex(out + 6, 8);
}

static int unpack_write_content(struct unpacking *un, struct tar_reader *reader, int fd,
				struct jaco_err *err)
{
	const struct tar_entry *entry = &reader->entry;
	const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = entry->mtime_s}};
	char data[CHUNK_BYTES];
	int64_t n;

	while ((n = tar_content(reader, data, sizeof(data), err)) > 0)
		if (jaco_fd_write(fd, data, (size_t)n, -1) < 0)
			return jaco_err_errno(err, "%s", un->path);
	if (n < 0)
		return (int)n;
	if (un->options->has_owners && fchown(fd, entry->uid, entry->gid) < 0)
		return jaco_err_errno(err, "%s: owner", un->path);
	if (fchmod(fd, unpack_mask_mode(un, entry->mode)) < 0)
		return jaco_err_errno(err, "%s: mode", un->path);
	(void)futimens(fd, times);
	return 0;
}

static int unpack_file(struct unpacking *un, const char *name, struct tar_reader *reader,
		       struct jaco_err *err)
{
	int dir = un->levels[un->n - 1].fd;
	char temp[TEMP_BYTES];
	int fd, rc;

	unpack_temp_name(temp);
	fd = openat(dir, temp, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return jaco_err_errno(err, "%s", un->path);
	rc = unpack_write_content(un, reader, fd, err);
	if (close(fd) < 0 && rc >= 0)
		rc = jaco_err_errno(err, "%s", un->path);
	if (rc >= 0)
		return unpack_rename_temp(un, temp, name, err);
	(void)unlinkat(dir, temp, 0);
	return rc;
}

static int unpack_symlink(struct unpacking *un, const char *name, const struct tar_entry *entry,
			  struct jaco_err *err)
{
	int dir = un->levels[un->n - 1].fd;
	char temp[TEMP_BYTES];

	unpack_temp_name(temp);
	if (symlinkat(entry->link, dir, temp) < 0)
		return jaco_err_errno(err, "%s", un->path);
	if (un->options->has_owners &&
	    fchownat(dir, temp, entry->uid, entry->gid, AT_SYMLINK_NOFOLLOW) < 0) {
		(void)jaco_err_errno(err, "%s: owner", un->path);
		(void)unlinkat(dir, temp, 0);
		return -(int)err->code;
	}
	return unpack_rename_temp(un, temp, name, err);
}

/* A hard link to a file that is already extracted; its target is resolved like any other path. */
static int unpack_hard_link(struct unpacking *un, const struct tar_entry *entry,
			    struct jaco_err *err)
{
	char to[sizeof(un->path)], temp[TEMP_BYTES];
	jaco_auto(jaco_fd) int from = -1;
	const char *name;

	memcpy(to, un->path, sizeof(to));
	if (unpack_map_path(un, entry->link, err) < 0)
		return -(int)err->code;
	name = unpack_enter_parent(un, err);
	if (!name)
		return -(int)err->code;
	from = openat(un->levels[un->n - 1].fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (from < 0)
		return jaco_err_errno(err, "hard link to %s from %s", un->path, to);
	memcpy(un->path, to, sizeof(to));
	name = unpack_enter_parent(un, err);
	if (!name)
		return -(int)err->code;
	unpack_temp_name(temp);
	(void)jaco_str_format(to, sizeof(to), "/proc/self/fd/%d", from);
	if (linkat(AT_FDCWD, to, un->levels[un->n - 1].fd, temp, AT_SYMLINK_FOLLOW) < 0)
		return jaco_err_errno(err, "%s", un->path);
	return unpack_rename_temp(un, temp, name, err);
}

static int unpack_entry(struct unpacking *un, struct tar_reader *reader, struct jaco_err *err)
{
	const struct tar_entry *entry = &reader->entry;
	const char *name;

	if (!un->has_root && !unpack_normalize(entry->path, un->root, sizeof(un->root)))
		return unpack_err_forbidden(entry->path, "points outside the target", err);
	un->has_root = true;
	if (unpack_map_path(un, entry->path, err) < 0)
		return -(int)err->code;
	if (!un->path[0]) /* the destination itself: leave the user's directory as it is */
		return entry->kind == TAR_DIR
			       ? 0
			       : unpack_err_forbidden(entry->path, "has no name", err);
	name = unpack_enter_parent(un, err);
	if (!name)
		return -(int)err->code;
	switch (entry->kind) {
	case TAR_DIR:
		return unpack_directory(un, name, entry, err);
	case TAR_FILE:
		return unpack_file(un, name, reader, err);
	case TAR_SYMLINK:
		return unpack_symlink(un, name, entry, err);
	case TAR_LINK:
		return unpack_hard_link(un, entry, err);
	case TAR_OTHER:
		++*un->n_left_out;
	}
	return 0;
}

int unpack(struct tar_reader *reader, int dir, const struct unpack_options *options,
	   uint64_t *out_left_out, struct jaco_err *err)
{
	struct unpacking *un = jaco_alloc(sizeof(*un));
	int rc;

	un->options = options;
	un->n_left_out = out_left_out;
	un->levels[un->n++] = (struct level){.fd = dir};
	while ((rc = tar_next(reader, err)) > 0 && (rc = unpack_entry(un, reader, err)) >= 0)
		;
	while (un->n > 1)
		unpack_leave_dir(un);
	jaco_free(un);
	return rc;
}
