/* SPDX-License-Identifier: Apache-2.0
 *
 * test_standby.c - when a standby is made, trusted, replaced and promoted, and what status says. */
#include "daemons/schedd/data/standby.h"

#include <string.h>

#include "daemons/schedd/fill.h"
#include "daemons/schedd/forecast/forecast.h"
#include "daemons/schedd/plan.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/rules/standby.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/standby.h"
#include "libjaco/wire/records.h"
#include "tests/lib/test.h"
#include "tests/unit/cli/conditions.h"

#define RESCHEDULE_MS INT64_C(60000)
#define POSTGRES      "postgres"
#define TEXT(...)     jaco_arena_printf(&the.arena, __VA_ARGS__)

/* shop/db runs on n1, of three nodes. */
static struct {
	struct jaco_loop loop;
	struct jaco_client client;
	struct jaco_view view;
	struct jaco_arena arena;
	struct world world;
	struct standby_plan plan;
	int64_t now_ms, reschedule_ms;
	uint64_t id; /* of the first standby */
} the;

static void put_raw(const char *key, const void *raw, size_t n)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_view_put(&the.view, key, ++the.view.revision, raw, n, &err), &err);
}

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	put_raw(key, raw.data, raw.n);
}

static void set_intent(const char *host, enum jaco_node_intent intent)
{
	put(TEXT("/node/%s", host), &wire_node_desc,
	    &(struct wire_node){.host = host, .intent = intent});
}

static void set_liveness(const char *host, enum jaco_liveness state)
{
	put(TEXT("/obs/node/%s/liveness", host), &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = state,
					.since = (uint64_t)the.now_ms,
					.heard = (uint64_t)the.now_ms});
}

/* @keys: those of db in jaco.yaml; @volume: those of its volume in the compose file. */
static void deploy(const char *image, const char *keys, const char *volume)
{
	const char *jaco = TEXT("{deployment: shop, services: [{name: db, %s}]}", keys);
	const char *compose = TEXT("{services: {db: {image: %s, volumes: ['data:/var/lib/x']}}, "
				   "volumes: {data: {%s}}}",
				   image, volume);
	struct wire_revision files = {.jaco = {jaco, strlen(jaco)},
				      .compose = {compose, strlen(compose)}};
	struct jaco_findings findings = JACO_FINDINGS_INIT(&the.arena);
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_deployment *record;

	JT_OK(jaco_records_manifest(&files, &findings, &manifest, &err), &err);
	record = jaco_records_deployment(manifest, &the.arena);
	record->revision = *volume ? 2 : 1;
	record->created = record->updated = 1;
	record->services.v[0].spec_hash = *volume ? "b" : "a";
	put("/deployment/shop", &wire_deployment_desc, record);
}

/* @code: why it does not run; or NULL. */
static void put_replica(const char *phase, const char *code)
{
	struct wire_replica_gen gen = {.generation = 1,
				       .host = "n1",
				       .revision = 1,
				       .spec_hash = "a",
				       .fence_ms = 30000};
	struct wire_replica replica = {.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .phase = phase,
				       .since = (uint64_t)the.now_ms,
				       .generations = {&gen, 1}};
	struct wire_obs_gen seen = {.generation = 1,
				    .state = code ? JACO_REPLICA_PENDING : JACO_REPLICA_RUNNING,
				    .code = code,
				    .since = 1};

	JACO_SET(&replica, replica, index, 0);
	put("/replica/shop/db/0", &wire_replica_desc, &replica);
	put("/obs/replica/shop-db-0@n1", &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .host = "n1",
				       .generations = {&seen, 1}});
}

static void report(const char *host, struct wire_obs_standby one)
{
	one.deployment = "shop";
	one.id = the.id;
	put(TEXT("/obs/node/%s/standbys", host), &wire_obs_standbys_desc,
	    &(struct wire_obs_standbys){.standbys = {&one, 1}});
}

/* Plan and commit until nothing changes. */
static void settle(void)
{
	for (int i = 0;; i++) {
		JT_TRUE(i < 5);
		fill_world(&the.world, &the.view, "leader", the.now_ms, the.reschedule_ms,
			   &the.arena);
		if (!standby_plan(&the.plan, &the.view, &the.view, &the.world, &the.arena))
			return;
		for (size_t k = 0; k < the.plan.txn.puts.n; k++)
			put_raw(the.plan.txn.puts.v[k].key, the.plan.txn.puts.v[k].value.data,
				the.plan.txn.puts.v[k].value.n);
		for (size_t k = 0; k < the.plan.txn.deletes.n; k++)
			jaco_view_remove(&the.view, the.plan.txn.deletes.v[k]);
	}
}

