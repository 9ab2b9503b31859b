/* SPDX-License-Identifier: Apache-2.0
 *
 * What a plan says after the records it was made from have gone. */
#include "daemons/schedd/commit.h"

#include <string.h>

#include "tests/lib/test.h"

JT_CASE(audit_events_and_rollbacks_outlive_the_records_they_name)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	char deployment[] = "shop", service[] = "web", replica[] = "shop-web-0", host[] = "n1";
	char message[] = "not healthy in time";
	struct plan_op ops[] = {
		{.what = PLAN_AUDIT,
		 .why = "node lost",
		 .audit = {.type = "replica_rescheduled",
			   .deployment = deployment,
			   .service = service,
			   .replica = replica,
			   .host = host}},
		{.what = PLAN_ROLLBACK,
		 .why = "health gate failed",
		 .rollout = {.deployment = deployment, .service = service, .message = message}},
	};
	struct plan plan = {.ops = ops, .n = 2, .arena = &arena};
	struct wire_audit audit;

	commit_keep(&plan, &arena);
	memset(deployment, '?', sizeof(deployment) - 1);
	memset(service, '?', sizeof(service) - 1);
	memset(replica, '?', sizeof(replica) - 1);
	memset(host, '?', sizeof(host) - 1);
	memset(message, '?', sizeof(message) - 1);
	audit = commit_audit(&ops[0], &arena);
	JT_EQ(audit.payload.n, 5);
	JT_STR(audit.payload.v[0].value, "shop");
	JT_STR(audit.payload.v[1].value, "web");
	JT_STR(audit.payload.v[2].value, "shop-web-0");
	JT_STR(audit.payload.v[3].value, "n1");
	JT_STR(ops[1].rollout.deployment, "shop");
	JT_STR(ops[1].rollout.service, "web");
	JT_STR(ops[1].rollout.message, "not healthy in time");
}

JT_CASE(a_run_is_committed_with_the_record_that_tells_of_it)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct plan_op *ops = jaco_arena_alloc_n(&arena, COMMIT_OPS_MAX + 2, sizeof(*ops));
	struct plan plan = {.ops = ops, .n = COMMIT_OPS_MAX + 2, .arena = &arena};
	struct world world = {.now_ms = 1};
	struct jaco_view view = {.n = 0};
	struct wire_txn txn;
	size_t n_done;

	for (size_t i = 0; i < plan.n; i++)
		ops[i] = (struct plan_op){
			.what = PLAN_PUT_COUNTER,
			.counter = {.deployment = "shop",
				    .service = jaco_arena_printf(&arena, "s%zu", i)}};
	ops[COMMIT_OPS_MAX - 1] = (struct plan_op){
		.what = PLAN_PUT_CRON,
		.cron = {.deployment = "shop", .service = "tidy", .clock = "@daily UTC",
			 .problem = ""}};
	JT_TRUE(commit_build(&txn, &n_done, &plan, &world, &view, &arena));
	JT_EQ(n_done, COMMIT_OPS_MAX - 1);
}

static uint64_t compared_revision(const struct wire_txn *txn, const char *key)
{
	for (size_t i = 0; i < txn->compares.n; i++)
		if (strcmp(txn->compares.v[i].key, key) == 0)
			return txn->compares.v[i].revision;
	return 0;
}

JT_CASE(every_decision_holds_only_for_the_deployment_and_the_nodes_it_saw)
{
	static const struct world_shape there = {
		.host = "n1", .generation = 1, .spec_hash = "", .image = ""};
	static const struct world_shape before = {.host = "n2", .generation = 1};
	struct jaco_view_entry deployment = {.key = "/deployment/shop", .revision = 7},
			       left = {.key = "/node/n2", .revision = 9},
			       node = {.key = "/node/n1", .revision = 8};
	struct jaco_view_entry *entries[] = {&deployment, &node, &left};
	struct jaco_view view = {.v = entries, .n = 3};
	struct world_replica replica = {.id = "shop-web-0",
					.deployment = "shop",
					.service = "web",
					.now = there,
					.old = before,
					.code = "",
					.message = "",
					.mod = 5};
	struct world_rollout rollout = {
		.deployment = "shop", .service = "web", .code = "", .message = "", .mod = 5};
	struct world_cron cron = {
		.deployment = "shop", .service = "web", .clock = "", .problem = "", .mod = 5};
	struct plan_op ops[] = {
		{.what = PLAN_PUT_REPLICA, .replica = replica},
		{.what = PLAN_DROP_REPLICA, .replica = replica},
		{.what = PLAN_PUT_ROLLOUT, .rollout = rollout},
		{.what = PLAN_DROP_ROLLOUT, .rollout = rollout},
		{.what = PLAN_PUT_CRON, .cron = cron},
		{.what = PLAN_DROP_CRON, .cron = cron},
		{.what = PLAN_PUT_COUNTER,
		 .counter = {.deployment = "shop", .service = "web", .mod = 5}},
	};
	struct world world = {.now_ms = 1};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(ops); i++) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
		struct plan plan = {.ops = &ops[i], .n = 1, .arena = &arena};
		bool is_replica =
			ops[i].what == PLAN_PUT_REPLICA || ops[i].what == PLAN_DROP_REPLICA;
		struct wire_txn txn;
		size_t n_done;

		JT_TRUE(commit_build(&txn, &n_done, &plan, &world, &view, &arena));
		JT_EQ(compared_revision(&txn, "/deployment/shop"), 7);
		JT_EQ(compared_revision(&txn, "/node/n1"), is_replica ? 8 : 0);
		JT_EQ(compared_revision(&txn, "/node/n2"), is_replica ? 9 : 0);
	}
}

JT_MAIN(JT_RUN(every_decision_holds_only_for_the_deployment_and_the_nodes_it_saw),
	JT_RUN(a_run_is_committed_with_the_record_that_tells_of_it),
	JT_RUN(audit_events_and_rollbacks_outlive_the_records_they_name))
