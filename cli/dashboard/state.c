/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/state.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/status/report/report.h"
#include "libjaco/wire/print.h"
#include "libjaco/wire/records.h"

/* --- calm deployments --- */

struct calm_part {
	struct wire_deployment_row row; /* first: the map's other readers know only this */
	char name[JACO_DEPLOYMENT_MAX + 1];
	json_t *replicas;
};

json_t *calm_find_replicas(const struct calm *calm, const char *deployment)
{
	const struct calm_part *part = jaco_strmap_find(&calm->rows, deployment);

	return part ? part->replicas : NULL;
}

/* The deployment of @row has no condition, and is not in @calm yet. */
static void calm_add(struct calm *calm, const struct wire_deployment_row *row, json_t *replicas)
{
	struct calm_part *part = jaco_alloc(sizeof(*part));

	(void)jaco_str_copy(part->name, sizeof(part->name), row->name);
	part->row = *row;
	part->row.name = part->name; /* its other texts describe conditions */
	part->replicas = json_incref(replicas);
	jaco_strmap_put(&calm->rows, part->name, part);
}

static void calm_part_free(struct calm_part *take_part)
{
	if (take_part)
		json_decref(take_part->replicas);
	jaco_free(take_part);
}

void calm_fini(struct calm *calm)
{
	for (size_t i = 0; i < calm->rows.n_slots; i++)
		if (calm->rows.slots[i].key)
			calm_part_free(calm->rows.slots[i].value);
	jaco_strmap_fini(&calm->rows);
}

void calm_forget(struct calm *calm, const struct jaco_changes *changes)
{
	if (changes->is_all)
		calm_fini(calm);
	for (size_t i = 0; i < changes->n; i++)
		calm_part_free(jaco_strmap_remove(&calm->rows, changes->v[i]));
}

/* --- the state --- */

/* The field is omitted if @text is NULL or empty. */
static void state_add_text(json_t *object, const char *name, const char *text)
{
	if (text && *text)
		json_object_set_new(object, name, json_string(text));
}

static json_t *state_nodes(const struct jaco_view *view)
{
	json_t *out = json_array();

	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_liveness *seen =
			jaco_view_getf(view, "/obs/node/%s/liveness", node->host);
		const struct wire_obs_pressure *load =
			jaco_view_getf(view, "/obs/node/%s/pressure", node->host);
		json_t *one = json_object(), *disks = json_array();

		for (size_t i = 0; load && i < load->disks.n; i++)
			json_array_append_new(
				disks, jaco_json_from_msg(&wire_node_disk_desc, &load->disks.v[i]));
		json_object_set_new(one, "disks", disks);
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
static json_t *state_rollouts(const struct jaco_view *view, const struct jaco_facts *facts)
{
	json_t *out = json_array();

	JACO_VIEW_FOREACH_RECORD(view, "/rollout/", wire_rollout, rollout)
		if (rollout->state != JACO_ROLLOUT_COMPLETED &&
		    jaco_conditions_item_is_visible(facts, rollout->deployment))
			json_array_append_new(out, jaco_json_from_msg(&wire_rollout_desc, rollout));
	return out;
}

/* The latest run of a job; NULL: there is none. */
static json_t *state_last_run(const struct wire_cron *cron)
{
	return cron && cron->runs.n
		       ? jaco_json_from_msg(&wire_job_run_desc, &cron->runs.v[cron->runs.n - 1])
		       : NULL;
}

/* The part of @record that @job backs up. */
static json_t *state_backup(const struct jaco_view *view, const struct wire_deployment *record,
			    const struct wire_service *job, struct jaco_arena *arena)
{
	const char *part = job->name + strlen(JACO_BACKUP_JOB);
	const char *drill = jaco_arena_printf(arena, JACO_DRILL_JOB "%s", part);
	const struct wire_cron *cron = jaco_view_getf(view, "/cron/%s/%s", record->name, job->name);
	json_t *data = json_array();

	for (size_t i = 0; i < job->job->data.n; i++)
		json_array_append_new(data, json_string(job->job->data.v[i]));
	return json_pack("{s:s, s:o, s:b, s:b, s:I, s:o*, s:o*}", "part", part, "data", data,
			 "is_database", !job->volumes.n && jaco_records_service(record, part),
			 "has_drill", jaco_records_service(record, drill) != NULL, "complete",
			 (json_int_t)jaco_records_last_backup(cron), "run", state_last_run(cron),
			 "drill",
			 state_last_run(jaco_view_getf(view, "/cron/%s/%s", record->name, drill)));
}

/* The volumes and directories that a standby copies. */
static json_t *state_standby_data(const struct wire_standby_policy *standby)
{
	json_t *out = json_array();

	for (size_t i = 0; i < standby->data.n; i++)
		json_array_append_new(out, json_string(standby->data.v[i].value));
	return out;
}

/* The volumes and directories that @service mounts. */
static json_t *state_data(const struct wire_service *service)
{
	json_t *out = jaco_json_strings(service->volumes.v, service->volumes.n);

	for (size_t i = 0; i < service->directories.n; i++)
		json_array_append_new(out, json_string(service->directories.v[i]));
	return out;
}

static json_t *state_service(const struct jaco_view *view, const struct wire_deployment *record,
			     const struct wire_service *service, struct jaco_arena *arena)
{
	json_t *one = json_pack("{s:s, s:s, s:I, s:b, s:b, s:b, s:b}", "deployment", record->name,
				"service", service->name, "replicas", (json_int_t)service->replicas,
				"is_job", service->job != NULL, "is_stopped", record->stopped,
				"is_global", service->placement == JACO_PLACE_GLOBAL, "is_stateful",
				service->stateful);

	state_add_text(one, "image", service->image);
	state_add_text(one, "port", service->expose.n ? service->expose.v[0] : NULL);
	if (record->pushed)
		json_object_set_new(one, "is_pushed", json_true());
	if (service->stateful && !service->job)
		json_object_set_new(one, "data", state_data(service));
	if (service->standby)
		json_object_set_new(one, "standby_data", state_standby_data(service->standby));
	if (service->job && service->job->backup && jaco_str_starts(service->name, JACO_BACKUP_JOB))
		json_object_set_new(one, "backup", state_backup(view, record, service, arena));
	return one;
}

/* The services of all deployments, in one list. */
static json_t *state_services(const struct jaco_view *view, const struct jaco_facts *facts,
			      struct jaco_arena *arena)
{
	json_t *out = json_array();

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, record) {
		if (!jaco_conditions_item_is_visible(facts, record->name))
			continue;
		for (size_t i = 0; i < record->services.n; i++)
			json_array_append_new(
				out, state_service(view, record, &record->services.v[i], arena));
	}
	return out;
}

