/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/release/remembered.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/wire/records.h"
#include "libjaco/wire/txn.h"

#define PREFIX      "/remembered/"
#define CHANGES_MAX 32 /* in one transaction */

/* A container of the service, as its node reports it. */
struct container {
	const char *replica;
	const struct wire_obs_gen *seen;
	bool is_reachable;
	bool is_wanted; /* reachable, and neither draining nor removed */
};

/* The work on the record of one service. */
struct update {
	const struct jaco_view *view;
	struct jaco_arena *arena;
	const struct wire_deployment *deployment;
	const struct wire_service *service;
	uint64_t now_ms;
	struct container *containers;
	size_t n_containers;
	struct wire_remembered_address *v; /* oldest first */
	size_t n;
};

/* --- the containers of the service --- */

static const struct wire_replica_gen *remembered_find_desired(const struct update *u,
							      const char *id, uint32_t generation)
{
	const char *deployment = u->deployment->name, *service = u->service->name, *suffix;
	const struct wire_replica *replica = NULL;

	if (jaco_replica_id_suffix(id, deployment, service, &suffix))
		replica = jaco_view_getf(u->view, "/replica/%s/%s/%s", deployment, service, suffix);
	for (size_t i = 0; replica && i < replica->generations.n; i++)
		if (replica->generations.v[i].generation == generation)
			return &replica->generations.v[i];
	return NULL;
}

static void remembered_list_containers(struct update *u)
{
	const char *prefix = jaco_arena_printf(u->arena, "/obs/replica/%s-%s-", u->deployment->name,
					       u->service->name);

	JACO_VIEW_FOREACH_RECORD(u->view, prefix, wire_obs_replica, seen) {
		bool is_reachable = jaco_keys_find_node(u->view, seen->host) &&
				    !jaco_liveness_is_lost(u->view, seen->host);

		if (!jaco_str_eq(seen->deployment, u->deployment->name) ||
		    !jaco_str_eq(seen->service, u->service->name))
			continue;
		for (size_t i = 0; i < seen->generations.n; i++) {
			const struct wire_obs_gen *gen = &seen->generations.v[i];
			const struct wire_replica_gen *desired =
				remembered_find_desired(u, seen->id, gen->generation);

			*JACO_ARENA_APPEND(u->arena, u->containers, u->n_containers) =
				(struct container){seen->id, gen, is_reachable,
						   is_reachable && desired &&
							   desired->intent != JACO_INTENT_DRAIN};
		}
	}
}

static const struct wire_replica_address *remembered_address_in(const struct container *container,
								const char *network)
{
	return JACO_FIND(container->seen->addresses.v, container->seen->addresses.n, .network,
			 network);
}

/* A reachable container that has the address of @old; a wanted one if there is one. */
static const struct container *remembered_find_holder(const struct update *u,
						      const struct wire_remembered_address *old)
{
	const struct container *found = NULL;

	for (size_t i = 0; i < u->n_containers && !(found && found->is_wanted); i++) {
		const struct wire_replica_address *address =
			remembered_address_in(&u->containers[i], old->network);

		if (address && u->containers[i].is_reachable &&
		    jaco_str_eq(address->address, old->address))
			found = &u->containers[i];
	}
	return found;
}

/* The container of @old, if its node is unreachable. */
static const struct container *remembered_find_cut_off(const struct update *u,
						       const struct wire_remembered_address *old)
{
	const struct container *found = NULL;

	for (size_t i = 0; i < u->n_containers; i++) {
		const struct container *one = &u->containers[i];
		const struct wire_replica_address *address =
			remembered_address_in(one, old->network);

		if (address && !one->is_reachable && jaco_str_eq(address->address, old->address))
			found = one;
	}
	return found;
}

/* Records the generation of a container that is cut off, since its report ends with its node's
 * membership.  Returns whether other replicas of its own service may be waiting for it. */
static bool remembered_check_loss(const struct update *u, struct wire_remembered_address *old)
{
	const struct container *cut_off = old->gone ? remembered_find_cut_off(u, old) : NULL;

	if (cut_off) {
		old->replica = cut_off->replica;
		old->generation = cut_off->seen->generation;
	}
	old->lost = old->generation && !remembered_find_desired(u, old->replica, old->generation);
	return old->lost && cut_off && jaco_records_has_copies(u->service);
}

/* ipamd gives the address away when its subnet has no other. */
static bool remembered_is_reused(const struct update *u, const struct wire_remembered_address *old)
{
	const char *prefix = jaco_arena_printf(u->arena, "/obs/replica/%s-", u->deployment->name);

	JACO_VIEW_FOREACH_RECORD(u->view, prefix, wire_obs_replica, seen) {
		if (jaco_str_eq(seen->service, u->service->name))
			continue;
		for (size_t i = 0; i < seen->generations.n; i++) {
			struct container other = {.seen = &seen->generations.v[i]};
			const struct wire_replica_address *address =
				remembered_address_in(&other, old->network);

			if (address && jaco_str_eq(address->address, old->address))
				return true;
		}
	}
	return false;
}

