/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/duplicate.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "daemons/helpers/copy/attrs.h"
#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/stream.h"
#include "daemons/helpers/copy/visit.h"

static int duplicate_on_data(void *ctx, off_t offset, const void *data, size_t n,
			     struct jaco_err *err)
{
	int fd = *(int *)ctx;

	if (lseek(fd, offset, SEEK_SET) < 0 || stream_write(fd, data, n) < 0)
		return jaco_err_errno(err, "cannot write the copy");
	return 0;
}

static int duplicate_create(int top, const char *path, const struct visit *file,
			    struct jaco_err *err)
{
	mode_t type = file->st.st_mode & S_IFMT;
	jaco_auto(names_fd) int fd = -1;

	if (type == S_IFREG) {
		fd = openat(top, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (fd >= 0 && ftruncate(fd, file->st.st_size) == 0)
			return visit_read(file, duplicate_on_data, &fd, err);
	} else if ((type == S_IFDIR   ? mkdirat(top, path, 0700)
		    : type == S_IFLNK ? symlinkat(file->target, top, path)
				      : mknodat(top, path, type | 0600, file->st.st_rdev)) == 0) {
		return 0;
	}
	return jaco_err_errno(err, "cannot create the copy");
}

/* A path leads only through directories that were created here. */
static int duplicate_on_file(void *ctx, const struct visit *file, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf attrs = JACO_BUF_INIT;
	const char *slash = strchr(file->path, '/');
	jaco_auto(names_fd) int fd = -1;
	int top = *(int *)ctx;

	if (slash && !file->is_left && duplicate_create(top, slash + 1, file, err) < 0)
		return jaco_err_pass(err);
	if (S_ISDIR(file->st.st_mode) && !file->is_left)
		return 0;
	fd = openat(top, slash ? slash + 1 : ".", O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return jaco_err_errno(err, "cannot open the copy");
	if (attrs_read(file->fd, &file->st, &attrs, err) < 0)
		return jaco_err_pass(err);
	return attrs_apply(fd, attrs.data, attrs.n, err);
}

int duplicate_volume(int base, char **args, struct jaco_err *err)
{
	jaco_auto(names_fd) int top = openat(base, "1", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (top < 0)
		return jaco_err_errno(err, "cannot open the new volume");
	if (visit_all(base, args, 1, duplicate_on_file, &top, err) < 0)
		return jaco_err_pass(err);
	return syncfs(top) < 0 ? jaco_err_errno(err, "cannot flush the copy") : 0;
}
