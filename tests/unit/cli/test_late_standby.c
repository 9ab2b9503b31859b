/* SPDX-License-Identifier: Apache-2.0
 *
 * test_late_standby.c - when a standby that does not follow its original is an alarm. */
#include "libjaco/base/time.h"
#include "tests/unit/cli/conditions.h"
#include "tests/unit/cli/world.h"

/* shop/db has run on n1 for years.  Its standby on n2 has never received a change. */
static void open_shop(struct world *world, bool is_complete)
{
	struct wire_standby_policy policy = {.kind = JACO_STANDBY_POSTGRES};
	struct wire_service db = {.name = "db",
				  .spec_hash = "x",
				  .replicas = 1,
				  .standby = &policy,
				  .standby_of = "db"};
	struct wire_replica_gen gen = {.generation = 1,
				       .host = "n1",
				       .revision = 1,
				       .spec_hash = "x",
				       .intent = JACO_INTENT_RUN};
	struct wire_obs_gen seen = {
		.generation = 1, .state = JACO_REPLICA_RUNNING, .healthy = true, .since = 1};
	struct wire_obs_standby copy = {
		.deployment = "shop", .id = 1, .problem = "connection refused"};

	begin(world);
	put(world, "/deployment/shop", &wire_deployment_desc,
	    &(struct wire_deployment){
		    .name = "shop", .revision = 1, .updated = 1, .services = {&db, 1}});
	put(world, "/replica/shop/db/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "shop-db-0",
				   .deployment = "shop",
				   .service = "db",
				   .generations = {&gen, 1}});
	put(world, "/obs/replica/shop-db-0@n1", &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .host = "n1",
				       .generations = {&seen, 1}});
	put(world, "/standby/shop/1", &wire_standby_desc,
	    &(struct wire_standby){.deployment = "shop",
				   .service = "db",
				   .id = 1,
				   .kind = policy.kind,
				   .from_node = "n1",
				   .node = "n2",
				   .complete = is_complete});
	put(world, "/obs/node/n2/standbys", &wire_obs_standbys_desc,
	    &(struct wire_obs_standbys){.standbys = {&copy, 1}});
}

/* @host has returned from a planned reboot @age_ms ago. */
static bool is_alarm_after(struct world *world, enum jaco_conditions_id id, const char *host,
			   uint64_t age_ms)
{
	static const char *const hosts[] = {"n1", "n2", "n3"};
	const struct jaco_conditions_item *one;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(hosts); i++)
		put(world, jaco_arena_printf(&world->arena, "/node/%s", hosts[i]), &wire_node_desc,
		    &(struct wire_node){.host = hosts[i],
					.raft_id = i + 1,
					.returned = strcmp(hosts[i], host) == 0
							    ? (uint64_t)jaco_time_wall_ms() - age_ms
							    : 0});
	one = find_condition(&world->view, NULL, id, &world->arena);
	JT_TRUE(one != NULL);
	return one && !one->is_excused && jaco_conditions_item_needs_action(one);
}

static void expect_two_minutes(bool is_complete, const char *code)
{
	enum jaco_conditions_id id = JACO_CONDITIONS_STANDBY_BEHIND;
	struct world world;

	open_shop(&world, is_complete);
	JT_FALSE(is_alarm_after(&world, id, "n1", 60000));
	JT_FALSE(is_alarm_after(&world, id, "n2", 60000));
	JT_TRUE(is_alarm_after(&world, id, "n2", 130000));
	JT_TRUE(is_alarm_after(&world, id, "n3", 60000));
	JT_STR(find_condition(&world.view, NULL, id, &world.arena)->code, code);
	end(&world);
}

JT_CASE(standby_may_be_behind_just_after_the_reboot_of_one_of_its_nodes)
{
	expect_two_minutes(true, "standby_behind");
}

JT_CASE(first_copy_may_fail_just_after_the_reboot_of_one_of_its_nodes)
{
	expect_two_minutes(false, "standby_missing");
}

/* Without a condition under the same key, hooks would report an earlier alarm as resolved. */
JT_CASE(standby_stays_behind_while_its_node_is_down_as_planned)
{
	const struct jaco_conditions_item *one;
	struct world world;

	open_shop(&world, true);
	JT_TRUE(is_alarm_after(&world, JACO_CONDITIONS_STANDBY_BEHIND, "n3", 0));
	put(&world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){
		    .host = "n2", .absent = true, .drain_started = (uint64_t)jaco_time_wall_ms()});
	put(&world, "/obs/node/n2/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE});
	one = CONDITION_IN(world, STANDBY_BEHIND);
	JT_TRUE(one && one->is_excused && one->is_note);
	end(&world);
}

JT_MAIN(JT_RUN(standby_may_be_behind_just_after_the_reboot_of_one_of_its_nodes),
	JT_RUN(standby_stays_behind_while_its_node_is_down_as_planned),
	JT_RUN(first_copy_may_fail_just_after_the_reboot_of_one_of_its_nodes))
