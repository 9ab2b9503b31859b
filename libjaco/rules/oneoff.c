/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/oneoff.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/needs.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/sites.h"
#include "libjaco/wire/records.h"

int jaco_oneoff_check(const struct wire_deployment *deployment, const struct wire_service *service,
		      struct jaco_err *err)
{
	if (!deployment || !service || deployment->deleting)
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "the service has been deleted");
	if (service->job)
		return jaco_err_set(
			err, JACO_CONFLICT,
			"it is a job, which takes no other command. Run: jaco run %s/%s",
			deployment->name, service->name);
	return 0;
}

static int oneoff_check_data(const struct jaco_copies *copies, const struct wire_service *service,
			     struct jaco_err *err)
{
	const char *name = copies->deployment->name;
	const char *prefix =
		jaco_keys_operation(copies->arena, jaco_arena_printf(copies->arena, "%s/", name));

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_operation, operation)
		if (jaco_operation_is_pending(operation) &&
		    wire_strs_has(&operation->services, service->name))
			return jaco_err_set(
				err, JACO_CONFLICT,
				"its data is being %s. Wait for that, see jaco status %s",
				jaco_operation_type(operation)->done, name);
	for (size_t i = 0; i < copies->n && !service->disposable; i++)
		if (wire_strs_has(&copies->v[i].users, service->name) &&
		    !jaco_copies_locate(copies, service->name, copies->v[i].place))
			return jaco_err_set(err, JACO_CONFLICT,
					    "its data is missing. See jaco status %s", name);
	return 0;
}

/* The members on which a replica of @service is placed. */
static uint64_t oneoff_list_hosts(const struct jaco_copies *copies, const char *service)
{
	const char *prefix = jaco_copies_replicas(copies, service);
	uint64_t nodes = 0;

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica)
		for (size_t i = 0; i < replica->generations.n; i++) {
			const struct jaco_copies_member *member =
				jaco_copies_member(copies, replica->generations.v[i].host);

			nodes |= member ? UINT64_C(1) << (member - copies->members) : 0;
		}
	return nodes;
}

/* Unlike a replica, the command never takes another node when the one with a copy is away. */
static uint64_t oneoff_list_holders(const struct jaco_site *site)
{
	uint64_t nodes = site->nodes;

	if (site->has_index && (nodes & site->preferred))
		nodes &= site->preferred;
	if (nodes & site->spare)
		nodes &= site->spare;
	return nodes & site->preferred ? nodes & site->preferred : nodes;
}

/* 0: @member cannot run it.  The last node of the service is likely to have its image. */
static unsigned oneoff_rank(const struct jaco_copies *copies, const struct wire_service *service,
			    const struct jaco_copies_member *member, bool has_data)
{
	const char *host = member->node->host;
	const struct wire_obs_engine *engine = jaco_liveness_topic(copies->view, host, "engine");
	bool suits = jaco_needs_check_placement(service, member->node, &JACO_ERR_INIT) == 0 &&
		     !jaco_needs_find_unmet(copies, service, host);

	if (member->is_lost || (!suits && !has_data))
		return 0;
	return 1u + 8u * suits + 4u * (engine && jaco_str_eq(engine->state, "ready")) +
	       2u * jaco_str_eq(host, jaco_copies_find_last(copies, service->name)) +
	       (member->node->intent == JACO_NODE_INTENT_ACTIVE);
}

static const char *oneoff_choose(const struct jaco_copies *copies,
				 const struct wire_service *service, uint64_t nodes)
{
	const char *best = NULL;
	unsigned best_rank = 0;

	for (size_t i = 0; i < copies->n_members; i++) {
		unsigned rank = nodes >> i & 1 ? oneoff_rank(copies, service, &copies->members[i],
							     nodes != JACO_SITES_ANYWHERE)
					       : 0;

		if (rank > best_rank) {
			best_rank = rank;
			best = copies->members[i].node->host;
		}
	}
	return best;
}

int jaco_oneoff_place(const struct jaco_view *view, const struct wire_deployment *deployment,
		      const struct wire_service *service, struct jaco_arena *arena,
		      struct jaco_oneoff *out, struct jaco_err *err)
{
	const struct wire_service *owner;
	const struct jaco_site *site;
	struct jaco_copies copies;
	uint64_t nodes;
	bool is_early;

	if (jaco_oneoff_check(deployment, service, err) < 0)
		return jaco_err_pass(err);
	copies = jaco_copies_read_current(view, deployment, arena);
	if (oneoff_check_data(&copies, service, err) < 0)
		return jaco_err_pass(err);
	site = &jaco_sites_decide(&copies, &is_early)[service - deployment->services.v];
	if (is_early && service->stateful)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "a node has not reported its data yet. Try again in a moment");
	if (site->conflict.place)
		return jaco_err_set(err, JACO_CONFLICT, "no node has both %s and %s",
				    site->tie.place, site->conflict.place);
	nodes = oneoff_list_holders(site);
	owner = jaco_records_find_owner(deployment, service);
	if (owner)
		nodes &= oneoff_list_hosts(&copies, owner->name);
	if (owner && !nodes)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "it shares a namespace with %s, which must run first",
				    owner->name);
	*out = (struct jaco_oneoff){oneoff_choose(&copies, service, nodes), site->has_index,
				    site->index};
	if (out->node)
		return 0;
	if (nodes == JACO_SITES_ANYWHERE)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "no reachable node suits its placement. See jaco get nodes");
	return jaco_err_set(err, JACO_UNAVAILABLE,
			    "it needs node %s, which is unreachable. See jaco status %s",
			    jaco_copies_name_first(&copies, nodes), deployment->name);
}
