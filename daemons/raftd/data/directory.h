/* SPDX-License-Identifier: Apache-2.0
 *
 * directory.h - records the node of a writable directory while no service's records tell it.
 *
 * Nodes do not report directories.  These records have revision 0, which schedd takes as a last
 * resort, unlike the record of a move. */
#pragma once

#include "daemons/raftd/data/volume.h"

/* Record the directories of @old whose writers are not in @now.  Errors: INTERNAL. */
int directory_keep(struct draft *txn, const struct wire_deployment *old,
		   const struct wire_deployment *now, struct jaco_err *err);

/* Record all directories of @old, which is being deleted.  One that @manifest has adopted under
 * another name gets its source in kept_volume.instead, for the next apply.  @manifest may be NULL.
 * Errors: INTERNAL. */
int directory_keep_deleted(struct draft *txn, const struct wire_deployment *old,
			   const struct jaco_manifest *manifest, struct jaco_err *err);

/* Record that the directories which are new in @now are on @node, unless they have a record.  @old
 * and @node may be NULL.  Errors: INTERNAL. */
int directory_adopt(struct draft *txn, const struct wire_deployment *old,
		    const struct wire_deployment *now, const char *node, struct jaco_err *err);

/* Where @service runs or last ran.  *@out is NULL if it was never placed. */
int directory_find_node(struct raftd *raftd, struct jaco_arena *arena, const char *deployment,
			const char *service, const char **out, struct jaco_err *err);
