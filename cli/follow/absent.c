/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/follow/absent.h"

#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"

static bool absent_has_replica(const struct jaco_view *view, const struct wire_deployment_ref *what,
			       const char *host)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *prefix =
		jaco_keys_replica(&arena, jaco_arena_printf(&arena, "%s/", what->deployment));

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
		if ((!what->service || jaco_str_eq(replica->service, what->service)) &&
		    JACO_FIND(replica->generations.v, replica->generations.n, .host, host))
			return true;
	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, seen)
		if (jaco_str_eq(seen->deployment, what->deployment) &&
		    jaco_str_eq(seen->host, host) &&
		    (!what->service || jaco_str_eq(seen->service, what->service)))
			return true;
	return false;
}

void absent_tell(struct cli *cli, const struct jaco_view *view,
		 const struct wire_deployment_ref *what, const char *outlook,
		 struct wire_strs *told)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		if (wire_strs_has(told, node->host) || !jaco_liveness_is_lost(view, node->host) ||
		    !absent_has_replica(view, what, node->host))
			continue;
		wire_strs_add(told, jaco_arena_strdup(&cli->arena, node->host), &cli->arena);
		out_say(cli, "%s: %s is unreachable. %s", what->deployment, node->host, outlook);
	}
}