static void wait_for(int64_t ms)
{
	the.now_ms += ms;
	settle();
}

static const struct wire_standby *first(void)
{
	return jaco_view_get(&the.view, jaco_standby_key("shop", the.id, &the.arena));
}

static const struct wire_standby *current(void)
{
	return jaco_standby_find(&the.view, jaco_view_get(&the.view, "/deployment/shop"), "db")
		.record;
}

/* With a complete copy on n2, which is synchronous if the image is PostgreSQL's. */
static void begin(const char *image, const char *keys)
{
	static const char *const hosts[] = {"n1", "n2", "n3"};
	struct jaco_err err = JACO_ERR_INIT;

	memset(&the, 0, sizeof(the));
	the.now_ms = jaco_time_wall_ms() - 3600000; /* status compares with the real clock */
	the.reschedule_ms = RESCHEDULE_MS;
	JT_OK(jaco_loop_open(&the.loop, &err), &err);
	jaco_view_open(&the.view, &the.loop, &the.client, fill_prefixes, 20, "", NULL, NULL);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(hosts); i++) {
		set_intent(hosts[i], JACO_NODE_INTENT_ACTIVE);
		set_liveness(hosts[i], JACO_LIVENESS_ALIVE);
		put(TEXT("/obs/node/%s/engine", hosts[i]), &wire_obs_engine_desc,
		    &(struct wire_obs_engine){.state = "ready"});
		put(TEXT("/obs/node/%s/firewall", hosts[i]), &wire_obs_firewall_desc,
		    &(struct wire_obs_firewall){.ready = true});
	}
	deploy(image, TEXT("standby: true, %s", keys), "");
	settle();
	JT_TRUE(current() == NULL);
	put_replica("settled", NULL);
	settle();
	JT_STR(current()->from_node, "n1");
	JT_FALSE(current()->complete);
	the.id = current()->id;
	report(current()->node,
	       (struct wire_obs_standby){
		       .checked = true, .complete = true, .copied = (uint64_t)the.now_ms});
	report("n1", (struct wire_obs_standby){.in_sync = jaco_str_eq(image, POSTGRES)});
	settle();
}

static void end(void)
{
	jaco_view_close(&the.view);
	jaco_loop_close(&the.loop);
	jaco_arena_fini(&the.arena);
}

static void lose(const char *host)
{
	set_liveness(host, JACO_LIVENESS_UNREACHABLE);
	settle();
}

JT_CASE(a_standby_goes_to_a_node_that_the_service_may_use)
{
	begin("app", "placement: hosts, hosts: [n1, n3]");
	JT_STR(current()->node, "n3");
	JT_STR(current()->volumes.v[0].from, "jaco_shop_data");
	JT_TRUE(current()->complete && !current()->synchronous);
	end();
}

JT_CASE(a_standby_leaves_a_node_where_its_port_is_taken)
{
	const char *port = "5432/tcp@127.0.0.1";
	struct wire_replica_gen gen = {
		.generation = 1, .host = "n2", .revision = 1, .spec_hash = "a"};
	struct wire_deployment record;
	struct wire_service service;

	begin("app", "");
	record = *(const struct wire_deployment *)jaco_view_get(&the.view, "/deployment/shop");
	service = record.services.v[0];
	service.host_ports = (struct wire_strs){&port, 1};
	record.services.v = &service;
	put("/deployment/shop", &wire_deployment_desc, &record);
	settle();
	JT_STR(current()->node, "n2");

	record = *(const struct wire_deployment *)jaco_view_get(&the.view, "/deployment/shop");
	service = record.services.v[0];
	service.standby = NULL;
	record.services.v = &service;
	record.name = "blog";
	put("/deployment/blog", &wire_deployment_desc, &record);
	put("/replica/blog/db/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "blog-db-0",
				   .deployment = "blog",
				   .service = "db",
				   .phase = "settled",
				   .generations = {&gen, 1}});
	settle();
	JT_STR(current()->node, "n3");
	end();
}

