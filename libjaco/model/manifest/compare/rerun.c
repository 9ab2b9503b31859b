/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/compare/rerun.h"

#include "libjaco/base/str.h"

struct rerun {
	const struct jaco_manifest *manifest;
	const char **causes; /* by service: NULL if it stays, "" if its definition has changed */
	bool *is_visited;
};

struct jaco_change_item *jaco_rerun_find(const struct jaco_diff *diff, const char *service)
{
	for (size_t i = 0; i < diff->n; i++)
		if ((diff->items[i].kind == JACO_CHANGE_SERVICE ||
		     diff->items[i].kind == JACO_CHANGE_JOB) &&
		    jaco_str_eq(diff->items[i].name, service))
			return &diff->items[i];
	return NULL;
}

/* The index of a dependency; n_services if it is missing or a job. */
static size_t rerun_index_of(const struct rerun *rerun, const struct jaco_dependency *dependency)
{
	const struct jaco_manifest *manifest = rerun->manifest;
	const struct jaco_service *service = jaco_manifest_service(manifest, dependency->service);

	return service && !service->job ? (size_t)(service - manifest->services)
					: manifest->n_services;
}

static void rerun_mark_migrations(struct rerun *rerun, size_t at)
{
	const struct jaco_service *service = &rerun->manifest->services[at];

	for (size_t i = 0; i < service->n_depends_on; i++) {
		size_t other = rerun_index_of(rerun, &service->depends_on[i]);

		if (other == rerun->manifest->n_services || rerun->causes[other] ||
		    service->depends_on[i].condition != JACO_CONDITION_COMPLETED)
			continue;
		rerun->causes[other] = service->name;
		rerun_mark_migrations(rerun, other);
	}
}

static void rerun_mark_dependent(struct rerun *rerun, size_t at)
{
	const struct jaco_service *service = &rerun->manifest->services[at];

	if (rerun->is_visited[at] || service->job)
		return;
	rerun->is_visited[at] = true;
	for (size_t i = 0; i < service->n_depends_on && !rerun->causes[at]; i++) {
		size_t other = rerun_index_of(rerun, &service->depends_on[i]);

		if (other == rerun->manifest->n_services || !service->depends_on[i].restart)
			continue;
		rerun_mark_dependent(rerun, other);
		if (rerun->causes[other])
			rerun->causes[at] = service->depends_on[i].service;
	}
}

static void rerun_note(struct jaco_diff *diff, const char *service, const char *cause,
		       struct jaco_arena *arena)
{
	struct jaco_change_item *item = jaco_rerun_find(diff, service);

	if (!item) {
		item = JACO_ARENA_APPEND(arena, diff->items, diff->n);
		*item = (struct jaco_change_item){JACO_CHANGE_SERVICE, JACO_CHANGE_CHANGED,
						  service};
	}
	item->recreates = true;
	*JACO_ARENA_APPEND(arena, item->fields, item->n_fields) =
		(struct jaco_field_change){.key = jaco_arena_printf(arena, "because of %s", cause)};
}

void jaco_rerun_add(const struct jaco_manifest *manifest, struct jaco_diff *diff,
		    struct jaco_arena *arena)
{
	size_t n = manifest->n_services;
	struct rerun rerun = {manifest, jaco_arena_alloc_n(arena, n + 1, sizeof(*rerun.causes)),
			      jaco_arena_alloc_n(arena, n + 1, sizeof(*rerun.is_visited))};

	for (size_t i = 0; i < n; i++) {
		const struct jaco_change_item *item =
			jaco_rerun_find(diff, manifest->services[i].name);

		if (item && item->recreates && !manifest->services[i].job)
			rerun.causes[i] = "";
	}
	for (size_t i = 0; i < n; i++)
		if (rerun.causes[i])
			rerun_mark_migrations(&rerun, i);
	for (size_t i = 0; i < n; i++)
		rerun_mark_dependent(&rerun, i);
	for (size_t i = 0; i < n; i++)
		if (rerun.causes[i] && *rerun.causes[i])
			rerun_note(diff, manifest->services[i].name, rerun.causes[i], arena);
}
