/* SPDX-License-Identifier: Apache-2.0
 *
 * checkup.h - runs the health checks of a replica that are due, and says when a bad one counts. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call this in each visit.  @now is monotonic, as are the results. */
void checkup_watch(struct slot *slot, int64_t now);

/* Until when a failing check does not end the container. */
int64_t checkup_spared_ms(const struct slot *slot);

/* Does load explain its failing check? */
bool checkup_is_slowed(const struct slot *slot, int64_t now);
