/* SPDX-License-Identifier: Apache-2.0
 *
 * unsaved.h - reports the images that the backup jobs of this node could not save. */
#pragma once

#include "daemons/runtimed/slot/slot.h"

/* Does the backup @job save the images of @record? */
bool unsaved_is_covered(const struct slot *job, const struct wire_deployment *record);

/* @job has tried all of its images.  @lines has "DEPLOYMENT PROBLEM" for each failure. */
void unsaved_note(const struct slot *job, const char *lines);

/* Add the outcomes to @record, which then borrows from @rt and @arena. */
void unsaved_fill(const struct runtimed *rt, struct wire_obs_engine *record,
		  struct jaco_arena *arena);
