/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/archive.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"

const struct wire_obs_archive *jaco_archive_find(const struct jaco_view *view,
						 const char *deployment, const char *service)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/node/", entry) {
		const struct wire_node *node = entry->msg;
		const struct wire_obs_archives *seen =
			jaco_view_getf(view, "/obs/node/%s/archives", node->host);

		for (size_t i = 0; seen && i < seen->archives.n; i++)
			if (jaco_str_eq(seen->archives.v[i].deployment, deployment) &&
			    jaco_str_eq(seen->archives.v[i].service, service) &&
			    !jaco_liveness_is_lost(view, node->host))
				return &seen->archives.v[i];
	}
	return NULL;
}
