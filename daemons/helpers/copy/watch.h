/* SPDX-License-Identifier: Apache-2.0
 *
 * watch.h - learns from fanotify which files were opened, changed, added or removed.
 *
 * It watches whole file systems: a mark on each directory would keep all of them in the kernel's
 * memory, and miss a write through a hard link elsewhere.  Only on a subvolume of Btrfs, where the
 * kernel refuses that, it marks the directories and the files with several names.  At the first
 * obstacle, it turns itself off for good.  due.h says how the gaps of fanotify are covered. */
#pragma once

#include <sys/stat.h>

#include "daemons/helpers/copy/events.h"

struct watch;

/* It is off until watch_start(). */
struct watch *watch_new(void);
void watch_free(struct watch *watch);

/* Needs CAP_SYS_ADMIN and CAP_LEASE.  The process ignores SIGIO from now on. */
void watch_start(struct watch *watch);

/* @obstacle: a literal of a few words, for users. */
void watch_stop(struct watch *watch, const char *obstacle);

bool watch_is_on(const struct watch *watch);

/* Why it has stopped, or NULL. */
const char *watch_find_obstacle(const struct watch *watch);

/* Report the file of @fd, with the status @st, from now on.  Returns its id; 0 if it is off. */
uint64_t watch_add(struct watch *watch, int fd, const struct stat *st);

/* True if no process has the regular file of @path_fd open or mapped for writing. */
bool watch_is_closed(struct watch *watch, int path_fd);

/* Pass on the events since the last call, of all system calls that have returned.  Some may be of
 * unknown files.  False: anything may have changed. */
bool watch_take(struct watch *watch, event_fn *each, void *ctx);
