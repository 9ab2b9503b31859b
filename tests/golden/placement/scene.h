/* SPDX-License-Identifier: Apache-2.0
 *
 * scene.h - the world of a story, as raftd would keep it: what a plan writes the next one sees. */
#pragma once

#include "daemons/schedd/plan.h"
#include "libjaco/base/arena.h"

#define SCENE_MAX 4096

/* A person has moved the data of a service. */
struct scene_move {
	const char *deployment, *service, *node;
};

struct scene {
	struct jaco_arena store; /* lives as long as the story */
	struct world world;      /* of the arrays below */
	struct world_node nodes[SCENE_MAX];
	struct world_service services[SCENE_MAX];
	struct world_replica replicas[SCENE_MAX];
	struct world_observed observed[SCENE_MAX];
	struct world_rollout rollouts[SCENE_MAX];
	struct world_counter counters[SCENE_MAX];
	struct world_restart restarts[SCENE_MAX];
	struct world_cron crons[SCENE_MAX];
	struct world_sleep sleeps[SCENE_MAX];
	const char *deleted[SCENE_MAX];
	struct scene_move moves[SCENE_MAX];
	size_t n_moves;
	struct scene_move homes[SCENE_MAX]; /* expected.homes */
	size_t n_homes;
	uint64_t revision;
};

extern struct scene scene;

/* Take what @ptr points to out of @array, if it is not NULL; the last one comes into its place. */
#define SCENE_DROP(array, n, ptr)                                                                  \
	do {                                                                                       \
		typeof(&(array)[0]) gone_ = (ptr);                                             \
		if (gone_)                                                                         \
			*gone_ = (array)[--(n)];                                                   \
	} while (0)

void scene_begin(void);

struct world_replica *scene_replica(const char *id); /* or NULL */

/* The ingress wakes a service by this, too. */
void scene_sleep(const struct world_sleep *from);

/* Set the spare copies of all services, as rules/sites.h would from the words of the story. */
void scene_locate_data(struct jaco_arena *arena);

void scene_write(const struct plan_op *op);
