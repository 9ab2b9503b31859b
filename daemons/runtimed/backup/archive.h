/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.h - saves the log of the databases on this node that have point_in_time.
 *
 * Once a minute, the recipe prints the new log in the database's container, and
 * backup/log.sh saves it in a container of restic.  The scripts decide what is sent, and when a
 * base backup is due.  This module runs them and reports their state.  It stores nothing: the
 * storage knows where the log ends. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Save the log of the container that is about to be stopped, unless the storage fails or is slow.
 * If it is not expected to start again, its server is shut down first, so that no commit follows.
 * Calls @then exactly once, perhaps at once, unless the slot or the daemon ends. */
void archive_before_stop(struct slot *slot, void (*then)(struct slot *slot));
