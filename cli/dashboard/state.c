/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/state.h"

#include <string.h>

#include "libjaco/status/report.h"
#include "libjaco/wire/print.h"

/* The field is omitted if @text is NULL or empty. */
static void state_add_text(json_t *object, const char *name, const char *text)
{
	if (text && *text)
		json_object_set_new(object, name, json_string(text));
}

static json_t *state_conditions(const struct jaco_view *view, const struct jaco_facts *facts,
				struct jaco_arena *arena)
{
	struct jaco_conditions list = jaco_conditions_list(view, facts, NULL, arena);
	json_t *out = json_array();

	for (size_t i = 0; i < list.n; i++) {
		const struct jaco_conditions_item *item = &list.v[i];
		json_t *one =
			json_pack("{s:b, s:b, s:b, s:I}", "is_note", item->is_note, "is_fault",
				  jaco_conditions_item_needs_action(item), "is_result",
				  item->is_result, "since", (json_int_t)item->since);

		state_add_text(one, "key", item->key);
		state_add_text(one, "effect", item->effect);
		state_add_text(one, "cause", item->cause);
		state_add_text(one, "remedy", item->remedy);
		state_add_text(one, "node", item->host);
		state_add_text(one, "deployment", item->deployment);
		json_array_append_new(out, one);
	}
	return out;
}

static json_t *state_nodes(const struct jaco_view *view)
{
	json_t *out = json_array();
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/node/", entry) {
		const struct wire_node *node = entry->msg;
		const struct wire_obs_liveness *seen =
			jaco_view_getf(view, "/obs/node/%s/liveness", node->host);
		json_t *one = json_object();

		state_add_text(one, "node", node->host);
		state_add_text(one, "intent",
			       jaco_enum_word(&jaco_node_intent_enum, (int)node->intent));
		state_add_text(one, "liveness",
			       seen ? jaco_enum_word(&jaco_liveness_enum, (int)seen->state) : NULL);
		state_add_text(one, "version", node->version);
		json_array_append_new(out, one);
	}
	return out;
}

/* Rollouts that are in progress or did not complete. */
static json_t *state_rollouts(const struct jaco_view *view)
{
	json_t *out = json_array();
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/rollout/", entry)
		if (((const struct wire_rollout *)entry->msg)->state != JACO_ROLLOUT_COMPLETED)
			json_array_append_new(out,
					      jaco_json_from_msg(&wire_rollout_desc, entry->msg));
	return out;
}

/* The services of all deployments, in one list. */
static json_t *state_services(const struct jaco_view *view)
{
	json_t *out = json_array();
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *record = entry->msg;

		for (size_t i = 0; i < record->services.n; i++) {
			const struct wire_service *service = &record->services.v[i];
			json_t *one = json_pack(
				"{s:s, s:s, s:I, s:b, s:b, s:b}", "deployment", record->name,
				"service", service->name, "replicas", (json_int_t)service->replicas,
				"is_job", service->job != NULL, "is_stopped", record->stopped,
				"is_global", service->placement == JACO_PLACE_GLOBAL);

			state_add_text(one, "image", service->image);
			json_array_append_new(out, one);
		}
	}
	return out;
}

json_t *state_make(const struct jaco_view *view, const struct jaco_facts *facts)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_status_report status = jaco_report_status(view, NULL, NULL, facts, &arena);

	return json_pack("{s:o, s:o, s:o, s:o, s:o}", "status",
			 jaco_json_from_msg(&wire_status_report_desc, &status), "conditions",
			 state_conditions(view, facts, &arena), "nodes", state_nodes(view),
			 "rollouts", state_rollouts(view), "services", state_services(view));
}
