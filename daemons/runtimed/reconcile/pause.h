/* SPDX-License-Identifier: Apache-2.0
 *
 * pause.h - pauses a service with a standby while its writes could be lost in a takeover.
 *
 * A paused container acknowledges nothing, so it satisfies its fence (fence/fence.h).  It continues
 * when the cluster confirms it again.  After a takeover it is killed without running again, since
 * it would answer the requests that have waited for it.
 *
 * No other node starts the service before its fence has run out, and none can while the standby
 * has no copy.  A node that is cut off pauses sooner, to keep the loss of a takeover small.  If
 * only its own raftd is silent, that waits until the loss would exceed max_loss.
 *
 * The engine's pause is used because it outlasts a crash of JACO, unlike copy/freeze.h. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call at every visit, before the health check and the plan. */
void pause_check(struct slot *slot, int64_t now_ms);

/* Looks whether raftd is silent, while a confirmation is late.  Returns the next due time. */
int64_t pause_probe(struct slot *slot, int64_t now_ms);

/* From when the container must be paused; monotonic, INT64_MAX: never. */
int64_t pause_due_ms(const struct slot *slot);

/* The steps PLAN_PAUSE and PLAN_RESUME. */
void pause_begin(struct slot *slot);
void pause_end(struct slot *slot);
