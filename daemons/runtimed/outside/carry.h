/* SPDX-License-Identifier: Apache-2.0
 *
 * carry.h - with protect, fills a new volume with what the previous container wrote at its path.
 *
 * Only a volume that was created for this release is written to.  If the files cannot be copied,
 * the container starts without them, and keep.h saves them.  It also saves those of a container
 * that still runs. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call before each start.  @then may be called from within this call. */
void carry_begin(struct slot *slot, void (*then)(struct slot *slot));

/* True while the container of @old must stay, since its successor may need its files. */
bool carry_needs(struct slot *old);
