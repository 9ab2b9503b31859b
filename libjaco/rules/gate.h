/* SPDX-License-Identifier: Apache-2.0
 *
 * gate.h - decides from a view whether every member supports a feature.  A feature is used only
 * then, so that any member can become the leader. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/feature.h"
#include "libjaco/wire/wire.h"

/* A member whose feature level is too low for @feature; NULL if all support it. */
static inline const char *jaco_gate_find_old_node(const struct jaco_view *view,
						  enum jaco_feature feature)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (!jaco_feature_is_supported(feature, node->knows))
			return node->host;
	return NULL;
}
