/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/planned.h"

#include <stdlib.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"

#define RETURN_MS 120000 /* a minute to start, and one in which failed requests still count */

bool jaco_planned_is_absent(const struct wire_node *node)
{
	return node->absent &&
	       jaco_time_wall_ms() < (int64_t)JACO_MAX(node->drain_started, node->drain_progress) +
					     JACO_ABSENCE_MS;
}

bool jaco_planned_is_rebooting(const struct jaco_view *view, const char *host)
{
	const struct wire_node *node = jaco_keys_find_node(view, host);

	if (!node || node->absent)
		return node && jaco_planned_is_absent(node);
	return llabs(jaco_time_wall_ms() - (int64_t)node->returned) < RETURN_MS &&
	       !jaco_liveness_is_lost(view, host);
}

/* A container that was placed after the return has missed the reboot. */
static const char *planned_find_host(const struct jaco_view *view, const char *prefix)
{
	const struct jaco_view_entry *entry;
	const char *host = NULL;

	JACO_VIEW_FOREACH(view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;

		for (size_t i = 0; i < replica->generations.n && !replica->done; i++) {
			const struct wire_replica_gen *gen = &replica->generations.v[i];
			const struct wire_node *node = jaco_keys_find_node(view, gen->host);

			if (!jaco_planned_is_rebooting(view, gen->host) ||
			    (!node->absent && gen->placed >= node->returned))
				return NULL;
			host = gen->host;
		}
	}
	return host;
}

const char *jaco_planned_find_outage(const struct jaco_view *view,
				     const struct wire_deployment *deployment,
				     struct jaco_arena *arena)
{
	const char *host = NULL;

	for (size_t i = 0; i < deployment->services.n && !host; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		const char *name =
			jaco_arena_printf(arena, "%s/%s/", deployment->name, service->name);

		if (!service->job)
			host = planned_find_host(view, jaco_keys_replica(arena, name));
	}
	return host;
}
