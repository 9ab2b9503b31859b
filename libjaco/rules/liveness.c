/* SPDX-License-Identifier: Apache-2.0
 *
 * liveness.c - a node is lost once gossip calls it unreachable.  A node that is only suspected, or
 * of which nothing is known yet, is not lost. */
#include "libjaco/rules/liveness.h"

#include "libjaco/base/str.h"

#define MESH_MS 10000 /* until the mesh has noticed a machine that is down */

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

bool jaco_liveness_is_blocked(const struct jaco_view *view, const char *host, int64_t now_ms)
{
	const struct wire_obs_liveness *live = jaco_view_getf(view, "/obs/node/%s/liveness", host);

	if (!jaco_liveness_is_lost(view, host) || live->since > (uint64_t)(now_ms - MESH_MS))
		return false;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_mesh *mesh = jaco_liveness_topic(view, node->host, "mesh");
		const struct wire_obs_daemons *daemons =
			jaco_liveness_topic(view, node->host, "daemons");
		const struct wire_obs_peer *peer =
			mesh ? JACO_FIND(mesh->peers.v, mesh->peers.n, .host, host) : NULL;

		if (peer && peer->hears &&
		    !(daemons && JACO_FIND(daemons->silent.v, daemons->silent.n, .name, "meshd")))
			return true;
	}
	return false;
}