static json_t *state_replicas(const struct jaco_view *view, const char *deployment)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	size_t n;
	const struct wire_replica_row *rows =
		jaco_report_replicas(view, deployment, NULL, &arena, &n);
	json_t *out = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(out, jaco_json_from_msg(&wire_replica_row_desc, &rows[i]));
	return out;
}

/* One list would make each state touch the rows of all deployments. */
static json_t *state_groups(const struct jaco_view *view, const struct wire_status_report *status,
			    struct calm *calm)
{
	json_t *out = json_object();

	for (size_t i = 0; i < status->deployments.n; i++) {
		const struct wire_deployment_row *row = &status->deployments.v[i];
		json_t *replicas = json_incref(calm_find_replicas(calm, row->name));

		if (!replicas) {
			replicas = state_replicas(view, row->name);
			if (!JACO_FIND(status->conditions.v, status->conditions.n, .deployment,
				       row->name))
				calm_add(calm, row, replicas);
		}
		json_object_set_new(out, row->name, replicas);
	}
	return out;
}

json_t *state_make(const struct jaco_view *view, const struct wire_cluster_info *cluster,
		   const struct wire_caller *caller, struct calm *calm)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_facts facts = {.cluster = cluster,
					 .removed = cluster->removed,
					 .scope = caller->deployments,
					 .calm = &calm->rows};
	struct wire_status_report status = jaco_report_status(view, NULL, NULL, &facts, &arena);
	const struct wire_cluster_meta *meta = jaco_view_get(view, "/cluster/meta");
	json_t *conditions = json_array(), *replicas = state_groups(view, &status, calm);

	for (size_t i = 0; i < status.conditions.n; i++)
		json_array_append_new(conditions, jaco_json_from_msg(&wire_condition_row_desc,
								     &status.conditions.v[i]));
	status.conditions.n = 0; /* the page has them beside the status */
	return json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "cluster",
			 meta ? meta->name : "", "user",
			 jaco_json_from_msg(&wire_caller_desc, caller), "status",
			 jaco_json_from_msg(&wire_status_report_desc, &status), "replicas",
			 replicas, "conditions", conditions, "nodes", state_nodes(view), "rollouts",
			 state_rollouts(view, &facts), "services",
			 state_services(view, &facts, &arena));
}
