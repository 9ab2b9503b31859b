/* SPDX-License-Identifier: Apache-2.0
 *
 * The phases of restores and moves, and the choice of their node. */
#include "daemons/schedd/data/operation.h"

#include "daemons/schedd/data/operation_node.h"
#include "daemons/schedd/data/single.h"
#include "libjaco/rules/takeover.h"
#include "tests/lib/test.h"

#define NOW INT64_C(1800000000000)

static const char *const users[] = {"db", "backup-db"};
static const char *names[] = {"data"}, *volumes[] = {"jaco_shop_data"};
static const struct world_job backup = {.is_backup = true};

/* shop/db runs on n1, of three nodes; one restore of it has been submitted. */
static struct {
	struct jaco_arena arena;
	struct world world;
	struct world_node nodes[3];
	struct world_service services[2];
	struct world_replica replicas[2];
	struct world_observed observed[2];
	struct world_operation operations[OPERATION_KEPT + 1];
	struct world_operation *one;
	struct plan plan;
} the;

static struct world_replica replica_on_n1(const char *id, const char *service)
{
	return (struct world_replica){.id = id,
				      .deployment = "shop",
				      .service = service,
				      .phase = WORLD_SETTLED,
				      .now = {.host = "n1", .spec_hash = "old", .generation = 1}};
}

static void begin(enum jaco_operation_source source)
{
	static const char *const hosts[] = {"n1", "n2", "n3"};

	jaco_arena_fini(&the.arena);
	memset(&the, 0, sizeof(the));
	for (size_t i = 0; i < 3; i++)
		the.nodes[i] = (struct world_node){
			.name = hosts[i], .arch = "", .is_reachable = true, .has_engine = true};
	the.services[0] = (struct world_service){
		.deployment = "shop", .name = "backup-db", .job = &backup, .platform = ""};
	the.services[1] = (struct world_service){.deployment = "shop",
						 .name = "db",
						 .spec_hash = "old",
						 .platform = "",
						 .replicas = 1,
						 .is_stateful = true,
						 .volumes = volumes,
						 .n_volumes = 1};
	the.replicas[0] = replica_on_n1("shop-db-0", "db");
	the.observed[0] = (struct world_observed){
		.id = "shop-db-0", .host = "n1", .generation = 1, .state = JACO_REPLICA_RUNNING};
	the.one = the.operations;
	*the.one = (struct world_operation){.deployment = "shop",
					    .id = 1,
					    .source = source,
					    .has_hold = source != JACO_SOURCE_FILES &&
							source != JACO_SOURCE_DUMP,
					    .names = names,
					    .volumes = volumes,
					    .n_volumes = 1,
					    .services = users,
					    .n_services = 2,
					    .since_ms = NOW};
	if (source == JACO_SOURCE_NODE) {
		the.one->from_node = "n1";
		the.one->node = "n2";
	}
	the.world = (struct world){.now_ms = NOW,
				   .nodes = the.nodes,
				   .n_nodes = 3,
				   .services = the.services,
				   .n_services = 2,
				   .replicas = the.replicas,
				   .n_replicas = 1,
				   .observed = the.observed,
				   .n_observed = 1,
				   .operations = the.operations,
				   .n_operations = 1};
}

/* Plan once and store the records.  Returns how many steps of kind @what were planned. */
static size_t pass(enum plan_what what)
{
	size_t n = 0;

	the.plan = (struct plan){.arena = &the.arena, .next_ms = INT64_MAX};
	world_sort(&the.world, &the.arena);
	operation_pass(&the.plan, &the.world);
	for (size_t i = 0; i < the.plan.n; i++) {
		const struct plan_op *op = &the.plan.ops[i];

		if (op->what == PLAN_PUT_OPERATION)
			the.operations[op->operation.id - 1] = op->operation;
		n += op->what == what;
	}
	return n;
}

static enum jaco_operation_phase next_phase(void)
{
	(void)pass(PLAN_SWITCH);
	return the.one->phase;
}