/* shop/db gets a directory, which blog/db uses on @host. */
static void share_directory(const char *host)
{
	const char *path = "/srv/db";
	struct wire_replica_gen gen = {
		.generation = 1, .host = host, .revision = 1, .spec_hash = "a"};
	struct wire_deployment record =
		*(const struct wire_deployment *)jaco_view_get(&the.view, "/deployment/shop");
	struct wire_service service = record.services.v[0];
	struct wire_standby_policy policy = *service.standby;

	record.name = "blog";
	record.services.v = &service;
	service.directories = (struct wire_strs){&path, 1};
	service.standby = NULL;
	put("/deployment/blog", &wire_deployment_desc, &record);
	put("/replica/blog/db/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "blog-db-0",
				   .deployment = "blog",
				   .service = "db",
				   .phase = "settled",
				   .generations = {&gen, 1}});
	record.name = "shop";
	service.standby = &policy;
	policy.data.v = jaco_arena_memdup(&the.arena, policy.data.v, sizeof(*policy.data.v));
	policy.data.v[0].value = path;
	put("/deployment/shop", &wire_deployment_desc, &record);
	settle();
}

JT_CASE(a_standby_avoids_a_node_where_another_deployment_uses_its_directory)
{
	begin("app", "");
	share_directory("n2");
	JT_STR(current()->node, "n3");
	end();

	begin("app", "");
	share_directory("n3");
	JT_STR(current()->node, "n2");
	end();
}

JT_CASE(only_the_progress_of_a_copy_needs_no_pass)
{
	struct wire_obs_standby one = {.deployment = "shop", .id = 1, .copied = 1}, next = one;
	struct wire_obs_standbys before = {.standbys = {&one, 1}}, after = {.standbys = {&next, 1}};

	next.copied++;
	JT_TRUE(standby_is_routine(&before, &after));
	next.complete = true;
	JT_FALSE(standby_is_routine(&before, &after));
	after.standbys.n = 0;
	JT_FALSE(standby_is_routine(&before, &after));
}

JT_CASE(a_report_of_an_earlier_round_does_not_make_it_synchronous)
{
	begin(POSTGRES, "");
	JT_TRUE(current()->synchronous);
	report("n1", (struct wire_obs_standby){.in_sync = 1, .stalled = 1});
	settle();
	JT_TRUE(!current()->synchronous && current()->round == 2);
	report("n1", (struct wire_obs_standby){.in_sync = 1});
	settle();
	JT_FALSE(current()->synchronous);
	report("n1", (struct wire_obs_standby){.in_sync = 2, .stalled = 1});
	settle();
	JT_TRUE(current()->synchronous && current()->round == 2);
	end();
}

JT_CASE(a_standby_that_lost_its_copy_is_not_promoted)
{
	begin(POSTGRES, "failover: reschedule");
	report("n2", (struct wire_obs_standby){.checked = false});
	settle();
	JT_TRUE(current()->synchronous);
	report("n2", (struct wire_obs_standby){.checked = true});
	lose("n1");
	wait_for(2 * RESCHEDULE_MS);
	JT_TRUE(!current()->synchronous && !the.plan.n_promotions);
	end();
}

JT_CASE(a_synchronous_standby_takes_over_after_ten_seconds)
{
	begin(POSTGRES, "");
	lose("n1");
	JT_TRUE(!the.plan.n_promotions && the.plan.next_ms == the.now_ms + 10000);
	wait_for(10000);
	JT_STR(the.plan.promotions->part, "db");
	JT_FALSE(the.plan.promotions->confirmed);
	the.reschedule_ms = -1;
	settle();
	JT_TRUE(the.plan.n_promotions == 0);
	end();
}

JT_CASE(a_copy_takes_over_only_if_the_loss_is_allowed)
{
	begin("app", "");
	lose("n1");
	wait_for(10 * RESCHEDULE_MS);
	JT_TRUE(the.plan.n_promotions == 0);
	JT_STR(COMMANDS_IN(the, STANDBY_NEEDED), "jaco promote shop/db");
	JT_TRUE(strstr(CONDITION_IN(the, STANDBY_NEEDED)->cause, "up to 6s of writes"));
	end();
	begin("app", "failover: reschedule");
	lose("n1");
	wait_for(RESCHEDULE_MS - 1);
	JT_EQ(first()->takes_over, the.now_ms + 1);
	JT_TRUE(the.plan.n_promotions == 0);
	wait_for(1);
	JT_TRUE(the.plan.promotions->confirmed);
	end();
}

