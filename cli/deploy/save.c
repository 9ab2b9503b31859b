/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/save.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/io/fs.h"

int save_file(const char *path, const struct jaco_buf *text, mode_t mode, struct jaco_err *err)
{
	char real[PATH_MAX];
	struct stat st;

	if (!realpath(path, real) || stat(real, &st) < 0)
		return jaco_fs_replace(path, jaco_buf_str(text), text->n, mode, err);
	if (!S_ISREG(st.st_mode))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not a regular file", path);
	if (jaco_fs_replace(real, jaco_buf_str(text), text->n, st.st_mode & 0777, err) < 0)
		return jaco_err_pass(err);
	if (chown(real, st.st_uid, st.st_gid) < 0)
		(void)!chown(real, (uid_t)-1, st.st_gid);
	return 0;
}
