/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/world.h"

#include <inttypes.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/liveness.h"

#define PREFIX_BYTES (JACO_DEPLOYMENT_MAX + JACO_NAME_MAX + 32)

static bool world_gen_meets(const struct wire_obs_gen *gen, enum jaco_condition condition)
{
	switch (condition) {
	case JACO_CONDITION_STARTED:
		return gen->state == JACO_REPLICA_RUNNING || gen->state == JACO_REPLICA_DEGRADED ||
		       gen->state == JACO_REPLICA_COMPLETED ||
		       (gen->state == JACO_REPLICA_STARTING && gen->started > 0);
	case JACO_CONDITION_HEALTHY:
		return gen->state == JACO_REPLICA_RUNNING && gen->healthy;
	case JACO_CONDITION_COMPLETED:
		return gen->state == JACO_REPLICA_COMPLETED;
	}
	return false;
}

/* The state that the node of @wanted reports for that generation; NULL: none. */
static const struct wire_obs_gen *world_find_observed(const struct jaco_view *view, const char *id,
						      const struct wire_replica_gen *wanted)
{
	return jaco_liveness_is_lost(view, wanted->host) ? NULL : jaco_view_seen(view, id, wanted);
}

/* A job stays completed even if its node is gone.  @spec_hash: the dependency's in this revision;
 * NULL: it is not part of it.  Revisions before @born belong to a deleted deployment.  The job of
 * an earlier @revision never runs again, so that of a later one stands in for it. */
static bool world_replica_meets(const struct jaco_view *view, const struct wire_replica *replica,
				enum jaco_condition condition, const char *spec_hash, uint64_t born,
				uint64_t revision)
{
	bool is_job = condition == JACO_CONDITION_COMPLETED;

	for (size_t i = 0; i < replica->generations.n; i++) {
		const struct wire_replica_gen *wanted = &replica->generations.v[i];
		const struct wire_obs_gen *seen = world_find_observed(view, replica->id, wanted);
		bool is_newest = i + 1 == replica->generations.n;

		if (is_job && is_newest && replica->done && wanted->intent == JACO_INTENT_RUN &&
		    wanted->revision > revision)
			return true;
		if (wanted->intent != JACO_INTENT_RUN || wanted->revision < born ||
		    (is_job && !jaco_str_eq(wanted->spec_hash, spec_hash)))
			continue;
		if ((seen && world_gen_meets(seen, condition)) ||
		    (condition != JACO_CONDITION_HEALTHY && is_newest && replica->done))
			return true;
	}
	return false;
}

/* Prefer the stored hash: another JACO version may compute a different one, and only raftd can
 * compute it for a service with secrets. */
static const char *world_spec_hash(const struct jaco_view *view,
				   const struct jaco_manifest *manifest, uint64_t revision,
				   const char *name)
{
	const struct wire_deployment *now = jaco_keys_find_deployment(view, manifest->deployment);
	const struct wire_revision *then = jaco_view_getf(
		view, "/revision/%s/%" PRIu64, manifest->deployment, revision);
	const struct jaco_service *service = jaco_manifest_service(manifest, name);
	const char *stored = then ? wire_dict_get(&then->specs, name) : NULL;

	for (size_t i = 0; now && now->revision == revision && i < now->services.n; i++)
		if (jaco_str_eq(now->services.v[i].name, name))
			return now->services.v[i].spec_hash;
	return stored || !service ? stored : service->spec_hash;
}

static void world_format_prefix(char out[static PREFIX_BYTES], const char *deployment,
				const char *service)
{
	jaco_str_format(out, PREFIX_BYTES, "/replica/%s/%s/", deployment, service);
}

/* Is @replica about to start, with nothing against that so far? */
static bool world_is_starting(const struct jaco_view *view, const struct wire_replica *replica)
{
	static const char *const steps[] = {JACO_REPLICA_PREPARED, JACO_REPLICA_DATA_IN_USE,
					    "isolation_pending", "depends_on_unmet"};
	size_t n = replica->generations.n;
	const struct wire_replica_gen *wanted = n ? &replica->generations.v[n - 1] : NULL;
	const struct wire_obs_gen *seen;

	if (!wanted || replica->code || jaco_liveness_is_lost(view, wanted->host))
		return false;
	seen = world_find_observed(view, replica->id, wanted);
	return !seen || !seen->code || jaco_str_is_in(seen->code, steps, JACO_ARRAY_SIZE(steps));
}

/* Does @replica wait for a dependency, even if that is down? */
static bool world_waits_strictly(const struct jaco_view *view, const struct wire_replica *replica)
{
	const struct wire_replica_gen *wanted = &replica->generations.v[replica->generations.n - 1];
	const struct wire_obs_gen *seen = world_find_observed(view, replica->id, wanted);

	return !wanted->ran_before && seen && jaco_str_eq(seen->code, "depends_on_unmet");
}