/* The container on n1 has ended @failures times in a row, with @fault. */
static void fail_primary(uint32_t failures, enum jaco_faults_id fault)
{
	struct wire_fault why = {.code = jaco_faults_rows[fault].code};
	struct wire_obs_gen seen = {.generation = 1,
				    .state = JACO_REPLICA_DEGRADED,
				    .since = (uint64_t)the.now_ms,
				    .failures = failures,
				    .fault = &why};

	put("/obs/replica/shop-db-0@n1", &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .host = "n1",
				       .generations = {&seen, 1}});
	settle();
}

JT_CASE(a_primary_that_keeps_exiting_hands_over_once)
{
	struct wire_operation takeover = {.deployment = "shop",
					  .id = 7,
					  .part = "db",
					  .services = {(const char *[]){"db"}, 1},
					  .phase = JACO_PHASE_DONE,
					  .kind = JACO_OPERATION_PROMOTE,
					  .node = "n1",
					  .abandons = true,
					  .switched = 1,
					  .created = 1};

	begin(POSTGRES, "");
	fail_primary(3, JACO_FAULTS_EXITED);
	JT_EQ(the.plan.n_promotions, 0);
	fail_primary(9, JACO_FAULTS_UNHEALTHY);
	JT_EQ(the.plan.n_promotions, 0);
	fail_primary(4, JACO_FAULTS_EXITED);
	JT_TRUE(the.plan.promotions->abandon && !the.plan.promotions->confirmed);
	takeover.since = (uint64_t)the.now_ms;
	put("/operation/shop/7", &wire_operation_desc, &takeover);
	wait_for(STANDBY_CALM_MS - 1);
	JT_EQ(the.plan.n_promotions, 0);
	JT_STR(COMMANDS_IN(the, STANDBY_OFFERED), "jaco promote shop/db");
	wait_for(1);
	JT_EQ(the.plan.n_promotions, 1);
	end();
}

JT_CASE(neither_a_bad_release_nor_a_copy_hands_over)
{
	begin(POSTGRES, "");
	put_replica("gating", NULL);
	fail_primary(9, JACO_FAULTS_EXITED);
	JT_EQ(the.plan.n_promotions, 0);
	put_replica("settled", NULL);
	put("/rollout/shop/db", &wire_rollout_desc,
	    &(struct wire_rollout){
		    .deployment = "shop", .service = "db", .state = JACO_ROLLOUT_IN_PROGRESS});
	fail_primary(9, JACO_FAULTS_EXITED);
	JT_EQ(the.plan.n_promotions, 0);
	end();
	begin("app", "failover: reschedule");
	fail_primary(9, JACO_FAULTS_EXITED);
	JT_EQ(the.plan.n_promotions, 0);
	JT_STR(COMMANDS_IN(the, STANDBY_OFFERED), "jaco promote shop/db");
	end();
}

JT_CASE(a_round_does_not_end_during_a_promotion)
{
	struct wire_operation operation = {.deployment = "shop",
					   .id = 7,
					   .part = "db",
					   .phase = JACO_PHASE_HOLD,
					   .created = 1};
	struct wire_standby claimed;

	begin(POSTGRES, "");
	claimed = *current();
	claimed.operation = 7;
	put(jaco_standby_key("shop", the.id, &the.arena), &wire_standby_desc, &claimed);
	put("/operation/shop/7", &wire_operation_desc, &operation);
	report("n1", (struct wire_obs_standby){.stalled = 1});
	settle();
	JT_TRUE(current()->synchronous && current()->round == 1);
	operation.phase = JACO_PHASE_FAILED;
	put("/operation/shop/7", &wire_operation_desc, &operation);
	settle();
	JT_TRUE(!current()->synchronous && current()->round == 2 && !current()->operation);
	end();
}

JT_CASE(a_drain_does_not_stop_a_database_for_a_standby_that_cannot_start)
{
	struct wire_obs_standby copy = {.checked = true, .complete = true, .problem = "no network"};

	begin(POSTGRES, "");
	report("n1", (struct wire_obs_standby){.stalled = current()->round});
	report("n2", copy);
	settle();
	set_intent("n1", JACO_NODE_INTENT_DRAINING);
	settle();
	JT_EQ(the.plan.n_promotions, 0);
	copy.streaming = true;
	report("n2", copy);
	settle();
	JT_EQ(the.plan.n_promotions, 1);
	end();
}

