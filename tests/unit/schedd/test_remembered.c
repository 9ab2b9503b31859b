/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/release/remembered.h"

#include <string.h>

#include "libjaco/wire/records.h"
#include "tests/lib/test.h"

#define KEY  "/remembered/shop/app"
#define HOUR UINT64_C(3600000)

static struct jaco_client client;
static struct jaco_arena arena;
static struct jaco_loop loop;
static struct jaco_view view;

static void put(const char *key, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, desc, msg, &err), &err);
	JT_OK(jaco_view_put(&view, key, 7, raw.data, raw.n, &err), &err);
}

static void put_node(void)
{
	put("/node/n1", &wire_node_desc,
	    &(struct wire_node){.host = "n1", .raft_id = 1, .intent = JACO_NODE_INTENT_ACTIVE});
}

/* The only generation of a replica; it is reported with 10.0.0.@host unless that is 0. */
static void run(const char *service, unsigned index, uint32_t generation, unsigned host,
		uint64_t started_ms)
{
	const char *id = jaco_arena_printf(&arena, "shop-%s-%u", service, index);
	struct wire_replica_gen wanted = {.generation = generation, .host = "n1", .revision = 1,
					  .spec_hash = "a", .intent = JACO_INTENT_RUN,
					  .placed = started_ms};
	struct wire_replica_address address = {
		.network = "default", .address = jaco_arena_printf(&arena, "10.0.0.%u", host)};
	struct wire_obs_gen seen = {.generation = generation, .state = JACO_REPLICA_RUNNING,
				    .healthy = true, .since = started_ms, .started = started_ms,
				    .created = started_ms, .addresses = {&address, 1}};

	put(jaco_arena_printf(&arena, "/replica/shop/%s/%u", service, index), &wire_replica_desc,
	    &(struct wire_replica){.id = id, .deployment = "shop", .service = service,
				   .generations = {&wanted, 1}});
	if (host)
		put(jaco_arena_printf(&arena, "/obs/replica/%s@n1", id), &wire_obs_replica_desc,
		    &(struct wire_obs_replica){.id = id, .deployment = "shop", .service = service,
					       .host = "n1", .generations = {&seen, 1}});
}

/* app has 10.0.0.2, and front started beside it. */
static void begin(uint32_t replicas, bool is_stateful)
{
	static const char *const prefixes[] = {"/", NULL};
	struct wire_service_network network = {.name = "default"};
	struct wire_service services[] = {
		{.name = "app", .spec_hash = "a", .replicas = replicas, .stateful = is_stateful,
		 .placement = JACO_PLACE_SPREAD, .networks = {&network, 1}},
		{.name = "front", .spec_hash = "a", .replicas = 1, .placement = JACO_PLACE_SPREAD,
		 .networks = {&network, 1}}};
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_loop_open(&loop, &err), &err);
	jaco_view_open(&view, &loop, &client, prefixes, 20, "", NULL, NULL);
	put_node();
	put("/deployment/shop", &wire_deployment_desc,
	    &(struct wire_deployment){.name = "shop", .revision = 1, .updated = 1,
				      .services = {services, 2}});
	run("app", 0, 1, 2, HOUR);
	run("front", 0, 1, 250, HOUR);
}

static void end(void)
{
	jaco_view_close(&view);
	jaco_loop_close(&loop);
	jaco_arena_fini(&arena);
}

/* Commit a pass, and check that a second one has nothing to do.  NULL: there is no record. */
static const struct wire_remembered *pass(uint64_t now_ms)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_txn txn;

	if (remembered_build(&txn, &view, (int64_t)now_ms, &arena) && txn.deletes.n)
		return NULL;
	for (size_t i = 0; i < txn.puts.n; i++)
		JT_OK(jaco_view_put(&view, txn.puts.v[i].key, 7, txn.puts.v[i].value.data,
				    txn.puts.v[i].value.n, &err), &err);
	JT_FALSE(remembered_build(&txn, &view, (int64_t)now_ms + 1000, &arena));
	return jaco_view_get(&view, KEY);
}

/* Replace the first replica of app, with a pass before and after the report of the new one. */
static const struct wire_remembered *replace(uint32_t generation, unsigned host, uint64_t now_ms)
{
	run("app", 0, generation, 0, now_ms);
	(void)pass(now_ms);
	run("app", 0, generation, host, now_ms);
	return pass(now_ms);
}

JT_CASE(a_replaced_address_leads_to_the_new_container)
{
	const struct wire_remembered *record;

	begin(1, false);
	JT_TRUE(!pass(2 * HOUR));
	record = replace(2, 3, 2 * HOUR);
	JT_EQ(record->addresses.n, 1);
	JT_STR(record->addresses.v[0].address, "10.0.0.2");
	JT_STR(record->addresses.v[0].to, "10.0.0.3");
	JT_TRUE(record->addresses.v[0].gone && record->addresses.v[0].needed);
	end();
}

JT_CASE(the_address_that_a_client_started_with_outlives_many_releases)
{
	const struct wire_remembered *record = NULL;

	begin(1, false);
	for (unsigned i = 2; i < 40; i++)
		record = replace(i, i + 1, i * HOUR);
	JT_EQ(record->addresses.n, 1 + REMEMBERED_SPARE + 1);
	JT_STR(record->addresses.v[0].address, "10.0.0.2");
	JT_STR(record->addresses.v[0].to, "10.0.0.40");
	JT_STR(record->addresses.v[record->addresses.n - 1].address, "10.0.0.39");
	end();
}

