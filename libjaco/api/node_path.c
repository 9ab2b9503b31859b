/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/node_path.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/compose/compose.h"

#define UNPRIVILEGED "the token of %s was issued without --allow-privileged"

/* The kernel follows a symbolic link before "..", so such a path cannot be judged by its text. */
bool node_path_is_allowed(const struct jaco_call *call, const char *path)
{
	if (call->allow_privileged)
		return true;
	return !call->scope && *path == '/' && !strstr(path, "/..") &&
	       jaco_gate_is_free_path(jaco_compose_clean_path(call->arena, path), NULL);
}

int node_path_refuse(const struct jaco_call *call, const char *path, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "cannot use %.255s: it is a path of a node, and " UNPRIVILEGED, path,
			    call->identity);
}

int node_path_check_volume(const struct api_facts *facts, const struct jaco_call *call,
			   const char *volume, struct jaco_err *err)
{
	if (call->allow_privileged)
		return 0;
	JACO_VIEW_FOREACH_RECORD(facts->view, "/node/", wire_node, node) {
		const struct wire_obs_volumes *seen =
			api_facts_find_report(facts, node->host, "volumes");
		const char *path = seen ? wire_dict_get(&seen->bound, volume) : NULL;

		if (path && !node_path_is_allowed(call, path))
			return jaco_err_set(err, JACO_PERMISSION_DENIED,
					    "cannot use volume %.100s: it is bound to %.100s on "
					    "%s, and " UNPRIVILEGED,
					    volume, path, node->host, call->identity);
	}
	return 0;
}