static void report(const char *worker, unsigned attempt, enum jaco_operation_phase phase,
		   bool is_finished)
{
	the.one->work = (struct world_work){
		.worker = worker, .attempt = attempt, .phase = phase, .is_finished = is_finished};
}

static void begin_filling(enum jaco_operation_source source)
{
	begin(source);
	(void)next_phase();
	report("a", 0, JACO_PHASE_FILL, false);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_EQ(the.one->attempt, 1);
}

static void begin_watching(void)
{
	begin_filling(JACO_SOURCE_DUMP);
	the.one->phase = JACO_PHASE_WATCH;
	the.one->switched = 2;
	the.services[1].epoch = 2;
}

static void lose(size_t node)
{
	the.nodes[node].is_reachable = false;
	the.nodes[node].unreachable_since_ms = the.nodes[node].lost_ms = the.world.now_ms;
}

JT_CASE(a_restore_switches_only_after_the_fill)
{
	begin_filling(JACO_SOURCE_DUMP);
	JT_STR(the.one->node, "n1");
	report("a", 1, JACO_PHASE_CHECK, false);
	the.one->work.snapshot = "0123abcd";
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_STR(the.one->snapshot, "0123abcd");
	JT_EQ(pass(PLAN_PUT_OPERATION), 0);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	JT_EQ(pass(PLAN_SWITCH), 1);
	lose(0);
	JT_EQ(pass(PLAN_SWITCH), 0);
}

JT_CASE(a_move_holds_the_writers_between_fill_and_switch)
{
	begin_filling(JACO_SOURCE_NODE);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	report("a", 1, JACO_PHASE_HOLD, true);
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
}

JT_CASE(runtimed_restart_begins_a_new_attempt_and_old_reports_are_ignored)
{
	begin_filling(JACO_SOURCE_NODE);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	report("b", 0, JACO_PHASE_FILL, false);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_EQ(the.one->attempt, 2);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(pass(PLAN_PUT_OPERATION), 0);
	report("a", 0, JACO_PHASE_FILL, false);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	for (unsigned i = 0; i < OPERATION_ATTEMPTS && the.one->phase == JACO_PHASE_FILL; i++) {
		report(i % 2 ? "c" : "d", 0, JACO_PHASE_FILL, false);
		(void)next_phase();
	}
	JT_STR(the.one->message, "jaco-runtimed on n2 was restarted 5 times");
}

JT_CASE(directories_are_exchanged_before_the_switch_however_long_that_takes)
{
	begin_filling(JACO_SOURCE_DUMP);
	the.one->is_directory = the.one->exchanges = true;
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	JT_EQ(pass(PLAN_SWITCH), 0);
	lose(0);
	the.world.now_ms += 10 * OPERATION_AWAY_MS;
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	the.nodes[0].is_reachable = true;
	report("b", 1, JACO_PHASE_SWITCH, true);
	JT_EQ(pass(PLAN_SWITCH), 1);
}

static void begin_exchanging(void)
{
	begin(JACO_SOURCE_DUMP);
	the.one->n_volumes = 0;
	the.one->database = "blog";
	the.one->service = "db";
	(void)next_phase();
	report("a", 0, JACO_PHASE_FILL, false);
	(void)next_phase();
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	JT_EQ(pass(PLAN_SWITCH), 0);
}

JT_CASE(a_single_database_switches_once_the_standby_has_its_exchange)
{
	begin_exchanging();
	the.one->standby_ms = NOW - 1;
	report("a", 1, JACO_PHASE_SWITCH, true);
	JT_EQ(pass(PLAN_SWITCH) + pass(PLAN_SWITCH), 0);
	JT_TRUE(the.plan.next_ms <= NOW + 1000);
	the.one->standby_ms = NOW;
	JT_EQ(pass(PLAN_SWITCH), 1);
	the.one->standby_ms = NOW - 1;
	the.world.now_ms += SINGLE_STANDBY_MS;
	JT_EQ(pass(PLAN_SWITCH), 1);
}

