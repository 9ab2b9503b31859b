/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/survey.h"

#include <time.h>

#include "libjaco/base/time.h"

#define COMPLETE_SHARE 1000

static int64_t survey_cpu_ns(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return now.tv_sec * JACO_S + now.tv_nsec;
}

static void survey_note_calm(struct survey *survey, struct jaco_view *view,
			     const struct jaco_conditions *list)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *record = entry->msg;

		jaco_strmap_put(&survey->calm, jaco_arena_strdup(&survey->names, record->name),
				survey);
	}
	for (size_t i = 0; i < list->n; i++)
		if (list->v[i].deployment)
			(void)jaco_strmap_remove(&survey->calm, list->v[i].deployment);
	/* A report of a closed port or a hang becomes a fault in seconds, without changing. */
	JACO_VIEW_FOREACH(view, "/obs/node/", entry)
		if (entry->desc == &wire_obs_requests_desc)
			jaco_conditions_sift(view, NULL, entry);
}

struct jaco_conditions survey_list(struct survey *survey, struct jaco_view *view,
				   const struct wire_cluster_info *cluster, struct jaco_time now,
				   struct jaco_arena *arena)
{
	jaco_auto(jaco_changes) struct jaco_changes changes = jaco_changes_take(&view->changes);
	bool is_complete = changes.is_all || !jaco_time_before(now, survey->due);
	struct jaco_facts *facts = jaco_arena_alloc(arena, sizeof(*facts));
	int64_t begun_ns = survey_cpu_ns();
	struct jaco_conditions list;

	if (is_complete)
		survey_fini(survey);
	for (size_t i = 0; i < changes.n; i++)
		(void)jaco_strmap_remove(&survey->calm, changes.v[i]);
	*facts = (struct jaco_facts){.cluster = cluster, .calm = &survey->calm};
	list = jaco_conditions_list(view, facts, NULL, arena);
	survey->cost_ns = survey_cpu_ns() - begun_ns;
	if (is_complete) {
		survey_note_calm(survey, view, &list);
		survey->due.ns = now.ns + survey->cost_ns * COMPLETE_SHARE;
	}
	return list;
}

void survey_fini(struct survey *survey)
{
	jaco_strmap_fini(&survey->calm);
	jaco_arena_fini(&survey->names);
	*survey = (struct survey){.cost_ns = 0};
}
