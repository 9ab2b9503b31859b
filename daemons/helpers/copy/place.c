/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/place.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/merge.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/receive.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define DIR_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define KEPT_MAX  100 /* more than a move has attempts */

/* Returns 1 if @dir has data, and not only what an interrupted copy has left. */
static int place_find_data(int dir, struct jaco_err *err)
{
	jaco_auto(names) struct names names = {.n = 0};

	if (faccessat(dir, PLACE_SEEDING, F_OK, 0) == 0)
		return 0;
	if (names_read(&names, dir, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < names.n; i++)
		if (!jaco_str_eq(names.items[i], "lost+found") &&
		    !jaco_str_eq(names.items[i], MERGE_RECORD))
			return 1;
	return 0;
}

int place_seed(int base, const char *content, bool is_edited, char out_kept[static PATH_MAX],
	       struct jaco_err *err)
{
	jaco_auto(names_fd) int from = openat(base, "0/" JACO_SENT_SEED, DIR_FLAGS);
	jaco_auto(names_fd) int to = openat(base, "1", DIR_FLAGS);
	struct merge_spec spec = {from, to, content, .is_edited = is_edited};
	int rc;

	if (to < 0 && errno == ENOTDIR) /* the node has a file there */
		return 0;
	if (from < 0 || to < 0)
		return jaco_err_errno(err, "cannot open the directory");
	(void)flock(to, LOCK_EX); /* against the helper of another revision */
	rc = place_find_data(to, err);
	spec.is_new = rc == 0;
	if (spec.is_new && mkdirat(to, PLACE_SEEDING, S_IRWXU) < 0 && errno != EEXIST)
		return jaco_err_errno(err, "cannot write to the directory");
	if (rc < 0 || merge_run(&spec, out_kept, err) < 0 ||
	    (spec.is_new && receive_remove(to, PLACE_SEEDING, err) < 0))
		return jaco_err_pass(err);
	return fsync(to) < 0 ? jaco_err_errno(err, "cannot flush the directory to disk") : 0;
}

/* The container may work as it is, so a file system that has no owners is no error. */
static int place_create_directory(int dir, const struct stat *wanted, struct jaco_err *err)
{
	struct stat st;
	int rc;

	if (fstat(dir, &st) < 0 || st.st_uid != 0 || st.st_gid != 0 || (st.st_mode & 07777) != 0755)
		return 0;
	rc = place_find_data(dir, err);
	if (rc == 0 && fchmod(dir, wanted->st_mode) == 0)
		(void)!fchown(dir, wanted->st_uid, wanted->st_gid);
	return JACO_MIN(rc, 0);
}

/* It gets its name last, so that an interrupted run leaves no file with the wrong owner. */
static int place_create_file(int dir, const char *name, const struct stat *wanted,
			     struct jaco_err *err)
{
	jaco_auto(names_fd) int fd = -1;
	char staged[NAME_MAX + 1];

	(void)jaco_str_format(staged, sizeof(staged), PLACE_SEEDING ".%.200s", name);
	(void)unlinkat(dir, staged, 0);
	fd = openat(dir, staged, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd >= 0 && fchmod(fd, wanted->st_mode) == 0)
		(void)!fchown(fd, wanted->st_uid, wanted->st_gid);
	if (fd < 0 || renameat(dir, staged, dir, name) < 0 || fsync(dir) < 0)
		return jaco_err_errno(err, "cannot create the file");
	return 0;
}

int place_create(int base, const char *type, const char *name, const char *attrs,
		 struct jaco_err *err)
{
	jaco_auto(names_fd) int dir = openat(base, "0", DIR_FLAGS);
	struct stat wanted, st;

	/* the node may have a file there, or a directory that only the service can read */
	if (dir < 0 && (errno == ENOTDIR || (errno == EACCES && jaco_str_eq(type, "directory"))))
		return 0;
	if (dir < 0)
		return jaco_err_errno(err, "cannot open the directory");
	if (sscanf(attrs, "%u:%u:%u", &wanted.st_uid, &wanted.st_gid, &wanted.st_mode) != 3)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "malformed owner and mode");
	if (jaco_str_eq(type, "directory"))
		return place_create_directory(dir, &wanted, err);
	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
		return 0;
	if (errno != ENOENT)
		return jaco_err_errno(err, "cannot look for the file");
	if (jaco_str_eq(type, "file"))
		return place_create_file(dir, name, &wanted, err);
	return jaco_err_set(err, JACO_PATH_NOT_FOUND,
			    "the file is missing on this node. Copy it there, or mount it with "
			    ":ro and apply from a machine that can read it");
}

