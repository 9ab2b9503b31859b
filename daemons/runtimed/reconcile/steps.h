/* SPDX-License-Identifier: Apache-2.0
 *
 * steps.h - carries out the step that a pass has chosen for a slot. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Begin @step.  True if @slot may have been removed. */
bool steps_begin(struct slot *slot, enum plan_step step);
