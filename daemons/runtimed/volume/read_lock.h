/* SPDX-License-Identifier: Apache-2.0
 *
 * read_lock.h - blocks the writes of a database for a frozen copy, with the action "lock" of its
 * recipe.  The server releases the lock itself if runtimed ends or hangs. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

struct read_lock;

enum read_lock_news {
	READ_LOCK_TAKEN,
	READ_LOCK_HELD, /* from then until read_lock_release() */
	READ_LOCK_FAILED,
};

/* After HELD or FAILED, the lock is gone.  @why is for FAILED, and may be "". */
typedef void read_lock_fn(void *ctx, enum read_lock_news news, const char *why);

/* Writers are blocked while the lock waits, for at most @wait_ms.  @script is log_script. */
struct read_lock *read_lock_take(const struct slot *database, const char *script, int wait_ms,
				 read_lock_fn *fn, void *ctx);

/* Only after TAKEN. */
void read_lock_release(struct read_lock *lock);

/* No callback follows.  Accepts NULL. */
void read_lock_end(struct read_lock *lock);