JT_CASE(a_drain_promotes_a_primary_and_moves_a_standby)
{
	begin("app", "");
	set_intent("n1", JACO_NODE_INTENT_DRAINING);
	settle();
	JT_TRUE(the.plan.n_promotions && !the.plan.promotions->confirmed);
	set_intent("n1", JACO_NODE_INTENT_ACTIVE);
	set_intent("n2", JACO_NODE_INTENT_DRAINING);
	settle();
	JT_TRUE(first()->retired);
	JT_STR(current()->node, "n3");
	end();
}

/* As after a promotion from n2 to n1. */
static void begin_reversed(void)
{
	struct wire_standby record;

	begin(POSTGRES, "");
	record = *current();
	record.has = record.complete = record.synchronous = false;
	record.reuses = 7;
	put(jaco_standby_key("shop", the.id, &the.arena), &wire_standby_desc, &record);
	report("n2", (struct wire_obs_standby){.checked = true});
}

JT_CASE(an_old_primary_is_waited_for_longer_if_it_was_drained)
{
	begin_reversed();
	lose("n2");
	wait_for(RESCHEDULE_MS - 1);
	JT_FALSE(first()->retired);
	wait_for(1);
	JT_STR(current()->node, "n3");
	end();
	begin_reversed();
	set_intent("n2", JACO_NODE_INTENT_DRAINING);
	lose("n2");
	wait_for(14 * 60000);
	JT_FALSE(first()->retired);
	wait_for(60000);
	JT_STR(current()->node, "n3");
	end();
}

JT_CASE(the_data_of_an_old_primary_stays_until_it_has_followed_the_new_one)
{
	begin_reversed();
	deploy(POSTGRES, "", "");
	settle();
	JT_NULL(first()); /* dropped without being retired */
	end();
}

JT_CASE(the_data_of_an_old_primary_stays_if_the_new_one_is_lost)
{
	begin_reversed();
	lose("n1");
	deploy(POSTGRES, "standby: true", "name: restored");
	settle();
	JT_NULL(first()); /* dropped without being retired */
	end();
}

static void set_stopped(bool is_stopped)
{
	struct wire_deployment record =
		*(const struct wire_deployment *)jaco_view_get(&the.view, "/deployment/shop");

	record.has = 0;
	record.stopped = is_stopped;
	put("/deployment/shop", &wire_deployment_desc, &record);
	settle();
}

JT_CASE(a_stopped_database_keeps_its_standby_until_it_starts)
{
	begin(POSTGRES, "");
	set_stopped(true);
	lose("n1");
	wait_for(10 * RESCHEDULE_MS);
	JT_TRUE(the.plan.n_promotions == 0 && current()->synchronous);
	set_stopped(false);
	JT_EQ(the.plan.n_promotions, 1);
	end();
}

JT_CASE(stopped_files_get_a_new_standby)
{
	struct wire_obs_volume volume = {.name = "jaco_shop_data", .deployment = "shop"};

	begin("app", "");
	put("/obs/node/n1/volumes", &wire_obs_volumes_desc,
	    &(struct wire_obs_volumes){.volumes = {&volume, 1}});
	jaco_view_remove(&the.view, "/replica/shop/db/0");
	jaco_view_remove(&the.view, jaco_standby_key("shop", the.id, &the.arena));
	set_stopped(true);
	JT_STR(current()->from_node, "n1");
	end();
}

JT_CASE(a_standby_stays_on_an_absent_node_until_that_is_overdue)
{
	begin("app", "");
	put("/node/n2", &wire_node_desc,
	    &(struct wire_node){.host = "n2",
				.intent = JACO_NODE_INTENT_DRAINING,
				.absent = true,
				.drain_started = (uint64_t)the.now_ms});
	lose("n2");
	wait_for(JACO_ABSENCE_MS - 1);
	JT_FALSE(first()->retired);
	wait_for(1);
	JT_TRUE(first()->retired);
	end();
}

JT_CASE(a_retired_record_stays_until_both_nodes_have_cleaned_up)
{
	begin(POSTGRES, "");
	lose("n2");
	wait_for(STANDBY_PATIENCE * RESCHEDULE_MS - 1);
	JT_FALSE(first()->retired);
	wait_for(1);
	JT_TRUE(first()->retired && !first()->synchronous);
	JT_STR(current()->node, "n3");
	report("n1", (struct wire_obs_standby){.cleaned = true});
	settle();
	JT_TRUE(first() != NULL);
	report("n2", (struct wire_obs_standby){.cleaned = true});
	settle();
	JT_TRUE(first() == NULL);
	end();
}

