/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/volume/pauses.h"

#include "cli/terminal/out.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/report.h"

static bool pauses_is_running(const struct jaco_view *view, const char *deployment,
			      const char *service, struct jaco_arena *arena)
{
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(view, deployment, service, arena, &n);

	for (size_t i = 0; i < n; i++)
		if (rows[i].state == JACO_REPLICA_RUNNING ||
		    rows[i].state == JACO_REPLICA_STARTING ||
		    rows[i].state == JACO_REPLICA_DEGRADED)
			return true;
	return false;
}

struct wire_strs pauses_list(const struct jaco_view *view, const struct wire_standby *standby,
			     struct jaco_arena *arena)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(view, standby->deployment);
	struct wire_strs names = {.n = 0};

	for (size_t i = 0; deployment && i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		struct jaco_standby_seen seen = jaco_standby_find(view, deployment, service->name);

		if (!service->job && seen.takeover.serves_drain && seen.record->id == standby->id &&
		    pauses_is_running(view, deployment->name, service->name, arena))
			*JACO_ARENA_APPEND(arena, names.v, names.n) = service->name;
	}
	return names;
}

size_t pauses_print(const struct cli *cli, const struct jaco_view *view,
		    const struct wire_standby *standby)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_strs names = pauses_list(view, standby, &arena);

	for (size_t i = 0; i < names.n; i++)
		out_say(cli, "%s/%s will pause while it switches to its standby on %s",
			standby->deployment, names.v[i], standby->node);
	return names.n;
}
