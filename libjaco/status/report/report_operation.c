/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/report/report_operation.h"

#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/records.h"

const struct wire_obs_operation *jaco_report_operation_work(const struct jaco_view *view,
							    const struct wire_operation *operation)
{
	if (!operation->node)
		return NULL;
	return jaco_operation_find_work(operation,
					jaco_liveness_topic(view, operation->node, "operations"));
}

static const char *report_operation_filling(const struct wire_operation *operation,
					    const struct wire_obs_operation *work,
					    struct jaco_arena *arena)
{
	static const char *const activities[JACO_SOURCE_END] = {
		[JACO_SOURCE_FILES] = "restoring on",
		[JACO_SOURCE_DUMP] = "loading the dump on",
		[JACO_SOURCE_NODE] = "copying to",
		[JACO_SOURCE_SERVER] = "converting the data on",
		[JACO_SOURCE_ARCHIVE] = "unpacking the archive on"};
	const char *what = operation->at ? "replaying the log on" : activities[operation->source];

	if (operation->source == JACO_SOURCE_SERVER && operation->phase == JACO_PHASE_FILL)
		return jaco_arena_printf(arena, "preparing the new version on %s", operation->node);
	if (operation->source == JACO_SOURCE_SERVER && work->phase == JACO_PHASE_FILL)
		return "stopping the database";
	if (operation->source == JACO_SOURCE_NODE && operation->phase == JACO_PHASE_HOLD)
		what = "copying the last changes to";
	if (work->phase == JACO_PHASE_CHECK)
		return jaco_arena_printf(arena, "checking the data on %s", operation->node);
	if (operation->group && operation->phase == JACO_PHASE_HOLD)
		return jaco_arena_printf(arena,
					 "%s has the data; %s stops when all parts have theirs",
					 operation->node, operation->deployment);
	if (work->finished && operation->phase == JACO_PHASE_FILL)
		return jaco_arena_printf(arena,
					 "%s has the data; running backups and restores end first",
					 operation->node);
	if (work->finished)
		return jaco_arena_printf(arena, "%s has the data", operation->node);
	if (!what)
		return jaco_arena_printf(arena, "preparing the switch on %s", operation->node);
	return jaco_arena_printf(
		arena, "%s %s: %.1f MB%s", what, operation->node, (double)work->bytes / 1e6,
		work->total ? jaco_arena_printf(arena, " of %.1f MB", (double)work->total / 1e6)
			    : "");
}

/* Are all services that use the data stopped or asleep? */
static bool report_operation_is_idle(const struct jaco_view *view,
				     const struct wire_operation *operation)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(view, operation->deployment);

	for (size_t i = 0; record && !record->stopped && i < operation->services.n; i++) {
		const struct wire_service *service =
			jaco_records_service(record, operation->services.v[i]);

		if (service && !service->job &&
		    !jaco_report_asleep(view, record->name, service->name))
			return false;
	}
	return record != NULL;
}

const char *jaco_report_operation_step(const struct jaco_view *view,
				       const struct wire_operation *operation,
				       struct jaco_arena *arena)
{
	const struct wire_obs_operation *work = jaco_report_operation_work(view, operation);
	/* Nothing is switched for those: they are restored in place, or next to the original. */
	bool is_files = jaco_operation_is_directory(operation) &&
			operation->source == JACO_SOURCE_FILES &&
			!(operation->switched ? operation->exchanges
					      : jaco_operation_exchanges(operation));

	if (operation->unrecorded && operation->phase == JACO_PHASE_DONE)
		return "recording the restore in the storage";
	if (operation->phase == JACO_PHASE_REVERT)
		return "switching back to the previous data";
	if (is_files && (operation->switched || operation->phase == JACO_PHASE_SWITCH))
		return jaco_arena_printf(arena, "%s has the files", operation->node);
	if (operation->exchanged)
		return "waiting until the standby has the new content";
	if (operation->switched)
		return report_operation_is_idle(view, operation)
			       ? "its services will use the new data when they start"
			       : "its services are starting on the new data";
	if (operation->source == JACO_SOURCE_STANDBY)
		return jaco_arena_printf(arena,
					 operation->abandons || operation->phase == JACO_PHASE_FILL
						 ? "preparing the standby on %s"
						 : "sending the last changes to %s",
					 operation->node);
	if (operation->phase == JACO_PHASE_FAILED)
		return "removing the incomplete data";
	if (!work)
		return jaco_arena_printf(arena, "waiting for %s",
					 operation->node ? operation->node : "a node");
	if (work->waits_for)
		return jaco_arena_printf(arena, "waiting on %s: %s", operation->node,
					 work->waits_for);
	return operation->phase == JACO_PHASE_SWITCH
		       ? "switching to the new data"
		       : report_operation_filling(operation, work, arena);
}

const char *jaco_report_operation_cancel(const struct wire_operation *operation,
					 struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "jaco %s %s/%s --cancel",
				 jaco_operation_type(operation)->command, operation->deployment,
				 operation->part);
}

const char *jaco_report_operation_outcome(const struct wire_operation *operation,
					  struct jaco_arena *arena)
{
	const char *name =
		jaco_arena_printf(arena, "%s/%s", operation->deployment, operation->part);
	const char *node = operation->node ? operation->node : "its node";
	char time[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(time, (int64_t)(operation->at ? operation->at : operation->copied));
	if (operation->database)
		return jaco_arena_printf(
			arena, "%s: restored database %s from %s %s%s%s", name, operation->database,
			operation->kind == JACO_OPERATION_UNDO ? "the copy" : "backup",
			operation->snapshot ? operation->snapshot : "latest",
			operation->result ? "; " : "", operation->result ? operation->result : "");
	if (operation->kind == JACO_OPERATION_RESTORE && operation->at)
		return jaco_arena_printf(arena, "%s was restored on %s to its state of %s", name,
					 node, time);
	if (operation->kind == JACO_OPERATION_RESTORE)
		return jaco_arena_printf(arena, "%s was restored on %s from backup %s", name, node,
					 operation->snapshot ? operation->snapshot : "latest");
	if (jaco_operation_type(operation)->replaces)
		return jaco_arena_printf(arena, "%s was %s on %s", name,
					 jaco_operation_type(operation)->done, node);
	if (operation->kind == JACO_OPERATION_MOVE)
		return jaco_arena_printf(arena, "%s has moved to %s; nothing was lost", name, node);
	if (!operation->abandons || operation->lossless)
		return jaco_arena_printf(arena, "%s now runs on %s; nothing was lost", name, node);
	return jaco_arena_printf(arena, "%s now runs on %s; changes since %s may be lost", name,
				 node, operation->copied ? time : "its last copy");
}
