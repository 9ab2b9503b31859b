/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_replica.c - detects problems of running containers: repeated crashes, OOM-killed
 * worker processes, or an old image because the new one could not be pulled. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/conditions.h"
#include "libjaco/status/remedy.h"
#include "libjaco/status/report.h"

#define RECENT_MS (60 * 60 * 1000) /* how long an OOM kill is reported */

static void replica_add_pull_error(struct jaco_conditions *list, enum jaco_conditions_id id,
				   const struct wire_replica *replica, const char *image,
				   const char *error)
{
	struct jaco_conditions_item *one =
		jaco_conditions_item_add(list, id, NULL, replica->id, NULL, 0);
	const char *login = jaco_arena_printf(list->arena, "`jaco registry login %s`",
					      jaco_remedy_registry(image, list->arena));

	one->cause = error; /* it may contain "; " */
	one->deployment = replica->deployment;
	one->remedy =
		id == JACO_CONDITIONS_NOT_PULLED
			? jaco_arena_printf(list->arena,
					    "fix this, for example with %s, then run `jaco apply`",
					    login)
			: jaco_arena_printf(list->arena,
					    "JACO retries automatically; if the registry needs a "
					    "login, run %s",
					    login);
}

static void replica_check_generation(struct jaco_conditions *list,
				     const struct wire_replica *replica, const char *image,
				     const struct wire_obs_gen *seen)
{
	if (seen->crashes)
		jaco_conditions_item_add(
			list, JACO_CONDITIONS_CRASHES, NULL, replica->id,
			jaco_arena_printf(
				list->arena,
				"it exited or became unhealthy %u times, and was restarted",
				seen->crashes),
			0)
			->deployment = replica->deployment;
	if (seen->oom_killed && jaco_time_wall_ms() - (int64_t)seen->oom_killed < RECENT_MS)
		jaco_conditions_item_add(list, JACO_CONDITIONS_OUT_OF_MEMORY, NULL, replica->id,
					 jaco_arena_printf(list->arena, "out of memory %u time%s",
							   seen->oom_kills,
							   JACO_PLURAL(seen->oom_kills)),
					 seen->oom_killed)
			->deployment = replica->deployment;
	if (seen->not_followed)
		replica_add_pull_error(list, JACO_CONDITIONS_NOT_FOLLOWED, replica, image,
				       seen->not_followed);
	if (seen->not_pulled)
		replica_add_pull_error(list, JACO_CONDITIONS_NOT_PULLED, replica, image,
				       seen->not_pulled);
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
			replica_check_generation(list, replica, gen->image, seen);
	}
}
