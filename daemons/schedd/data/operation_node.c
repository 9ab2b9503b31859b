/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/data/operation_node.h"

#include "daemons/schedd/place/constraint.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"

struct choice {
	struct world_operation *operation;
	const struct world *world;
	const struct world_operation *all;
	struct jaco_arena *arena;
};

/* The @i-th user of the data; NULL for a job, which follows the data. */
static const struct world_service *choice_service(const struct choice *choice, size_t i)
{
	const struct world_operation *operation = choice->operation;
	const struct world_service *service =
		world_service(choice->world, operation->deployment, operation->services[i]);

	return service && !service->job && !service->is_retired ? service : NULL;
}

/* A node that has just become unreachable may be restarting, or unknown to a new leader. */
static bool choice_is_up(const struct choice *choice, const char *host)
{
	const struct world_node *node = host ? world_node(choice->world, host) : NULL;

	return node && (node->is_reachable ||
			(!node->lost_ms &&
			 choice->world->now_ms - node->unreachable_since_ms < OPERATION_REBOOT_MS));
}

/* A reachable node that has the data of @service; NULL if there is none. */
static const char *choice_find_data(const struct choice *choice,
				    const struct world_service *service)
{
	const char *const *nodes = service->n_holders > 0 ? service->holders : service->spare;
	size_t n = service->n_holders > 0 ? service->n_holders : service->n_spare;

	for (size_t i = 0; i < n; i++)
		if (choice_is_up(choice, nodes[i]))
			return nodes[i];
	return NULL;
}

/* The reachable node where @service runs, or has its data if it is stopped; or NULL. */
static const char *choice_find_replica(const struct choice *choice,
				       const struct world_service *service)
{
	const struct world_replica *found = NULL;
	size_t n;
	const struct world_replica *replicas =
		world_replicas(choice->world, service->deployment, service->name, &n);

	for (size_t i = 0; i < n; i++) {
		const char *host = replicas[i].now.host;

		if (!choice_is_up(choice, host))
			continue;
		if (jaco_str_eq(host, choice->operation->node))
			return host;
		if (!found || found->phase == WORLD_LEAVING)
			found = &replicas[i];
	}
	if (n > 0)
		return found ? found->now.host : NULL;
	return choice_find_data(choice, service);
}

/* The reachable node whose data is in use; NULL if there is none.  Jobs count last. */
static const char *choice_find_user(const struct choice *choice)
{
	const struct world_operation *operation = choice->operation;
	const char *host = NULL, *of_job = NULL;

	for (size_t i = 0; i < operation->n_services && !host; i++) {
		const struct world_service *service =
			world_service(choice->world, operation->deployment, operation->services[i]);

		if (choice_service(choice, i))
			host = choice_find_replica(choice, service);
		else if (service && !of_job)
			of_job = choice_find_data(choice, service);
	}
	return host ? host : of_job;
}

static bool choice_is_filling(const struct world_operation *operation)
{
	return operation->node && operation->phase <= JACO_PHASE_SWITCH;
}

/* All volumes of a service must end up on one node.  Returns where its others are, or go. */
static const char *choice_find_companion(const struct choice *choice)
{
	const struct world_operation *operation = choice->operation;

	for (size_t i = 0; i < choice->world->n_operations; i++) {
		const struct world_operation *other = &choice->all[i];

		if (!choice_is_filling(other) ||
		    !jaco_str_eq(other->deployment, operation->deployment))
			continue;
		for (size_t k = 0; k < operation->n_services; k++)
			if (choice_service(choice, k) &&
			    jaco_str_is_in(operation->services[k], other->services,
					   other->n_services))
				return other->node;
	}
	for (size_t i = 0; i < operation->n_services; i++) {
		const struct world_service *service = choice_service(choice, i);

		if (service && choice_find_data(choice, service))
			return choice_find_data(choice, service);
	}
	return NULL;
}

/* Why a user of the data may not run on @node; NULL if all may. */
static const char *choice_check_placement(const struct choice *choice,
					  const struct world_node *node)
{
	for (size_t i = 0; i < choice->operation->n_services; i++) {
		const struct world_service *service = choice_service(choice, i);
		enum placement_rule rule =
			service ? constraint_check(service, node) : PLACEMENT_N_RULES;

		if (rule == PLACEMENT_N_RULES)
			continue;
		return jaco_arena_printf(
			choice->arena,
			"%s may not run on %s because of its %s%.200s. Change that and run jaco "
			"apply first",
			service->name, node->name,
			rule == PLACEMENT_HOSTS        ? "hosts: in jaco.yaml"
			: rule == PLACEMENT_CONSTRAINT ? "constraint "
						       : "platform:",
			rule == PLACEMENT_CONSTRAINT ? constraint_unmet(service, node) : "");
	}
	return NULL;
}

