/* SPDX-License-Identifier: Apache-2.0
 *
 * budget.h - counts a failure against the restart budget of a replica. */
#pragma once

#include <stdint.h>

struct slot;

void budget_spend(struct slot *slot);

/* An apply may have removed the cause of its failures: try again now, also after the limit. */
void budget_renew(struct slot *slot);

/* How often it failed after it was healthy, while that keeps happening; else 0. */
uint32_t budget_count_crashes(const struct slot *slot);

/* A program that exits with status 0 after this long has limited its own life, as queue workers do.
 * Docker resets its delay after the same time. */
#define BUDGET_RECYCLE_MS 10000

/* Like budget_spend(), but it restarts at once, and is no crash. */
void budget_recycle(struct slot *slot);
