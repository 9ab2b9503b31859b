/* SPDX-License-Identifier: Apache-2.0
 *
 * replica.c - compares one replica with its service's desired state, and tracks its fence. */
#include <string.h>

#include "daemons/schedd/pass.h"
#include "daemons/schedd/place/data.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/takeover.h"

/* Safety margin: the record that revokes a container is timestamped with this node's clock. */
#define FENCE_SLACK_MS 5000

bool replica_is_outdated(const struct plan_pass *pass, const struct world_replica *replica)
{
	return replica->now.generation &&
	       (!pass_is_current(pass, &replica->now) || replica->nonce != pass->service->nonce);
}

bool replica_is_running(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_observed *observed = world_seen(pass->world, replica);
	const struct world_node *node = world_node(pass->world, replica->now.host);

	if (replica->is_done)
		return true;
	if (!node || !node->is_reachable)
		return false;
	return observed && (observed->state == JACO_REPLICA_RUNNING ||
			    observed->state == JACO_REPLICA_COMPLETED);
}

int64_t replica_fence_ms(const struct plan_pass *pass)
{
	const struct world_service *service = pass->service;
	bool may_move = !service->is_stateful || service->is_rescheduled;
	int64_t after_ms = pass->world->reschedule_after_ms;

	if (service->has_standby && pass->world->n_nodes > 1)
		return after_ms < 0 ? JACO_TAKEOVER_FENCE_MS
				    : JACO_MIN(after_ms, JACO_TAKEOVER_FENCE_MS);
	return service->is_single && may_move && service->placement != JACO_PLACE_GLOBAL
		       ? JACO_MAX(after_ms, 0)
		       : 0;
}

/* The longest fence that the container's node may be using; -1 if it may have none. */
static int64_t replica_known_fence(const struct world_shape *shape)
{
	if (!shape->fence_ms || shape->fence_before_ms < 0)
		return -1;
	return JACO_MAX(shape->fence_ms, shape->fence_before_ms);
}

void replica_update_fence(struct plan_pass *pass, size_t i)
{
	struct world_replica *replica = &pass->work[i];
	struct world_shape *now = &replica->now;
	const struct world_observed *seen = world_seen(pass->world, replica);
	int64_t fence_ms = replica_fence_ms(pass);

	if (!now->generation || replica->phase == WORLD_LEAVING || replica->is_done)
		return;
	if (now->fence_ms != fence_ms) {
		now->fence_before_ms = fence_ms ? replica_known_fence(now) : 0;
		now->fence_ms = fence_ms;
		pass->why[i] = "single";
	} else if (now->fence_before_ms && seen && seen->fence_ms &&
		   seen->fence_ms <= fence_ms) {
		now->fence_before_ms = 0;
		pass->why[i] = "its node knows that it is single";
	}
}

const struct world_operation *replica_find_takeover(const struct plan_pass *pass,
						    const struct world_shape *shape)
{
	for (size_t i = 0; i < pass->world->n_operations; i++) {
		const struct world_operation *one = &pass->world->operations[i];

		if (one->abandons && !one->is_orphan && world_is_before(shape, one->switched) &&
		    jaco_str_eq(one->from_node, shape->host) &&
		    world_is_user(one, pass->deployment, pass->name))
			return one;
	}
	return NULL;
}

bool replica_is_disarmed(const struct plan_pass *pass, const struct world_shape *shape)
{
	const struct world_operation *takeover = replica_find_takeover(pass, shape);

	return takeover && takeover->is_lossless;
}

bool replica_is_unfenced(const struct plan_pass *pass, const struct world_shape *shape)
{
	return shape->fence_ms && replica_known_fence(shape) < 0 &&
	       world_node(pass->world, shape->host) && !replica_is_disarmed(pass, shape);
}

bool replica_is_fenced_off(const struct plan_pass *pass, const struct world_replica *replica,
			   const struct world_shape *shape)
{
	int64_t fence_ms = JACO_MAX(shape->fence_ms, shape->fence_before_ms);
	const struct world_node *node = world_node(pass->world, shape->host);
	/* While its node is connected, a container may take its whole grace period. */
	int64_t cut_ms = !node                ? pass->world->connected_ms
			 : node->is_reachable ? 0
					      : node->unreachable_since_ms;
	int64_t due = JACO_MAX(replica->since_ms, cut_ms) + fence_ms + FENCE_SLACK_MS;

	if (!shape->fence_ms || replica_is_unfenced(pass, shape))
		return false;
	return replica_is_disarmed(pass, shape) || plan_is_due(pass->plan, pass->world, due);
}

