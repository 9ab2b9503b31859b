/* SPDX-License-Identifier: Apache-2.0
 *
 * filesystem.h - knows the file systems whose timestamps show every change. */
#pragma once

#include <sys/vfs.h>

/* On ext4, XFS and Btrfs, a write through mmap(2) changes the ctime if the page was clean.  tmpfs,
 * for one, never updates it, and ZFS has not been tested.  Returns the name of any other one. */
const char *filesystem_find_unreliable(const struct statfs *fs);

/* The same for the file system of @fd. */
const char *filesystem_find_unreliable_at(int fd);
