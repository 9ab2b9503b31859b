/* SPDX-License-Identifier: Apache-2.0
 *
 * Which failures `jaco apply --wait` reports, and which may still be tried again. */
#include "cli/follow/rebuilt.h"

#include "tests/lib/test.h"
#include "tests/unit/cli/world.h"

#define BEFORE  1000
#define APPLIED 2000

struct fact {
	const char *service, *host;
	uint64_t placed, asked;
};

static void put_replica(struct world *world, struct fact fact)
{
	const char *id = jaco_arena_printf(&world->arena, "%s-%s", fact.service, fact.host);
	struct wire_replica_gen gen = {.generation = 1,
				       .host = fact.host,
				       .revision = 1,
				       .spec_hash = "same",
				       .placed = fact.placed};
	struct wire_replica replica = {
		.id = id, .deployment = "shop", .service = fact.service, .generations = {&gen, 1}};
	struct wire_obs_gen now = {.generation = 1, .state = JACO_REPLICA_FAILED, .since = 1};
	struct wire_obs_replica seen = {.id = id,
					.deployment = "shop",
					.service = fact.service,
					.host = fact.host,
					.generations = {&now, 1}};

	JACO_SET(&now, obs_gen, asked, fact.asked);
	put(world, jaco_arena_printf(&world->arena, "/replica/shop/%s/%s", fact.service, id),
	    &wire_replica_desc, &replica);
	put(world, jaco_arena_printf(&world->arena, "/obs/replica/%s@%s", id, fact.host),
	    &wire_obs_replica_desc, &seen);
}

static void put_rollout(struct world *world, enum jaco_rollout_state state)
{
	struct wire_rollout rollout = {.deployment = "shop", .service = "web", .state = state};

	put(world, "/rollout/shop/web", &wire_rollout_desc, &rollout);
}

/* Of the first replica of @service. */
static bool may_retry(struct world *world, const char *service)
{
	struct wire_deployment shop = {.name = "shop", .asked = APPLIED};
	size_t n;

	return rebuilt_may_retry(
		&world->view, &shop,
		jaco_report_replicas(&world->view, "shop", service, &world->arena, &n),
		&world->arena);
}

JT_CASE(old_failure_counts_once_its_node_has_found_no_new_image)
{
	struct world world;

	begin(&world);
	put_replica(&world, (struct fact){"web", "n1", BEFORE, BEFORE});
	JT_TRUE(may_retry(&world, "web"));
	put_replica(&world, (struct fact){"web", "n1", BEFORE, APPLIED});
	JT_FALSE(may_retry(&world, "web"));
	end(&world);
}

JT_CASE(old_failure_waits_for_the_image_of_another_reachable_node)
{
	struct wire_obs_liveness lost = {.state = JACO_LIVENESS_UNREACHABLE};
	struct world world;

	begin(&world);
	put_replica(&world, (struct fact){"web", "n1", BEFORE, APPLIED});
	put_replica(&world, (struct fact){"web", "n2", BEFORE, BEFORE});
	JT_TRUE(may_retry(&world, "web"));
	put(&world, "/obs/node/n2/liveness", &wire_obs_liveness_desc, &lost);
	JT_FALSE(may_retry(&world, "web"));
	end(&world);
}

JT_CASE(during_a_rollout_only_a_failure_of_this_apply_counts)
{
	struct world world;

	begin(&world);
	put_replica(&world, (struct fact){"web", "n1", BEFORE, APPLIED});
	put_rollout(&world, JACO_ROLLOUT_PAUSED);
	JT_FALSE(may_retry(&world, "web"));
	put_rollout(&world, JACO_ROLLOUT_IN_PROGRESS);
	JT_TRUE(may_retry(&world, "web"));
	put_replica(&world, (struct fact){"web", "n1", APPLIED + 1, APPLIED});
	JT_FALSE(may_retry(&world, "web"));
	end(&world);
}

JT_MAIN(JT_RUN(old_failure_counts_once_its_node_has_found_no_new_image),
	JT_RUN(old_failure_waits_for_the_image_of_another_reachable_node),
	JT_RUN(during_a_rollout_only_a_failure_of_this_apply_counts))
