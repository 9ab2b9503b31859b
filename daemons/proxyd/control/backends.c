/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/control/backends.h"

#include <stdlib.h>
#include <string.h>

#include "libjaco/base/fault.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/targets.h"
#include "libjaco/wire/records.h"

#define DRAIN_DEFAULT_MS 10000
#define SERVING_MAX      10000 /* limit of obs_ingress.serving */
#define SERVING_FEW      100   /* so many are always listed */
#define RECENT_MS        30000 /* hookd traces the new replicas of a deployment */

/* --- one replica --- */

/* The scheduler's desired state for @obs, or NULL. */
static const struct wire_replica *backends_desired_replica(const struct jaco_view *view,
							   const struct wire_obs_replica *obs)
{
	return JACO_HAS(obs, obs_replica, index)
		       ? jaco_view_getf(view, "/replica/%s/%s/%llu", obs->deployment, obs->service,
					(unsigned long long)obs->index)
		       : jaco_view_getf(view, "/replica/%s/%s/%s", obs->deployment, obs->service,
					obs->host);
}

static const struct wire_replica_gen *backends_desired_gen(const struct wire_replica *replica,
							   const char *host, uint32_t generation)
{
	for (size_t i = 0; replica && i < replica->generations.n; i++)
		if (replica->generations.v[i].generation == generation &&
		    strcmp(replica->generations.v[i].host, host) == 0)
			return &replica->generations.v[i];
	return NULL;
}

/* Older schedulers do not set drain_written; a non-default drain time implies it. */
static bool backends_has_own_drain(const struct wire_replica *replica,
				   const struct wire_replica_gen *gen)
{
	return gen->drain_written || (replica->since && gen->drain_until &&
				      gen->drain_until != replica->since + DRAIN_DEFAULT_MS);
}

/* Would the address of a remote replica lead to a local network that JACO does not manage? */
static bool backends_is_shadowed(const struct backends_input *in, const char *address)
{
	struct jaco_cidr one = {.bits = 32};

	return jaco_ipv4_parse(address, &one.addr) &&
	       jaco_nets_conflict(in->foreign, one, in->range);
}

/* Other nodes reach a replica on the host's network through the mesh.  The current revision must
 * say so, not only the container: who may not use that network may still write routes. */
static void backends_use_host_network(const struct jaco_view *view, const char *host,
				      struct backend *r)
{
	const struct wire_service *service =
		jaco_records_service(jaco_keys_find_deployment(view, r->deployment), r->service);
	const struct wire_node *node = jaco_keys_find_node(view, r->host);

	if (!service || !jaco_str_eq(service->network_mode, "host"))
		return;
	r->host_service =
		jaco_hash_text(jaco_hash_text(JACO_HASH_START, r->deployment), r->service) | 1;
	r->has_ip = (node && node->mesh_addr && jaco_netmatch_ip_parse(node->mesh_addr, &r->ip)) ||
		    (strcmp(r->host, host) == 0 && jaco_netmatch_ip_parse("127.0.0.1", &r->ip));
}

static struct backend backends_make(const struct backends_input *in,
				    const struct wire_obs_replica *obs,
				    const struct wire_obs_gen *gen)
{
	const struct jaco_view *view = in->view;
	const char *host = in->host;
	struct backend r = {.id = obs->id,
			    .deployment = obs->deployment,
			    .service = obs->service,
			    .host = obs->host,
			    .generation = gen->generation,
			    .revision = gen->revision,
			    .is_healthy = gen->healthy && !jaco_liveness_is_lost(view, obs->host)};

	for (size_t i = 0; i < gen->addresses.n && !r.has_ip; i++) {
		const struct wire_replica_address *at = &gen->addresses.v[i];

		r.has_ip =
			(strcmp(obs->host, host) == 0 || !backends_is_shadowed(in, at->address)) &&
			jaco_netmatch_ip_parse(at->address, &r.ip);
	}
	if (gen->addresses.n == 0)
		backends_use_host_network(view, host, &r);
	r.ip4 = r.ip6 = r.ip;
	return r;
}

static bool backends_is_internal(const struct jaco_view *view, const struct backend *r,
				 const char *network)
{
	const struct wire_subnet *subnet =
		jaco_view_getf(view, "/subnet/%s/%s/%s", r->deployment, network, r->host);

	return !subnet || subnet->internal;
}

/* Docker's order of networks for the default route. */
static bool backends_is_better_gateway(const struct wire_replica_address *a,
				       const struct wire_replica_address *b)
{
	if (a->gw_priority != b->gw_priority)
		return a->gw_priority > b->gw_priority;
	if (!a->address6 != !b->address6)
		return a->address6 != NULL;
	return strcmp(a->network, b->network) < 0;
}

