/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/tell/report_operation.h"

#include "libjaco/tell/conditions.h"
#include "libjaco/wire/operation.h"

const struct wire_obs_operation *jaco_report_operation_work(const struct jaco_view *view,
							    const struct wire_operation *operation)
{
	if (!operation->node)
		return NULL;
	return jaco_operation_find_work(
		operation, jaco_conditions_item_topic(view, operation->node, "operations"));
}

static const char *report_operation_filling(const struct wire_operation *operation,
					    const struct wire_obs_operation *work,
					    struct jaco_arena *arena)
{
	const char *what = operation->phase == JACO_PHASE_HOLD     ? "copying the last changes to"
			   : operation->source == JACO_SOURCE_NODE ? "copying to"
			   : operation->source == JACO_SOURCE_DUMP ? "loading the dump on"
								   : "restoring on";

	if (work->phase == JACO_PHASE_CHECK)
		return jaco_arena_printf(arena, "checking the data on %s", operation->node);
	if (work->finished)
		return jaco_arena_printf(arena, "%s has the data", operation->node);
	return jaco_arena_printf(
		arena, "%s %s: %.1f MB%s", what, operation->node, (double)work->bytes / 1e6,
		work->total ? jaco_arena_printf(arena, " of %.1f MB", (double)work->total / 1e6)
			    : "");
}

const char *jaco_report_operation_step(const struct jaco_view *view,
				       const struct wire_operation *operation,
				       struct jaco_arena *arena)
{
	const struct wire_obs_operation *work = jaco_report_operation_work(view, operation);

	if (operation->switched)
		return "its services are starting on the new data";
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
				 operation->kind == JACO_OPERATION_MOVE ? "volume move"
									: "backup restore",
				 operation->deployment, operation->part);
}
