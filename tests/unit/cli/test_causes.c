/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/time.h"
#include "libjaco/rules/removed_names.h"
#include "libjaco/status/explain/explain.h"
#include "tests/unit/cli/world.h"

/* A deployment with one service in the shared network, and one healthy replica on n1. */
struct member {
	struct wire_service_network link;
	struct wire_network network;
	struct wire_service service;
	struct wire_deployment record;
	struct wire_replica_address address;
	struct wire_obs_gen seen;
};

/* blog/web uses data/db. */
struct site {
	struct world world;
	struct member blog, data;
	struct wire_unknown_name query;
	struct wire_request_counts counts;
	struct wire_request_sample sample;
};

static void member_init(struct member *m, const char *name, const char *service,
			const char *address)
{
	*m = (struct member){.link = {.name = "net"},
			     .network = {.name = "net", .shared = "common"},
			     .service = {.name = service,
					 .spec_hash = "x",
					 .replicas = 1,
					 .networks = {&m->link, 1}},
			     .record = {.name = name,
					.revision = 2,
					.previous = 1,
					.updated = 1,
					.services = {&m->service, 1},
					.networks = {&m->network, 1}},
			     .address = {.network = "net", .address = address},
			     .seen = {.generation = 1,
				      .state = JACO_REPLICA_RUNNING,
				      .healthy = true,
				      .since = 1,
				      .started = 1,
				      .addresses = {&m->address, 1}}};
}

static void member_put(struct world *world, struct member *m, int index)
{
	struct jaco_arena *arena = &world->arena;
	const char *name = m->record.name, *service = m->service.name;
	const char *id = jaco_arena_printf(arena, "%s-%s-%d", name, service, index);
	struct wire_replica_gen gen = {
		.generation = 1, .host = "n1", .revision = 2, .spec_hash = "x"};

	gen.intent = JACO_INTENT_RUN;
	put(world, jaco_arena_printf(arena, "/deployment/%s", name), &wire_deployment_desc,
	    &m->record);
	put(world, jaco_arena_printf(arena, "/replica/%s/%s/%d", name, service, index),
	    &wire_replica_desc,
	    &(struct wire_replica){
		    .id = id, .deployment = name, .service = service, .generations = {&gen, 1}});
	put(world, jaco_arena_printf(arena, "/obs/replica/%s@n1", id), &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = id,
				       .deployment = name,
				       .service = service,
				       .host = "n1",
				       .generations = {&m->seen, 1}});
}

static void site_open(struct site *site, uint32_t failed)
{
	*site = (struct site){.query = {.deployment = "blog", .address = "10.244.0.2"},
			      .counts = {.failed = failed,
					 .status = 500,
					 .first_failed = 1000,
					 .last_failed = 9000}};
	begin(&site->world);
	member_init(&site->blog, "blog", "web", "10.244.0.2");
	member_init(&site->data, "data", "db", "10.244.1.2");
	site->blog.network.external = true;
	put(&site->world, "/node/n1", &wire_node_desc,
	    &(struct wire_node){.host = "n1", .raft_id = 1});
}

/* The first condition of blog; zeroed if it has none. */
static struct jaco_conditions_item first(struct site *site)
{
	struct wire_route_requests route = {.deployment = "blog",
					    .service = "web",
					    .domain = "blog.test",
					    .counts = &site->counts};
	struct wire_replica_requests replica = {.deployment = "blog",
						.service = "web",
						.replica = "blog-web-0",
						.generation = 1,
						.port = 53,
						.counts = &site->counts,
						.sample = &site->sample};
	struct jaco_conditions list;

	member_put(&site->world, &site->blog, 0);
	member_put(&site->world, &site->data, 0);
	put(&site->world, "/obs/node/n1/dns", &wire_obs_dns_desc,
	    &(struct wire_obs_dns){.unknown = {&site->query, site->query.name != NULL}});
	put(&site->world, "/obs/node/n1/requests", &wire_obs_requests_desc,
	    &(struct wire_obs_requests){.routes = {&route, 1}, .replicas = {&replica, 1}});
	list = jaco_conditions_list(&site->world.view, NULL, "blog", &site->world.arena);
	return list.n ? list.v[0] : (struct jaco_conditions_item){.code = NULL};
}

