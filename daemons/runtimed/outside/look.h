/* SPDX-License-Identifier: Apache-2.0
 *
 * look.h - finds the directories of a protected container in which files accumulate.
 *
 * The engine may read the whole image to list the changes.  So a node looks at one container at a
 * time, at growing intervals, and not while it is overloaded. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Call at every visit.  Returns the next due time, or INT64_MAX. */
int64_t look_check(struct slot *slot, int64_t now_ms);

/* The result, which is valid until the next visit. */
void look_fill(const struct slot *slot, struct wire_obs_gen *gen);