JT_CASE(addresses_are_forgotten_when_all_clients_are_newer)
{
	begin(1, false);
	JT_TRUE(replace(2, 3, 2 * HOUR));
	run("front", 0, 2, 250, 3 * HOUR);
	JT_TRUE(!pass(3 * HOUR));
	end();
}

JT_CASE(a_static_address_is_not_redirected_once_it_is_in_use_again)
{
	begin(1, false);
	JT_TRUE(!replace(2, 2, 2 * HOUR));
	end();
}

JT_CASE(an_address_that_another_service_was_given_is_forgotten)
{
	begin(1, false);
	JT_TRUE(replace(2, 3, 2 * HOUR));
	run("front", 1, 1, 2, 2 * HOUR);
	JT_TRUE(!pass(2 * HOUR));
	end();
}

JT_CASE(only_a_replica_without_its_own_data_stands_in_for_another)
{
	for (int is_stateful = 0; is_stateful < 2; is_stateful++) {
		const struct wire_remembered *record;

		begin(2, is_stateful);
		run("app", 1, 1, 9, HOUR);
		run("app", 0, 2, 0, 2 * HOUR);
		record = pass(2 * HOUR);
		JT_TRUE(is_stateful ? !record->addresses.v[0].to
				    : strcmp(record->addresses.v[0].to, "10.0.0.9") == 0);
		run("app", 0, 2, 3, 2 * HOUR);
		JT_STR(pass(2 * HOUR)->addresses.v[0].to, "10.0.0.3");
		end();
	}
}

JT_CASE(a_drain_waits_for_a_firewall_that_lacks_the_record)
{
	begin(1, false);
	(void)replace(2, 3, 2 * HOUR);
	for (uint64_t generation = 6; generation < 8; generation++) {
		put("/obs/node/n1/firewall", &wire_obs_firewall_desc,
		    &(struct wire_obs_firewall){.generation = generation, .ready = true});
		JT_EQ(remembered_is_pending(&view, "n1", "shop", "app"), generation < 7);
	}
	end();
}

static void put_liveness(enum jaco_liveness state)
{
	put("/obs/node/n1/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = state, .since = 1});
}

JT_CASE(a_container_is_lost_once_it_is_replaced_on_an_unreachable_node)
{
	begin(1, false);
	put_liveness(JACO_LIVENESS_UNREACHABLE);
	JT_FALSE(pass(2 * HOUR)->addresses.v[0].lost);
	run("app", 0, 2, 0, 2 * HOUR);
	JT_TRUE(pass(2 * HOUR)->addresses.v[0].lost);
	end();
}

JT_CASE(a_service_without_a_restart_policy_is_recorded_only_when_it_is_cut_off)
{
	struct wire_deployment shop;
	struct wire_service services[2];

	begin(1, false);
	shop = *(const struct wire_deployment *)jaco_view_get(&view, "/deployment/shop");
	memcpy(services, shop.services.v, sizeof(services));
	services[0].one_shot = true;
	shop.services.v = services;
	put("/deployment/shop", &wire_deployment_desc, &shop);
	JT_TRUE(!replace(2, 3, 2 * HOUR));
	put_liveness(JACO_LIVENESS_UNREACHABLE);
	run("app", 0, 3, 0, 2 * HOUR);
	JT_TRUE(pass(2 * HOUR)->addresses.v[0].lost);
	end();
}

JT_CASE(a_container_whose_node_has_returned_is_not_lost)
{
	begin(1, false);
	put_liveness(JACO_LIVENESS_UNREACHABLE);
	JT_TRUE(pass(2 * HOUR));
	put_liveness(JACO_LIVENESS_ALIVE);
	run("front", 0, 2, 251, HOUR);
	JT_FALSE(replace(2, 3, 2 * HOUR)->addresses.v[0].lost);
	end();
}

JT_CASE(a_lost_container_is_recorded_for_the_other_replicas_of_its_service)
{
	begin(2, false);
	run("front", 0, 2, 250, 3 * HOUR); /* too new to know it */
	put_liveness(JACO_LIVENESS_UNREACHABLE);
	run("app", 0, 2, 0, 2 * HOUR);
	JT_TRUE(pass(2 * HOUR)->addresses.v[0].lost);
	end();
}

JT_MAIN(JT_RUN(a_replaced_address_leads_to_the_new_container),
	JT_RUN(the_address_that_a_client_started_with_outlives_many_releases),
	JT_RUN(addresses_are_forgotten_when_all_clients_are_newer),
	JT_RUN(a_static_address_is_not_redirected_once_it_is_in_use_again),
	JT_RUN(an_address_that_another_service_was_given_is_forgotten),
	JT_RUN(only_a_replica_without_its_own_data_stands_in_for_another),
	JT_RUN(a_container_is_lost_once_it_is_replaced_on_an_unreachable_node),
	JT_RUN(a_service_without_a_restart_policy_is_recorded_only_when_it_is_cut_off),
	JT_RUN(a_container_whose_node_has_returned_is_not_lost),
	JT_RUN(a_lost_container_is_recorded_for_the_other_replicas_of_its_service),
	JT_RUN(a_drain_waits_for_a_firewall_that_lacks_the_record))
