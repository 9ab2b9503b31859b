/* SPDX-License-Identifier: Apache-2.0
 *
 * look.h - finds the directories of a protected container in which files accumulate.
 *
 * The engine may read the whole image to list the changes.  So a node looks at one container at a
 * time, at growing intervals, and not while it is overloaded. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* The result, which is valid until the next visit. */
void look_fill(const struct slot *slot, struct wire_obs_gen *gen);
