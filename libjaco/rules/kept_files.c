/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/kept_files.h"

#include "libjaco/base/str.h"
#include "libjaco/rules/liveness.h"

bool jaco_kept_files_belong(const struct wire_kept_files *record,
			    const struct wire_deployment *deployment)
{
	return deployment && !deployment->deleting && record->created == deployment->created &&
	       jaco_str_eq(record->deployment, deployment->name);
}

struct jaco_kept_files jaco_kept_files_list(const struct jaco_view *view,
					    const struct wire_deployment *deployment,
					    const char *service, struct jaco_arena *arena)
{
	struct jaco_kept_files all = {.n = 0};

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_engine *engine =
			jaco_view_getf(view, "/obs/node/%s/engine", node->host);

		for (size_t i = 0; engine && i < engine->kept.n; i++) {
			const struct wire_kept_files *one = &engine->kept.v[i];
			struct jaco_kept_archive *at;

			if (!jaco_kept_files_belong(one, deployment) ||
			    (service && !jaco_str_eq(one->service, service)) ||
			    jaco_liveness_is_lost(view, node->host))
				continue;
			at = JACO_ARENA_APPEND(arena, all.v, all.n);
			for (; at > all.v && at[-1].record->id > one->id; at--)
				*at = at[-1];
			*at = (struct jaco_kept_archive){node->host, one};
		}
	}
	return all;
}
