/* SPDX-License-Identifier: Apache-2.0
 *
 * directory.h - records the node and the name of a relative directory that was imported, or
 * whose deployment is deleted.  These records have revision 0, unlike that of a move.  schedd
 * reads them only for data that has no copy on record yet. */
#pragma once

#include "daemons/raftd/data/volume.h"

/* Record all directories of @old, which is being deleted.  One that @manifest has adopted under
 * another name gets its source in kept_volume.instead, for the next apply.  @manifest may be NULL.
 */
void directory_keep_deleted(struct draft *txn, const struct api_facts *facts,
			    const struct wire_deployment *old,
			    const struct jaco_manifest *manifest);

/* Record that the directories which are new in @now are on @node, unless they have a record.  @old
 * and @node may be NULL. */
void directory_adopt(struct draft *txn, const struct api_facts *facts,
		     const struct wire_deployment *old, const struct wire_deployment *now,
		     const char *node);
