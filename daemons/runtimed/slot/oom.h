/* SPDX-License-Identifier: Apache-2.0
 *
 * oom.h - counts out-of-memory kills in containers that keep running.  Engines report only the
 * exit of the first process. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call in every pass.  Every few seconds, reads the counters of all control groups, and wakes the
 * slots that have new kills.  Returns when it is due next; INT64_MAX: not without another pass. */
int64_t oom_check(struct runtimed *rt, int64_t now_ms);

/* Read the kill counter of @group, of cgroup v1 or v2; false: unknown. */
bool oom_read(const char *group, uint64_t *out_kills);
