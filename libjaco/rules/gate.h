/* SPDX-License-Identifier: Apache-2.0
 *
 * gate.h - decides from a view whether every member runs this release.  What the previous one would
 * misread is stored only then, so that any member can become the leader, and an upgrade can be
 * undone. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/release.h"
#include "libjaco/wire/wire.h"

/* Check this before the use of a new feature, which the error calls @what.  @err may be NULL.
 * Errors: UNAVAILABLE - names a member that has the previous release. */
static inline int jaco_gate_require(const struct jaco_view *view, const char *what,
				    struct jaco_err *err)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (node->knows < JACO_RELEASE_LEVEL)
			return jaco_err_set(err, JACO_UNAVAILABLE,
					    "%s needs JACO " JACO_VERSION " on all nodes, but %s "
					    "has an older version. Run: jaco server upgrade",
					    what, node->host);
	return 0;
}