/* An earlier attempt of the same move may have used the name. */
static int place_set_aside(int parent, const char *name, const char *kept)
{
	char other[NAME_MAX + 1];

	if (unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return 0;
	(void)jaco_str_copy(other, sizeof(other), kept);
	for (unsigned i = 2; i < KEPT_MAX && faccessat(parent, other, F_OK, 0) == 0; i++)
		(void)jaco_str_format(other, sizeof(other), "%s.%u", kept, i);
	return renameat(parent, name, parent, other);
}

const char *place_find_obstacle(int parent, const char *name)
{
	struct statx st;

	if (statx(parent, name, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &st) < 0)
		return NULL;
	return S_ISLNK(st.stx_mode)                        ? "a symbolic link"
	       : st.stx_attributes & STATX_ATTR_MOUNT_ROOT ? "a mount point"
							   : NULL;
}

int place_exchange(int parent, const char *name, const char *fresh, const char *kept,
		   struct jaco_err *err)
{
	const char *obstacle = place_find_obstacle(parent, name);
	struct stat st;

	if (fstatat(parent, fresh, &st, AT_SYMLINK_NOFOLLOW) < 0 && errno == ENOENT &&
	    fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
		return fsync(parent) < 0 ? jaco_err_errno(err, "cannot replace %.200s", name) : 0;
	if (obstacle)
		return jaco_err_set(err, JACO_CONFLICT, "%.200s is %s there. Remove it first", name,
				    obstacle);
	if (place_set_aside(parent, name, kept) < 0 || renameat(parent, fresh, parent, name) < 0 ||
	    fsync(parent) < 0)
		return jaco_err_errno(err, "cannot replace %.200s", name);
	return 0;
}

/* Without @kept, nothing proves that a directory on a network file system is not in use. */
static bool place_is_remote(int dir)
{
	struct statfs fs;

	return fstatfs(dir, &fs) < 0 || fs.f_type == NFS_SUPER_MAGIC ||
	       fs.f_type == CEPH_SUPER_MAGIC || fs.f_type == FUSE_SUPER_MAGIC ||
	       (uint32_t)fs.f_type == CIFS_SUPER_MAGIC || (uint32_t)fs.f_type == SMB2_SUPER_MAGIC;
}

int place_demote(int parent, const char *name, const char *copy, const char *kept,
		 struct jaco_err *err)
{
	bool is_shared = faccessat(parent, kept, F_OK, 0) == 0;

	if (faccessat(parent, copy, F_OK, 0) < 0 &&
	    (is_shared || !(place_is_remote(parent) || place_find_obstacle(parent, name))) &&
	    renameat(parent, is_shared ? kept : name, parent, copy) < 0 && errno != ENOENT)
		return jaco_err_errno(err, "cannot rename %.200s", name);
	return fsync(parent) < 0 ? jaco_err_errno(err, "cannot rename %.200s", name) : 0;
}

/* --- replacing the files of a directory --- */

static bool place_exists(int parent, const char *name)
{
	struct stat st;

	return fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

int place_find(int parent, const char *name, const char *fresh, const char *kept,
	       struct jaco_err *err)
{
	const char *obstacle = place_find_obstacle(parent, name);

	if (obstacle)
		return jaco_err_set(err, JACO_CONFLICT, "the directory %.60s is %s", name,
				    obstacle);
	return place_exists(parent, fresh);
}

int place_prepare(int parent, const char *name, const char *fresh, const char *kept,
		  struct jaco_err *err)
{
	jaco_auto(names_fd) int old = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	jaco_auto(jaco_buf) struct jaco_buf attrs = JACO_BUF_INIT;
	jaco_auto(names_fd) int made = -1;
	struct stat st = {.st_mode = S_IFDIR};

	if (old >= 0 && fstat(old, &st) < 0)
		return jaco_err_errno(err, "cannot read %.200s", name);
	if (place_find(parent, name, fresh, kept, err) < 0 ||
	    receive_remove(parent, fresh, err) < 0)
		return jaco_err_pass(err);
	if (!S_ISDIR(st.st_mode))
		return 0;
	if (mkdirat(parent, fresh, 0755) == 0)
		made = openat(parent, fresh, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (made < 0)
		return jaco_err_errno(err, "cannot create a directory next to %.200s", name);
	if (old >= 0 && (attrs_read(old, &st, &attrs, err) < 0 ||
			 attrs_apply(made, attrs.data, attrs.n, err) < 0))
		return jaco_err_pass(err);
	return fsync(parent) < 0 ? jaco_err_errno(err, "cannot flush %.200s", fresh) : 1;
}

int place_flush(int parent, const char *name, const char *fresh, const char *kept,
		struct jaco_err *err)
{
	return syncfs(parent) < 0 ? jaco_err_errno(err, "cannot flush %.200s", fresh) : 1;
}

int place_replace(int parent, const char *name, const char *fresh, const char *kept,
		  struct jaco_err *err)
{
	if (!place_exists(parent, kept)) {
		if (!place_exists(parent, fresh))
			return 0;
		(void)mkdirat(parent, name, 0755);
		if (renameat(parent, name, parent, kept) < 0)
			return jaco_err_set(err, JACO_CONFLICT, "cannot rename %.60s: %s", name,
					    strerror(errno));
	}
	if (place_exchange(parent, name, fresh, kept, err) >= 0)
		return 1;
	err->code = JACO_UNAVAILABLE; /* it is too late for a refusal */
	return jaco_err_pass(err);
}
