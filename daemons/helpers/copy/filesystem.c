/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/filesystem.h"

#include <linux/magic.h>
#include <stddef.h>

#define ZFS_MAGIC 0x2fc12fc1 /* not in linux/magic.h */

const char *filesystem_find_unreliable(const struct statfs *fs)
{
	if (fs->f_type == EXT4_SUPER_MAGIC || fs->f_type == XFS_SUPER_MAGIC ||
	    fs->f_type == BTRFS_SUPER_MAGIC)
		return NULL;
	return fs->f_type == ZFS_MAGIC     ? "ZFS"
	       : fs->f_type == TMPFS_MAGIC ? "tmpfs"
					   : "this file system";
}

const char *filesystem_find_unreliable_at(int fd)
{
	struct statfs fs = {.f_type = 0};

	(void)fstatfs(fd, &fs);
	return filesystem_find_unreliable(&fs);
}