JT_CASE(a_single_database_follows_a_takeover_and_yields_to_a_restore_of_all)
{
	begin_exchanging();
	lose(0);
	the.world.now_ms += 10 * OPERATION_AWAY_MS;
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	the.replicas[0].now.host = "n2";
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_STR(the.one->node, "n2");
	the.operations[1] = (struct world_operation){.deployment = "shop",
						     .id = 2,
						     .source = JACO_SOURCE_DUMP,
						     .phase = JACO_PHASE_DONE,
						     .switched = 2,
						     .services = users,
						     .n_services = 2};
	the.world.n_operations = 2;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
	the.replicas[0].now.host = "n3";
	(void)next_phase();
	JT_TRUE(the.one->is_dismissed && !the.one->is_cleaned);
	JT_STR(the.one->node, "n3");
}

JT_CASE(unreachable_node_fails_the_operation_and_cleans_up_later)
{
	begin_filling(JACO_SOURCE_FILES);
	lose(0);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_EQ(the.plan.next_ms, NOW + OPERATION_AWAY_MS);
	the.world.now_ms = the.plan.next_ms;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
	JT_STR(the.one->message, "n1 is unreachable");
	the.one->is_orphan = true;
	the.world.now_ms += 10 * OPERATION_AWAY_MS;
	JT_EQ(pass(PLAN_DROP_OPERATION), 0);
	report("b", 1, JACO_PHASE_FAILED, true);
	JT_EQ(pass(PLAN_PUT_OPERATION), 1);
	JT_EQ(pass(PLAN_DROP_OPERATION), 1);
}

JT_CASE(hold_phase_has_a_shorter_timeout_for_a_dead_runtimed)
{
	begin_filling(JACO_SOURCE_NODE);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	the.one->silent_ms = NOW;
	the.world.now_ms += OPERATION_HOLD_AWAY_MS;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
}

JT_CASE(writers_are_not_held_for_a_target_that_is_down)
{
	begin_filling(JACO_SOURCE_NODE);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	lose(1);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	the.nodes[1].is_down = true;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
}

JT_CASE(restore_on_a_dead_node_makes_way_for_the_standby)
{
	begin_filling(JACO_SOURCE_FILES);
	the.services[1].needs_takeover = true;
	lose(0);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_EQ(the.plan.next_ms, NOW + OPERATION_HOLD_AWAY_MS);
	the.nodes[0].is_down = true;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
}

JT_CASE(error_or_deletion_fails_the_operation)
{
	begin_filling(JACO_SOURCE_DUMP);
	report("a", 1, JACO_PHASE_FILL, false);
	the.one->work.error = "check exited with status 1";
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
	JT_STR(the.one->message, "check exited with status 1");
	begin_filling(JACO_SOURCE_DUMP);
	the.one->is_orphan = true;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
}

JT_CASE(new_backups_wait_for_a_restore_and_its_switch_waits_for_a_running_backup)
{
	begin_filling(JACO_SOURCE_DUMP);
	JT_TRUE(operation_delays_job(&the.world, &the.services[0]));
	the.replicas[the.world.n_replicas++] = replica_on_n1("shop-backup-db-0", "backup-db");
	the.observed[1] = the.observed[0];
	the.observed[the.world.n_observed++].id = "shop-backup-db-0";
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	the.world.now_ms += OPERATION_BACKUP_MS;
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	the.one->phase = JACO_PHASE_DONE;
	JT_FALSE(operation_delays_job(&the.world, &the.services[0]));
}

JT_CASE(operation_is_done_when_the_service_runs_on_new_data_or_is_stopped)
{
	begin_watching();
	JT_EQ(next_phase(), JACO_PHASE_WATCH);
	the.replicas[0].now.epoch = 2;
	JT_EQ(next_phase(), JACO_PHASE_DONE);
	begin_watching();
	the.services[1].is_stopped = true;
	JT_EQ(next_phase(), JACO_PHASE_DONE);
	begin_watching();
	the.observed[0].code = "data_missing";
	JT_EQ(next_phase(), JACO_PHASE_WATCH);
	the.replicas[0].now.revision = 2;
	JT_EQ(next_phase(), JACO_PHASE_DONE);
}

