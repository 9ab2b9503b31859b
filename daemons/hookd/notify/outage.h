/* SPDX-License-Identifier: Apache-2.0
 *
 * outage.h - tells in one message what lost nodes mean for the services.  Pure over a view. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"

struct outage {
	const char *summary; /* what happened, what runs where, and what may be lost */
	bool is_unfolding;   /* services are about to run elsewhere */
};

/* The summary is NULL if the cluster has its majority and no service has stopped or moved.  @host
 * is this node.  Takeovers that are due after @until_ms do not count as unfolding. */
struct outage outage_describe(const struct jaco_view *view, const char *host, bool has_majority,
			      int64_t until_ms, struct jaco_arena *arena);

/* For a @node that is no longer lost.  It names the losses that nobody has dismissed. */
const char *outage_describe_end(const struct jaco_view *view, const char *node,
				struct jaco_arena *arena);
