/* SPDX-License-Identifier: Apache-2.0
 *
 * schedules.h - decides which jobs of a deployment run on their schedule.
 *
 * A staging copy often has the data and the keys of production, and would send its mails again.
 * Jobs that JACO has added, such as backups, always run, and so does a job that a user starts. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Is @service a job whose schedule its user has written? */
bool jaco_schedules_is_users(const struct wire_deployment *record,
			     const struct wire_service *service);

bool jaco_schedules_is_off(const struct wire_deployment *record,
			   const struct wire_service *service);

/* Does the new deployment @name begin without schedules?  Its files name @original, or NULL if
 * they name itself.  Where the original is not deployed, the files are a template, such as for
 * several customers, and only the name shows a staging copy. */
bool jaco_schedules_begin_off(const struct jaco_view *view, const char *name, const char *original);

/* Turn the schedule of @job on or off; with NULL, all of them and those that are added later. */
void jaco_schedules_set(struct wire_deployment *record, const char *job, bool is_off,
			struct jaco_arena *arena);
