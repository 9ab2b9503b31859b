/* SPDX-License-Identifier: Apache-2.0
 *
 * marks.h - lets a new session of a standby recognize equal files without reading them.
 *
 * The receiver gives each file an extended attribute, its mark, that containers cannot see.  It
 * has the stamp of the original, and is void once the file changes.  Two files are equal if the
 * mark of one has the stamp of the other, so marks also work after the nodes have swapped roles.
 *
 * A power cut can make a mark lie in two ways, and both are excluded:
 *
 *   of the copy      A mark may reach the disk before the data.  So only a complete copy is asked,
 *                    whose journal repeats what was interrupted.
 *   of the original  A write may reach the disk without its ctime.  So marks count only if the
 *                    sender's node has taken part in a committed pass since it has booted. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

/* A token names the boot of a sender's node.  With this bit, its own files have marks. */
#define MARKS_RECEIVED UINT64_C(1)

/* Changes with each change of the file; never 0. */
uint64_t marks_make_stamp(const struct stat *st);

/* This must be the last change to @fd.  A file system without such attributes gets no marks. */
void marks_write(int fd, uint64_t stamp);

/* The stamp of the original of @fd, whose status is @st; 0 if it has no valid mark. */
uint64_t marks_read(int fd, const struct stat *st);

/* The top directory of a volume has the boots of both nodes instead. */
void marks_write_boots(int fd, uint64_t sender, uint64_t receiver);

/* For the sender of the volumes in @base.  @boot is any text that changes with each boot. */
uint64_t marks_make_token(int base, const char *boot);

/* May the sender with @token rely on marks for the complete copy in @base? */
bool marks_are_trusted(int base, uint64_t token);
