/* SPDX-License-Identifier: Apache-2.0
 *
 * feed.h - sends data that is not in a volume to a backup job, through the pipe of backup.h: a
 * database dump from another container, or the cluster state.  In a drill, the pipe carries the
 * dump back.  For a volume, one pipe asks for a copy, and another one stops the writers.
 *
 * A backup is complete only if BACKUP_END exists and is empty; for the other pipes, PIPE.end.  So
 * no backup is saved if the dump fails or the daemon is killed. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call this for every slot in every pass: it starts the feeds once the container runs. */
void feed_check(struct slot *slot);

/* Call this in every pass: it ends the feeds of stopped containers; @all: when the daemon exits. */
void feed_sweep(struct runtimed *rt, bool all);
