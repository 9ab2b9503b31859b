/* SPDX-License-Identifier: Apache-2.0
 *
 * enforce.h - the watchdog's loop: kills the containers whose permit has expired.
 *
 * It needs neither runtimed nor the engine.  If runtimed stops renewing a permit, it queries raftd
 * itself, so that a database outlasts a failure of runtimed alone.  A container that runtimed has
 * paused gets SIGSTOP instead, and SIGCONT when its permit is fresh or gone. */
#pragma once

#include "libjaco/base/err.h"

/* Returns when no permit is left.  @run_dir is JACO's runtime directory. */
int enforce_permits(const char *run_dir, struct jaco_err *err);
