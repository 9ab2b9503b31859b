/* SPDX-License-Identifier: Apache-2.0
 *
 * drill.h - tests the backup of a database: loads its dump as a restore does (load.h), but into
 * volumes that are dropped. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

struct drill;

/* @problem is "" if the backup is good. */
typedef void drill_done_fn(void *ctx, const char *problem);

/* @job names the database; restic writes the dump to the pipe @take_fd, or with @is_replay its
 * log.  @done is called at most once, from the loop, and before the pipe is closed.  NULL if
 * the database was removed. */
struct drill *drill_begin(const struct slot *job, int take_fd, bool is_replay, drill_done_fn *done,
			  void *ctx);

/* Call this in every pass: the database may have started. */
void drill_check(struct drill *drill);

/* Remove the temporary database.  Accepts NULL. */
void drill_end(struct drill *drill);
