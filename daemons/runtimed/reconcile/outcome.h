/* SPDX-License-Identifier: Apache-2.0
 *
 * outcome.h - ends a step: each outcome frees the slot for the next step and schedules a pass. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

#define OUTCOME_PAUSE_MAX_MS 30000 /* maximum backoff after a failed step */

void outcome_good(struct slot *slot);

/* The step failed, and is retried after a backoff. */
void outcome_bad(struct slot *slot, const struct jaco_err *err);

/* Neither success nor failure: the next pass decides again. */
void outcome_none(struct slot *slot);
