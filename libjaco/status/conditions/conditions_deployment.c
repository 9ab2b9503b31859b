/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_deployment.c - collects the conditions of a deployment: the root cause if it is not in
 * its desired state, failed jobs, and services that are stopped or scaled manually. */
#include "libjaco/base/str.h"
#include "libjaco/status/explain/explain_chain.h"

/* "shop/web is down: 0 of 3 replicas running (image not found)" */
static void conditions_check_deployment(struct jaco_conditions *list,
					const struct wire_deployment *record)
{
	struct chain chain = chain_begin(list->view, list->facts, list->arena);
	struct jaco_conditions_item *one;

	chain.deployment = record->name;
	if (!chain_deployment(&chain, record))
		return;
	one = jaco_conditions_item_add(list, JACO_CONDITIONS_DEPLOYMENT, NULL, record->name,
				       chain.v[0].what, chain.v[0].since);
	one->effect = chain.v[0].what;
	one->cause = chain.n > 1 ? chain.v[chain.n - 1].what : "";
	one->code = chain.code;
	one->remedy = chain.remedy;
	one->output = chain.output;
	one->deployment = record->name;
	one->service = chain.service;
	one->is_result = chain.is_result;
	one->is_passing = chain.is_passing;
	if (jaco_str_eq(chain.code, "node_absent") ||
	    (chain.row && (chain.row->state == JACO_REPLICA_DEGRADED ||
			   chain.row->state == JACO_REPLICA_STARTING)))
		jaco_conditions_item_excuse(list, one);
}

static void conditions_add_scaled(struct jaco_conditions *list,
				  const struct wire_deployment *record,
				  const struct wire_service *service)
{
	const char *name = jaco_arena_printf(list->arena, "%s/%s", record->name, service->name);
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_SCALED, NULL, name,
		jaco_arena_printf(list->arena, "%u", service->replicas), 0);

	one->deployment = record->name;
	if (service->replicas == 1)
		one->effect = jaco_arena_printf(list->arena, "%s is scaled to 1 replica", name);
}

static void conditions_add_maintenance(struct jaco_conditions *list, const char *name)
{
	const char *first = NULL;
	bool has_more = false;

	JACO_VIEW_FOREACH_RECORD(list->view, "/route/", wire_route, route) {
		if (!route->maintenance || !jaco_str_eq(route->deployment, name))
			continue;
		first = first ? first : route->domain;
		has_more |= !jaco_str_eq(first, route->domain);
	}
	if (has_more)
		first = jaco_arena_printf(list->arena, "%s and other domains", first);
	if (first)
		jaco_conditions_item_add(list, JACO_CONDITIONS_MAINTENANCE, NULL, name, first, 0)
			->deployment = name;
}

void jaco_conditions_deployment_add(struct jaco_conditions *list,
				    const struct wire_deployment *record)
{
	conditions_check_deployment(list, record);
	jaco_conditions_requests_add(list, record->name);
	jaco_conditions_silent_add(list, record, NULL);
	jaco_conditions_missing_add(list, record->name, NULL);
	jaco_conditions_away_add(list, record);
	jaco_conditions_standby_add(list, record);
	jaco_conditions_protect_add(list, record);
	jaco_conditions_replica_add(list, record->name);
	jaco_conditions_slow_add(list, record->name);
	jaco_conditions_operation_add(list, record);
	jaco_conditions_loss_add(list, record);
	jaco_conditions_outside_add(list, record);
	jaco_conditions_spread_add(list, record);
	conditions_add_maintenance(list, record->name);
	jaco_conditions_job_add_off(list, record);
	if (record->stopped)
		jaco_conditions_item_add(list, JACO_CONDITIONS_STOPPED, NULL, record->name, "", 0)
			->deployment = record->name;
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		uint64_t asleep;

		if (service->job)
			jaco_conditions_job_add(list, record->name, service);
		asleep = jaco_report_asleep(list->view, record->name, service->name);
		if (asleep)
			jaco_conditions_item_add(list, JACO_CONDITIONS_ASLEEP, NULL,
						 jaco_arena_printf(list->arena, "%s/%s",
								   record->name, service->name),
						 "", asleep)
				->deployment = record->name;
		if (service->scaled)
			conditions_add_scaled(list, record, service);
	}
}
