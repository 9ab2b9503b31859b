/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_replica.c - detects problems of running containers: OOM-killed worker processes, or an
 * old image because the new one could not be pulled. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/conditions.h"
#include "libjaco/status/report.h"

#define RECENT_MS (60 * 60 * 1000) /* how long an OOM kill is reported */

static void replica_check_generation(struct jaco_conditions *list, const char *deployment,
				     const char *id, const struct wire_obs_gen *seen)
{
	struct jaco_conditions_item *one;

	if (seen->oom_killed && jaco_time_wall_ms() - (int64_t)seen->oom_killed < RECENT_MS) {
		one = jaco_conditions_item_add(
			list, JACO_CONDITIONS_OUT_OF_MEMORY, NULL, id,
			jaco_arena_printf(list->arena, "out of memory %u time%s", seen->oom_kills,
					  seen->oom_kills == 1 ? "" : "s"),
			seen->oom_killed);
		one->deployment = deployment;
	}
	if (seen->not_followed) {
		one = jaco_conditions_item_add(list, JACO_CONDITIONS_NOT_FOLLOWED, NULL, id, NULL,
					       0);
		one->cause = seen->not_followed;
		one->deployment = deployment;
	}
	if (seen->not_pulled) {
		one = jaco_conditions_item_add(list, JACO_CONDITIONS_NOT_PULLED, NULL, id, NULL, 0);
		one->cause = seen->not_pulled; /* it may contain "; " */
		one->deployment = deployment;
	}
}

void jaco_conditions_replica_add(struct jaco_conditions *list, const char *deployment)
{
	const char *prefix = jaco_arena_printf(list->arena, "/replica/%s/", deployment);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(list->view, prefix, entry) {
		const struct wire_replica *replica = entry->msg;
		size_t n = replica->generations.n;
		const struct wire_replica_gen *gen = n ? &replica->generations.v[n - 1] : NULL;
		const struct wire_obs_gen *seen =
			gen && !jaco_conditions_item_is_lost(list->view, gen->host)
				? jaco_report_seen(list->view, replica->id, gen)
				: NULL;

		if (seen && seen->state == JACO_REPLICA_RUNNING)
			replica_check_generation(list, deployment, replica->id, seen);
	}
}
