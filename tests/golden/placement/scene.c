/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/golden/placement/scene.h"

#include <string.h>

#include "libjaco/base/str.h"

struct scene scene;

void scene_begin(void)
{
	scene.world = (struct world){.now_ms = 1000,
				     .reschedule_after_ms = 60000,
				     .deleted = scene.deleted,
				     .nodes = scene.nodes,
				     .services = scene.services,
				     .replicas = scene.replicas,
				     .observed = scene.observed,
				     .rollouts = scene.rollouts,
				     .counters = scene.counters,
				     .restarts = scene.restarts,
				     .crons = scene.crons,
				     .sleeps = scene.sleeps};
	scene.revision = 100;
}

struct world_replica *scene_replica(const char *id)
{
	for (size_t i = 0; i < scene.world.n_replicas; i++)
		if (strcmp(scene.replicas[i].id, id) == 0)
			return &scene.replicas[i];
	return NULL;
}

static struct world_shape keep_shape(struct world_shape shape)
{
	shape.host = jaco_arena_strdup(&scene.store, shape.host ? shape.host : "");
	shape.spec_hash = jaco_arena_strdup(&scene.store, shape.spec_hash ? shape.spec_hash : "");
	shape.image = jaco_arena_strdup(&scene.store, shape.image ? shape.image : "");
	shape.content = jaco_arena_strdup(&scene.store, shape.content ? shape.content : "");
	return shape;
}

static void keep_replica(const struct world_replica *from)
{
	struct world_replica *to = scene_replica(from->id);
	unsigned uses = to ? to->uses_missing : 0, acks = to ? to->acks_missing : 0;

	if (!to)
		to = &scene.replicas[scene.world.n_replicas++];
	*to = *from;
	to->id = jaco_arena_strdup(&scene.store, from->id);
	to->returns_to =
		from->returns_to ? jaco_arena_strdup(&scene.store, from->returns_to) : NULL;
	to->now = keep_shape(from->now);
	to->old = keep_shape(from->old);
	to->code = jaco_arena_strdup(&scene.store, from->code);
	to->message = jaco_arena_strdup(&scene.store, from->message);
	to->mod = ++scene.revision;
	to->uses_missing = uses;
	to->acks_missing = acks;
	world_sort(&scene.world, &scene.store);
}

static void keep_node(const struct world_node *from)
{
	struct world_node *to = world_node(&scene.world, from->name);

	*to = *from;
	to->drain_code = jaco_arena_strdup(&scene.store, from->drain_code);
	to->drain_message = jaco_arena_strdup(&scene.store, from->drain_message);
}

static void keep_rollout(const struct world_rollout *from)
{
	struct world_rollout *to = (struct world_rollout *)world_rollout(
		&scene.world, from->deployment, from->service);

	if (!to)
		to = &scene.rollouts[scene.world.n_rollouts++];
	*to = *from;
	to->code = jaco_arena_strdup(&scene.store, from->code);
	to->message = jaco_arena_strdup(&scene.store, from->message);
	to->mod = ++scene.revision;
	world_sort(&scene.world, &scene.store);
}

static void keep_cron(const struct world_cron *from)
{
	struct world_cron *to =
		(struct world_cron *)world_cron(&scene.world, from->deployment, from->service);

	if (!to)
		to = &scene.crons[scene.world.n_crons++];
	*to = *from;
	to->clock = jaco_arena_strdup(&scene.store, from->clock);
	to->problem = jaco_arena_strdup(&scene.store, from->problem);
	to->runs = jaco_arena_alloc_n(&scene.store, WORLD_RUNS_MAX, sizeof(*to->runs));
	for (size_t i = 0; i < from->n_runs; i++) {
		to->runs[i] = from->runs[i];
		to->runs[i].replica = jaco_arena_strdup(&scene.store, from->runs[i].replica);
		to->runs[i].host = jaco_arena_strdup(&scene.store, from->runs[i].host);
		to->runs[i].message = jaco_arena_strdup(&scene.store, from->runs[i].message);
	}
	to->mod = ++scene.revision;
}

void scene_sleep(const struct world_sleep *from)
{
	struct world_sleep *to =
		(struct world_sleep *)world_sleep(&scene.world, from->deployment, from->service);
	struct world_service *service = (struct world_service *)world_service(
		&scene.world, from->deployment, from->service);

	if (!to)
		to = &scene.sleeps[scene.world.n_sleeps++];
	*to = *from;
	to->last = keep_shape(from->last);
	to->mod = ++scene.revision;
	service->is_asleep = service->is_stopped = to->since_ms > 0;
}

static void forget(const char *deployment)
{
	for (size_t i = scene.world.n_services; i-- > 0;)
		if (strcmp(scene.services[i].deployment, deployment) == 0)
			scene.services[i] = scene.services[--scene.world.n_services];
	scene.world.n_deleted = 0; /* one at a time is enough for a story */
}

