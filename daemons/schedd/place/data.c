/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/place/data.h"

#include <string.h>

#include "daemons/schedd/place/constraint.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

static bool data_may_move(const struct world_service *service)
{
	return !service->is_stateful || service->is_rescheduled;
}

/* The first of the @n @names that @service may use; or NULL. */
static const struct world_node *data_find_allowed(const struct world *world,
						  const struct world_service *service,
						  const char *const *names, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct world_node *node = world_node(world, names[i]);

		if (node && constraint_allows(service, node))
			return node;
	}
	return NULL;
}

static const struct world_node *data_find_holder(const struct world *world,
						 const struct world_service *service)
{
	return data_find_allowed(world, service, service->holders, service->n_holders);
}

const struct world_node *data_find_new_node(const struct world *world,
					    const struct world_service *service,
					    const struct world_shape *shape)
{
	return jaco_str_is_in(shape->host, service->holders, service->n_holders)
		       ? NULL
		       : data_find_holder(world, service);
}

/* Is a replica on @host from before its service's data was on another node? */
static bool data_is_stale_on(const struct world *world, const struct world_service *service,
			     const char *host)
{
	const struct world_replica *replicas = NULL;
	size_t n = 0;

	if (service->n_holders > 0)
		replicas = world_replicas(world, service->deployment, service->name, &n);
	for (size_t i = 0; i < n; i++)
		if (strcmp(replicas[i].now.host, host) == 0 &&
		    data_find_new_node(world, service, &replicas[i].now))
			return true;
	return false;
}

void data_add(struct placement *p, const struct world_service *service, size_t node, bool is_done)
{
	const struct world_node *at = &p->world->nodes[node];

	if (service->job || !service->group ||
	    (data_may_move(service) &&
	     (!at->is_reachable || at->intent != JACO_NODE_INTENT_ACTIVE)) ||
	    data_is_stale_on(p->world, service, at->name))
		return;
	p->shared = jaco_arena_grow(p->arena, p->shared, &p->cap_shared, p->n_shared + 1,
				    sizeof(*p->shared));
	p->shared[p->n_shared++] = (struct placement_user){
		node, service, service->placement == JACO_PLACE_HOSTS || is_done, is_done};
}

/* The rules choose only among these nodes. */
static bool data_is_candidate(const struct placement *p, size_t i)
{
	const struct world_service *service = p->service;
	const struct world_node *node = &p->world->nodes[i];

	return constraint_allows(service, node) &&
	       (!p->has_holders ||
		jaco_str_is_in(node->name, service->holders, service->n_holders));
}

static bool data_mark_group(struct placement *p, bool pinned)
{
	bool is_any = false;

	for (size_t i = 0; i < p->n_shared; i++) {
		const struct placement_user *member = &p->shared[i];

		if (member->is_pinned != pinned || (member->is_done && p->service->is_stateful) ||
		    !jaco_str_eq(member->service->deployment, p->service->deployment) ||
		    !jaco_str_eq(member->service->group, p->service->group) ||
		    !data_is_candidate(p, member->node))
			continue;
		p->has_data[member->node] = is_any = true;
	}
	return is_any;
}

/* Each replica needs its own data, but the runs of a job are sequential and share theirs. */
static bool data_is_in_use(const struct placement *p, size_t i)
{
	return p->loads[i].n_of_service > 0 && !p->service->job;
}

/* A movable service does not wait for a node that cannot take it. */
static bool data_is_worth_waiting(const struct placement *p, size_t i)
{
	return !data_may_move(p->service) || p->verdict[i] == PLACEMENT_N_RULES;
}

bool data_is_gone_from(const struct placement *p, const struct world_shape *shape)
{
	return data_find_new_node(p->world, p->service, shape);
}

bool data_is_replaced(const struct world_service *service, const struct world_shape *shape)
{
	return world_is_before(shape, service->epoch);
}

static bool data_mark_spare(struct placement *p)
{
	const struct world_service *service = p->service;
	bool is_any = false;

	for (size_t i = 0; i < p->world->n_nodes; i++) {
		p->has_data[i] =
			jaco_str_is_in(p->world->nodes[i].name, service->spare, service->n_spare) &&
			!data_is_in_use(p, i) && data_is_candidate(p, i) &&
			data_is_worth_waiting(p, i);
		is_any |= p->has_data[i];
	}
	return is_any;
}

static bool data_mark_together(struct placement *p)
{
	bool is_any = false;

	for (size_t i = 0; i < p->world->n_nodes; i++) {
		p->has_data[i] = p->loads[i].n_of_service > 0 &&
				 (!p->has_holders || data_is_candidate(p, i)) &&
				 !data_is_stale_on(p->world, p->service, p->world->nodes[i].name) &&
				 data_is_worth_waiting(p, i);
		is_any |= p->has_data[i];
	}
	return is_any;
}

/* Do replicas wait for a node that was removed?  A new one would then start without their data. */
static bool data_is_stranded(const struct placement *p)
{
	if (!p->service->is_together || p->service->replicas <= 1 || data_may_move(p->service))
		return false;
	for (size_t k = 0; k < p->n_replicas; k++)
		if (p->replicas[k].now.generation && !world_node(p->world, p->replicas[k].now.host))
			return true;
	return false;
}

static enum placement_data data_select_rule(struct placement *p)
{
	const struct world_service *service = p->service;
	bool follows_others = service->shares_data && service->placement != JACO_PLACE_HOSTS;

	if (!follows_others && !service->is_together && !service->n_spare)
		return DATA_ANYWHERE;
	memset(p->has_data, 0, p->world->n_nodes * sizeof(*p->has_data));
	if (service->is_together && data_mark_together(p))
		return DATA_SHARED;
	if (follows_others && (data_mark_group(p, false) || data_mark_group(p, true)))
		return DATA_SHARED;
	if (data_mark_spare(p) || (!p->has_holders && data_is_stranded(p)))
		return DATA_LEFT;
	return DATA_ANYWHERE;
}

static bool data_mark_preferred(struct placement *p)
{
	const struct world_service *service = p->service;
	bool is_any = false;

	for (size_t i = 0; service->n_preferred > 0 && i < p->world->n_nodes; i++) {
		p->has_data[i] = p->verdict[i] == PLACEMENT_N_RULES && !data_is_in_use(p, i) &&
				 jaco_str_is_in(p->world->nodes[i].name, service->preferred,
						service->n_preferred);
		is_any |= p->has_data[i];
	}
	return is_any;
}

void data_select(struct placement *p)
{
	p->data = DATA_ANYWHERE;
	if (p->service->placement == JACO_PLACE_GLOBAL || p->service->per_host)
		return;
	p->has_holders = data_find_holder(p->world, p->service) != NULL;
	p->data = data_select_rule(p);
	if (!p->has_holders) {
		if (p->data == DATA_ANYWHERE && data_mark_preferred(p))
			p->data = DATA_PREFERRED;
		return;
	}
	for (size_t i = 0; p->data == DATA_ANYWHERE && i < p->world->n_nodes; i++)
		p->has_data[i] = data_is_candidate(p, i);
	p->data = DATA_LEFT;
}

bool data_allows(const struct placement *p, size_t node)
{
	return p->data == DATA_ANYWHERE || p->has_data[node];
}
