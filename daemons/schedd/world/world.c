/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/world/world.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

static int by_pair(const char *a1, const char *a2, const char *b1, const char *b2)
{
	int rc = strcmp(a1, b1);

	return rc ? rc : strcmp(a2, b2);
}

static int by_number(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

/* What services, rollouts, counters, crons and sleeps begin with. */
struct owner {
	const char *deployment, *service;
};

static int cmp_owner(const void *a, const void *b)
{
	const struct owner *x = a, *y = b;

	return by_pair(x->deployment, x->service, y->deployment, y->service);
}

static int cmp_replica(const void *a, const void *b)
{
	const struct world_replica *x = a, *y = b;
	int rc = by_pair(x->deployment, x->service, y->deployment, y->service);

	if (rc)
		return rc;
	if (x->is_global != y->is_global)
		return x->is_global ? 1 : -1;
	return x->is_global ? strcmp(x->id, y->id) : by_number(x->index, y->index);
}

static int cmp_observed(const void *a, const void *b)
{
	const struct world_observed *x = a, *y = b;
	int rc = strcmp(x->id, y->id);

	return rc ? rc : by_number(x->generation, y->generation);
}

static int cmp_restart(const void *a, const void *b)
{
	const struct world_restart *x = a, *y = b;

	return strcmp(x->replica, y->replica);
}

#define SORT(array, n, cmp)                                                                        \
	do {                                                                                       \
		if ((n) > 1)                                                                       \
			qsort((array), (n), sizeof(*(array)), (cmp));                              \
	} while (0)

/* FNV-1a */
static uint32_t hash_name(const char *name)
{
	uint32_t h = 0x811c9dc5u;

	for (; *name; name++)
		h = (h ^ (unsigned char)*name) * 0x01000193u;
	return h ^ h >> 15;
}

/* Every replica asks for its node several times in a pass: a hash instead of a binary search takes
 * a pass over 20,000 replicas from 30 to 10 ms. */
static void index_nodes(struct world *world, struct jaco_arena *arena)
{
	uint32_t *index;
	size_t n = 8;

	while (n < world->n_nodes * 2)
		n *= 2;
	index = jaco_arena_alloc_n(arena, n, sizeof(*index));
	for (size_t i = 0; i < world->n_nodes; i++) {
		size_t at = hash_name(world->nodes[i].name) & (n - 1);

		while (index[at])
			at = (at + 1) & (n - 1);
		index[at] = (uint32_t)i + 1;
	}
	world->node_index = index;
	world->n_node_index = n;
}

void world_sort(struct world *world, struct jaco_arena *arena)
{
	JACO_SORT(world->nodes, world->n_nodes, name);
	SORT(world->services, world->n_services, cmp_owner);
	SORT(world->replicas, world->n_replicas, cmp_replica);
	SORT(world->observed, world->n_observed, cmp_observed);
	SORT(world->rollouts, world->n_rollouts, cmp_owner);
	SORT(world->counters, world->n_counters, cmp_owner);
	SORT(world->crons, world->n_crons, cmp_owner);
	SORT(world->sleeps, world->n_sleeps, cmp_owner);
	SORT(world->restarts, world->n_restarts, cmp_restart);
	index_nodes(world, arena);
}

#define FIND(key, array, n, cmp)                                                                   \
	((n) ? bsearch((key), (array), (n), sizeof(*(array)), (cmp)) : NULL)

struct world_node *world_node(const struct world *world, const char *name)
{
	size_t mask = world->n_node_index - 1, at = hash_name(name) & mask;

	for (; world->n_node_index && world->node_index[at]; at = (at + 1) & mask) {
		struct world_node *node = &world->nodes[world->node_index[at] - 1];

		if (strcmp(node->name, name) == 0)
			return node;
	}
	return NULL;
}

const struct world_service *world_service(const struct world *world, const char *deployment,
					  const char *name)
{
	struct owner key = {deployment, name};

	return FIND(&key, world->services, world->n_services, cmp_owner);
}

/* The first that is not before (@deployment, @service), or with @is_after the first after it. */
static size_t bound_replica(const struct world *world, const char *deployment, const char *service,
			    bool is_after)
{
	size_t low = 0, high = world->n_replicas;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct world_replica *replica = &world->replicas[middle];
		int order = by_pair(replica->deployment, replica->service, deployment, service);

		if (order < 0 || (order == 0 && is_after))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Plans call this for each replica, so it must not visit them. */
const struct world_replica *world_replicas(const struct world *world, const char *deployment,
					   const char *service, size_t *out_n)
{
	size_t first = bound_replica(world, deployment, service, false);

	*out_n = bound_replica(world, deployment, service, true) - first;
	return world->replicas + first;
}

bool world_has_replicas(const struct world *world, const char *deployment)
{
	size_t first = bound_replica(world, deployment, "", false);

	return first < world->n_replicas &&
	       strcmp(world->replicas[first].deployment, deployment) == 0;
}

const struct world_rollout *world_rollout(const struct world *world, const char *deployment,
					  const char *service)
{
	struct owner key = {deployment, service};

	return FIND(&key, world->rollouts, world->n_rollouts, cmp_owner);
}

const struct world_counter *world_counter(const struct world *world, const char *deployment,
					  const char *service)
{
	struct owner key = {deployment, service};

	return FIND(&key, world->counters, world->n_counters, cmp_owner);
}

const struct world_cron *world_cron(const struct world *world, const char *deployment,
				    const char *service)
{
	struct owner key = {deployment, service};

	return FIND(&key, world->crons, world->n_crons, cmp_owner);
}

const struct world_sleep *world_sleep(const struct world *world, const char *deployment,
				      const char *service)
{
	struct owner key = {deployment, service};

	return FIND(&key, world->sleeps, world->n_sleeps, cmp_owner);
}

const struct world_restart *world_restart(const struct world *world, const char *replica)
{
	struct world_restart key = {.replica = replica};

	return FIND(&key, world->restarts, world->n_restarts, cmp_restart);
}

const struct world_observed *world_observed(const struct world *world, const char *id,
					    uint64_t generation)
{
	struct world_observed key = {.id = id, .generation = generation};

	return FIND(&key, world->observed, world->n_observed, cmp_observed);
}

const struct world_observed *world_seen(const struct world *world,
					const struct world_replica *replica)
{
	return world_observed(world, replica->id, replica->now.generation);
}

uint64_t world_last_generation(const struct world *world, const char *id)
{
	size_t low = 0, high = world->n_observed;

	while (low < high) { /* the first that is behind @id */
		size_t middle = low + (high - low) / 2;

		if (strcmp(world->observed[middle].id, id) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low && strcmp(world->observed[low - 1].id, id) == 0
		       ? world->observed[low - 1].generation
		       : 0;
}

static void world_add_sample(struct world_sample *sum, const struct world_sample *more)
{
	sum->ok += more->ok;
	sum->served += more->served;
	sum->failed += more->failed;
	sum->regressed += more->regressed;
	sum->served_clients |= more->served_clients;
	sum->failed_clients |= more->failed_clients;
	sum->slow_clients |= more->slow_clients;
	sum->missing += more->missing;
	sum->datagrams += more->datagrams;
	for (size_t i = 0; i < WORLD_SLOW_STEPS; i++)
		sum->slow[i] += more->slow[i];
}

static void world_add_port(struct world_port ports[static WORLD_PORTS_MAX], struct world_port more)
{
	for (size_t i = 0; i < WORLD_PORTS_MAX; i++) {
		struct world_port *port = &ports[i];

		if (port->number && (port->number != more.number || port->is_udp != more.is_udp))
			continue;
		more.has_answered |= port->has_answered;
		more.has_refused |= port->has_refused;
		*port = more;
		return;
	}
}

void world_add_requests(struct world_requests *sum, const struct world_requests *more)
{
	world_add_sample(&sum->sample, &more->sample);
	for (size_t i = 0; i < WORLD_PORTS_MAX && more->ports[i].number; i++)
		world_add_port(sum->ports, more->ports[i]);
	sum->ok += more->ok;
	sum->has_waiting |= more->has_waiting;
	if (!sum->first_ok_ms || (more->first_ok_ms && more->first_ok_ms < sum->first_ok_ms))
		sum->first_ok_ms = more->first_ok_ms;
	sum->hung_ms = JACO_MAX(sum->hung_ms, more->hung_ms);
	if (!more->failed)
		return;
	sum->first_failed_ms = sum->failed ? JACO_MIN(sum->first_failed_ms, more->first_failed_ms)
					   : more->first_failed_ms;
	sum->span_ms = JACO_MAX(sum->span_ms, more->span_ms);
	sum->failed += more->failed;
	sum->is_failing |= more->is_failing;
	if (more->last_failed_ms >= sum->last_failed_ms) {
		sum->last_failed_ms = more->last_failed_ms;
		sum->status = more->status;
	}
}

/* The revision stands in for a missing epoch, see jaco_data_epoch(). */
bool world_is_before(const struct world_shape *shape, uint64_t epoch)
{
	return shape->generation && JACO_MAX(shape->epoch, shape->revision) < epoch;
}

bool world_is_current(const struct world_service *service, const struct world_shape *shape)
{
	return strcmp(shape->spec_hash, service->spec_hash) == 0 &&
	       !world_is_before(shape, service->epoch);
}

bool world_is_user(const struct world_operation *operation, const char *deployment,
		   const char *service)
{
	char guest[JACO_DEPLOYMENT_MAX + 1 + JACO_NAME_MAX + 1];

	if (jaco_str_eq(operation->deployment, deployment))
		return jaco_str_is_in(service, operation->services, operation->n_services);
	return operation->n_guests > 0 &&
	       jaco_str_format(guest, sizeof(guest), "%s/%s", deployment, service) &&
	       jaco_str_is_in(guest, operation->guests, operation->n_guests);
}

bool world_has_old_container(const struct world_replica *replica)
{
	switch (replica->phase) {
	case WORLD_STARTING:
	case WORLD_YIELDING:
	case WORLD_PREPARING:
	case WORLD_STOPPING:
	case WORLD_LEAVING:
		return replica->old.generation != 0;
	case WORLD_PENDING:
	case WORLD_SETTLED:
	case WORLD_GATING:
	case WORLD_MONITORING:
	case WORLD_RETURNING:
		break;
	}
	return false;
}

bool world_is_prepared(const struct world_replica *replica)
{
	return replica->phase == WORLD_PREPARING ||
	       (replica->phase == WORLD_STOPPING && replica->old.generation != 0);
}

static const char *const phase_names[] = {
	[WORLD_PENDING] = "pending",     [WORLD_SETTLED] = "settled",
	[WORLD_STARTING] = "starting",   [WORLD_YIELDING] = "yielding",
	[WORLD_PREPARING] = "preparing", [WORLD_STOPPING] = "stopping",
	[WORLD_GATING] = "gating",       [WORLD_MONITORING] = "monitoring",
	[WORLD_RETURNING] = "returning", [WORLD_LEAVING] = "leaving",
};

const char *world_phase_name(enum world_phase phase)
{
	return phase_names[phase];
}

bool world_phase_parse(const char *text, enum world_phase *out)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(phase_names); i++)
		if (strcmp(phase_names[i], text) == 0) {
			*out = (enum world_phase)i;
			return true;
		}
	return false;
}