static void remembered_append(struct update *u, const struct wire_remembered_address *old)
{
	if (JACO_FIND(u->v, u->n, .address, old->address))
		return;
	*JACO_ARENA_APPEND(u->arena, u->v, u->n) = *old;
}

static void remembered_add_leaving(struct update *u)
{
	for (size_t i = 0; i < u->n_containers; i++) {
		const struct container *container = &u->containers[i];
		const struct wire_obs_gen *seen = container->seen;

		if (u->service->one_shot && container->is_reachable)
			continue;
		for (size_t k = 0; !container->is_wanted && k < seen->addresses.n; k++)
			remembered_append(u, &(struct wire_remembered_address){
						     .network = seen->addresses.v[k].network,
						     .address = seen->addresses.v[k].address,
						     .address6 = seen->addresses.v[k].address6,
						     .replica = container->replica,
						     .since = seen->created,
						     .until = u->now_ms});
	}
}

/* --- clients --- */

/* The containers of other services in one network. */
struct clients {
	uint64_t oldest_ms; /* when the first one was placed; UINT64_MAX: there is none */
	uint64_t *started_ms;
	size_t n;
};

/* Uses the desired replicas, because reports are missing for a while after a restart. */
static void remembered_add_clients(const struct update *u, struct clients *clients,
				   const char *deployment, const char *service)
{
	const char *prefix = jaco_arena_printf(u->arena, "/replica/%s/%s/", deployment, service);

	JACO_VIEW_FOREACH_RECORD(u->view, prefix, wire_replica, replica) {
		for (size_t i = 0; !replica->done && i < replica->generations.n; i++) {
			const struct wire_replica_gen *gen = &replica->generations.v[i];
			const struct wire_obs_gen *seen = jaco_view_seen(u->view, replica->id, gen);

			clients->oldest_ms = JACO_MIN(clients->oldest_ms, gen->placed);
			*JACO_ARENA_APPEND(u->arena, clients->started_ms, clients->n) =
				seen && seen->started ? seen->started : gen->placed;
		}
	}
}

static void remembered_add_members(const struct update *u, struct clients *clients,
				   const struct wire_deployment *deployment, const char *network)
{
	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];

		for (size_t k = 0; service != u->service && k < service->networks.n; k++)
			if (jaco_str_eq(service->networks.v[k].name, network))
				remembered_add_clients(u, clients, deployment->name, service->name);
	}
}

static struct clients remembered_list_clients(const struct update *u, const char *network)
{
	struct clients clients = {.oldest_ms = UINT64_MAX};
	const struct wire_network *own = jaco_records_membership(u->deployment, network);

	if (!own) {
		remembered_add_members(u, &clients, u->deployment, network);
		return clients;
	}
	JACO_VIEW_FOREACH_RECORD(u->view, "/deployment/", wire_deployment, member)
		for (size_t i = 0; i < member->networks.n; i++)
			if (jaco_str_eq(member->networks.v[i].shared, own->shared))
				remembered_add_members(u, &clients, member,
						       member->networks.v[i].name);
	return clients;
}

static bool remembered_is_needed(const struct clients *clients,
				 const struct wire_remembered_address *old)
{
	for (size_t i = 0; i < clients->n; i++)
		if (old->since <= clients->started_ms[i] + REMEMBERED_SLACK_MS &&
		    clients->started_ms[i] <= old->until + REMEMBERED_SLACK_MS)
			return true;
	return false;
}

/* --- the record --- */

/* Healthy before merely started, as in DNS, and then its own replica before another.  Replicas with
 * their own data do not stand in for each other.  0: @container cannot take over. */
static unsigned remembered_rank(const struct update *u, const struct container *container,
				const struct wire_remembered_address *old)
{
	bool is_own = jaco_str_eq(container->replica, old->replica);

	if (!container->is_wanted || !container->seen->started ||
	    !remembered_address_in(container, old->network) ||
	    (!is_own && u->service->stateful && jaco_records_has_copies(u->service)))
		return 0;
	return 1u + is_own + (container->seen->healthy ? 2u : 0u);
}

/* Each address begins its search at another container, which spreads the load. */
static void remembered_choose_target(const struct update *u, struct wire_remembered_address *old,
				     size_t first)
{
	unsigned best = 0;

	old->to = old->to6 = NULL;
	for (size_t i = 0; i < u->n_containers; i++) {
		const struct container *container = &u->containers[(first + i) % u->n_containers];
		unsigned rank = remembered_rank(u, container, old);

		if (rank <= best)
			continue;
		best = rank;
		old->to = remembered_address_in(container, old->network)->address;
		old->to6 = remembered_address_in(container, old->network)->address6;
	}
}

