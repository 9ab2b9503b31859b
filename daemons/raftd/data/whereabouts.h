/* SPDX-License-Identifier: Apache-2.0
 *
 * whereabouts.h - reads from the store and the nodes' reports all that libjaco/rules/copies.h needs
 * to know about one deployment. */
#pragma once

#include "daemons/raftd/request/api.h"
#include "libjaco/rules/copies.h"

/* The stored copies of @deployment, over a view that lives in @arena and must not be closed.
 * @req  may be NULL; its fresh looks at paths take the place of the nodes' reports
 * Errors: INTERNAL. */
int whereabouts_read(struct raftd *raftd, const struct wire_deployment *deployment,
		     const struct wire_apply *req, struct jaco_arena *arena,
		     struct jaco_copies *out, struct jaco_err *err);