JT_CASE(the_last_copy_is_never_removed)
{
	begin("app", "");
	lose("n1");
	set_intent("n2", JACO_NODE_INTENT_DRAINING);
	settle();
	deploy("app", "", "");
	settle();
	JT_FALSE(first()->retired);
	deploy("app", "standby: true", "name: restored");
	settle();
	JT_TRUE(first() == NULL); /* dropped without being retired, so its volume stays */
	end();
}

JT_CASE(a_copy_whose_original_was_replaced_is_kept_and_advised)
{
	begin("app", "");
	report("n2", (struct wire_obs_standby){
			     .checked = true, .complete = true, .foreign = true, .broken = true});
	wait_for(10 * RESCHEDULE_MS);
	JT_FALSE(first()->retired);
	JT_STR(COMMANDS_IN(the, STANDBY_DETACHED), "jaco promote shop/db");
	end();
}

JT_CASE(a_missing_original_is_replaced_by_the_standby_and_not_by_a_backup)
{
	begin(POSTGRES, "");
	put_replica("settled", "data_missing");
	JT_STR(COMMANDS_IN(the, STANDBY_DETACHED), "jaco promote shop/db");
	JT_TRUE(strstr(CONDITION_IN(the, STANDBY_DETACHED)->cause, "loses nothing"));
	JT_EQ(jaco_report_status(&the.view, NULL, NULL, NULL, &the.arena).alarms.n, 1);
	put_replica("settled", "pulling");
	deploy(POSTGRES, "standby: true", "name: restored");
	settle();
	JT_TRUE(first() == NULL); /* n1 lists no original, so the copy's volume stays */
	end();
}

JT_CASE(a_move_ends_the_standby_before_the_service_runs_again)
{
	const char *services[] = {"db"};

	begin(POSTGRES, "");
	put("/obs/node/n1/volumes", &wire_obs_volumes_desc,
	    &(struct wire_obs_volumes){.named = {(const char *[]){"jaco_shop_data"}, 1}});
	put("/operation/shop/7", &wire_operation_desc,
	    &(struct wire_operation){.deployment = "shop",
				     .kind = JACO_OPERATION_MOVE,
				     .part = "data",
				     .services = {services, 1},
				     .started = (uint64_t)the.now_ms,
				     .switched = 2});
	put_replica("stopping", NULL);
	settle();
	JT_TRUE(first()->retired);
	end();
}

JT_CASE(an_old_copy_is_a_fault)
{
	begin("app", "");
	report("n1", (struct wire_obs_standby){.problem = "the disk is full"});
	JT_NOT_NULL(CONDITION_IN(the, STANDBY_BEHIND));
	JT_TRUE(strstr(CONDITION_IN(the, STANDBY_BEHIND)->cause, "is 30s: the disk is full"));
	end();
}

/* Make the synchronous standby a copy with a tail, whose last pass was @age_ms ago. */
static void begin_tail(int64_t age_ms, uint64_t operation)
{
	struct wire_standby record;

	begin("app", "");
	record = *current();
	record.tail = record.synchronous = true;
	record.operation = operation;
	put(jaco_standby_key("shop", the.id, &the.arena), &wire_standby_desc, &record);
	report("n2", (struct wire_obs_standby){.checked = true,
					       .complete = true,
					       .copied = (uint64_t)(jaco_time_wall_ms() - age_ms)});
}

JT_CASE(a_tail_that_would_take_long_to_replay_is_a_fault)
{
	begin_tail(240000, 0);
	JT_NULL(CONDITION_IN(the, STANDBY_BEHIND));
	end();
	begin_tail(610000, 0);
	JT_NOT_NULL(CONDITION_IN(the, STANDBY_BEHIND));
	JT_TRUE(strstr(CONDITION_IN(the, STANDBY_BEHIND)->cause, "the log of the last 10m"));
	end();
}

JT_CASE(a_planned_switch_fails_while_commits_wait_in_vain)
{
	struct wire_operation_volume volume = {
		.name = "data", .from = "jaco_shop_data", .to = "copy"};

	begin_tail(0, 7);
	put("/operation/shop/7", &wire_operation_desc,
	    &(struct wire_operation){.deployment = "shop",
				     .id = 7,
				     .part = "db",
				     .phase = JACO_PHASE_FILL,
				     .source = JACO_SOURCE_STANDBY,
				     .standby = the.id,
				     .volumes = {&volume, 1},
				     .created = 1});
	settle();
	JT_NULL(the.world.operations->work.error);
	report("n1", (struct wire_obs_standby){.stalled = current()->round});
	settle();
	JT_NOT_NULL(the.world.operations->work.error);
	end();
}

