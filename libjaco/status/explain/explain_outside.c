/* SPDX-License-Identifier: Apache-2.0
 *
 * explain_outside.c - finds the causes of failing requests that are outside their deployment: in
 * the network of a replica's node, or in a neighbour. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/neighbours.h"
#include "libjaco/status/explain/needs.h"
#include "libjaco/status/report/report_rollback.h"

/* These causes are likely but not proven, so the remedy ends with the replica's log. */
static void outside_offer_logs(struct chain *chain, const struct wire_replica_row *row)
{
	jaco_remedy_add(&chain->remedy, &(struct jaco_remedy_scope){.arena = chain->arena},
			"; otherwise `jaco logs {replica}` may show why",
			JACO_VALUES("replica", row->id));
}

/* --- the node --- */

static bool outside_cannot_connect(const struct jaco_view *view, const char *host,
				   const struct wire_replica_row *row)
{
	const struct wire_obs_requests *report = jaco_liveness_topic(view, host, "requests");

	for (size_t i = 0; report && i < report->routes.n; i++) {
		const struct wire_route_requests *route = &report->routes.v[i];

		if ((route->counts->refused || route->counts->timed_out) &&
		    jaco_str_eq(route->deployment, row->deployment) &&
		    jaco_str_eq(route->service, row->service))
			return true;
	}
	return false;
}

/* Does @row depend on the path to @host: for the ingress there, or for another service? */
static bool outside_uses_node(const struct jaco_view *view, const struct wire_replica_row *row,
			      const char *host)
{
	const struct wire_deployment *own = jaco_keys_find_deployment(view, row->deployment);

	if (outside_cannot_connect(view, host, row))
		return true;
	if (jaco_view_is_shared(own))
		return jaco_conditions_item_has_replicas(view, host, "");
	return own && own->services.n > 1 &&
	       jaco_conditions_item_has_replicas(view, host, own->name);
}

static bool outside_is_cause(const struct chain *chain, const struct wire_replica_row *row,
			     const struct jaco_conditions_item *one)
{
	bool is_here = jaco_str_eq(one->host, row->node);

	if (one->id == JACO_CONDITIONS_MESH_LOST || one->id == JACO_CONDITIONS_MESH_LOSSY)
		return (is_here || jaco_str_eq(one->name, row->node)) &&
		       outside_uses_node(chain->view, row, is_here ? one->name : one->host);
	if (one->id == JACO_CONDITIONS_MESH_DOWN || one->id == JACO_CONDITIONS_HOST_RULES ||
	    one->id == JACO_CONDITIONS_HOST_SETTING || one->id == JACO_CONDITIONS_NOT_ISOLATED)
		return is_here || outside_uses_node(chain->view, row, one->host);
	return is_here &&
	       (one->id == JACO_CONDITIONS_DAEMON_DNSD || one->id == JACO_CONDITIONS_DNS_DEGRADED ||
		one->id == JACO_CONDITIONS_DAEMON_FWD_NFT ||
		(one->id == JACO_CONDITIONS_DAEMON_FAULT && jaco_str_eq(one->name, "dnsd"))) &&
	       jaco_requests_of_replica(chain->view, row->id, row->generation).has_failed;
}

bool chain_node_network(struct chain *chain, const struct wire_replica_row *row)
{
	struct jaco_conditions list = chain_conditions(chain);
	size_t n_nodes = 0;

	JACO_VIEW_FOREACH_RECORD(chain->view, "/node/", wire_node, node) {
		jaco_conditions_node_add(&list, node->host);
		n_nodes++;
	}
	for (size_t i = 0; i < list.n; i++) {
		const struct jaco_conditions_item *one = &list.v[i];

		if (!one->remedy.text || !outside_is_cause(chain, row, one) ||
		    (one->id == JACO_CONDITIONS_MESH_DOWN && n_nodes == 1))
			continue;
		chain_add(chain, one->since, "%s", jaco_conditions_item_what(one, chain->arena));
		chain_end(chain, one->code, one->remedy);
		outside_offer_logs(chain, row);
		return true;
	}
	return false;
}

/* --- neighbours --- */

