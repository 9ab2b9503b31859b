/* SPDX-License-Identifier: Apache-2.0
 *
 * way_back.h - reads from a view what a rollback would do, for advice.  rollback.h decides. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/rules/rollback.h"

/* The rollback of @deployment to @revision.  since_ms is known only for way_back.revision. */
struct jaco_rollback jaco_way_back_read(const struct jaco_view *view,
					const struct wire_deployment *deployment, uint64_t revision,
					struct jaco_arena *arena);

/* The time of the last backup of @part up to the end of @way_back; 0: it has none. */
uint64_t jaco_way_back_find_backup(const struct jaco_view *view, const char *deployment,
				   const struct wire_way_back *way_back,
				   const struct wire_saved_part *part);

/* The facts for returning the part @name to @saved_ms, for a revision that ended at @ended_ms. */
struct jaco_rollback_part jaco_way_back_read_part(const struct jaco_view *view,
						  const struct wire_deployment *deployment,
						  const char *name, uint64_t saved_ms,
						  uint64_t ended_ms);