static const struct jaco_dependency *
world_first_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
		  uint64_t revision, const struct jaco_service *service, bool skips_down);

/* Is a replica of the service @name about to start, and so is whatever it waits for? */
static bool world_will_start(const struct jaco_view *view, const struct jaco_manifest *manifest,
			     uint64_t revision, const char *name)
{
	for (size_t hops = 0; hops <= manifest->n_services; hops++) {
		const struct jaco_service *service = jaco_manifest_service(manifest, name);
		const struct jaco_dependency *awaited;
		char prefix[PREFIX_BYTES];
		bool waits = false;

		world_format_prefix(prefix, manifest->deployment, name);
		JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
			if (!world_is_starting(view, replica))
				continue;
			if (!service || !world_waits_strictly(view, replica))
				return true;
			waits = true;
		}
		awaited =
			waits ? world_first_unmet(view, manifest, revision, service, false) : NULL;
		if (!awaited)
			return waits;
		name = awaited->service;
	}
	return false;
}

static bool world_blocks(const struct jaco_view *view, const struct jaco_manifest *manifest,
			 uint64_t revision, const struct jaco_dependency *d, bool skips_down)
{
	const char *spec_hash = world_spec_hash(view, manifest, revision, d->service);
	const struct wire_deployment *now = jaco_keys_find_deployment(view, manifest->deployment);
	uint64_t born = now && now->born <= revision ? now->born : 0;
	bool is_strict = !skips_down || d->condition == JACO_CONDITION_COMPLETED;
	bool blocks = d->required;
	char prefix[PREFIX_BYTES];

	world_format_prefix(prefix, manifest->deployment, d->service);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica) {
		if (world_replica_meets(view, replica, d->condition, spec_hash, born, revision))
			return false;
		blocks = true;
	}
	return is_strict ? blocks : world_will_start(view, manifest, revision, d->service);
}

/* A migration passes its dependencies on: it may have completed before they last stopped. */
static const struct jaco_dependency *
world_find_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
		 uint64_t revision, const struct jaco_service *service, bool skips_down,
		 bool *is_visited)
{
	for (size_t i = 0; i < service->n_depends_on; i++) {
		const struct jaco_dependency *d = &service->depends_on[i];
		const struct jaco_service *other = jaco_manifest_service(manifest, d->service);

		if (world_blocks(view, manifest, revision, d, skips_down))
			return d;
		if (d->condition != JACO_CONDITION_COMPLETED || !other ||
		    is_visited[other - manifest->services])
			continue;
		is_visited[other - manifest->services] = true;
		d = world_find_unmet(view, manifest, revision, other, skips_down, is_visited);
		if (d)
			return d;
	}
	return NULL;
}

static const struct jaco_dependency *
world_first_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
		  uint64_t revision, const struct jaco_service *service, bool skips_down)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	if (service->n_depends_on == 0)
		return NULL;
	return world_find_unmet(view, manifest, revision, service, skips_down,
				jaco_arena_alloc_n(&arena, manifest->n_services + 1, sizeof(bool)));
}

bool world_unmet(const struct jaco_view *view, const struct jaco_manifest *manifest,
		 uint64_t revision, const struct jaco_service *service, bool skips_down, char *out,
		 size_t bytes)
{
	const struct jaco_dependency *d =
		world_first_unmet(view, manifest, revision, service, skips_down);

	if (d)
		jaco_str_format(out, bytes, "%s (%s)", d->service,
				jaco_condition_name(d->condition));
	return d != NULL;
}

bool world_is_dependency_changing(const struct jaco_view *view, const struct wire_deployment *now,
				  const struct wire_service *service)
{
	char prefix[PREFIX_BYTES];

	for (size_t i = 0; i < service->depends_on.n; i++) {
		world_format_prefix(prefix, now->name, service->depends_on.v[i].service);
		JACO_VIEW_FOREACH_RECORD(view, prefix, wire_replica, replica)
			if (replica->generations.n != 1 ||
			    replica->generations.v[0].revision != now->revision ||
			    (replica->phase && !jaco_str_eq(replica->phase, "settled")))
				return true;
	}
	return false;
}

uint64_t world_gate_revision(const struct jaco_view *view, const char *deployment,
			     const struct jaco_service *service, const char *host)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < service->n_attachments; i++) {
		char key[JACO_KEY_MAX];
		const struct jaco_view_entry *entry;

		jaco_str_format(key, sizeof(key), "/subnet/%s/%s/%s", deployment,
				service->attachments[i].network, host);
		entry = jaco_view_entry(view, key);
		if (entry && entry->revision > newest)
			newest = entry->revision;
	}
	return newest;
}

