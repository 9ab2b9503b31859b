/* SPDX-License-Identifier: Apache-2.0
 *
 * receiver.h - stores the log of MariaDB or MySQL as its semi-synchronous replica: see tail.h.
 *
 * Commits wait for it, so it outlives runtimed.  A second connection registers a replica whose host
 * is "jaco-TOKEN-POSITION-COUNTER": the servers do not show what a replica has acknowledged. */
#pragma once

#include "libjaco/base/err.h"

/* Replace the receiver of the copy in @directory, and run until killed.  Each line of stdin has the
 * primary's "ADDRESS PORT PASSWORD".  Prints "streaming", or else "problem TEXT", when that
 * changes. */
int receiver_run(const char *directory, const char *standby, struct jaco_err *err);

/* Kill the receiver, wait for the passes to end, and execute @argv in @directory without a network.
 * No receiver and no pass starts until that has ended. */
int receiver_seal(const char *directory, char **argv, struct jaco_err *err);