/* A replica sees client addresses if it is on this host, the firewall routes its responses back,
 * and it has a network that is not internal.  It responds through its default route, so connect to
 * that network: a strict reverse path filter drops packets that arrive in another one. */
static void backends_mark_transparent(const struct jaco_view *view, const char *host,
				      const struct wire_obs_gen *gen, struct backend *r)
{
	const struct wire_obs_firewall *firewall =
		jaco_view_getf(view, "/obs/node/%s/firewall", host);
	const struct wire_replica_address *best = NULL;

	if (!firewall || !firewall->clients)
		return;
	if (strcmp(r->host, host) != 0) {
		firewall = jaco_view_getf(view, "/obs/node/%s/firewall", r->host);
		r->sees_substitutes = firewall && firewall->substitutes;
		return;
	}
	for (size_t i = 0; i < gen->addresses.n; i++) {
		const struct wire_replica_address *at = &gen->addresses.v[i];

		if (!backends_is_internal(view, r, at->network) &&
		    (!best || backends_is_better_gateway(at, best)))
			best = at;
	}
	r->sees_clients = best && jaco_netmatch_ip_parse(best->address, &r->ip4);
	r->sees_substitutes = r->sees_clients;
	if (r->sees_clients &&
	    (!best->address6 || !jaco_netmatch_ip_parse(best->address6, &r->ip6)))
		r->ip6 = r->ip4;
}

static bool backends_is_unsettled(const struct wire_replica *replica)
{
	return replica->phase && !jaco_str_eq(replica->phase, "settled") && !replica->done;
}

/* Is the container running, whether healthy or not?  The kernel accepts connections for a paused
 * one, whose clients would then wait without an end. */
static bool backends_is_running(const struct wire_obs_gen *gen)
{
	if (gen->paused)
		return false;
	return gen->state == JACO_REPLICA_RUNNING || gen->state == JACO_REPLICA_UPDATING ||
	       gen->state == JACO_REPLICA_DEGRADED ||
	       (gen->state == JACO_REPLICA_STARTING && gen->started > 0);
}

/* --- one deployment --- */

static int backends_compare(const void *a, const void *b)
{
	const struct backend *x = a, *y = b;
	int order = strcmp(x->service, y->service);

	if (order == 0)
		order = strcmp(x->id, y->id);
	return order ? order : (int)x->generation - (int)y->generation;
}

static void backends_add_replica(const struct backends_input *in, struct backends_part *part,
				 const struct wire_obs_replica *obs)
{
	const struct wire_replica *desired = backends_desired_replica(in->view, obs);

	for (size_t i = 0; i < obs->generations.n; i++) {
		const struct wire_obs_gen *gen = &obs->generations.v[i];
		const struct wire_replica_gen *want =
			backends_desired_gen(desired, obs->host, gen->generation);
		struct backend r = backends_make(in, obs, gen);

		if (!want) {
			*JACO_ARENA_APPEND(&part->arena, part->undesired, part->n_undesired) =
				(struct wire_drain_ack){.replica = r.id,
							.generation = r.generation};
		} else if (want->intent == JACO_INTENT_DRAIN || desired->withheld) {
			r.has_own_drain =
				!desired->withheld && backends_has_own_drain(desired, want);
			*JACO_ARENA_APPEND(&part->arena, part->draining, part->n_draining) = r;
		} else if (r.has_ip && backends_is_running(gen)) {
			r.is_unsettled = backends_is_unsettled(desired);
			r.is_healthy &= desired->fails != gen->generation;
			backends_mark_transparent(in->view, in->host, gen, &r);
			*JACO_ARENA_APPEND(&part->arena, part->serving, part->n_serving) = r;
		}
	}
}

/* Drop unhealthy replicas, unless the service has no healthy one.  If all fail their check or are
 * unreachable, the cause is just as likely an overloaded machine, the check or a stopped raftd. */
static void backends_drop_unhealthy(struct backends_part *part)
{
	size_t n = 0;

	for (size_t i = 0, next; i < part->n_serving; i = next) {
		const char *service = part->serving[i].service;
		size_t n_healthy = 0;

		for (next = i;
		     next < part->n_serving && strcmp(part->serving[next].service, service) == 0;
		     next++)
			n_healthy += part->serving[next].is_healthy;
		for (size_t k = i; k < next; k++)
			if (part->serving[k].is_healthy || !n_healthy)
				part->serving[n++] = part->serving[k];
		part->n_healthy += n_healthy;
	}
	part->n_serving = n;
}

static struct backends_service *backends_find_service(const struct backends_part *part,
						      const char *name)
{
	for (size_t i = part->n_services; i > 0; i--)
		if (jaco_str_eq(part->services[i - 1].name, name))
			return &part->services[i - 1];
	return NULL;
}

