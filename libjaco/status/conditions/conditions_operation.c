/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_operation.c - lists the restores and moves that are running or have failed. */
#include "libjaco/base/time.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/report/report_operation.h"

#define EXCHANGE_MS 60000 /* after that, the exchange of a database counts as stuck */

static bool conditions_is_stuck(const struct wire_operation *operation)
{
	return operation->database && operation->phase == JACO_PHASE_SWITCH &&
	       !operation->exchanged &&
	       jaco_time_wall_ms() - (int64_t)operation->since > EXCHANGE_MS;
}

static void conditions_add_operation(struct jaco_conditions *list,
				     const struct wire_operation *operation)
{
	bool has_failed = operation->phase == JACO_PHASE_FAILED;
	bool has_new_data = operation->switched && !operation->reverted;
	const char *name = jaco_arena_printf(
		list->arena, "%s of %s%s%s%s/%s",
		jaco_enum_word(&jaco_operation_kind_enum, operation->kind),
		operation->database ? "database " : "",
		operation->database ? operation->database : "", operation->database ? " in " : "",
		operation->deployment, operation->part);
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list,
		conditions_is_stuck(operation) ? JACO_CONDITIONS_OPERATION_STUCK
		: !has_failed                  ? JACO_CONDITIONS_OPERATION
		: has_new_data                 ? JACO_CONDITIONS_OPERATION_BROKE
					       : JACO_CONDITIONS_OPERATION_FAILED,
		NULL, name, NULL, has_failed ? operation->since : operation->started);
	const struct wire_obs_operation *work = jaco_report_operation_work(list->view, operation);

	one->deployment = operation->deployment;
	if (!has_failed) {
		one->cause = jaco_report_operation_step(list->view, operation, list->arena);
		if (work && !work->finished && work->phase != JACO_PHASE_CHECK) {
			one->bytes = work->bytes;
			one->total = work->total;
		}
		return;
	}
	one->cause = operation->message ? operation->message : "no details";
	one->remedy = jaco_conditions_item_remedy(
		list,
		has_new_data ? "`jaco explain {deployment}` shows why its services do not run; if "
			       "the data is the cause, restore a backup"
			     : jaco_arena_printf(
				       list->arena,
				       "repeat its command to try again, or dismiss it with `%s`",
				       jaco_report_operation_cancel(operation, list->arena)),
		JACO_VALUES("deployment", operation->deployment));
}

void jaco_conditions_operation_add(struct jaco_conditions *list,
				   const struct wire_deployment *record)
{
	const char *prefix = jaco_arena_printf(list->arena, "/operation/%s/", record->name);

	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_operation, operation)
		if (operation->phase != JACO_PHASE_DONE && !operation->dismissed &&
		    operation->created == record->created)
			conditions_add_operation(list, operation);
}
