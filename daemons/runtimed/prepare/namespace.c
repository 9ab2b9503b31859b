/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/prepare/namespace.h"

#include <string.h>

#include "libjaco/base/str.h"

static bool namespace_is_shared_with(const struct slot *slot, const struct slot *other)
{
	for (size_t i = 0; slot->has_container && i < ENGINE_SHARE_END; i++)
		if (slot->c.shares[i][0] && jaco_str_eq(slot->c.shares[i], other->c.id))
			return true;
	return false;
}

/* Each criterion outweighs all later ones together. */
static unsigned namespace_rank_owner(const struct slot *slot, const struct slot *other)
{
	bool is_up = other->has_container && engine_container_is_up(&other->c);
	bool is_same = slot->has_index && other->has_index && slot->index == other->index;

	return 1u + 16u * (other->intent == PLAN_RUN) + 8u * is_same + 4u * is_up +
	       2u * namespace_is_shared_with(slot, other) +
	       (other->r.health.verdict == HEALTH_GOOD);
}

struct slot *namespace_owner(const struct slot *slot, const char *service)
{
	struct slot *other, *best = NULL;
	unsigned best_rank = 0;

	TAILQ_FOREACH(other, &slot->rt->slots, entry) {
		if (other->is_once || !jaco_str_eq(other->deployment, slot->deployment) ||
		    !jaco_str_eq(other->service_name, service) ||
		    namespace_rank_owner(slot, other) <= best_rank)
			continue;
		best = other;
		best_rank = namespace_rank_owner(slot, other);
	}
	return best;
}

/* The service that provides the namespace @share; NULL: none. */
static const char *namespace_service(const struct jaco_service *service, enum engine_share share)
{
	static const char other[] = "service:";
	const char *mode = NULL;

	switch (share) {
	case ENGINE_SHARE_NETWORK:
		return service->network_mode == JACO_NETMODE_SERVICE ? service->network_service
								     : NULL;
	case ENGINE_SHARE_IPC:
		mode = service->ipc;
		break;
	case ENGINE_SHARE_PID:
		mode = service->pid;
		break;
	case ENGINE_SHARE_END:
		break;
	}
	return mode && jaco_str_starts(mode, other) ? mode + strlen(other) : NULL;
}

bool namespace_is_guest(const struct jaco_service *service)
{
	for (size_t i = 0; i < ENGINE_SHARE_END; i++)
		if (namespace_service(service, (enum engine_share)i))
			return true;
	return false;
}

static enum namespace_state namespace_check_one(const struct slot *slot, const char *service,
						const char *owner_id)
{
	const struct slot *owner = namespace_owner(slot, service);

	if (!owner || !owner->has_container || !engine_container_is_up(&owner->c))
		return NAMESPACE_NO_OWNER;
	if (!slot->has_container || !slot->c.is_inspected)
		return NAMESPACE_OK;
	if (!jaco_str_eq(owner_id, owner->c.id))
		return NAMESPACE_WRONG_OWNER;
	return engine_container_is_up(&slot->c) && owner->c.is_inspected &&
			       owner->c.started_ms > slot->c.started_ms
		       ? NAMESPACE_STALE
		       : NAMESPACE_OK;
}

enum namespace_state namespace_check(const struct slot *slot, const char **out_service)
{
	enum namespace_state worst = NAMESPACE_OK;

	if (slot->r.state == JACO_REPLICA_COMPLETED)
		return NAMESPACE_OK; /* it has completed */
	for (size_t i = 0; i < ENGINE_SHARE_END; i++) {
		const char *service = namespace_service(slot->service, (enum engine_share)i);
		enum namespace_state state =
			service ? namespace_check_one(slot, service, slot->c.shares[i])
				: NAMESPACE_OK;

		if (state == NAMESPACE_OK)
			continue;
		*out_service = service;
		worst = state;
		if (state == NAMESPACE_NO_OWNER)
			break;
	}
	return worst;
}
