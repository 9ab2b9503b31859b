/* SPDX-License-Identifier: Apache-2.0
 *
 * When a move whose service does not start may be reverted. */
#include "cli/volume/move.c"

#include "tests/unit/cli/world.h"

static struct jaco_mount mounts[] = {
	{.type = JACO_MOUNT_VOLUME, .source = "data"},
	{.type = JACO_MOUNT_VOLUME, .source = "data", .read_only = true},
};
static struct jaco_service services[] = {{.name = "db", .mounts = &mounts[0], .n_mounts = 1},
					 {.name = "reader", .mounts = &mounts[1], .n_mounts = 1},
					 {.name = "web"}};
static const struct jaco_manifest manifest = {.services = services, .n_services = 3};
static const char *users[] = {"db", "reader"};

static void put_replica(struct world *world, const char *service, const char *host,
			enum jaco_replica_state state)
{
	const char *id = jaco_arena_printf(&world->arena, "shop-%s-0", service);
	struct wire_replica_gen gen = {
		.generation = 1, .host = host, .revision = 1, .spec_hash = "a", .image = "i"};
	struct wire_replica replica = {.id = id,
				       .deployment = "shop",
				       .service = service,
				       .generations = {.v = &gen, .n = 1}};
	struct wire_obs_gen seen_gen = {.generation = 1, .state = state, .since = 1};
	struct wire_obs_replica seen = {.id = id,
					.deployment = "shop",
					.service = service,
					.host = host,
					.generations = {.v = &seen_gen, .n = 1}};

	put(world, jaco_arena_printf(&world->arena, "/replica/shop/%s/0", service),
	    &wire_replica_desc, &replica);
	put(world, jaco_arena_printf(&world->arena, "/obs/replica/%s@%s", id, host),
	    &wire_obs_replica_desc, &seen);
}

JT_CASE(only_a_writer_that_serves_on_the_target_prevents_the_revert)
{
	struct cli cli = {.arena = JACO_ARENA_INIT};
	struct move move = {.cli = &cli,
			    .asked = {.manifest = &manifest},
			    .record = {.deployment = "shop", .node = "n2", .services = {users, 2}}};
	struct world world;

	begin(&world);
	put_replica(&world, "reader", "n2", JACO_REPLICA_RUNNING);
	put_replica(&world, "db", "n1", JACO_REPLICA_RUNNING);
	JT_FALSE(move_has_writer_on_target(&move, &world.view));
	put_replica(&world, "db", "n2", JACO_REPLICA_FAILED);
	JT_FALSE(move_has_writer_on_target(&move, &world.view));
	put_replica(&world, "db", "n2", JACO_REPLICA_DEGRADED);
	JT_TRUE(move_has_writer_on_target(&move, &world.view));
	put_replica(&world, "db", "n2", JACO_REPLICA_RUNNING);
	JT_TRUE(move_has_writer_on_target(&move, &world.view));
	end(&world);
	jaco_arena_fini(&cli.arena);
}

JT_MAIN(JT_RUN(only_a_writer_that_serves_on_the_target_prevents_the_revert))
