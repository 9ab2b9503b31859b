/* SPDX-License-Identifier: Apache-2.0
 *
 * move.h - decides which volumes move together, and whether they may.
 *
 * It runs when a move is submitted, and again before its switch: the deployment may have changed
 * during the copy.  What only the engine knows is checked by the old node (move_send.h). */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/model/manifest/manifest.h"

struct move_plan {
	struct wire_operation_volume *v; /* the data of the group that exists; to is not set */
	size_t n;
	struct wire_strs questions; /* consequences that the user must accept */
};

/* Plan the move of the volume @move->part from @move->from_node to @move->node.
 * Errors: PATH_NOT_FOUND - no such volume, or not on that node; NODE_NOT_FOUND; CONFLICT. */
int move_plan(const struct api_facts *facts, const struct wire_operation *move,
	      const struct wire_deployment *deployment, const struct jaco_manifest *manifest,
	      struct move_plan *out, struct jaco_err *err);

/* Check that no other deployment uses a path on @operation->node that @operation would put one of
 * its directories at.  Errors: CONFLICT. */
int move_check_directories(const struct api_facts *facts, const struct wire_operation *operation,
			   struct jaco_err *err);

/* Check that @move may still switch, and leaves no volume behind.  Errors: as move_plan(). */
int move_recheck(const struct api_facts *facts, const struct wire_operation *move,
		 const struct wire_deployment *deployment, const struct jaco_manifest *manifest,
		 struct jaco_err *err);

/* Can the users of the data run on the node that has the copy to which @undo returns?
 * Errors: CONFLICT. */
int move_check_return(const struct api_facts *facts, const struct wire_operation *undo,
		      const struct wire_deployment *deployment, struct jaco_err *err);
