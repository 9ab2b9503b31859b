/* SPDX-License-Identifier: Apache-2.0
 *
 * liveness.c - a node is lost once gossip calls it unreachable.  A node that is only suspected, or
 * of which nothing is known yet, is not lost. */
#include "libjaco/rules/liveness.h"

bool jaco_liveness_is_lost(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_liveness *live = jaco_view_getf(view, "/obs/node/%s/liveness", host);

	return live && live->state == JACO_LIVENESS_UNREACHABLE;
}

const void *jaco_liveness_topic(const struct jaco_view *view, const char *host, const char *topic)
{
	return jaco_liveness_is_lost(view, host)
		       ? NULL
		       : jaco_view_getf(view, "/obs/node/%s/%s", host, topic);
}