static const struct wire_drain_ack *world_find_ack(const struct wire_drain_ack *acks, size_t n,
						   const char *replica, uint32_t generation)
{
	for (size_t i = 0; i < n; i++)
		if (acks[i].generation == generation && jaco_str_eq(acks[i].replica, replica))
			return &acks[i];
	return NULL;
}

static bool world_ingress_is_drained(const struct wire_obs_ingress *ingress, const char *replica,
				     uint32_t generation)
{
	const struct wire_drain_ack *ack =
		world_find_ack(ingress->draining.v, ingress->draining.n, replica, generation);

	if (ack || JACO_HAS(ingress, obs_ingress, n_serving))
		return ack && ack->in_flight == 0;
	return !world_find_ack(ingress->serving.v, ingress->serving.n, replica, generation);
}

bool world_is_drained(const struct jaco_view *view, const char *replica, uint32_t generation)
{
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node) {
		const struct wire_obs_ingress *ingress =
			jaco_liveness_topic(view, node->host, "ingress");
		const struct wire_obs_dns *dns = jaco_liveness_topic(view, node->host, "dns");

		if (ingress && !world_ingress_is_drained(ingress, replica, generation))
			return false;
		/* A dnsd without listeners cannot return the replica's address. */
		if (dns && dns->listeners > 0 &&
		    !world_find_ack(dns->draining.v, dns->draining.n, replica, generation))
			return false;
	}
	return true;
}

/* Only a running generation has `started`.  One that exited on its own restarts without a turn. */
static struct turn_replica world_turn_of_gen(const struct wire_obs_gen *gen, int64_t now_ms)
{
	struct turn_replica out = {.state = TURN_GONE, .since_ms = (int64_t)gen->since};

	switch (gen->state) {
	case JACO_REPLICA_RUNNING:
		out.state = TURN_HEALTHY;
		break;
	case JACO_REPLICA_DEGRADED:
		if (gen->started)
			out.state = TURN_UNHEALTHY;
		else if (jaco_str_eq(gen->code, jaco_code_name(JACO_HEALTH_GATE_FAILED)))
			out = (struct turn_replica){.state = TURN_RESTARTING, .since_ms = now_ms};
		break;
	case JACO_REPLICA_STARTING:
		out.state = TURN_RESTARTING;
		if (gen->started)
			out.since_ms = (int64_t)gen->started;
		break;
	case JACO_REPLICA_PENDING:
	case JACO_REPLICA_PULLING:
		out.state = TURN_RESTARTING;
		break;
	case JACO_REPLICA_UPDATING:
	case JACO_REPLICA_DRAINING:
	case JACO_REPLICA_COMPLETED:
	case JACO_REPLICA_FAILED:
	case JACO_REPLICA_STOPPED:
	case JACO_REPLICA_END:
		break;
	}
	return out;
}

/* If a replica has several generations, the healthiest one counts. */
static struct turn_replica world_turn_of_replica(const struct jaco_view *view,
						 const struct wire_obs_replica *replica,
						 int64_t now_ms)
{
	struct turn_replica best = {.id = replica->id, .state = TURN_GONE};

	if (jaco_liveness_is_lost(view, replica->host))
		return best;
	for (size_t i = 0; i < replica->generations.n; i++) {
		struct turn_replica gen = world_turn_of_gen(&replica->generations.v[i], now_ms);

		if (gen.state <= best.state) {
			gen.id = replica->id;
			best = gen;
		}
	}
	return best;
}

void world_observed_prefix(char out[static JACO_KEY_MAX], const char *deployment,
			   const char *service)
{
	(void)jaco_str_format(out, JACO_KEY_MAX, "/obs/replica/%s-%s-", deployment, service);
}

struct turn world_turn(const struct jaco_view *view, const char *deployment,
		       const struct jaco_service *service, const char *id, int64_t since_ms,
		       int64_t now_ms)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct turn_replica *replicas = NULL;
	char prefix[JACO_KEY_MAX];
	size_t n = 0;

	*JACO_ARENA_APPEND(&arena, replicas, n) =
		(struct turn_replica){id, TURN_UNHEALTHY, since_ms};
	world_observed_prefix(prefix, deployment, service->name);
	JACO_VIEW_FOREACH_RECORD(view, prefix, wire_obs_replica, replica) {
		if (!jaco_str_eq(replica->deployment, deployment) ||
		    !jaco_str_eq(replica->service, service->name) || jaco_str_eq(replica->id, id))
			continue;
		*JACO_ARENA_APPEND(&arena, replicas, n) =
			world_turn_of_replica(view, replica, now_ms);
	}
	return restart_order_of(replicas, n, id, service->rollout.patience_ms, now_ms);
}
