/* SPDX-License-Identifier: Apache-2.0
 *
 * test_placement.c - limits that are too large for the stories in tests/golden/placement. */
#include "daemons/schedd/place/placement.h"

#include "daemons/schedd/plan.h"
#include "tests/lib/test.h"

JT_CASE(a_node_gets_no_more_replicas_than_its_runtimed_can_list)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct world_node node = {.name = "n1",
				  .arch = "",
				  .is_reachable = true,
				  .has_engine = true,
				  .has_isolation = true,
				  .n_unplanned = PLACEMENT_REPLICAS_MAX - 1};
	struct world_service service = {.deployment = "shop",
					.name = "web",
					.spec_hash = "a",
					.image = "x",
					.platform = "",
					.network_of = "",
					.parallel = 1,
					.replicas = 2};
	struct world world = {.nodes = &node, .n_nodes = 1, .services = &service, .n_services = 1};
	struct plan plan;

	world_sort(&world, &arena);
	plan_make(&plan, &world, &arena);
	JT_STR(plan.ops[0].replica.now.host, "n1");
	JT_STR(plan.ops[1].replica.hurdle, "crowded");
}

JT_MAIN(JT_RUN(a_node_gets_no_more_replicas_than_its_runtimed_can_list))
