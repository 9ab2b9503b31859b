/* SPDX-License-Identifier: Apache-2.0
 *
 * stray.h - notices that a new container listens elsewhere than its predecessor on this node did.
 *
 * A program that is still starting may open its other ports first, so a closed port alone does not
 * tell it from one that will never open that port. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

void stray_end(struct slot *slot);
