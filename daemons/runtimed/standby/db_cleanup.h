/* SPDX-License-Identifier: Apache-2.0
 *
 * db_cleanup.h - frees a running database from standbys that it no longer has.
 *
 * The data remembers its standby: commits wait for it, and PostgreSQL keeps WAL.  That outlives
 * a retired record, and travels with moves and backups of files.  So every database is checked
 * once per start, and when its record changes, but only if it has the deployment's current data:
 * an old primary must keep waiting for the standby that replaced it.  A binary log that nothing
 * else limits is also purged here, every minute. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call this at each visit of @slot. */
void db_cleanup_check(struct slot *slot);

/* True if the current run of @slot has only the standby that its record names, or none.  If the
 * last attempt has failed, @out_problem says why; else it is "". */
bool db_cleanup_is_done(const struct slot *slot, const char **out_problem);
