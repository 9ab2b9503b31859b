/* SPDX-License-Identifier: Apache-2.0
 *
 * watchdog.h - keeps the fence (slot/fence.h) in force while runtimed or the engine cannot act.
 *
 * Each confirmation renews the container's permit (copy/permit.h).  A helper container kills those
 * whose permit has expired.  It is a container so that it outlives a stop of JACO, as they do. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call at every visit; renews or removes the permit. */
void watchdog_check(struct slot *slot, int64_t now_ms);

/* True if @c is the helper of a previous runtimed, and must run until ours does. */
bool watchdog_spares(const struct runtimed *rt, const struct engine_container *c);

/* For jaco_daemon_spec: reports a helper that keeps failing. */
const char *watchdog_fault(void *self, struct jaco_arena *arena);