static struct backends_service *backends_get_service(struct backends_part *part, const char *name)
{
	struct backends_service *service = backends_find_service(part, name);

	if (service)
		return service;
	part->services =
		jaco_arena_append(&part->arena, part->services, part->n_services, sizeof(*service));
	part->services[part->n_services] = (struct backends_service){.name = name};
	return &part->services[part->n_services++];
}

static void backends_add_desired(struct backends_part *part, const struct wire_replica *replica)
{
	if (!jaco_str_eq(replica->phase, "leaving")) {
		struct backends_service *service = backends_get_service(part, replica->service);

		service->is_wanted = true;
		service->is_staying |= !replica->done;
	}
	part->is_busy |= backends_is_unsettled(replica);
	part->is_judged |= jaco_str_eq(replica->phase, "yielding") ||
			   jaco_str_eq(replica->phase, "monitoring");
}

static uint64_t backends_hash(uint64_t hash, const struct backend *r)
{
	const uint64_t numbers[] = {r->generation,   r->revision,         r->host_service,
				    r->sees_clients, r->sees_substitutes, r->is_healthy};

	hash = jaco_hash(hash, r->id, strlen(r->id) + 1);
	hash = jaco_hash(hash, r->host, strlen(r->host) + 1);
	hash = jaco_hash(hash, &r->ip, sizeof(r->ip));
	hash = jaco_hash(hash, &r->ip4, sizeof(r->ip4));
	hash = jaco_hash(hash, &r->ip6, sizeof(r->ip6));
	return jaco_hash(hash, numbers, sizeof(numbers));
}

/* Move the lists into a block of their size, and point each service at its replicas. */
static void backends_pack(struct backends_part *part)
{
	struct jaco_arena scratch = part->arena;
	const size_t bytes[] = {part->n_services * sizeof(*part->services),
				part->n_serving * sizeof(*part->serving),
				part->n_draining * sizeof(*part->draining),
				part->n_undesired * sizeof(*part->undesired)};
	const struct backend *at;

	part->arena = jaco_arena_sized(bytes[0] + bytes[1] + bytes[2] + bytes[3] + 64);
	part->services = jaco_arena_memdup(&part->arena, part->services, bytes[0]);
	at = part->serving = jaco_arena_memdup(&part->arena, part->serving, bytes[1]);
	part->draining = jaco_arena_memdup(&part->arena, part->draining, bytes[2]);
	part->undesired = jaco_arena_memdup(&part->arena, part->undesired, bytes[3]);
	for (size_t i = 0; i < part->n_services; i++) {
		part->services[i].serving = at;
		at += part->services[i].n_serving;
	}
	jaco_arena_fini(&scratch);
}