void scene_write(const struct plan_op *op)
{
	switch (op->what) {
	case PLAN_PUT_REPLICA:
		keep_replica(&op->replica);
		break;
	case PLAN_DROP_REPLICA:
		SCENE_DROP(scene.replicas, scene.world.n_replicas, scene_replica(op->replica.id));
		break;
	case PLAN_PUT_COUNTER: {
		struct world_counter *to = (struct world_counter *)world_counter(
			&scene.world, op->counter.deployment, op->counter.service);

		if (!to)
			to = &scene.counters[scene.world.n_counters++];
		*to = op->counter;
		break;
	}
	case PLAN_PUT_ROLLOUT:
		keep_rollout(&op->rollout);
		break;
	case PLAN_DROP_ROLLOUT:
		SCENE_DROP(scene.rollouts, scene.world.n_rollouts,
			   (struct world_rollout *)world_rollout(
				   &scene.world, op->rollout.deployment, op->rollout.service));
		break;
	case PLAN_PUT_RESTART:
		scene.restarts[scene.world.n_restarts++] = op->restart;
		break;
	case PLAN_DROP_RESTART:
		SCENE_DROP(
			scene.restarts, scene.world.n_restarts,
			(struct world_restart *)world_restart(&scene.world, op->restart.replica));
		break;
	case PLAN_PUT_CRON:
		keep_cron(&op->cron);
		break;
	case PLAN_DROP_CRON:
		SCENE_DROP(scene.crons, scene.world.n_crons,
			   (struct world_cron *)world_cron(&scene.world, op->cron.deployment,
							   op->cron.service));
		break;
	case PLAN_PUT_SLEEP:
		scene_sleep(&op->sleep);
		break;
	case PLAN_DROP_SLEEP:
		SCENE_DROP(scene.sleeps, scene.world.n_sleeps,
			   (struct world_sleep *)world_sleep(&scene.world, op->sleep.deployment,
							     op->sleep.service));
		break;
	case PLAN_PUT_NODE:
		keep_node(&op->node);
		break;
	case PLAN_FORGET:
		forget(op->forgotten);
		break;
	case PLAN_PUT_OPERATION:
	case PLAN_DROP_OPERATION:
	case PLAN_SWITCH:
	case PLAN_SWITCH_ROUTE:
	case PLAN_ROLLBACK:
	case PLAN_AUDIT:
		break;
	}
	world_sort(&scene.world, &scene.store);
}

/* --- the table of data --- */

static const char *find_move(const struct world_service *service)
{
	for (size_t i = scene.n_moves; i-- > 0;)
		if (strcmp(scene.moves[i].deployment, service->deployment) == 0 &&
		    strcmp(scene.moves[i].service, service->name) == 0)
			return world_node(&scene.world, scene.moves[i].node) ? scene.moves[i].node
									     : NULL;
	return NULL;
}

/* As jaco_copies_update_homes() and jaco_copies_find_last() do. */
static const char *find_last_node(const struct world_service *service)
{
	struct scene_move *home = scene.homes;
	size_t n;
	const struct world_replica *replicas =
		world_replicas(&scene.world, service->deployment, service->name, &n);

	while (home < scene.homes + scene.n_homes &&
	       !(jaco_str_eq(home->deployment, service->deployment) &&
		 jaco_str_eq(home->service, service->name)))
		home++;
	if (home == scene.homes + scene.n_homes)
		scene.homes[scene.n_homes++] =
			(struct scene_move){service->deployment, service->name};
	for (size_t i = 0; i < n; i++) {
		if (!replicas[i].now.generation)
			continue;
		if (!service->is_deleted && !service->job &&
		    replicas[i].now.revision >= service->born)
			home->node = replicas[i].now.host;
		return replicas[i].now.host;
	}
	return home->node;
}

static bool has_volume(const struct world_node *node, const struct world_service *service)
{
	for (size_t i = 0; i < node->n_volumes; i++)
		if (jaco_str_is_in(node->volumes[i], service->volumes, service->n_volumes))
			return true;
	return false;
}

static bool is_behind(const struct world_service *service)
{
	for (size_t i = 0; i < scene.world.n_replicas; i++) {
		const struct world_replica *one = &scene.world.replicas[i];

		if (jaco_str_eq(one->deployment, service->deployment) &&
		    jaco_str_eq(one->service, service->name) &&
		    world_is_before(&one->now, service->epoch))
			return true;
	}
	return false;
}

static void locate_data(struct world_service *service, struct jaco_arena *arena)
{
	const char **spare = jaco_arena_alloc_n(arena, scene.world.n_nodes + 1, sizeof(*spare));
	const char *moved = find_move(service);
	const char *last = service->is_stateful ? find_last_node(service) : NULL;
	bool has_copies = service->replicas > 1 && !service->is_together;
	size_t n = 0;

	for (size_t i = 0; i < scene.world.n_nodes; i++) {
		const char *name = scene.nodes[i].name;

		if (has_volume(&scene.nodes[i], service) ||
		    (has_copies && (jaco_str_eq(name, moved) || jaco_str_eq(name, last))))
			spare[n++] = name;
	}
	if (!has_copies && (moved || (last && *last && (!n || jaco_str_is_in(last, spare, n))))) {
		spare[0] = moved ? moved : last;
		n = 1;
	}
	if (moved) { /* the list must outlast this plan */
		service->holders = jaco_arena_memdup(&scene.store, &moved, sizeof(moved));
		service->n_holders = is_behind(service);
	} else if (service->is_stateful && service->is_rescheduled) {
		n = 0;
	}
	service->spare = spare;
	service->n_spare = n;
}

void scene_locate_data(struct jaco_arena *arena)
{
	for (size_t i = 0; i < scene.world.n_services; i++)
		locate_data(&scene.services[i], arena);
}
