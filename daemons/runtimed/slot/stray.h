/* SPDX-License-Identifier: Apache-2.0
 *
 * stray.h - notices that a new container listens elsewhere than its predecessor on this node did.
 *
 * A program that is still starting may open its other ports first, so a closed port alone does not
 * tell it from one that will never open that port. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call at every visit.  Sets slot->stray.is_found.  Returns the next due time, or INT64_MAX. */
int64_t stray_check(struct slot *slot, int64_t now_ms);

void stray_end(struct slot *slot);
