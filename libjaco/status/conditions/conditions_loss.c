/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_loss.c - reports the takeovers and restores that may have lost writes, and the data
 * that takeovers have left behind. */
#include <inttypes.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/former.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/conditions/kinship.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"

#define KEPT_MS    86400000 /* of the note about a directory, whose removal no node reports */
#define OTHERS_MAX 4

struct loss {
	struct jaco_conditions *list;
	struct jaco_arena *arena;
	const struct wire_deployment *deployment;
	const char *prefix; /* of its operations */
	const struct wire_operation *operation;
	const char *name;
};

static struct jaco_conditions_item *loss_add(const struct loss *loss, enum jaco_conditions_id id,
					     const char *host, const char *cause, uint64_t since)
{
	struct jaco_conditions_item *item =
		jaco_conditions_item_add(loss->list, id, host, loss->name, cause, since);

	item->deployment = loss->deployment->name;
	return item;
}

static uint64_t loss_get_start(const struct wire_operation *operation)
{
	return operation->at ? operation->at : operation->copied;
}

static const char *loss_format_time(const struct loss *loss, uint64_t ms)
{
	char text[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(text, (int64_t)ms);
	return jaco_arena_printf(loss->arena, "%.10s %.8s", text, text + 11);
}

/* Has @piece gone back too, over a span that overlaps with this one? */
static bool loss_includes(const struct loss *loss, const struct wire_piece *piece)
{
	JACO_VIEW_FOREACH_RECORD(loss->list->view, loss->prefix, wire_operation, one) {
		if (one != loss->operation && (one->rewound <= loss_get_start(loss->operation) ||
					       loss_get_start(one) >= loss->operation->rewound))
			continue;
		for (size_t i = 0; i < one->volumes.n; i++)
			if (jaco_path_is_below(piece->place, one->volumes.v[i].from))
				return true;
		if (JACO_FIND(one->volumes.v, one->volumes.n, .to, piece->place) ||
		    (piece->name && JACO_FIND(one->volumes.v, one->volumes.n, .name, piece->name)))
			return true;
	}
	return false;
}

static const char *loss_describe_others(const struct loss *loss)
{
	const char *names = "";
	size_t n = 0;

	for (size_t i = 0; i < loss->deployment->pieces.n; i++) {
		const struct wire_piece *piece = &loss->deployment->pieces.v[i];

		if (piece->writers.n && !loss_includes(loss, piece) && n++ < OTHERS_MAX)
			names = jaco_arena_printf(loss->arena, "%s%s%s", names, *names ? ", " : "",
						  piece->name ? piece->name : piece->place);
	}
	return n ? jaco_arena_printf(loss->arena, "; the data in %s%s did not go back", names,
				     n > OTHERS_MAX ? " and others" : "")
		 : "";
}

static const char *loss_describe_difference(const struct loss *loss)
{
	const struct wire_difference *found = loss->operation->difference;
	const char *names = "";

	if (!found->missing && !found->changed)
		return jaco_arena_printf(loss->arena, "; deleted files that are back: %" PRIu64,
					 found->deleted);
	if (!found->missing)
		return jaco_arena_printf(loss->arena, "; changed files on %s: %" PRIu64,
					 loss->operation->from_node, found->changed);
	for (size_t i = 0; i < found->names.n; i++)
		names = jaco_arena_printf(loss->arena, "%s%s%.60s", names, i ? ", " : " (",
					  found->names.v[i]);
	return jaco_arena_printf(loss->arena,
				 "; files only on %s: %" PRIu64 "%s%s%s, changed files: %" PRIu64,
				 loss->operation->from_node, found->missing, names,
				 *names && found->missing > found->names.n ? ", ..." : "",
				 *names ? ")" : "", found->changed);
}

static bool loss_is_last_restore(const struct loss *loss)
{
	JACO_VIEW_FOREACH_RECORD(loss->list->view, loss->prefix, wire_operation, one)
		if (one->id > loss->operation->id && one->kind == JACO_OPERATION_RESTORE &&
		    one->switched && jaco_str_eq(one->part, loss->operation->part))
			return false;
	return true;
}

/* What the old node has.  @out_advice is the template of what to do before the dismissal. */
static const char *loss_describe_former(const struct loss *loss, const char **out_advice)
{
	const struct wire_operation *takeover = loss->operation;
	const struct wire_difference *found = takeover->difference;
	const struct jaco_view *view = loss->list->view;
	const char *node = takeover->from_node;

	if (jaco_keys_find_node(view, node) && jaco_liveness_is_lost(view, node)) {
		int64_t span_ms = jaco_kinship_estimate_loss_ms(view, takeover);

		*out_advice = "bring {node} back to recover them, or accept the loss with";
		return span_ms ? jaco_arena_printf(
					 loss->arena, "; %s probably wrote only for the first %s",
					 node, jaco_standby_format_span(span_ms, loss->arena))
			       : "";
	}
	if (!jaco_former_exists(view, takeover, loss->arena))
		return "";
	*out_advice =
		"open the old copy with `jaco loss open {name} --id {id} --as {copy}`; then run";
	if (found && (found->missing || found->changed))
		*out_advice = "save these files with `jaco loss export {name} --id {id} --output "
			      "{file}`, or open the old copy with `jaco loss open {name} --id {id} "
			      "--as {copy}`; then run";
	if (found)
		return loss_describe_difference(loss);
	if (takeover->problem)
		return jaco_arena_printf(loss->arena, "; %s cannot compare its copy (%.160s)", node,
					 takeover->problem);
	return jaco_arena_printf(loss->arena, "; %s %s the old copy", node,
				 jaco_former_is_comparable(view, takeover) ? "is comparing"
									   : "has");
}

static bool loss_can_undo_database(const struct loss *loss)
{
	const struct wire_operation *one = loss->operation;

	return one->keeps && one == jaco_operation_find_undoable(loss->list->view, loss->deployment,
								 one->part, NULL, loss->arena);
}

static const char *loss_describe_database(const struct loss *loss)
{
	const char *copy = jaco_operation_name_copy(loss->operation, loss->arena);

	return jaco_arena_printf(loss->arena, " in database %s%s%s", loss->operation->database,
				 copy ? "; they are in the copy " : "", copy ? copy : "");
}

/* A database numbers its new rows from the last one that it has. */
static const char *loss_describe_keys(const struct loss *loss)
{
	const struct wire_service *owner =
		jaco_records_service(loss->deployment, loss->operation->part);

	return loss->operation->abandons && owner && owner->has_schema
		       ? "; the keys of lost rows may be in use again"
		       : "";
}

static void loss_add_alarm(const struct loss *loss)
{
	const struct wire_operation *one = loss->operation;
	struct jaco_arena *arena = loss->arena;
	const char *advice = "check the data, then run";
	const char *former = one->abandons ? loss_describe_former(loss, &advice) : "";
	const char *id = jaco_arena_printf(arena, "%" PRIu64, one->id);
	const char *copy = jaco_arena_printf(arena, "%.20s-lost%s", one->deployment, id);
	uint64_t start = loss_get_start(one);
	const char *cause = jaco_arena_printf(
		arena, "a %s dropped any changes from %s to %s UTC%s%s%s",
		one->abandons ? "takeover" : "restore",
		start ? loss_format_time(loss, start) : "its last copy",
		loss_format_time(loss, one->rewound + 999),
		one->database ? loss_describe_database(loss) : loss_describe_others(loss),
		loss_describe_keys(loss), former);
	struct jaco_conditions_item *item =
		loss_add(loss, JACO_CONDITIONS_WRITES_LOST, NULL, cause, one->rewound);

	item->key = jaco_arena_printf(arena, "%s in operation %s", item->key, id);
	item->remedy = jaco_conditions_item_remedy(
		loss->list,
		jaco_arena_printf(arena, "%s `jaco loss dismiss {name} --id {id}`%s", advice,
				  loss_can_undo_database(loss)
					  ? ", or take the restore back with `jaco backup restore "
					    "{name} --undo`"
					  : ""),
		JACO_VALUES("name", loss->name, "id", id, "node",
			    one->from_node ? one->from_node : "", "copy", copy, "file",
			    jaco_arena_printf(arena, "%s.tar", copy)));
}

/* `jaco volume remove` deletes only the volumes that JACO has created. */
static bool loss_is_kept(const struct loss *loss, const char *data)
{
	const struct wire_operation *takeover = loss->operation;
	const struct wire_obs_volumes *seen =
		jaco_view_getf(loss->list->view, "/obs/node/%s/volumes", takeover->from_node);

	if (data[0] == '/')
		return !takeover->lossless && !jaco_former_is_equal(takeover) &&
		       jaco_time_wall_ms() - (int64_t)takeover->started <= KEPT_MS;
	if (jaco_former_is_redundant(loss->list->view, takeover, loss->arena) && !takeover->problem)
		return false;
	return seen && JACO_FIND(seen->volumes.v, seen->volumes.n, .name, data);
}

static void loss_add_kept(const struct loss *loss)
{
	const struct wire_operation *takeover = loss->operation;
	const char *more = takeover->lossless || jaco_former_is_equal(takeover)
				   ? ""
				   : ", and may have changes that were lost";
	const char *node = takeover->from_node;

	if (!jaco_keys_find_node(loss->list->view, node) ||
	    jaco_liveness_is_lost(loss->list->view, node))
		return;
	if (*more && takeover->difference)
		more = loss_describe_difference(loss);
	for (size_t i = 0; i < takeover->volumes.n; i++) {
		const char *data = jaco_former_find(loss->list->view, takeover, i, loss->arena);
		struct jaco_conditions_item *item;

		if (!data || !loss_is_kept(loss, data))
			continue;
		item = loss_add(loss, JACO_CONDITIONS_STANDBY_DATA_KEPT, node,
				jaco_arena_printf(loss->arena, "it is in %s%s", data, more), 0);
		if (data[0] != '/')
			item->remedy = jaco_conditions_item_remedy(
				loss->list,
				"once you no longer need it, run `jaco volume remove {name} --node "
				"{node}`",
				JACO_VALUES("name", data, "node", node));
	}
}

/* The advice to delete the old copy comes only after the loss was dismissed. */
void jaco_conditions_loss_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	struct loss loss = {list, list->arena, record,
			    jaco_keys_operation(list->arena, jaco_arena_printf(list->arena, "%s/",
									       record->name))};

	JACO_VIEW_FOREACH_RECORD(list->view, loss.prefix, wire_operation, one) {
		if (record->deleting || !one->switched || one->created != record->created)
			continue;
		loss.operation = one;
		loss.name = jaco_arena_printf(list->arena, "%s/%s", record->name, one->part);
		if (jaco_operation_has_open_loss(one))
			loss_add_alarm(&loss);
		else if (one->abandons)
			loss_add_kept(&loss);
		if (one->unrecorded && one->problem && loss_is_last_restore(&loss))
			(void)loss_add(&loss, JACO_CONDITIONS_RESTORE_UNRECORDED, NULL,
				       one->problem, one->rewound);
	}
}
