/* SPDX-License-Identifier: Apache-2.0
 *
 * rebuilt.h - tells which replicas an apply may still start again, although their spec is the same.
 * Nodes retry failed ones.  Pure. */
#pragma once

#include "libjaco/daemon/view.h"

/* Has the node of @replica not checked its image since the last apply? */
bool rebuilt_is_pending(const struct jaco_view *view, const struct wire_deployment *deployment,
			const struct wire_replica *replica);

/* Is @row a failure from before the last apply, which that apply may still try again? */
bool rebuilt_may_retry(const struct jaco_view *view, const struct wire_deployment *deployment,
		       const struct wire_replica_row *row, struct jaco_arena *arena);
