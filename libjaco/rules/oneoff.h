/* SPDX-License-Identifier: Apache-2.0
 *
 * oneoff.h - chooses the node for `jaco run` in a service that has no replica.  Pure over a view.
 *
 * That is a node which sites.h allows, so a replica that starts meanwhile finds the same data.
 * The node looks for that data itself before it starts the container. */
#pragma once

#include "libjaco/rules/copies.h"

struct jaco_oneoff {
	const char *node; /* borrowed from the view */
	bool has_index;   /* the anonymous volumes of this former replica are the service's data: */
	uint64_t index;
};

/* Does @service, which may be NULL, get such a container?  Jobs have runs of their own, and some
 * have the keys to all backups.  Errors: UNKNOWN_SERVICE, CONFLICT. */
int jaco_oneoff_check(const struct wire_deployment *deployment, const struct wire_service *service,
		      struct jaco_err *err);

/* Errors: as above; UNAVAILABLE - the node with its data is not, or no node suits it;
 * CONFLICT - its data is missing, on two nodes, or being replaced. */
int jaco_oneoff_place(const struct jaco_view *view, const struct wire_deployment *deployment,
		      const struct wire_service *service, struct jaco_arena *arena,
		      struct jaco_oneoff *out, struct jaco_err *err);
