/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/unsaved.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/unsaved.h"

#define OUTCOMES_MAX 32 /* as in obs_engine */

struct unsaved {
	struct outcome {
		char deployment[JACO_DEPLOYMENT_MAX + 1], problem[JACO_TEXT_MAX + 1];
		uint64_t revision, time;
	} v[OUTCOMES_MAX];
	size_t n;
};

/* A saved state is of no use without the images of its releases. */
bool unsaved_is_covered(const struct slot *job, const struct wire_deployment *record)
{
	struct jaco_expected part;
	size_t at = 0;

	return jaco_str_eq(job->deployment, record->name) ||
	       (jaco_str_eq(job->deployment, JACO_BACKUP_DEPLOYMENT) &&
		jaco_expected_next(job->rt->view, record, &at, &part));
}

/* The rest of the first line that begins with @deployment, or "". */
static const char *unsaved_find_problem(const char *lines, const char *deployment)
{
	size_t n = strlen(deployment);

	for (; *lines; lines += strcspn(lines, "\n"), lines += *lines == '\n')
		if (jaco_str_starts(lines, deployment) && lines[n] == ' ')
			return lines + n + 1;
	return "";
}

/* A full list gives up its oldest entry. */
static struct outcome *unsaved_get(struct runtimed *rt, const char *deployment)
{
	struct outcome *found;
	struct unsaved *all;

	all = rt->parts.unsaved = rt->parts.unsaved ? rt->parts.unsaved : jaco_alloc(sizeof(*all));
	found = JACO_FIND(all->v, all->n, .deployment, deployment);
	if (found || all->n < OUTCOMES_MAX)
		return found ? found : &all->v[all->n++];
	for (size_t i = 0; i < all->n; i++)
		if (!found || all->v[i].time < found->time)
			found = &all->v[i];
	return found;
}

/* A success is reported only where it ends a problem. */
void unsaved_note(const struct slot *job, const char *lines)
{
	struct runtimed *rt = job->rt;

	JACO_VIEW_FOREACH_RECORD(rt->view, "/deployment/", wire_deployment, record) {
		const char *problem = unsaved_find_problem(lines, record->name);
		const struct wire_obs_unsaved *last;
		struct outcome *one;

		if (!unsaved_is_covered(job, record))
			continue;
		last = jaco_unsaved_find(rt->view, record->name);
		if (!*problem && !(last && last->problem))
			continue;
		one = unsaved_get(rt, record->name);
		(void)jaco_str_copy(one->deployment, sizeof(one->deployment), record->name);
		(void)jaco_str_format(one->problem, sizeof(one->problem), "%.*s",
				      (int)strcspn(problem, "\n"), problem);
		jaco_str_make_utf8(one->problem);
		one->revision = record->revision;
		one->time = JACO_MAX((uint64_t)jaco_time_wall_ms(), last ? last->time + 1 : 0);
		rt->is_engine_dirty = true;
		runtimed_poke(rt);
	}
}

void unsaved_fill(const struct runtimed *rt, struct wire_obs_engine *record,
		  struct jaco_arena *arena)
{
	for (size_t i = 0; rt->parts.unsaved && i < rt->parts.unsaved->n; i++) {
		const struct outcome *one = &rt->parts.unsaved->v[i];

		*JACO_ARENA_APPEND(arena, record->unsaved.v, record->unsaved.n) =
			(struct wire_obs_unsaved){.deployment = one->deployment,
						  .revision = one->revision,
						  .time = one->time,
						  .problem = one->problem[0] ? one->problem : NULL};
	}
}

static void unsaved_fini(struct runtimed *rt)
{
	jaco_free(rt->parts.unsaved);
	rt->parts.unsaved = NULL;
}

const struct part unsaved_part = {.close = unsaved_fini};
