/* SPDX-License-Identifier: Apache-2.0
 *
 * staging.h - makes a consistent copy of a volume for its backup job, while the writers run.
 *
 * The copy is in an anonymous volume of the job's container, at JACO_BACKUP_COPY.  A standby's copy
 * would not do: it could not follow its original for as long as restic reads it. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

struct staging;

/* @done is called once, from the loop, and the staging is gone after it.  @problem is "" if the
 * copy is complete. */
struct staging *staging_begin(const struct slot *job, void (*done)(void *ctx, const char *problem),
			      void *ctx);

/* No callback follows.  Accepts NULL. */
void staging_end(struct staging *staging);
