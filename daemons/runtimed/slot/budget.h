/* SPDX-License-Identifier: Apache-2.0
 *
 * budget.h - counts a failure against the restart budget of a replica. */
#pragma once

#include <stdint.h>

struct slot;

void budget_spend(struct slot *slot);

/* How often it failed after it was healthy, while that keeps happening; else 0. */
uint32_t budget_count_crashes(const struct slot *slot);