static bool outside_is_down(const struct chain *chain, struct jaco_need need)
{
	struct jaco_report_progress p =
		jaco_report_service(chain->view, need.owner->name, need.service, chain->arena);

	return p.wanted && !p.ready && !p.old_ready;
}

/* When its last rollout ended, if that was recent and replaced a release; else 0. */
static uint64_t outside_released(const struct chain *chain, struct jaco_need need)
{
	const struct wire_rollout *rollout = jaco_keys_find_rollout(
		chain->view,
		jaco_arena_printf(chain->arena, "%s/%s", need.owner->name, need.service->name));

	if (!rollout || !rollout->from_revision || rollout->from_revision == rollout->to_revision ||
	    rollout->to_revision != need.owner->revision || need.owner->undoes ||
	    jaco_time_wall_ms() - (int64_t)rollout->updated >= CHAIN_RELEASE_MS)
		return 0;
	return rollout->updated;
}

/* @how: "needs", or "shares a network with". */
static bool outside_explain_service(struct chain *chain, const struct wire_replica_row *row,
				    struct jaco_need need, const char *how)
{
	const struct wire_deployment *own = jaco_keys_find_deployment(chain->view, row->deployment);
	const char *owner = need.owner->name;
	const char *name = jaco_arena_printf(chain->arena, "%s/%s", owner, need.service->name);
	uint64_t released = outside_released(chain, need);

	if (need.owner == own)
		return false;
	if (need.owner->stopped) {
		chain_add(chain, 0, "%s %s %s, which is stopped", row->id, how, name);
		chain_remedy(chain, "stopped", "if that is the cause, run `jaco start %s`", owner);
	} else if (outside_is_down(chain, need)) {
		chain_add(chain, 0, "%s %s %s, which is down", row->id, how, name);
		chain_remedy(chain, "neighbour_down", "if that is the cause, run `jaco explain %s`",
			     name);
	} else if (released > own->updated) {
		const char *rollback = jaco_report_rollback(chain->view, need.owner, chain->arena);

		chain_add(chain, released, "%s %s %s, whose revision %llu was just released",
			  row->id, how, name, (unsigned long long)need.owner->revision);
		chain_remedy(chain, "neighbour_released", "if that is the cause, run `%s`",
			     rollback && chain_is_new_release(chain, need.owner)
				     ? rollback
				     : jaco_arena_printf(chain->arena, "jaco logs %s", name));
	} else {
		return false;
	}
	outside_offer_logs(chain, row);
	return true;
}

/* A program that keeps an address asks for no name.  But a deployment joins an external network to
 * use the one that declares it, and the only other member of a network is its purpose. */
static const struct wire_deployment *outside_find_provider(const struct jaco_view *view,
							   const struct wire_network *joined)
{
	const struct wire_deployment *only = NULL;
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, deployment) {
		const struct wire_network *other =
			jaco_neighbours_find_membership(deployment, joined->shared);

		if (!other || other == joined || other->copy)
			continue;
		if (!other->external)
			return deployment;
		only = n++ ? NULL : deployment;
	}
	return only;
}

static bool outside_explain_provider(struct chain *chain, const struct wire_replica_row *row,
				     const struct wire_network *joined)
{
	const struct wire_deployment *provider = outside_find_provider(chain->view, joined);

	for (size_t i = 0; provider && i < provider->services.n; i++) {
		struct jaco_need need = {.owner = provider, .service = &provider->services.v[i]};

		if (jaco_neighbours_find_service(provider, joined->shared, need.service->name) &&
		    outside_explain_service(chain, row, need, "shares a network with"))
			return true;
	}
	return false;
}

bool chain_neighbour(struct chain *chain, const struct wire_replica_row *row, const char *errors)
{
	size_t n;
	const struct jaco_need *needs = jaco_needs_list(chain, row, errors, &n);

	for (size_t i = 0; i < n; i++)
		if (outside_explain_service(chain, row, needs[i], "needs"))
			return true;
	for (size_t i = 0; i < row->addresses.n; i++) {
		const struct wire_network *joined = jaco_needs_find_network(chain->view, row, i);

		if (joined && joined->external && outside_explain_provider(chain, row, joined))
			return true;
	}
	return false;
}
