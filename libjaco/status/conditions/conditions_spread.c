/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_spread.c - detects a service whose replicas all run on one node.  Only schedd can
 * apply the rules of placement, so this is limited to services that any node can run. */
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/shortage.h"
#include "libjaco/status/conditions/conditions.h"

static bool spread_runs_anywhere(const struct wire_service *service)
{
	return service->placement == JACO_PLACE_SPREAD && !service->job && !service->stateful &&
	       !service->volumes.n && !service->directories.n && !service->constraints.n &&
	       !service->needs.n && !service->network_mode && !service->beside &&
	       !service->host_ports.n && !service->reserve_cpu_milli && !service->reserve_memory &&
	       !(service->rollout && service->rollout->order == JACO_ORDER_STOP_FIRST);
}

/* The node on which all replicas of @service have settled; or NULL. */
static const struct wire_node *spread_find_only_node(const struct jaco_conditions *list,
						     const char *deployment,
						     const struct wire_service *service)
{
	const char *prefix = jaco_keys_replica(
		list->arena, jaco_arena_printf(list->arena, "%s/%s/", deployment, service->name));
	const char *host = NULL;
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_replica, replica) {
		const struct wire_replica_gen *gen = replica->generations.v;
		const struct wire_obs_gen *seen =
			replica->generations.n == 1 ? jaco_view_seen(list->view, replica->id, gen)
						    : NULL;

		if (!seen || seen->state != JACO_REPLICA_RUNNING || seen->keeps_data ||
		    replica->moves || replica->returns_to ||
		    (host && !jaco_str_eq(host, gen->host)))
			return NULL;
		host = gen->host;
		n++;
	}
	return n == service->replicas ? jaco_keys_find_node(list->view, host) : NULL;
}

static bool spread_has_other_node(const struct jaco_view *view, const struct wire_node *only)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_engine *engine =
			jaco_liveness_topic(view, node->host, "engine");

		if (node != only && node->intent == JACO_NODE_INTENT_ACTIVE &&
		    jaco_str_eq(node->arch, only->arch) && engine &&
		    jaco_str_eq(engine->state, "ready") && !jaco_shortage_diverts(view, node->host))
			return true;
	}
	return false;
}

void jaco_conditions_spread_add(struct jaco_conditions *list, const struct wire_deployment *record)
{
	if (record->stopped || record->deleting || (list->facts && list->facts->scope.n))
		return; /* a confined token may not rebalance */
	for (size_t i = 0; i < record->services.n; i++) {
		const struct wire_service *service = &record->services.v[i];
		const struct wire_node *only =
			service->replicas > 1 && spread_runs_anywhere(service)
				? spread_find_only_node(list, record->name, service)
				: NULL;

		if (only && !jaco_liveness_is_lost(list->view, only->host) &&
		    spread_has_other_node(list->view, only))
			jaco_conditions_item_add(list, JACO_CONDITIONS_ONE_NODE, only->host,
						 jaco_arena_printf(list->arena, "%s/%s",
								   record->name, service->name),
						 NULL, 0)
				->deployment = record->name;
	}
}