static void backends_read(const struct backends_input *in, struct backends_part *part)
{
	char prefix[JACO_KEY_MAX];

	(void)jaco_str_format(prefix, sizeof(prefix), "/obs/replica/%s-", part->deployment);
	JACO_VIEW_FOREACH_RECORD(in->view, prefix, wire_obs_replica, seen)
		if (jaco_str_eq(seen->deployment, part->deployment))
			backends_add_replica(in, part, seen);
	if (part->n_serving)
		qsort(part->serving, part->n_serving, sizeof(*part->serving), backends_compare);
	backends_drop_unhealthy(part);
	for (size_t i = 0; i < part->n_serving; i++) {
		struct backends_service *service =
			backends_get_service(part, part->serving[i].service);

		service->n_serving++;
		service->digest = backends_hash(service->digest, &part->serving[i]);
	}
	(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/", part->deployment);
	JACO_VIEW_FOREACH_RECORD(in->view, prefix, wire_replica, replica)
		backends_add_desired(part, replica);
	for (size_t i = 0; i < part->n_services; i++) {
		part->services[i].digest += part->services[i].is_staying;
		part->services[i].digest += part->services[i].is_wanted;
		part->digest += part->services[i].digest;
	}
	backends_pack(part);
}

/* --- all deployments --- */

/* Is @deployment at *@out_at?  If not, that is its place. */
static bool backends_locate(const struct backends *backends, const char *deployment, size_t *out_at)
{
	*out_at = JACO_LOWER_BOUND(backends->v, backends->n, ->deployment, deployment);
	return *out_at < backends->n && strcmp(backends->v[*out_at]->deployment, deployment) == 0;
}

static void backends_remove(struct backends *backends, size_t at)
{
	jaco_arena_fini(&backends->v[at]->arena);
	jaco_free(backends->v[at]);
	memmove(backends->v + at, backends->v + at + 1,
		(--backends->n - at) * sizeof(struct backends_part *));
}

static void backends_update_one(struct backends *backends, const char *deployment,
				const struct backends_input *in)
{
	struct backends_part fresh = {.round = backends->round}, *part;
	size_t at;

	if (!backends_locate(backends, deployment, &at))
		JACO_INSERT(backends->v, backends->n, backends->cap, at,
			    jaco_alloc(sizeof(struct backends_part)));
	part = backends->v[at];
	if (part->round == backends->round)
		return;
	(void)jaco_str_copy(fresh.deployment, sizeof(fresh.deployment), deployment);
	backends_read(in, &fresh);
	backends->n_read++;
	fresh.changed_ms = fresh.digest == part->digest ? part->changed_ms : in->now_ms;
	jaco_arena_fini(&part->arena);
	*part = fresh;
}

/* Also removes the deployments that have no replicas left. */
static void backends_update_all(struct backends *backends, const struct backends_input *in)
{
	JACO_VIEW_FOREACH_RECORD(in->view, "/replica/", wire_replica, replica)
		backends_update_one(backends, replica->deployment, in);
	JACO_VIEW_FOREACH_RECORD(in->view, "/obs/replica/", wire_obs_replica, seen)
		backends_update_one(backends, seen->deployment, in);
	for (size_t i = backends->n; i > 0; i--)
		if (backends->v[i - 1]->round != backends->round)
			backends_remove(backends, i - 1);
}

void backends_update(struct backends *backends, const struct jaco_changes *changes,
		     const struct backends_input *in)
{
	uint64_t foreign = 0;

	for (size_t i = 0; i < in->foreign.n; i++) {
		uint64_t net = (uint64_t)in->foreign.v[i].addr << 8 | in->foreign.v[i].bits;

		foreign += jaco_hash(JACO_HASH_START, &net, sizeof(net));
	}
	backends->round++;
	if (changes->is_all || foreign != backends->foreign)
		backends_update_all(backends, in);
	backends->foreign = foreign;
	for (size_t i = 0; i < changes->n; i++)
		backends_update_one(backends, changes->v[i], in);
}

const struct backends_part *backends_find_part(const struct backends *backends,
					       const char *deployment)
{
	size_t at;

	return backends_locate(backends, deployment, &at) ? backends->v[at] : NULL;
}

const struct backends_service *backends_get(const struct backends *backends, const char *deployment,
					    const char *service)
{
	static const struct backends_service none;
	const struct backends_part *part =
		service ? backends_find_part(backends, deployment) : NULL;
	const struct backends_service *found = part ? backends_find_service(part, service) : NULL;

	return found ? found : &none;
}

const char *backends_choose_service(const struct backends *backends, const struct wire_route *route)
{
	const char *service = jaco_targets_get_service(route);

	return route->former.n && backends_get(backends, route->deployment, service)->n_serving
		       ? service
		       : route->service;
}

/* Omit unhealthy replicas: they serve only as a fallback, until a healthy one appears. */
static void backends_list_part(const struct backends_part *part, bool is_unsettled, size_t most,
			       struct jaco_arena *arena, struct wire_obs_ingress *out)
{
	for (size_t i = 0; i < part->n_serving && out->serving.n < most; i++) {
		const struct backend *r = &part->serving[i];

		if (!r->is_healthy || r->is_unsettled != is_unsettled)
			continue;
		*JACO_ARENA_APPEND(arena, out->serving.v, out->serving.n) =
			(struct wire_drain_ack){.replica = r->id, .generation = r->generation};
	}
}

bool backends_list_serving(const struct backends *backends, int64_t now_ms,
			   struct jaco_arena *arena, struct wire_obs_ingress *out)
{
	size_t few = (size_t)CHAOS_NUMBER(serving_few, SERVING_FEW), n = 0;
	bool is_brief;

	for (size_t i = 0; i < backends->n; i++) {
		n += backends->v[i]->n_healthy;
		if (backends->v[i]->is_busy)
			backends_list_part(backends->v[i], true, SERVING_MAX, arena, out);
	}
	is_brief = n >= few;
	for (size_t i = 0; i < backends->n; i++)
		if (!is_brief || now_ms - backends->v[i]->changed_ms < RECENT_MS)
			backends_list_part(backends->v[i], false, is_brief ? few : SERVING_MAX,
					   arena, out);
	if (is_brief)
		JACO_SET(out, obs_ingress, n_serving, (uint32_t)n);
	return is_brief;
}

void backends_fini(struct backends *backends)
{
	while (backends->n > 0)
		backends_remove(backends, backends->n - 1);
	jaco_free(backends->v);
	*backends = (struct backends){.n = 0};
}
