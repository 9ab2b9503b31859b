/* SPDX-License-Identifier: Apache-2.0
 *
 * receive.h - applies the records of a sender to the volumes of this node.
 *
 * Paths are resolved one name at a time, and no symbolic link is followed.  A new sender starts
 * from nothing, so its first records empty the volumes. */
#pragma once

#include "daemons/runtimed/copy/record.h"

/* Apply the records from @in below the directory @base, until @in ends.  @report gets lines of the
 * form "STATE BYTES TOTAL".  STATE is "copying", or "warm" or "done" once the copy is on disk. */
int receive_all(int base, int in, int report, struct jaco_err *err);

/* Remove @name from @dir, with all that it contains.  Succeeds if it is missing. */
int receive_remove(int dir, const char *name, struct jaco_err *err);

/* Remove only what the directory @name contains. */
int receive_empty_directory(int parent, const char *name, struct jaco_err *err);