JT_CASE(a_service_that_fails_keeps_the_new_data)
{
	begin_watching();
	the.replicas[0].now.epoch = 2;
	the.observed[0].state = JACO_REPLICA_FAILED;
	the.observed[0].since_ms = NOW;
	the.observed[0].message = "exited with status 1";
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
	JT_STR(the.one->message, "db does not start on the new data: exited with status 1");
	JT_EQ(pass(PLAN_PUT_OPERATION), 0);
	JT_EQ(the.one->switched, 2);
	the.observed[0].state = JACO_REPLICA_RUNNING;
	(void)next_phase();
	JT_TRUE(the.one->is_dismissed);
}

JT_CASE(later_operations_supersede_a_failure_and_push_out_old_records)
{
	begin(JACO_SOURCE_DUMP);
	the.one->phase = JACO_PHASE_FAILED;
	the.one->is_cleaned = true;
	for (size_t i = 1; i <= OPERATION_KEPT; i++) {
		JT_EQ(pass(PLAN_DROP_OPERATION), 0);
		JT_EQ(the.one->is_dismissed, i > 1);
		the.operations[i] = *the.one;
		the.operations[i].id = ++the.world.n_operations;
	}
	JT_EQ(pass(PLAN_DROP_OPERATION), 1);
}

JT_CASE(lost_data_is_spread_but_one_service_stays_together)
{
	begin(JACO_SOURCE_FILES);
	lose(0);
	for (size_t i = 1; i < 3; i++) {
		the.operations[i] = *the.one;
		the.operations[i].id = ++the.world.n_operations;
	}
	the.operations[1].deployment = "blog";
	(void)next_phase();
	JT_STR(the.operations[0].node, "n2");
	JT_STR(the.operations[1].node, "n3");
	JT_STR(the.operations[2].node, "n2");
	JT_NULL(the.one->from_node);
}

JT_CASE(node_lost_before_the_operation_starts_is_replaced_after_a_delay)
{
	begin(JACO_SOURCE_DUMP);
	(void)next_phase();
	lose(0);
	the.nodes[0].lost_ms = 0;
	JT_EQ(pass(PLAN_PUT_OPERATION), 0);
	the.world.now_ms += OPERATION_REBOOT_MS;
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	JT_STR(the.one->node, "n2");
	begin(JACO_SOURCE_DUMP);
	the.one->node = "n1";
	lose(0);
	(void)next_phase();
	JT_STR(the.one->node, "n1");
}

JT_CASE(a_service_that_is_pinned_to_a_lost_node_names_its_placement)
{
	static const char *const hosts[] = {"n1"};

	begin(JACO_SOURCE_DUMP);
	lose(0);
	the.services[1].placement = JACO_PLACE_HOSTS;
	the.services[1].hosts = hosts;
	the.services[1].n_hosts = 1;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
	JT_NOT_NULL(strstr(the.one->message, "hosts: in jaco.yaml"));
}

JT_CASE(a_restore_to_another_node_leaves_no_data_behind)
{
	static const char *const two[] = {"jaco_shop_data", "jaco_shop_more"};

	begin(JACO_SOURCE_FILES);
	the.one->node = "n2";
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	the.services[1].volumes = two;
	the.services[1].n_volumes = 2;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
	JT_NOT_NULL(strstr(the.one->message, "db has other data on n1"));
}

JT_CASE(a_hold_that_stalls_fails_the_move)
{
	begin_filling(JACO_SOURCE_NODE);
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	the.world.now_ms += OPERATION_HOLD_MS - 1;
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	the.world.now_ms++;
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
}

JT_CASE(a_database_is_not_stopped_for_an_exchange_without_its_backup_job)
{
	begin_filling(JACO_SOURCE_DUMP);
	the.one->is_directory = true;
	the.services[0].is_retired = true;
	report("a", 1, JACO_PHASE_FILL, true);
	JT_EQ(next_phase(), JACO_PHASE_FAILED);
}

static void begin_promoting(void)
{
	begin(JACO_SOURCE_STANDBY);
	the.one->phase = JACO_PHASE_HOLD;
	the.one->from_node = "n1";
	the.one->node = "n2";
	the.one->is_synchronous = true;
}