/* Data that is being filled counts most, then replicas with data, then other replicas. */
static uint64_t choice_load(const struct choice *choice, const struct world_node *node)
{
	const struct world *world = choice->world;
	uint64_t load = 0;

	for (size_t i = 0; i < world->n_operations; i++)
		if (choice_is_filling(&choice->all[i]) &&
		    jaco_str_eq(choice->all[i].node, node->name))
			load += JACO_REPLICAS_MAX;
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		const struct world_service *service =
			jaco_str_eq(replica->now.host, node->name)
				? world_service(world, replica->deployment, replica->service)
				: NULL;

		if (service && !service->job)
			load += service->is_stateful ? JACO_REPLICAS_MAX : 1;
	}
	return load;
}

/* A restore may replace the very volume that a node lacks, so that node is the last choice. */
static bool choice_lacks_need(const struct choice *choice, const struct world_node *node)
{
	for (size_t i = 0; i < choice->operation->n_services; i++)
		if (choice_service(choice, i) &&
		    constraint_find_lack(choice_service(choice, i), node->name))
			return true;
	return false;
}

static const char *choice_spread(const struct choice *choice)
{
	const char *why = "no node is ready to take the data. See jaco node list";
	uint64_t least = UINT64_MAX;

	for (size_t i = 0; i < choice->world->n_nodes; i++) {
		const struct world_node *node = &choice->world->nodes[i];
		const char *refusal;
		uint64_t load;

		if (!node->is_reachable || !node->has_engine || node->is_full ||
		    node->intent != JACO_NODE_INTENT_ACTIVE)
			continue;
		refusal = choice_check_placement(choice, node);
		load = choice_load(choice, node) +
		       (choice_lacks_need(choice, node) ? INT64_MAX : 0);
		if (refusal) {
			why = refusal;
		} else if (load < least) {
			least = load;
			choice->operation->node = node->name;
		}
	}
	return choice->operation->node ? NULL : why;
}

/* A restore to another node moves the services there, but not the rest of their data. */
static const char *choice_check_leaving(const struct choice *choice, const char *home)
{
	const struct world_operation *operation = choice->operation;

	if (operation->is_clone ||
	    (operation->is_directory && operation->source == JACO_SOURCE_FILES))
		return NULL;
	for (size_t i = 0; i < operation->n_services; i++) {
		const struct world_service *service = choice_service(choice, i);
		bool has_more = service && operation->is_directory;

		for (size_t k = 0; service && k < service->n_volumes; k++)
			has_more |= !jaco_str_is_in(service->volumes[k], operation->volumes,
						    operation->n_volumes);
		if (has_more && operation->source == JACO_SOURCE_KEPT)
			return jaco_arena_printf(choice->arena,
						 "the previous data is on %s, but %s runs on %s. "
						 "Move it back with jaco volume move first",
						 operation->node, service->name, home);
		if (has_more)
			return jaco_arena_printf(choice->arena,
						 "%s has other data on %s, so it cannot run on %s. "
						 "Restore without --node",
						 service->name, home, operation->node);
	}
	return NULL;
}

/* An upgrade stays on the node of the data in use.  Its first service is the database. */
static const char *choice_stay(const struct choice *choice)
{
	struct world_operation *operation = choice->operation;
	const struct world_service *service = choice_service(choice, 0);
	const struct world_replica *replicas = NULL;
	size_t n = 0;

	operation->node = service ? choice_find_replica(choice, service) : NULL;
	operation->from_node = operation->node;
	if (!operation->node)
		return "the node with its data is unreachable. See jaco node list";
	replicas = world_replicas(choice->world, service->deployment, service->name, &n);
	for (size_t i = 0; i < n; i++) {
		const struct world_observed *seen = world_seen(choice->world, &replicas[i]);

		if (seen && jaco_str_eq(seen->code, JACO_REPLICA_DATA_MISSING))
			return "its data is missing. Restore it first";
	}
	return NULL;
}

const char *operation_node_choose(struct world_operation *operation, const struct world *world,
				  const struct world_operation *all, struct jaco_arena *arena)
{
	struct choice choice = {operation, world, all, arena};
	const struct world_node *node;
	const char *why = NULL;

	if (operation->source == JACO_SOURCE_SERVER)
		return choice_stay(&choice);
	if (operation->source != JACO_SOURCE_NODE) {
		const char *home = operation->from_node = choice_find_user(&choice);

		if (!operation->node)
			operation->node = home ? home : choice_find_companion(&choice);
		if (!operation->node)
			return choice_spread(&choice);
		if (jaco_str_eq(home, operation->node))
			return NULL;
		why = home ? choice_check_leaving(&choice, home) : NULL;
	}
	node = world_node(world, operation->node);
	return why || !node ? why : choice_check_placement(&choice, node);
}
