/* SPDX-License-Identifier: Apache-2.0
 *
 * shortage.c - a node is overloaded if it reports a shortage, or another node on its kernel does.
 * New replicas avoid it only while some other node can take them. */
#include "libjaco/rules/shortage.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"

const struct wire_obs_pressure *jaco_shortage_find(const struct jaco_view *view, const char *host)
{
	const struct wire_obs_pressure *own = jaco_view_getf(view, "/obs/node/%s/pressure", host);

	if (!own || own->short_of)
		return own;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_pressure *other =
			jaco_liveness_topic(view, node->host, "pressure");

		if (other && other->short_of && own->kernel &&
		    jaco_str_eq(other->kernel, own->kernel))
			return other;
	}
	return NULL;
}

static bool shortage_is_schedulable(const struct jaco_view *view, const struct wire_node *node)
{
	return node && node->intent == JACO_NODE_INTENT_ACTIVE &&
	       !jaco_liveness_is_lost(view, node->host);
}

const struct wire_obs_pressure *jaco_shortage_diverts(const struct jaco_view *view,
						      const char *host)
{
	const struct wire_obs_pressure *shortage = jaco_shortage_find(view, host);

	if (!shortage || !shortage_is_schedulable(view, jaco_keys_find_node(view, host)))
		return NULL;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (shortage_is_schedulable(view, node) && !jaco_shortage_find(view, node->host))
			return shortage;
	return NULL;
}