/* n1 is lost, and a promotion to n2 has just switched. */
static void begin_switched(bool is_lossless)
{
	const char *services[] = {"db"};
	struct wire_operation_volume volume = {
		.name = "data", .from = "jaco_shop_data", .to = "copy"};

	begin(POSTGRES, "");
	lose("n1");
	put_replica("stopping", NULL);
	deploy(POSTGRES, "standby: true", "name: copy");
	put("/volume/shop/data", &wire_kept_volume_desc,
	    &(struct wire_kept_volume){.deployment = "shop",
				       .volume = "data",
				       .engine_name = "copy",
				       .node = "n2",
				       .revision = 2});
	put("/operation/shop/7", &wire_operation_desc,
	    &(struct wire_operation){.deployment = "shop",
				     .id = 7,
				     .source = JACO_SOURCE_STANDBY,
				     .part = "db",
				     .phase = JACO_PHASE_WATCH,
				     .volumes = {&volume, 1},
				     .services = {services, 1},
				     .from_node = "n1",
				     .node = "n2",
				     .created = 1,
				     .switched = 2,
				     .abandons = true,
				     .lossless = is_lossless});
	jaco_view_remove(&the.view, jaco_standby_key("shop", the.id, &the.arena));
}

/* The node of the replica, @ms after it was told to stop. */
static const char *host_after_switch(bool is_lossless, int64_t ms)
{
	const char *host = "n1";
	struct plan plan;

	begin_switched(is_lossless);
	fill_world(&the.world, &the.view, "leader", the.now_ms + ms, RESCHEDULE_MS, &the.arena);
	plan_make(&plan, &the.world, &the.arena);
	for (size_t i = 0; i < plan.n; i++)
		if (plan.ops[i].what == PLAN_PUT_REPLICA &&
		    jaco_str_eq(plan.ops[i].replica.now.host, "n2"))
			host = "n2";
	end();
	return host;
}

JT_CASE(a_promotion_that_loses_changes_waits_for_the_fence)
{
	JT_STR(host_after_switch(true, 0), "n2");
	JT_STR(host_after_switch(false, 34999), "n1");
	JT_STR(host_after_switch(false, 35000), "n2");
}

static bool has_note(const char *part)
{
	struct wire_status_report status =
		jaco_report_status(&the.view, NULL, NULL, NULL, &the.arena);

	for (size_t i = 0; i < status.notes.n; i++)
		if (strstr(status.notes.v[i], part))
			return true;
	return false;
}

JT_CASE(status_does_not_advise_waiting_for_the_old_node_after_the_switch)
{
	size_t n;

	begin_switched(false);
	JT_STR(jaco_standby_rows(&the.view, "shop", &the.arena, &n)->state, "promoting");
	JT_FALSE(has_note("wait for n1"));
	jaco_view_remove(&the.view, "/operation/shop/7");
	JT_TRUE(has_note("wait for n1"));
	end();
}

static void lose_engine(void)
{
	put("/obs/node/n1/engine", &wire_obs_engine_desc,
	    &(struct wire_obs_engine){.state = "engine_unavailable",
				      .since = (uint64_t)the.now_ms});
}

JT_CASE(a_dead_engine_promotes_a_synchronous_standby_and_status_offers_a_copy)
{
	begin(POSTGRES, "");
	lose_engine();
	wait_for(RESCHEDULE_MS - 1);
	JT_TRUE(the.plan.n_promotions == 0);
	wait_for(1);
	JT_TRUE(the.plan.n_promotions && !the.plan.promotions->confirmed);
	end();
	begin("app", "failover: reschedule");
	lose_engine();
	wait_for(10 * RESCHEDULE_MS);
	JT_TRUE(the.plan.n_promotions == 0);
	JT_STR(COMMANDS_IN(the, STANDBY_OFFERED), "jaco promote shop/db");
	end();
}

/* Its container exits @ms after the engine has stopped. */
static size_t count_promotions_after_exit(int64_t ms)
{
	struct wire_obs_gen seen = {.generation = 1, .state = JACO_REPLICA_DEGRADED, .gone = true};

	begin("app", "failover: reschedule");
	lose_engine();
	seen.since = (uint64_t)(the.now_ms + ms);
	put("/obs/replica/shop-db-0@n1", &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .host = "n1",
				       .generations = {&seen, 1}});
	wait_for(RESCHEDULE_MS);
	end();
	return the.plan.n_promotions;
}

