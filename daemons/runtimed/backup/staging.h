/* SPDX-License-Identifier: Apache-2.0
 *
 * staging.h - makes a consistent copy of a volume for its backup job, while the writers run.
 *
 * The copy is in an anonymous volume of the job's container, at JACO_BACKUP_COPY.  A standby's copy
 * would not do: it could not follow its original for as long as restic reads it. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

struct staging;

/* The volume or path that @job copies.  For a database, that is its only data volume; NULL if it
 * has several, or is not on this node. */
const char *staging_find_data(const struct slot *job);

/* That must exist.  @done is called once, from the loop, and the staging is gone after it.
 * @problem is "" if the copy is complete. */
struct staging *staging_begin(const struct slot *job, void (*done)(void *ctx, const char *problem),
			      void *ctx);

/* No callback follows.  Accepts NULL. */
void staging_end(struct staging *staging);
