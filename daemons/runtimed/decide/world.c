/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/world.h"

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/ids.h"
#include "libjaco/rules/liveness.h"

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
