/* SPDX-License-Identifier: Apache-2.0
 *
 * Where a drill runs, and when it runs outside its schedule. */
#include "daemons/schedd/release/drill.h"

#include "daemons/schedd/release/turns.h"
#include "libjaco/model/manifest/service.h"
#include "tests/lib/test.h"

#define NOW INT64_C(1800000000000)

static const struct world_job backup = {.is_backup = true}, drill;

/* shop/db runs on the image "new", and its only backup has just become old enough. */
static struct {
	struct jaco_arena arena;
	struct world world;
	struct world_node node;
	struct world_service services[3];
	struct world_replica replicas[2];
	struct world_observed seen;
	struct world_cron cron;
	struct plan plan;
} the;

static void begin(void)
{
	jaco_arena_fini(&the.arena);
	memset(&the, 0, sizeof(the));
	the.node = (struct world_node){.name = "n1", .is_reachable = true, .has_engine = true};
	the.services[0] =
		(struct world_service){.deployment = "shop", .name = "backup-db", .job = &backup};
	the.services[1] =
		(struct world_service){.deployment = "shop", .name = "db", .spec_hash = "a"};
	the.services[2] = (struct world_service){
		.deployment = "shop", .name = "drill-db", .job = &drill, .network_of = "db"};
	for (size_t i = 0; i < 2; i++)
		the.replicas[i] = (struct world_replica){
			.id = the.services[i].name,
			.deployment = "shop",
			.service = the.services[i].name,
			.phase = i ? WORLD_SETTLED : WORLD_LEAVING,
			.now = {.host = "n1", .spec_hash = "a", .generation = 1}};
	the.seen = (struct world_observed){.id = "db",
					   .host = "n1",
					   .generation = 1,
					   .state = JACO_REPLICA_RUNNING,
					   .content = "new"};
	the.cron = (struct world_cron){.deployment = "shop",
				       .service = "backup-db",
				       .n_runs = 1,
				       .succeeded_ms = NOW - DRILL_DELAY_MS};
	the.world = (struct world){.now_ms = NOW,
				   .nodes = &the.node,
				   .n_nodes = 1,
				   .services = the.services,
				   .n_services = 3,
				   .replicas = the.replicas,
				   .n_replicas = 2,
				   .observed = &the.seen,
				   .n_observed = 1,
				   .crons = &the.cron,
				   .n_crons = 1};
	the.plan = (struct plan){.arena = &the.arena, .next_ms = INT64_MAX};
	world_sort(&the.world, &the.arena);
}

static bool is_due(const char *tested)
{
	return drill_is_due(&the.plan, &the.world, &the.services[2], tested);
}

static const char *get_tested(void)
{
	return drill_get_tested(&the.plan, &the.world, &the.services[2], NULL);
}

JT_CASE(the_first_backup_is_tested_once_while_it_is_recent)
{
	begin();
	assert_true(is_due(NULL));
	assert_false(is_due(get_tested()));
	the.cron.succeeded_ms = NOW;
	assert_false(is_due(NULL));
	JT_EQ(the.plan.next_ms, NOW + DRILL_DELAY_MS);
	the.cron.succeeded_ms = NOW - DRILL_RECENT_MS - 1;
	assert_false(is_due(NULL));
	assert_true(is_due("old"));
}

JT_CASE(a_drill_without_a_backup_does_not_count)
{
	begin();
	the.cron.succeeded_ms = 0;
	assert_false(is_due(NULL));
	assert_null(get_tested());
}

JT_CASE(a_drill_waits_for_backups_and_releases)
{
	begin();
	the.replicas[0].phase = WORLD_SETTLED;
	assert_false(is_due("old"));
	begin();
	the.replicas[1].phase = WORLD_MONITORING;
	assert_false(is_due("old"));
	begin();
	the.services[1].spec_hash = "b";
	assert_false(is_due("old"));
	begin();
	the.cron.n_runs = 0; /* a restored cluster */
	assert_false(is_due("old"));
}

static bool must_wait_beside(const char *host, bool has_database)
{
	struct plan_turn other = {host, has_database};
	struct plan_pass pass = {
		.plan = &the.plan, .world = &the.world, .service = &the.services[2]};

	begin();
	the.plan.turns = &other;
	the.plan.n_turns = 1;
	the.plan.has_turns = true;
	return turns_must_wait(&pass, &(struct world_cron){.n_runs = 0}, 0);
}

JT_CASE(a_node_drills_one_database_at_a_time)
{
	assert_true(must_wait_beside("n1", true));
	assert_false(must_wait_beside("n1", false));
	assert_false(must_wait_beside("n2", true));
}

JT_CASE(a_drill_tries_other_nodes_before_that_of_its_database)
{
	static const struct world_job roaming = {.roams = true};
	static const char *const names[] = {"n0", "n1", "n2", "n3"}, *const order[] = {"n3", "n0",
										       "n1"};
	struct world_node nodes[JACO_ARRAY_SIZE(names)];
	struct world_run runs[JACO_ARRAY_SIZE(order)];
	struct world_cron cron = {.runs = runs};
	const struct world_service *job = &the.services[2];

	begin();
	for (size_t i = 0; i < JACO_ARRAY_SIZE(nodes); i++)
		nodes[i] = (struct world_node){.name = names[i],
					       .arch = "amd64",
					       .intent = JACO_NODE_INTENT_ACTIVE,
					       .is_reachable = true,
					       .has_engine = true,
					       .has_isolation = true,
					       .memory_bytes = i == 2 ? 1000 : 4000};
	the.world.nodes = nodes;
	the.world.n_nodes = JACO_ARRAY_SIZE(nodes);
	the.services[1].platform = "";
	world_sort(&the.world, &the.arena);
	JT_STR(drill_choose_node(&the.world, job, &cron), "n1"); /* it needs a path there */
	the.services[2].job = &roaming;
	for (; cron.n_runs < JACO_ARRAY_SIZE(order); cron.n_runs++) {
		JT_STR(drill_choose_node(&the.world, job, &cron), order[cron.n_runs]);
		runs[cron.n_runs] = (struct world_run){.state = JACO_RUN_STOPPED,
						       .exit_code = JACO_BACKUP_NO_ROOM,
						       .host = order[cron.n_runs]};
	}
	JT_NULL(drill_choose_node(&the.world, job, &cron));
	runs[2].state = JACO_RUN_SKIPPED;
	JT_STR(drill_choose_node(&the.world, job, &cron), "n3");
}

JT_MAIN(JT_RUN(a_node_drills_one_database_at_a_time),
	JT_RUN(a_drill_tries_other_nodes_before_that_of_its_database),
	JT_RUN(the_first_backup_is_tested_once_while_it_is_recent),
	JT_RUN(a_drill_without_a_backup_does_not_count),
	JT_RUN(a_drill_waits_for_backups_and_releases))
