/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/store/census.h"

#include <string.h>

#include "libjaco/api/api_facts.h"
#include "libjaco/wire/codec.h"
#include "libjaco/wire/wire.h"
#include "tests/lib/memspace.h"
#include "tests/lib/test.h"

static struct {
	struct memspace mem;
	struct machine machine;
	struct jaco_arena arena;
	struct census census;
} world;

static void on_change(void *ctx, const struct machine_change *change)
{
	census_note(&world.census, change);
}

static void world_begin(void)
{
	struct jaco_err err = JACO_ERR_INIT;

	memset(&world, 0, sizeof(world));
	memspace_init(&world.mem);
	JT_OK(machine_open(&world.machine, &world.mem.space, &err), &err);
	world.machine.on_change = on_change;
}

static void world_end(void)
{
	census_clear(&world.census);
	machine_fini(&world.machine);
	memspace_fini(&world.mem);
	jaco_arena_fini(&world.arena);
}

static void apply(struct txn_op op)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	struct machine_result result = {.revision = 0};
	struct jaco_err err = JACO_ERR_INIT;

	txn_pack(&(struct txn){.ops = &op, .n_ops = 1}, &buf);
	JT_OK(machine_apply(&world.machine, world.machine.applied + 1,
			    (struct kv_bytes){buf.data, buf.n}, &world.arena, &result, &err),
	      &err);
}

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	apply((struct txn_op){.kind = TXN_PUT, .key = KV_TEXT(key), .value = {raw.data, raw.n}});
}

static void put_route(const char *key, const char *deployment)
{
	put(key, &wire_route_desc, &(struct wire_route){.deployment = deployment, .domain = "a"});
}

static void put_replica(const char *key, const char *host)
{
	struct wire_replica_gen gens[] = {{.host = "old"}, {.host = host}};

	put(key, &wire_replica_desc, &(struct wire_replica){.generations = {gens, 2}});
}

static void expect_filled_anew(size_t n)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct census fresh = {.n_observed = 0};
	const struct jaco_view *kept = census_view(&world.census, &world.machine, &err);
	const struct jaco_view *read = census_view(&fresh, &world.machine, &err);

	JT_EQ(kept->n, n);
	JT_EQ(read->n, n);
	for (size_t i = 0; i < n; i++) {
		jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;

		JT_STR(kept->v[i]->key, read->v[i]->key);
		JT_OK(jaco_pack(&packed, read->v[i]->desc, read->v[i]->msg, &err), &err);
		JT_TRUE(jaco_view_equals(kept->v[i], packed.data, packed.n));
	}
	census_clear(&fresh);
}

JT_CASE(a_census_that_followed_the_changes_equals_a_new_one)
{
	world_begin();
	put_route("/route/a/", "shop");
	expect_filled_anew(1);
	put_route("/route/a/", "blog");
	put_route("/route/b/", "shop");
	put("/deployment/shop", &wire_deployment_desc, &(struct wire_deployment){.name = "shop"});
	put("/subnet/shop/a/n1", &wire_subnet_desc, &(struct wire_subnet){.cidr = "10.0.0.0/24"});
	put_replica("/replica/shop/web/0", "n1");
	put("/revision/shop/1", &wire_counter_desc, &(struct wire_counter){.next = 1});
	expect_filled_anew(5);
	apply((struct txn_op){.kind = TXN_DELETE_PREFIX, .key = KV_TEXT("/route/")});
	expect_filled_anew(3);
	world_end();
}

JT_CASE(an_unreadable_record_is_an_error_until_it_is_replaced)
{
	struct jaco_err err = JACO_ERR_INIT;

	world_begin();
	expect_filled_anew(0);
	apply((struct txn_op){.kind = TXN_PUT, .key = KV_TEXT("/route/a/"), .value = KV_TEXT("x")});
	JT_FAILS_WITH(api_facts_check(&world.census.view, NULL, &err), VALIDATION_FAILED,
		      "/route/a/", &err);
	put_route("/route/a/", "shop");
	expect_filled_anew(1);
	JT_OK(api_facts_check(&world.census.view, NULL, &err), &err);
	world_end();
}

JT_CASE(an_unreadable_record_of_one_deployment_blocks_no_other)
{
	struct txn_op junk = {
		.kind = TXN_PUT, .key = KV_TEXT("/cron/shop/x"), .value = KV_TEXT("x")};
	struct jaco_err err = JACO_ERR_INIT;

	world_begin();
	apply(junk);
	expect_filled_anew(0);
	JT_FAILS_WITH(api_facts_check(&world.census.view, "shop", &err), VALIDATION_FAILED,
		      "/cron/", &err);
	JT_OK(api_facts_check(&world.census.view, "sho", &err), &err);
	JT_OK(api_facts_check(&world.census.view, "", &err), &err);
	apply((struct txn_op){.kind = TXN_DELETE_PREFIX, .key = KV_TEXT("/cron/shop/")});
	JT_OK(api_facts_check(&world.census.view, "shop", &err), &err);
	world_end();
}

static uint32_t count_replicas(const char *host)
{
	return census_count_replicas(census_view(&world.census, &world.machine, &JACO_ERR_INIT),
				     host);
}

JT_CASE(replicas_count_for_the_node_of_their_newest_generation)
{
	world_begin();
	put_replica("/replica/shop/web/0", "n1");
	put_replica("/replica/shop/web/1", "n1");
	put("/replica/shop/job/0", &wire_replica_desc,
	    &(struct wire_replica){.generations = {&(struct wire_replica_gen){.host = "n1"}, 1},
				   .done = true});
	JT_EQ(count_replicas("n1"), 2);
	JT_EQ(count_replicas("old"), 0);
	put_replica("/replica/shop/web/1", "n2");
	JT_EQ(count_replicas("n1"), 1);
	JT_EQ(count_replicas("n2"), 1);
	put_replica("/replica/blog/web/0", "n2");
	apply((struct txn_op){.kind = TXN_DELETE_PREFIX, .key = KV_TEXT("/replica/shop/")});
	JT_EQ(count_replicas("n1"), 0);
	JT_EQ(count_replicas("n2"), 1);
	world_end();
}

/* @state NULL: withdraw the report. */
static void report(struct records *records, const char *key, const char *state)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	const struct record *record;

	if (state)
		JT_OK(jaco_pack(&raw, &wire_obs_engine_desc,
				&(struct wire_obs_engine){.state = state}, &err),
		      &err);
	JT_EQ(records_publish(records, key, (struct kv_bytes){raw.data, raw.n}, &record, &err), 1);
	census_observe(&world.census, records);
}

JT_CASE(reports_come_change_and_go)
{
	static const char key[] = "/obs/node/n1/engine";
	const struct jaco_view *view = &world.census.view;
	struct records records;

	world_begin();
	records_init(&records, "n1", 1);
	put_route("/route/a/", "shop");
	expect_filled_anew(1);
	report(&records, key, "ready");
	JT_STR(((const struct wire_obs_engine *)jaco_view_get(view, key))->state, "ready");
	report(&records, key, "disk_full");
	JT_STR(((const struct wire_obs_engine *)jaco_view_get(view, key))->state, "disk_full");
	report(&records, key, NULL);
	expect_filled_anew(1);
	records_fini(&records);
	world_end();
}

JT_MAIN(JT_RUN(an_unreadable_record_of_one_deployment_blocks_no_other),
	JT_RUN(reports_come_change_and_go),
	JT_RUN(a_census_that_followed_the_changes_equals_a_new_one),
	JT_RUN(an_unreadable_record_is_an_error_until_it_is_replaced),
	JT_RUN(replicas_count_for_the_node_of_their_newest_generation))
