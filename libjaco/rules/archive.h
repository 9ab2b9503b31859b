/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.h - finds the report on the saved log of a database.  Pure. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* NULL if no reachable node saves the log: the database is not running, or has no point_in_time. */
const struct wire_obs_archive *jaco_archive_find(const struct jaco_view *view,
						 const char *deployment, const char *service);

/* Up to when its log is saved, by the last report of any node; 0: unknown. */
uint64_t jaco_archive_saved(const struct jaco_view *view, const char *deployment,
			    const char *service);

/* A log advances each minute, and the record of its backup only in these steps. */
#define JACO_ARCHIVE_STEP_MS 3600000

/* Has no log of @after reached another step since the report @before, which may be NULL? */
bool jaco_archive_is_routine(const struct wire_obs_archives *before,
			     const struct wire_obs_archives *after);