/* Is the service's release paused after a migration, or waiting for a backup or a dependency? */
static bool replica_is_release_held(const struct plan_pass *pass)
{
	const struct world_rollout *rollout = &pass->rollout;

	if (!pass->has_rollout || rollout->revision != pass->service->revision ||
	    pass->service->is_job)
		return false;
	return rollout->state == JACO_ROLLOUT_PAUSED
		       ? rollout->is_migrated
		       : rollout->state == JACO_ROLLOUT_IN_PROGRESS &&
				 (jaco_str_eq(rollout->code, "depends_on_unmet") ||
				  jaco_str_eq(rollout->code, "backing_up"));
}

/* A switch of data does not continue a release that is paused. */
bool replica_keeps_release(const struct plan_pass *pass, const struct world_replica *replica)
{
	const struct world_service *service = pass->service;
	bool is_replaced = data_is_replaced(service, &replica->now);

	if (!replica->now.generation || jaco_str_eq(replica->now.spec_hash, service->spec_hash) ||
	    (is_replaced && !service->next_epoch))
		return false;
	return replica_is_release_held(pass) ||
	       ((is_replaced || data_is_replaced(service, &replica->old)) && pass_is_stopped(pass));
}

bool replica_is_superseded(const struct plan_pass *pass, const struct world_replica *replica)
{
	return data_is_replaced(pass->service, &replica->now) ||
	       (replica_is_outdated(pass, replica) && !replica_keeps_release(pass, replica));
}

/* The replica whose earlier release @replica gets: itself, or for a new one, one that serves. */
static const struct world_replica *replica_find_model(const struct plan_pass *pass,
						      const struct world_replica *replica)
{
	if (replica->now.generation || !replica_is_release_held(pass))
		return replica_keeps_release(pass, replica) ? replica : NULL;
	for (size_t i = 0; i < pass->n_before; i++)
		if (pass->work[i].phase == WORLD_SETTLED &&
		    replica_keeps_release(pass, &pass->work[i]) &&
		    replica_is_running(pass, &pass->work[i]))
			return &pass->work[i];
	return NULL;
}

void replica_place(struct plan_pass *pass, size_t i, size_t node)
{
	struct world_replica *replica = &pass->work[i];
	const struct world_service *service = pass->service;
	const struct world_replica *model = replica_find_model(pass, replica);
	const struct world_shape release =
		model ? content_keep(pass, model)
		      : (struct world_shape){.spec_hash = service->spec_hash,
					     .image = service->image,
					     .revision = service->revision};
	const char *host = pass->world->nodes[node].name;
	const char *content = model ? release.content : content_next(pass);
	const struct world_node *from =
		replica->now.generation ? world_node(pass->world, replica->now.host) : NULL;
	/* A disconnected node does not see the new generation either. */
	int64_t fence_before_ms = replica->now.generation && strcmp(replica->now.host, host) == 0
					  ? replica->now.fence_before_ms
					  : 0;

	if (jaco_str_eq(host, replica->returns_to))
		replica->returns_to = NULL; /* one attempt */
	else if (from && from->is_absent && !replica->returns_to && !service->job &&
		 !jaco_str_eq(host, from->name))
		replica->returns_to = from->name;
	replica->last_generation = JACO_MAX(replica->last_generation, replica->now.generation) + 1;
	replica->now = (struct world_shape){
		.host = host,
		.spec_hash = release.spec_hash,
		.image = release.image,
		.generation = replica->last_generation,
		.revision = release.revision,
		.epoch = service->next_epoch,
		.placed_ms = pass->world->now_ms,
		.content = content,
		.fence_ms = replica_fence_ms(pass),
		.fence_before_ms = fence_before_ms,
		.ran_before = replica->now.generation && !replica->is_done &&
			      (jaco_str_eq(replica->now.spec_hash, release.spec_hash) ||
			       data_is_replaced(service, &replica->now)) &&
			      content_keep(pass, replica).ran_before,
	};
	replica->nonce = service->nonce;
	replica->is_done = replica->moves = false;
}
