/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.h - finds the report on the write-ahead log of a database.  Pure. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* NULL if no reachable node saves the log: the database is not running, or has no point_in_time. */
const struct wire_obs_archive *jaco_archive_find(const struct jaco_view *view,
						 const char *deployment, const char *service);