static void expect_alarm(struct site *site, const char *code, const char *command)
{
	struct jaco_conditions_item one = first(site);
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_explanation said;

	JT_STR(one.code, code);
	JT_TRUE(!one.is_note && one.remedy.text && strstr(one.remedy.text, command));
	JT_OK(jaco_explain_name(&site->world.view, NULL, JACO_EXPLAIN_ANY, "blog",
				&site->world.arena, &said, &err),
	      &err);
	JT_STR(said.code, code);
}

static void rename_database(struct site *site, const char *name)
{
	struct wire_service service = site->data.service;
	struct wire_deployment old = site->data.record;

	old.services.v = &service;
	site->data.service.name = name;
	jaco_removed_names_update(&site->data.record, &old, &site->world.arena);
}

JT_CASE(neighbour_that_was_asked_for_is_named_with_its_state)
{
	struct wire_quiet quiet = {
		.deployment = "data", .service = "db", .since = 1, .asleep = true};
	struct site site;

	site_open(&site, 50);
	site.query.name = "db";
	expect_alarm(&site, "requests_failing", "`jaco logs blog/web`");
	site.data.seen.healthy = false;
	expect_alarm(&site, "neighbour_down", "`jaco explain data/db`");
	site.data.service.replicas = 0;
	expect_alarm(&site, "scaled_to_zero", "`jaco scale data/db 1`");
	put(&site.world, "/obs/node/n1/ingress", &wire_obs_ingress_desc,
	    &(struct wire_obs_ingress){.quiet = {&quiet, 1}});
	expect_alarm(&site, "asleep", "`jaco restart data/db`");
	site.query.name = "db.data";
	site.data.record.stopped = true;
	expect_alarm(&site, "stopped", "`jaco start data`");
	site.data.record.deleting = true;
	expect_alarm(&site, "name_removed", "`jaco apply`");
	end(&site.world);
}

JT_CASE(only_the_provider_of_a_network_is_suspected_without_evidence)
{
	struct wire_diagnosis found = {.errors = "error: cannot connect to db:5432"};
	struct site site;

	site_open(&site, 50);
	site.data.record.stopped = true;
	expect_alarm(&site, "stopped", "`jaco start data`");
	site.blog.network.external = false;
	site.data.network.external = true;
	expect_alarm(&site, "requests_failing", "`jaco logs blog/web`");
	site.blog.seen.diagnosis = &found;
	expect_alarm(&site, "stopped", "`jaco start data`");
	end(&site.world);
}

JT_CASE(release_of_a_neighbour_is_named_unless_its_own_is_newer)
{
	struct wire_rollout rollout = {.deployment = "data",
				       .service = "db",
				       .state = JACO_ROLLOUT_COMPLETED,
				       .from_revision = 1,
				       .to_revision = 2,
				       .updated = (uint64_t)jaco_time_wall_ms()};
	struct site site;

	site_open(&site, 50);
	put(&site.world, "/rollout/data/db", &wire_rollout_desc, &rollout);
	expect_alarm(&site, "neighbour_released", "`jaco rollback data --to 1`");
	put(&site.world, "/counter/data/db", &wire_counter_desc,
	    &(struct wire_counter){.migrated = 2});
	expect_alarm(&site, "neighbour_released", "`jaco logs data/db`");
	site.blog.record.updated = rollout.updated + 1;
	expect_alarm(&site, "requests_failing", "`jaco logs blog/web`");
	end(&site.world);
}

JT_CASE(crash_for_a_stopped_neighbour_is_not_blamed_on_the_program)
{
	struct site site;

	site_open(&site, 0);
	site.query.name = "db";
	site.data.record.stopped = true;
	site.blog.seen.state = JACO_REPLICA_FAILED;
	site.blog.seen.healthy = false;
	site.blog.seen.failures = 2;
	expect_alarm(&site, "stopped", "`jaco start data`");
	end(&site.world);
}