/* Bring the addresses in @network up to date.  Those that are not kept lose their address. */
static void remembered_review(struct update *u, const char *network)
{
	struct clients clients = remembered_list_clients(u, network);
	size_t n_spare = REMEMBERED_SPARE + u->n_containers;

	for (size_t i = u->n; i-- > 0;) {
		struct wire_remembered_address *old = &u->v[i];
		const struct container *holder;
		bool has_peers;

		if (!jaco_str_eq(old->network, network) || !old->address)
			continue;
		holder = remembered_find_holder(u, old);
		*old = (struct wire_remembered_address){.network = network,
							.address = old->address,
							.address6 = old->address6,
							.replica = old->replica,
							.since = old->since,
							.until = old->until,
							.needed =
								remembered_is_needed(&clients, old),
							.gone = !holder,
							.generation = holder ? 0 : old->generation};
		has_peers = remembered_check_loss(u, old);
		if ((holder ? holder->is_wanted : remembered_is_reused(u, old)) ||
		    (!has_peers && clients.oldest_ms > old->until + REMEMBERED_SLACK_MS) ||
		    (!old->needed && !holder && n_spare == 0)) {
			old->address = NULL;
			continue;
		}
		n_spare -= !old->needed && !holder;
		remembered_choose_target(u, old, i);
	}
}

/* If there are too many, the oldest stay: they belong to the clients that have run longest. */
static struct wire_remembered remembered_compute(struct update *u,
						 const struct wire_remembered *stored)
{
	struct wire_remembered next = {.has = 0};

	remembered_list_containers(u);
	for (size_t i = 0; stored && i < stored->addresses.n; i++)
		remembered_append(u, &stored->addresses.v[i]);
	remembered_add_leaving(u);
	next.addresses.v = jaco_arena_alloc_n(u->arena, u->n + 1, sizeof(*u->v));
	for (size_t k = 0; u->n > 0 && k < u->service->networks.n; k++) {
		const char *network = u->service->networks.v[k].name;

		remembered_review(u, network);
		for (size_t i = 0; i < u->n && next.addresses.n < JACO_REMEMBERED_MAX; i++)
			if (u->v[i].address && jaco_str_eq(u->v[i].network, network))
				next.addresses.v[next.addresses.n++] = u->v[i];
	}
	return next;
}

static void remembered_write(struct wire_txn *txn, struct update *u)
{
	const char *key =
		jaco_arena_printf(u->arena, PREFIX "%s/%s", u->deployment->name, u->service->name);
	const struct jaco_view_entry *stored = jaco_view_entry(u->view, key);
	struct wire_remembered next = remembered_compute(u, stored ? stored->msg : NULL);
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

	if (next.addresses.n == 0) {
		if (stored)
			jaco_txn_delete(txn, u->arena, key, stored->revision);
		return;
	}
	if (jaco_pack(&packed, &wire_remembered_desc, &next, NULL) < 0 ||
	    jaco_view_equals(stored, packed.data, packed.n))
		return;
	(void)jaco_txn_put(txn, u->arena, key, stored ? stored->revision : 0, &wire_remembered_desc,
			   &next, NULL);
}

/* Jobs and deployments that are being deleted have no clients to serve.  Nor do migrations, but a
 * database without a restart policy is one_shot too, so these count once their node is cut off. */
static bool remembered_applies(const struct wire_deployment *deployment,
			       const struct wire_service *service)
{
	return service && !service->job && !deployment->deleting;
}

static bool remembered_is_full(const struct wire_txn *txn)
{
	return txn->puts.n + txn->deletes.n >= CHANGES_MAX;
}

static void remembered_drop_orphans(struct wire_txn *txn, const struct jaco_view *view,
				    struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, PREFIX, entry) {
		const char *name = entry->key + strlen(PREFIX), *slash = strchr(name, '/');
		const struct wire_deployment *deployment =
			slash ? jaco_view_getf(view, "/deployment/%.*s", (int)(slash - name), name)
			      : NULL;

		if (!remembered_is_full(txn) &&
		    !(deployment &&
		      remembered_applies(deployment, jaco_records_service(deployment, slash + 1))))
			jaco_txn_delete(txn, arena, entry->key, entry->revision);
	}
}

bool remembered_build(struct wire_txn *out, const struct jaco_view *view, int64_t now_ms,
		      struct jaco_arena *arena)
{
	*out = (struct wire_txn){.has = 0};
	remembered_drop_orphans(out, view, arena);
	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, deployment) {
		for (size_t i = 0; i < deployment->services.n && !remembered_is_full(out); i++) {
			struct update u = {view, arena, deployment, &deployment->services.v[i],
					   (uint64_t)now_ms};

			if (remembered_applies(deployment, u.service))
				remembered_write(out, &u);
		}
	}
	return out->puts.n + out->deletes.n > 0;
}

bool remembered_is_pending(const struct jaco_view *view, const char *host, const char *deployment,
			   const char *service)
{
	const struct wire_obs_firewall *firewall =
		jaco_view_getf(view, "/obs/node/%s/firewall", host);
	char key[JACO_KEY_MAX + 1];
	const struct jaco_view_entry *record;

	(void)jaco_str_format(key, sizeof(key), PREFIX "%s/%s", deployment, service);
	record = jaco_view_entry(view, key);
	return record && firewall && firewall->ready && firewall->generation < record->revision;
}
