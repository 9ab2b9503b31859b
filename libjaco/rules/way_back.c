/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/way_back.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/rules/migrated.h"

/* The backup before an update has the time of its apply, but is made afterwards. */
uint64_t jaco_way_back_find_backup(const struct jaco_view *view, const char *deployment,
				   const struct wire_way_back *way_back,
				   const struct wire_saved_part *part)
{
	const struct wire_cron *cron =
		jaco_view_getf(view, "/cron/%s/" JACO_BACKUP_JOB "%s", deployment, part->name);
	uint64_t update = cron && cron->hourly ? cron->hourly->saved : 0;

	return JACO_MAX(part->time, update <= way_back->ended ? update : 0);
}

/* Did @one replace the data of @part after its backup?  A rollback with data after @ended_ms has
 * used the same backups. */
static bool way_back_is_restore(const struct wire_operation *one,
				const struct jaco_rollback_part *part, uint64_t ended_ms)
{
	return jaco_str_eq(one->part, part->name) && one->rewound > part->saved_ms &&
	       !one->abandons && !one->reverted && (!one->group || one->rewound < ended_ms);
}

/* A restore and its undo cancel out, unless the backup was made between the two. */
static bool way_back_is_cancelled(const struct jaco_view *view, const char *prefix,
				  const struct wire_operation *one, uint64_t saved_ms)
{
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_operation, other)
		if ((other->undoes == one->id || one->undoes == other->id) &&
		    other->rewound > saved_ms)
			return true;
	return false;
}

struct jaco_rollback_part jaco_way_back_read_part(const struct jaco_view *view,
						  const struct wire_deployment *deployment,
						  const char *name, uint64_t saved_ms,
						  uint64_t ended_ms)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *prefix =
		jaco_keys_operation(&arena, jaco_arena_printf(&arena, "%s/", deployment->name));
	struct jaco_rollback_part part = {name, saved_ms};

	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_operation, one)
		if (one->created == deployment->created &&
		    way_back_is_restore(one, &part, ended_ms) &&
		    !way_back_is_cancelled(view, prefix, one, saved_ms))
			part.restored_ms = JACO_MAX(part.restored_ms, one->rewound);
	return part;
}

/* As deployd/operation/rollback_parts.h finds it in the revisions. */
static bool way_back_is_converted(const struct jaco_view *view,
				  const struct wire_deployment *deployment,
				  const struct wire_saved_part *part)
{
	uint64_t revision = deployment->way_back->revision;

	for (size_t i = 0; i < part->writers.n; i++)
		if (jaco_migrated_read(view, deployment, part->writers.v[i], revision).change)
			return true;
	return part->converted ||
	       (part->database && jaco_migrated_find(view, deployment, revision).is_found);
}

static void way_back_add_parts(const struct jaco_view *view,
			       const struct wire_deployment *deployment,
			       struct jaco_rollback_facts *facts, struct jaco_arena *arena)
{
	const struct wire_way_back *way_back = deployment->way_back;
	struct jaco_rollback_part *parts = NULL;

	for (size_t i = 0; i < way_back->parts.n; i++) {
		const struct wire_saved_part *part = &way_back->parts.v[i];

		if (way_back_is_converted(view, deployment, part))
			*JACO_ARENA_APPEND(arena, parts, facts->n_parts) = jaco_way_back_read_part(
				view, deployment, part->name,
				jaco_way_back_find_backup(view, deployment->name, way_back, part),
				way_back->ended);
	}
	facts->parts = parts;
}

struct jaco_rollback jaco_way_back_read(const struct jaco_view *view,
					const struct wire_deployment *deployment, uint64_t revision,
					struct jaco_arena *arena)
{
	struct jaco_rollback_facts facts = {.is_automatic = false};

	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];
		const struct wire_rollout *rollout = jaco_keys_find_rollout(
			view, jaco_arena_printf(arena, "%s/%s", deployment->name, service->name));

		if (service->upgraded > revision)
			*JACO_ARENA_APPEND(arena, facts.databases, facts.n_databases) =
				(struct jaco_rollback_database){service->name,
								.is_converted = true};
		else if (rollout && !service->job)
			facts.has_other_changes |=
				rollout->to_revision > revision && deployment->restores != revision;
	}
	if (deployment->way_back && deployment->way_back->revision == revision)
		way_back_add_parts(view, deployment, &facts, arena);
	return jaco_rollback_decide(&facts);
}