JT_CASE(network_fault_is_the_cause_if_the_replica_uses_that_path)
{
	struct wire_obs_peer peer = {.host = "n2", .heard = 1};
	struct wire_request_counts refused = {.failed = 9, .refused = 9};
	struct wire_route_requests route = {
		.deployment = "blog", .service = "web", .domain = "blog.test", .counts = &refused};
	struct site site;

	site_open(&site, 50);
	put(&site.world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){.host = "n2", .raft_id = 2});
	put(&site.world, "/obs/node/n1/mesh", &wire_obs_mesh_desc,
	    &(struct wire_obs_mesh){.state = "ready", .peers = {&peer, 1}});
	expect_alarm(&site, "requests_failing", "`jaco logs blog/web`");
	put(&site.world, "/obs/node/n1/firewall", &wire_obs_firewall_desc,
	    &(struct wire_obs_firewall){.ready = true, .obstacle = "no forwarding"});
	expect_alarm(&site, "host_setting", "`journalctl -u jaco-fwd-nft`");
	put(&site.world, "/obs/node/n2/requests", &wire_obs_requests_desc,
	    &(struct wire_obs_requests){.routes = {&route, 1}});
	expect_alarm(&site, "mesh_lost", "`jaco mesh`");
	end(&site.world);
}

JT_CASE(only_a_worker_that_keeps_asking_for_a_removed_name_is_an_alarm)
{
	const char *port = "9090/tcp";
	struct site site;

	site_open(&site, 0);
	rename_database(&site, "postgres");
	site.query.name = "db";
	JT_TRUE(!first(&site).code);
	site.query.repeated = 60000;
	expect_alarm(&site, "name_removed", "`jaco apply`");
	rename_database(&site, "pg");
	expect_alarm(&site, "name_removed", "`jaco apply`");
	site.blog.service.expose = (struct wire_strs){&port, 1};
	JT_TRUE(first(&site).is_note);
	site.blog.service.expose.n = 0;
	site.blog.seen.started = 60000;
	JT_TRUE(!first(&site).code);
	site.blog.seen.started = 1;
	site.query.name = "statsd";
	JT_TRUE(!first(&site).code);
	site.query.name = "db";
	rename_database(&site, "db");
	JT_TRUE(!first(&site).code);
	site.data.record.stopped = true;
	JT_TRUE(first(&site).is_note);
	end(&site.world);
}

JT_CASE(closed_port_is_an_alarm_only_while_it_is_published_and_has_clients)
{
	struct wire_opened_port port = {.port = 53, .protocol = JACO_PROTOCOL_UDP, .closed = true};
	struct site site;

	site_open(&site, 0);
	site.blog.seen.ports.v = &port;
	site.blog.seen.ports.n = 1;
	JT_TRUE(!first(&site).code);
	put(&site.world, "/tcproute/5353/udp", &wire_tcproute_desc,
	    &(struct wire_tcproute){.port = 5353,
				    .protocol = JACO_PROTOCOL_UDP,
				    .deployment = "blog",
				    .service = "web",
				    .target_port = 53});
	JT_TRUE(first(&site).is_note);
	site.sample.bounced = 3;
	expect_alarm(&site, "port_silent", "`jaco apply`");
	port.closed = false;
	JT_TRUE(!first(&site).code);
	port.stuck = true;
	expect_alarm(&site, "port_silent", "`jaco restart blog/web`");
	port.stuck = false;
	member_put(&site.world, &site.blog, 1); /* a second replica, which has it open */
	port.closed = true;
	site.blog.service.replicas = 2;
	JT_TRUE(first(&site).is_note);
	end(&site.world);
}

JT_MAIN(JT_RUN(neighbour_that_was_asked_for_is_named_with_its_state),
	JT_RUN(only_the_provider_of_a_network_is_suspected_without_evidence),
	JT_RUN(release_of_a_neighbour_is_named_unless_its_own_is_newer),
	JT_RUN(crash_for_a_stopped_neighbour_is_not_blamed_on_the_program),
	JT_RUN(network_fault_is_the_cause_if_the_replica_uses_that_path),
	JT_RUN(only_a_worker_that_keeps_asking_for_a_removed_name_is_an_alarm),
	JT_RUN(closed_port_is_an_alarm_only_while_it_is_published_and_has_clients))
