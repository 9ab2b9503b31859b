/* SPDX-License-Identifier: Apache-2.0
 *
 * When a restart is over: its containers have the spec that the old ones had. */
#include "cli/follow/restart.h"

#include <stdio.h>

#include "tests/lib/test.h"
#include "tests/unit/cli/world.h"

#define COMMITTED 7 /* revision of the store with the restart */

/* Services db and web, of which web was restarted once. */
static void put_hello(struct world *world, uint64_t revision)
{
	struct wire_service services[] = {
		{.name = "db", .placement = JACO_PLACE_SPREAD},
		{.name = "web", .placement = JACO_PLACE_SPREAD},
	};
	struct wire_deployment hello = {.name = "hello", .services = {.v = services, .n = 2}};

	JACO_SET(&services[0], service, replicas, 1);
	JACO_SET(&services[1], service, replicas, 1);
	JACO_SET(&services[1], service, restart_nonce, 1);
	put_at(world, revision, "/deployment/hello", &wire_deployment_desc, &hello);
}

static void put_replica(struct world *world, const char *service, uint64_t nonce,
			const char *phase)
{
	struct wire_replica_gen gen = {.generation = 1, .host = "n1", .revision = 1,
				       .spec_hash = "same", .image = "x"};
	struct wire_replica replica = {.id = service, .deployment = "hello", .service = service,
				       .phase = phase, .generations = {.v = &gen, .n = 1}};
	char key[64];

	JACO_SET(&replica, replica, restart_nonce, nonce);
	snprintf(key, sizeof(key), "/replica/hello/%s/%s", service, service);
	put(world, key, &wire_replica_desc, &replica);
}

static void put_rollout(struct world *world, uint64_t revision, enum jaco_rollout_state state)
{
	struct wire_rollout rollout = {.deployment = "hello", .service = "web", .state = state};

	JACO_SET(&rollout, rollout, failed, 1);
	put_at(world, revision, "/rollout/hello/web", &wire_rollout_desc, &rollout);
}

static struct restart_progress look(struct world *world, const char *service)
{
	struct wire_deployment_ref what = {.deployment = "hello", .service = service};

	return restart_look(&world->view, &what, COMMITTED);
}

JT_CASE(a_restart_ends_when_every_replica_has_seen_it_and_settled)
{
	struct world world;

	begin(&world);
	JT_TRUE(look(&world, NULL).is_gone);
	put_hello(&world, COMMITTED - 1);
	put_replica(&world, "db", 0, NULL);
	put_replica(&world, "web", 0, NULL);
	JT_FALSE(look(&world, NULL).is_known);
	put_hello(&world, COMMITTED);
	JT_TRUE(look(&world, NULL).is_known);
	JT_EQ(look(&world, NULL).n_left, 1);
	JT_STR(look(&world, NULL).next->id, "web");
	JT_EQ(look(&world, "db").n_left, 0);
	put_replica(&world, "web", 1, "gating");
	JT_EQ(look(&world, "web").n_left, 1);
	put_replica(&world, "web", 1, "settled");
	JT_EQ(look(&world, "web").n_left, 0);
	end(&world);
}

JT_CASE(a_rollout_that_was_given_up_since_ends_it)
{
	struct world world;

	begin(&world);
	put_hello(&world, COMMITTED);
	put_replica(&world, "web", 0, NULL);
	put_rollout(&world, COMMITTED - 1, JACO_ROLLOUT_ROLLED_BACK);
	JT_NULL(look(&world, NULL).stopped);
	put_rollout(&world, COMMITTED + 1, JACO_ROLLOUT_IN_PROGRESS);
	JT_NULL(look(&world, NULL).stopped);
	put_rollout(&world, COMMITTED + 2, JACO_ROLLOUT_PAUSED);
	JT_STR(look(&world, NULL).stopped->service, "web");
	/* on_failure: continue */
	put_replica(&world, "web", 1, NULL);
	put_rollout(&world, COMMITTED + 3, JACO_ROLLOUT_COMPLETED);
	JT_NOT_NULL(look(&world, NULL).stopped);
	end(&world);
}

JT_MAIN(JT_RUN(a_restart_ends_when_every_replica_has_seen_it_and_settled),
	JT_RUN(a_rollout_that_was_given_up_since_ends_it))
