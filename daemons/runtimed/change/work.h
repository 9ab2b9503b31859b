/* SPDX-License-Identifier: Apache-2.0
 *
 * work.h - watches whether a new container that does not serve is at work, for obs_gen.work.
 *
 * A program that migrates data at its start looks like a broken one from outside.  The watch
 * samples its CPU time, its files, its connections and its databases.  It stops nothing. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Valid until the next visit; NULL: the container is not watched, or has nothing to lose. */
struct wire_work *work_find_report(const struct slot *slot);