JT_CASE(a_copy_takes_over_if_its_service_has_ended_with_the_engine)
{
	JT_EQ(count_promotions_after_exit(1000), 1);
	JT_EQ(count_promotions_after_exit(50000), 0);
}

static struct wire_without_row without_n1(void)
{
	struct forecast_input in = {&the.view, "n3", the.now_ms, the.reschedule_ms};

	return forecast_answer(&in, &(struct wire_without_query){.host = "n1"}, &the.arena)
		.replicas.v[0];
}

static bool is_promotion_advised(void)
{
	struct wire_status_report status =
		jaco_report_status(&the.view, NULL, NULL, NULL, &the.arena);

	for (size_t i = 0; i < status.alarms.n; i++)
		if (strstr(status.alarms.v[i], "jaco promote"))
			return true;
	return false;
}

JT_CASE(nobody_counts_on_a_standby_whose_engine_is_dead)
{
	begin(POSTGRES, "");
	JT_STR(without_n1().to, "n2");
	lose("n1");
	JT_TRUE(is_promotion_advised());
	put("/obs/node/n2/engine", &wire_obs_engine_desc,
	    &(struct wire_obs_engine){.state = "engine_unavailable"});
	wait_for(RESCHEDULE_MS);
	JT_NULL(without_n1().to);
	JT_FALSE(is_promotion_advised());
	JT_EQ(the.plan.n_promotions, 0);
	end();
}

JT_MAIN(JT_RUN(a_standby_avoids_a_node_where_another_deployment_uses_its_directory),
	JT_RUN(only_the_progress_of_a_copy_needs_no_pass),
	JT_RUN(an_old_primary_is_waited_for_longer_if_it_was_drained),
	JT_RUN(the_data_of_an_old_primary_stays_until_it_has_followed_the_new_one),
	JT_RUN(the_data_of_an_old_primary_stays_if_the_new_one_is_lost),
	JT_RUN(a_stopped_database_keeps_its_standby_until_it_starts),
	JT_RUN(a_copy_takes_over_if_its_service_has_ended_with_the_engine),
	JT_RUN(stopped_files_get_a_new_standby),
	JT_RUN(nobody_counts_on_a_standby_whose_engine_is_dead),
	JT_RUN(status_does_not_advise_waiting_for_the_old_node_after_the_switch),
	JT_RUN(a_dead_engine_promotes_a_synchronous_standby_and_status_offers_a_copy),
	JT_RUN(a_standby_goes_to_a_node_that_the_service_may_use),
	JT_RUN(a_standby_leaves_a_node_where_its_port_is_taken),
	JT_RUN(a_report_of_an_earlier_round_does_not_make_it_synchronous),
	JT_RUN(a_standby_that_lost_its_copy_is_not_promoted),
	JT_RUN(a_synchronous_standby_takes_over_after_ten_seconds),
	JT_RUN(a_copy_takes_over_only_if_the_loss_is_allowed),
	JT_RUN(a_primary_that_keeps_exiting_hands_over_once),
	JT_RUN(neither_a_bad_release_nor_a_copy_hands_over),
	JT_RUN(a_round_does_not_end_during_a_promotion),
	JT_RUN(a_tail_that_would_take_long_to_replay_is_a_fault),
	JT_RUN(a_planned_switch_fails_while_commits_wait_in_vain),
	JT_RUN(a_standby_stays_on_an_absent_node_until_that_is_overdue),
	JT_RUN(a_drain_does_not_stop_a_database_for_a_standby_that_cannot_start),
	JT_RUN(a_drain_promotes_a_primary_and_moves_a_standby),
	JT_RUN(a_retired_record_stays_until_both_nodes_have_cleaned_up),
	JT_RUN(the_last_copy_is_never_removed),
	JT_RUN(a_missing_original_is_replaced_by_the_standby_and_not_by_a_backup),
	JT_RUN(a_move_ends_the_standby_before_the_service_runs_again),
	JT_RUN(a_copy_whose_original_was_replaced_is_kept_and_advised),
	JT_RUN(an_old_copy_is_a_fault), JT_RUN(a_promotion_that_loses_changes_waits_for_the_fence))