JT_CASE(a_switch_to_a_synchronous_standby_continues_without_its_lost_primary)
{
	begin_promoting();
	lose(0);
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	JT_FALSE(the.one->abandons);
	the.world.now_ms += JACO_TAKEOVER_MS;
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	JT_TRUE(the.one->abandons && the.one->is_lossless);

	begin_promoting();
	lose(0);
	the.nodes[0].is_down = true;
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	JT_TRUE(the.one->abandons && the.one->is_lossless);
}

static void begin_preparing_two(void)
{
	begin_promoting();
	the.one->phase = JACO_PHASE_FILL;
	the.one->is_synchronous = false;
	the.operations[1] = *the.one;
	the.operations[1].id = the.world.n_operations = 2;
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	the.one->work.is_finished = true;
	JT_EQ(next_phase(), JACO_PHASE_FILL);
}

JT_CASE(prepared_promotions_hold_together_unless_one_is_slow)
{
	begin_preparing_two();
	the.operations[1].work.is_finished = true;
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	JT_EQ(the.operations[1].phase, JACO_PHASE_HOLD);

	begin_preparing_two();
	the.world.now_ms = the.plan.next_ms;
	JT_EQ(next_phase(), JACO_PHASE_HOLD);
	JT_EQ(the.operations[1].phase, JACO_PHASE_FILL);
}

JT_CASE(restores_of_a_deployment_switch_together)
{
	begin_filling(JACO_SOURCE_FILES);
	report("a", 1, JACO_PHASE_FILL, false);
	the.operations[1] = *the.one;
	the.operations[1].source = JACO_SOURCE_DUMP;
	the.operations[1].id = the.world.n_operations = 2;
	the.one->work.is_finished = true;
	JT_EQ(next_phase(), JACO_PHASE_FILL);
	the.operations[1].work.is_finished = true;
	JT_EQ(next_phase(), JACO_PHASE_SWITCH);
	JT_EQ(the.operations[1].phase, JACO_PHASE_SWITCH);
}

JT_MAIN(JT_RUN(restores_of_a_deployment_switch_together),
	JT_RUN(a_switch_to_a_synchronous_standby_continues_without_its_lost_primary),
	JT_RUN(prepared_promotions_hold_together_unless_one_is_slow),
	JT_RUN(a_hold_that_stalls_fails_the_move),
	JT_RUN(a_database_is_not_stopped_for_an_exchange_without_its_backup_job),
	JT_RUN(a_restore_switches_only_after_the_fill),
	JT_RUN(a_move_holds_the_writers_between_fill_and_switch),
	JT_RUN(runtimed_restart_begins_a_new_attempt_and_old_reports_are_ignored),
	JT_RUN(directories_are_exchanged_before_the_switch_however_long_that_takes),
	JT_RUN(a_single_database_switches_once_the_standby_has_its_exchange),
	JT_RUN(a_single_database_follows_a_takeover_and_yields_to_a_restore_of_all),
	JT_RUN(unreachable_node_fails_the_operation_and_cleans_up_later),
	JT_RUN(hold_phase_has_a_shorter_timeout_for_a_dead_runtimed),
	JT_RUN(writers_are_not_held_for_a_target_that_is_down),
	JT_RUN(restore_on_a_dead_node_makes_way_for_the_standby),
	JT_RUN(error_or_deletion_fails_the_operation),
	JT_RUN(new_backups_wait_for_a_restore_and_its_switch_waits_for_a_running_backup),
	JT_RUN(operation_is_done_when_the_service_runs_on_new_data_or_is_stopped),
	JT_RUN(a_service_that_fails_keeps_the_new_data),
	JT_RUN(later_operations_supersede_a_failure_and_push_out_old_records),
	JT_RUN(lost_data_is_spread_but_one_service_stays_together),
	JT_RUN(node_lost_before_the_operation_starts_is_replaced_after_a_delay),
	JT_RUN(a_service_that_is_pinned_to_a_lost_node_names_its_placement),
	JT_RUN(a_restore_to_another_node_leaves_no_data_behind))
