/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/explain/explain.h"
#include "libjaco/status/conditions/requests.h"
#include "tests/unit/cli/world.h"

/* shop/web has one healthy replica on n1, and a route. */
struct shop {
	struct world world;
	struct wire_service services[2];
	struct wire_deployment deployment;
	struct wire_route route;
	struct wire_request_counts counts;
	struct wire_replica_requests replica;
	struct wire_diagnosis diagnosis;
	struct wire_route_requests symptoms;
	uint64_t file_limit;
	uint64_t started, copied;
	uint32_t failures;
	const char *code; /* of a replica that is degraded */
};

static void report_requests(struct shop *shop, const char *key)
{
	struct wire_route_requests route = shop->symptoms;

	route.deployment = "shop";
	route.service = "web";
	route.domain = "shop.test";
	route.counts = &shop->counts;
	put(&shop->world, key, &wire_obs_requests_desc,
	    &(struct wire_obs_requests){.routes = {&route, 1},
					.replicas = {&shop->replica, 1},
					.file_limit = shop->file_limit});
}

static struct wire_status_report status(struct shop *shop)
{
	struct wire_replica_address address = {.network = "front", .address = "10.244.0.2"};
	struct wire_obs_gen seen = {.generation = 1,
				    .state = shop->code ? JACO_REPLICA_DEGRADED
							: JACO_REPLICA_RUNNING,
				    .code = shop->code,
				    .healthy = !shop->code,
				    .since = shop->started,
				    .copied = shop->copied,
				    .failures = shop->failures,
				    .addresses = {&address, 1},
				    .diagnosis = &shop->diagnosis};

	put(&shop->world, "/deployment/shop", &wire_deployment_desc, &shop->deployment);
	put(&shop->world, "/route/shop.test/", &wire_route_desc, &shop->route);
	put(&shop->world, "/obs/replica/shop-web-0@n1", &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-web-0",
				       .deployment = "shop",
				       .service = "web",
				       .host = "n1",
				       .generations = {&seen, 1}});
	report_requests(shop, "/obs/node/n1/requests");
	return jaco_report_status(&shop->world.view, NULL, NULL, NULL, &shop->world.arena);
}

static void set_counts(struct shop *shop, uint32_t ok, uint32_t failed)
{
	shop->counts = (struct wire_request_counts){.ok = ok,
						    .failed = failed,
						    .status = 503,
						    .first_failed = 1000,
						    .last_failed = 9000};
}

static void open_shop(struct shop *shop)
{
	struct wire_replica_gen gen = {.generation = 1,
				       .host = "n1",
				       .revision = 1,
				       .spec_hash = "x",
				       .intent = JACO_INTENT_RUN};

	*shop = (struct shop){.services = {{.name = "web", .spec_hash = "x", .replicas = 1},
					   {.name = "db", .spec_hash = "y"}},
			      .started = 1,
			      .deployment = {.name = "shop",
					     .revision = 1,
					     .updated = 1,
					     .services = {shop->services, 2}},
			      .route = {.deployment = "shop",
					.domain = "shop.test",
					.path = "/",
					.service = "web",
					.port = 8080,
					.tls = JACO_TLS_OFF},
			      .replica = {.deployment = "shop",
					  .service = "web",
					  .replica = "shop-web-0",
					  .generation = 1,
					  .port = 8080,
					  .counts = &shop->counts}};
	begin(&shop->world);
	put(&shop->world, "/node/n1", &wire_node_desc,
	    &(struct wire_node){.host = "n1", .raft_id = 1});
	put(&shop->world, "/replica/shop/web/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "shop-web-0",
				   .deployment = "shop",
				   .service = "web",
				   .generations = {&gen, 1}});
	set_counts(shop, 16, 183);
}

static bool is_alarmed_by(struct shop *shop, uint32_t ok, uint32_t failed)
{
	set_counts(shop, ok, failed);
	return status(shop).needs_action;
}

/* The first alarm has @text, and explain gives @code for the deployment and for its route. */
static void expect(struct shop *shop, const char *code, const char *text)
{
	static const char *const names[] = {"shop", "shop/web", "shop.test"};
	struct wire_status_report report = status(shop);
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_explanation said;

	JT_TRUE(report.needs_action && report.alarms.n > 0);
	if (!strstr(report.alarms.v[0], text))
		fail_msg("wanted \"%s\" in \"%s\"", text, report.alarms.v[0]);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++) {
		JT_OK(jaco_explain_name(&shop->world.view, NULL, JACO_EXPLAIN_ANY, names[i],
					&shop->world.arena, &said, &err),
		      &err);
		JT_STR(said.code, code);
	}
}

JT_CASE(failing_route_without_a_cause_is_the_first_alarm)
{
	struct shop shop;

	open_shop(&shop);
	put(&shop.world, "/obs/node/n1/hooks", &wire_obs_hooks_desc,
	    &(struct wire_obs_hooks){.message = "a: b"});
	expect(&shop, "requests_failing",
	       "shop.test: 183 of 199 requests failed in the last minute (503); "
	       "`jaco logs shop/web`");
	end(&shop.world);
}

static bool is_alarmed_on(struct shop *shop, struct wire_node node)
{
	node.host = "n1";
	put(&shop->world, "/node/n1", &wire_node_desc, &node);
	return status(shop).needs_action;
}

JT_CASE(planned_absence_excuses_failures_until_its_services_are_overdue)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct shop shop;

	open_shop(&shop);
	JT_FALSE(is_alarmed_on(&shop, (struct wire_node){.returned = now - 60000}));
	JT_EQ(status(&shop).notes.n, 1);
	JT_TRUE(is_alarmed_on(&shop, (struct wire_node){.returned = now - 130000}));
	put(&shop.world, "/obs/node/n1/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE});
	JT_FALSE(is_alarmed_on(&shop, (struct wire_node){.absent = true, .drain_started = now}));
	JT_TRUE(is_alarmed_on(&shop,
			      (struct wire_node){.absent = true, .drain_started = now - 700000}));
	JT_TRUE(is_alarmed_on(&shop, (struct wire_node){.returned = now}));
	end(&shop.world);
}

JT_CASE(planned_absence_of_another_node_excuses_nothing)
{
	struct shop shop;

	open_shop(&shop);
	put(&shop.world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){
		    .host = "n2", .absent = true, .drain_started = (uint64_t)jaco_time_wall_ms()});
	expect(&shop, "requests_failing", "shop.test");
	end(&shop.world);
}

JT_CASE(backup_excuses_failures_only_if_it_has_stopped_a_service)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job_run run = {.started = now - 300000, .host = "n1"};
	struct wire_job job = {.backup = true};
	struct shop shop;

	open_shop(&shop);
	shop.services[1] = (struct wire_service){.name = "backup-data", .job = &job};
	put(&shop.world, "/cron/shop/backup-data", &wire_cron_desc,
	    &(struct wire_cron){.deployment = "shop", .job = "backup-data", .runs = {&run, 1}});
	JT_TRUE(status(&shop).needs_action);
	shop.started = now - 10000;
	JT_TRUE(status(&shop).needs_action);
	shop.copied = shop.started;
	JT_FALSE(status(&shop).needs_action);
	shop.failures = 1;
	JT_TRUE(status(&shop).needs_action);
	shop.failures = 0;
	shop.copied = shop.started = now - 130000;
	JT_TRUE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(first_exit_is_no_alarm_unless_the_restart_takes_long)
{
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 10, 0);
	shop.code = "container_exited";
	shop.failures = 1;
	shop.started = (uint64_t)jaco_time_wall_ms();
	JT_FALSE(status(&shop).needs_action);
	shop.failures = 2;
	JT_TRUE(status(&shop).needs_action);
	shop.failures = 1;
	shop.started -= 40000;
	JT_TRUE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(failures_after_a_release_suggest_a_rollback)
{
	struct shop shop;

	open_shop(&shop);
	shop.deployment.revision = 2;
	shop.deployment.previous = 1;
	put(&shop.world, "/rollout/shop/web", &wire_rollout_desc,
	    &(struct wire_rollout){.deployment = "shop",
				   .service = "web",
				   .state = JACO_ROLLOUT_COMPLETED,
				   .from_revision = 1,
				   .to_revision = 2,
				   .started = 500,
				   .updated = (uint64_t)jaco_time_wall_ms()});
	expect(&shop, "requests_failing",
	       "if revision 2 is the cause, run `jaco rollback shop --to 1`");
	shop.deployment.previous_failed = true;
	JT_TRUE(!strstr(status(&shop).alarms.v[0], "rollback"));
	shop.deployment.previous_failed = false;
	put(&shop.world, "/counter/shop/web", &wire_counter_desc,
	    &(struct wire_counter){.migrated = 2, .looked = 2});
	JT_TRUE(!strstr(status(&shop).alarms.v[0], "migration"));
	put(&shop.world, "/counter/shop/web", &wire_counter_desc,
	    &(struct wire_counter){
		    .migrated = 2, .looked = 2, .changed = 2, .change = "the file /a"});
	expect(&shop, "requests_failing",
	       "--to 1`, which loses no data and undoes no migration, although the file /a has "
	       "changed");
	end(&shop.world);
}

JT_CASE(failures_that_began_after_the_trial_do_not_name_the_release)
{
	struct wire_rollout rollout = {.deployment = "shop",
				       .service = "web",
				       .state = JACO_ROLLOUT_COMPLETED,
				       .from_revision = 1,
				       .to_revision = 2,
				       .updated = (uint64_t)jaco_time_wall_ms() - 600000};
	struct shop shop;

	open_shop(&shop);
	shop.deployment.revision = 2;
	shop.deployment.previous = 1;
	put(&shop.world, "/rollout/shop/web", &wire_rollout_desc, &rollout);
	JT_TRUE(!strstr(status(&shop).alarms.v[0], "rollback"));
	rollout.troubled = true;
	put(&shop.world, "/rollout/shop/web", &wire_rollout_desc, &rollout);
	expect(&shop, "requests_failing", "`jaco rollback shop --to 1`");
	shop.deployment.revision = 3; /* a takeover */
	shop.deployment.release = 2;
	JT_TRUE(!strstr(status(&shop).alarms.v[0], "rollback"));
	shop.deployment.revision = 2;
	shop.deployment.release = 0;
	shop.counts.first_failed = rollout.updated + 600000;
	shop.counts.last_failed = shop.counts.first_failed + 8000;
	JT_TRUE(!strstr(status(&shop).alarms.v[0], "rollback"));
	end(&shop.world);
}

JT_CASE(few_or_rare_failures_are_no_fault)
{
	struct shop shop;

	open_shop(&shop);
	JT_FALSE(is_alarmed_by(&shop, 0, 2));
	JT_TRUE(is_alarmed_by(&shop, 3, 3));
	JT_FALSE(is_alarmed_by(&shop, 5, 4));
	JT_TRUE(is_alarmed_by(&shop, 95, 5));
	JT_FALSE(is_alarmed_by(&shop, 96, 5));
	end(&shop.world);
}

JT_CASE(brief_past_and_intended_failures_are_no_fault)
{
	struct shop shop;

	open_shop(&shop);
	shop.counts.last_failed = 5999;
	JT_FALSE(status(&shop).needs_action);
	set_counts(&shop, 16, 183);
	shop.counts.recovered = true;
	JT_FALSE(status(&shop).needs_action);
	shop.counts.recovered = false;
	shop.route.maintenance = true;
	JT_FALSE(status(&shop).needs_action);
	shop.route.maintenance = false;
	shop.deployment.stopped = true;
	JT_EQ(status(&shop).alarms.n, 0);
	shop.deployment.stopped = false;
	shop.services[0].replicas = 0;
	JT_EQ(status(&shop).alarms.n, 0);
	end(&shop.world);
}

JT_CASE(nodes_are_summed_unless_they_are_unreachable)
{
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 0, 2);
	put(&shop.world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){.host = "n2", .raft_id = 2});
	report_requests(&shop, "/obs/node/n2/requests");
	expect(&shop, "requests_failing", "4 of 4 requests");
	put(&shop.world, "/obs/node/n2/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE});
	JT_STR(status(&shop).conditions.v[0].key, "node n2");
	end(&shop.world);
}

JT_CASE(closed_port_without_traffic_is_explained_by_the_listeners)
{
	const char *address = "127.0.0.1:8080";
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 0, 0);
	shop.replica.unreachable = (uint64_t)jaco_time_wall_ms() + 600000;
	JT_FALSE(status(&shop).needs_action);
	shop.replica.unreachable = 1000;
	expect(&shop, "requests_failing", "cannot connect to port 8080 of shop-web-0");
	shop.diagnosis.has_listeners = true;
	expect(&shop, "not_listening", "shop-web-0 listens on no port");
	shop.diagnosis.listeners = (struct wire_strs){&address, 1};
	expect(&shop, "listens_on_localhost", "listens on 127.0.0.1:8080 only");
	address = "0.0.0.0:18080";
	expect(&shop, "wrong_port", "listens on 0.0.0.0:18080, not on port 8080");
	shop.started = (uint64_t)jaco_time_wall_ms() - 90000; /* after a reboot */
	expect(&shop, "slow_start", "may still be starting");
	shop.deployment.updated = shop.started; /* after a release */
	expect(&shop, "wrong_port", "correct the port");
	end(&shop.world);
}

#define CROWD    0x0f /* clients 0 to 3 */
#define STRANGER 9

JT_CASE(failures_of_one_client_are_a_note_while_others_are_served)
{
	struct wire_symptom failed = {
		.count = 183, .client = STRANGER, .of_client = 181, .general = 183};
	struct shop shop;

	open_shop(&shop);
	shop.symptoms = (struct wire_route_requests){
		.failed = &failed, .clients = 1, .day_clients = CROWD | 1 << STRANGER};
	JT_FALSE(status(&shop).needs_action);
	JT_TRUE(status(&shop).conditions.v[0].is_note);
	failed.of_client = 178; /* the others are enough */
	JT_TRUE(status(&shop).needs_action);
	failed.of_client = shop.counts.refused = 183;
	JT_TRUE(status(&shop).needs_action);
	shop.counts.refused = 0;
	shop.symptoms.clients = 0; /* at night */
	JT_TRUE(status(&shop).needs_action);
	failed.general = 0;
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(only_client_or_a_proxy_beside_a_monitor_gets_its_alarm)
{
	struct wire_symptom failed = {.count = 183, .client = STRANGER, .of_client = 183};
	struct shop shop;

	open_shop(&shop);
	shop.symptoms.failed = &failed;
	JT_TRUE(status(&shop).needs_action);
	shop.symptoms.clients = shop.symptoms.day_clients = 1 | 1 << STRANGER;
	JT_TRUE(status(&shop).needs_action);
	shop.symptoms.clients = shop.symptoms.day_clients = 1;
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(rare_path_that_fails_for_everyone_is_an_alarm)
{
	struct wire_failing_path path = {
		.name = "POST /pay", .count = 5, .clients = 3, .span_ms = 10000, .status = 500};
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 995, 5);
	shop.symptoms = (struct wire_route_requests){
		.paths = {&path, 1}, .clients = CROWD, .day_clients = CROWD};
	expect(&shop, "requests_failing", "POST /pay");
	JT_TRUE(jaco_requests_suspect(&shop.world.view, "shop", "web"));
	path.clients = 1;
	JT_FALSE(status(&shop).needs_action);
	path.clients = 3;
	path.count = 4;
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

static void release_web(struct shop *shop, enum jaco_rollout_state state, uint64_t at)
{
	shop->deployment.revision = 2;
	shop->deployment.previous = 1;
	put(&shop->world, "/rollout/shop/web", &wire_rollout_desc,
	    &(struct wire_rollout){.deployment = "shop",
				   .service = "web",
				   .state = state,
				   .from_revision = 1,
				   .to_revision = 2,
				   .started = at,
				   .updated = at});
}

JT_CASE(slow_or_missing_pages_are_an_alarm_only_since_a_release)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_symptom pages = {.count = 30, .good = 10, .span_ms = 20000, .good_at = now};
	struct wire_route_auth auth = {
		.deployment = "sso", .service = "web", .port = 9091, .path = "/"};
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 40, 0);
	shop.symptoms.slow = &pages;
	release_web(&shop, JACO_ROLLOUT_COMPLETED, now - 3600000);
	JT_TRUE(status(&shop).conditions.v[0].is_note);
	release_web(&shop, JACO_ROLLOUT_IN_PROGRESS, now);
	JT_TRUE(status(&shop).conditions.v[0].is_note);
	release_web(&shop, JACO_ROLLOUT_COMPLETED, now);
	expect(&shop, "pages_slow", "`jaco rollback shop --to 1`");
	shop.symptoms = (struct wire_route_requests){.missing = &pages};
	expect(&shop, "pages_missing", "`jaco rollback shop --to 1`");
	pages.by_login = true;
	shop.route.forward_auth = &auth;
	JT_FALSE(status(&shop).needs_action);
	auth.deployment = "shop";
	expect(&shop, "pages_missing", "login service shop/web");
	pages.good++;
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(one_slow_replica_is_not_blamed_on_the_release)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_symptom pages = {.count = 30, .span_ms = 20000, .good_at = now, .ms = 3000};
	struct wire_slow_responses slow = {.over_ms = 2000, .count = 30};
	struct wire_request_sample own = {.served = 30, .slow = {&slow, 1}}, its = {.served = 5};
	struct wire_replica_requests other;
	struct wire_obs_requests report = {.replicas = {&other, 1}};
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 40, 0);
	shop.symptoms.slow = &pages;
	shop.replica.sample = &own;
	other = shop.replica;
	other.replica = "shop-web-1";
	other.sample = &its;
	release_web(&shop, JACO_ROLLOUT_COMPLETED, now);
	put(&shop.world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){.host = "n2", .raft_id = 2});
	put(&shop.world, "/obs/node/n2/requests", &wire_obs_requests_desc, &report);
	expect(&shop, "replica_slow", "only shop-web-0 is slow");
	JT_FALSE(strstr(status(&shop).alarms.v[0], "rollback"));
	its = own;
	put(&shop.world, "/obs/node/n2/requests", &wire_obs_requests_desc, &report);
	expect(&shop, "pages_slow", "`jaco rollback shop --to 1`");
	end(&shop.world);
}

JT_CASE(rate_that_refuses_most_users_is_an_alarm)
{
	struct wire_symptom limited = {.count = 41, .client = STRANGER, .span_ms = 10000};
	struct shop shop;

	open_shop(&shop);
	shop.route.rate = "5/m";
	shop.symptoms = (struct wire_route_requests){.limited = &limited, .day_clients = CROWD};
	JT_FALSE(is_alarmed_by(&shop, 41, 0));
	set_counts(&shop, 40, 0);
	expect(&shop, "rate_limited", "5/m");
	limited.of_client = 41;
	JT_FALSE(status(&shop).needs_action);
	limited.general = 41;
	expect(&shop, "rate_limited", "trusted_proxies");
	end(&shop.world);
}

JT_CASE(failing_handshakes_are_an_alarm_unless_the_certificate_is_being_ordered)
{
	struct wire_symptom handshakes = {.count = 5, .span_ms = 10000};
	struct wire_cert_wait order = {.domain = "shop.test", .state = "ordering"};
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 0, 0);
	shop.route.tls = JACO_TLS_AUTO;
	shop.symptoms.handshakes = &handshakes;
	expect(&shop, "tls_failing", "`jaco cert renew shop.test`");
	put(&shop.world, "/obs/node/n1/certs", &wire_obs_certs_desc,
	    &(struct wire_obs_certs){.waiting = {&order, 1}});
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(limits_of_the_ingress_outrank_log_lines)
{
	struct shop shop;

	open_shop(&shop);
	shop.diagnosis.errors = "error: broken pipe";
	shop.counts.by_timeout = true;
	shop.route.response_ms = 2000;
	expect(&shop, "requests_failing", "after 2s");
	shop.counts.refused = 183;
	shop.file_limit = 1024;
	expect(&shop, "ingress_out_of_files", "1024");
	JT_TRUE(is_alarmed_by(&shop, 0, 0));
	end(&shop.world);
}

JT_CASE(one_slow_report_is_no_fault_until_another_request_waits)
{
	struct shop shop;

	open_shop(&shop);
	shop.counts = (struct wire_request_counts){.waiting = 1};
	shop.replica.hung = (uint64_t)jaco_time_wall_ms() - 50000;
	JT_FALSE(status(&shop).needs_action);
	shop.counts.waiting = 2;
	expect(&shop, "replica_hangs", "ends its requests in progress");
	end(&shop.world);
}

JT_CASE(hung_replica_is_named)
{
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 0, 0);
	shop.replica.hung = 1000;
	expect(&shop, "replica_hangs", "shop-web-0 on n1 accepts connections but hangs");
	end(&shop.world);
}

JT_CASE(busy_replica_is_a_fault_only_after_a_timeout_or_much_later)
{
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 0, 0);
	shop.replica.hung = (uint64_t)jaco_time_wall_ms() - 10000;
	JT_FALSE(status(&shop).needs_action);
	shop.counts.failed = shop.counts.timed_out = 1;
	JT_TRUE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(starting_replica_gets_time_to_listen_until_a_request_fails)
{
	struct shop shop;

	open_shop(&shop);
	shop.started = shop.replica.unreachable = (uint64_t)jaco_time_wall_ms() - 10000;
	JT_FALSE(is_alarmed_by(&shop, 0, 0));
	JT_TRUE(is_alarmed_by(&shop, 0, 1));
	shop.started = 1;
	JT_TRUE(is_alarmed_by(&shop, 0, 0));
	shop.started = shop.replica.unreachable = (uint64_t)jaco_time_wall_ms() - 50000;
	JT_TRUE(is_alarmed_by(&shop, 0, 0));
	end(&shop.world);
}

JT_CASE(clock_difference_does_not_make_brief_failures_last)
{
	struct shop shop;

	open_shop(&shop);
	put(&shop.world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){.host = "n2", .raft_id = 2});
	shop.counts.first_failed = 8000;
	report_requests(&shop, "/obs/node/n2/requests");
	shop.counts.first_failed = 28000;
	shop.counts.last_failed = 29000;
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

/* Port 443 has @counts; the first @n - 1 other ports have accepted connections, but are idle. */
static struct wire_status_report status_of_ports(struct shop *shop,
						 struct wire_request_counts *counts, size_t n)
{
	struct wire_request_counts idle = {.ok = 0};
	struct wire_route_requests ports[] = {
		{.deployment = "shop", .service = "web", .port = 443, .counts = counts},
		{.deployment = "shop", .service = "web", .port = 80, .counts = &idle}};

	put(&shop->world, "/node/n2", &wire_node_desc,
	    &(struct wire_node){.host = "n2", .raft_id = 2});
	put(&shop->world, "/obs/node/n2/requests", &wire_obs_requests_desc,
	    &(struct wire_obs_requests){.routes = {ports, n}});
	return status(shop);
}

JT_CASE(port_that_never_accepted_is_a_note_if_another_one_works)
{
	struct wire_request_counts scans = {.failed = 3, .first_failed = 1000, .last_failed = 9000};
	struct wire_status_report report;
	struct shop shop;

	open_shop(&shop);
	set_counts(&shop, 0, 0);
	JT_TRUE(status_of_ports(&shop, &scans, 1).needs_action);
	report = status_of_ports(&shop, &scans, 2);
	JT_FALSE(report.needs_action);
	JT_TRUE(report.notes.n > 0 && strstr(report.notes.v[0], "shop/web has never accepted"));
	shop.replica.connects = true;
	JT_FALSE(status_of_ports(&shop, &scans, 1).needs_action);
	scans.refused = 3;
	JT_TRUE(status_of_ports(&shop, &scans, 2).needs_action);
	end(&shop.world);
}

JT_CASE(published_port_without_answers_is_a_hang)
{
	struct shop shop;
	struct wire_route_requests port = {
		.deployment = "shop", .service = "web", .port = 5432, .counts = &shop.counts};
	struct jaco_conditions list;

	open_shop(&shop);
	set_counts(&shop, 9, 9);
	shop.counts.timed_out = 9;
	(void)status(&shop);
	put(&shop.world, "/obs/node/n1/requests", &wire_obs_requests_desc,
	    &(struct wire_obs_requests){.routes = {&port, 1}, .replicas = {&shop.replica, 1}});
	list = jaco_conditions_list(&shop.world.view, NULL, NULL, &shop.world.arena);
	JT_STR(list.v[0].code, "replica_hangs");
	end(&shop.world);
}

JT_CASE(another_service_that_is_down_is_the_cause)
{
	struct shop shop;

	open_shop(&shop);
	shop.services[1].replicas = 1;
	put(&shop.world, "/replica/shop/db/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "shop-db-0",
				   .deployment = "shop",
				   .service = "db",
				   .code = "no_eligible_node",
				   .message = "no node"});
	expect(&shop, "no_eligible_node", "(503): shop-db-0 is pending");
	JT_FALSE(jaco_conditions_list(&shop.world.view, NULL, NULL, &shop.world.arena)
			 .v[0]
			 .is_result);
	end(&shop.world);
}

static void ask_in_vain(struct shop *shop, const char *address, const char *name)
{
	struct wire_unknown_name one = {.deployment = "shop", .address = address, .name = name};

	put(&shop->world, "/obs/node/n1/dns", &wire_obs_dns_desc,
	    &(struct wire_obs_dns){.generation = 1, .unknown = {&one, 1}});
}

JT_CASE(disk_faults_outrank_unknown_names_which_outrank_log_lines)
{
	struct shop shop;

	open_shop(&shop);
	shop.diagnosis.errors = "error: no database";
	ask_in_vain(&shop, "10.244.0.3", "bd");
	expect(&shop, "requests_failing", "shop-web-0 logged: error: no database");
	ask_in_vain(&shop, "10.244.0.2", "bd");
	expect(&shop, "unknown_name", "asked for the name bd, which does not exist");
	ask_in_vain(&shop, "10.244.0.2", "db");
	expect(&shop, "other_network", "put web and db in a common network");
	put(&shop.world, "/obs/node/n1/engine", &wire_obs_engine_desc,
	    &(struct wire_obs_engine){.state = "disk_full",
				      .message = "the engine's disk is full"});
	expect(&shop, "disk_full", "on n1, the engine's disk is full");
	shop.diagnosis.full = "/data";
	expect(&shop, "disk_full", "the disk of /data in shop-web-0 is full");
	shop.diagnosis.read_only = "/data";
	expect(&shop, "disk_read_only", "the disk of /data in shop-web-0 is read-only");
	end(&shop.world);
}

JT_CASE(restart_in_a_crash_loop_is_no_recovery)
{
	struct shop shop;

	open_shop(&shop);
	shop.counts.recovered = true;
	shop.started = (uint64_t)jaco_time_wall_ms();
	shop.failures = 1;
	JT_FALSE(status(&shop).needs_action);
	shop.failures = 2;
	expect(&shop, "requests_failing", "was restarted after it failed 2 times in a row");
	shop.counts.ok = shop.counts.failed;
	JT_FALSE(status(&shop).needs_action);
	shop.counts.ok = 16;
	shop.started = 1;
	JT_FALSE(status(&shop).needs_action);
	end(&shop.world);
}

JT_CASE(needed_service_that_is_scaled_to_zero_is_the_cause)
{
	struct wire_depend depend = {.service = "db"};
	struct shop shop;

	open_shop(&shop);
	shop.diagnosis.errors = "error: dbus, mongodb";
	expect(&shop, "requests_failing", "logged: error");
	shop.diagnosis.errors = "error: could not translate host name \"db\"";
	expect(&shop, "scaled_to_zero",
	       "shop/db, which is scaled to 0; run `jaco scale shop/db 1`");
	shop.diagnosis.errors = NULL;
	shop.services[0].depends_on.v = &depend;
	shop.services[0].depends_on.n = 1;
	shop.services[1].scaled = true;
	expect(&shop, "scaled_to_zero", "run `jaco scale shop/db --reset`");
	end(&shop.world);
}

JT_CASE(failures_at_the_login_service_are_blamed_on_it)
{
	struct wire_route_auth auth = {
		.deployment = "sso", .service = "db", .port = 9091, .path = "/"};
	struct shop shop;

	open_shop(&shop);
	shop.route.forward_auth = &auth;
	expect(&shop, "requests_failing", "`jaco logs shop/web`");
	shop.counts.by_login = true;
	expect(&shop, "login_failing", "its login service sso/db does not exist");
	auth.deployment = "shop";
	expect(&shop, "scaled_to_zero", "run `jaco scale shop/db 1`");
	auth.service = "web";
	expect(&shop, "login_failing", "shop/web fails on port 9091");
	end(&shop.world);
}

JT_CASE(resets_and_timeouts_are_described_in_words)
{
	struct shop shop;

	open_shop(&shop);
	shop.counts.status = 502;
	expect(&shop, "requests_failing", "(502, the replica closed the connection or");
	shop.counts.status = 504;
	expect(&shop, "requests_failing", "(504)");
	shop.counts.timed_out = 183;
	expect(&shop, "requests_failing", "(504, no response in time)");
	end(&shop.world);
}

JT_MAIN(JT_RUN(restart_in_a_crash_loop_is_no_recovery),
	JT_RUN(needed_service_that_is_scaled_to_zero_is_the_cause),
	JT_RUN(failures_at_the_login_service_are_blamed_on_it),
	JT_RUN(resets_and_timeouts_are_described_in_words),
	JT_RUN(failing_route_without_a_cause_is_the_first_alarm),
	JT_RUN(failures_after_a_release_suggest_a_rollback),
	JT_RUN(failures_of_one_client_are_a_note_while_others_are_served),
	JT_RUN(only_client_or_a_proxy_beside_a_monitor_gets_its_alarm),
	JT_RUN(rare_path_that_fails_for_everyone_is_an_alarm),
	JT_RUN(slow_or_missing_pages_are_an_alarm_only_since_a_release),
	JT_RUN(one_slow_replica_is_not_blamed_on_the_release),
	JT_RUN(published_port_without_answers_is_a_hang),
	JT_RUN(rate_that_refuses_most_users_is_an_alarm),
	JT_RUN(failing_handshakes_are_an_alarm_unless_the_certificate_is_being_ordered),
	JT_RUN(limits_of_the_ingress_outrank_log_lines),
	JT_RUN(one_slow_report_is_no_fault_until_another_request_waits),
	JT_RUN(failures_that_began_after_the_trial_do_not_name_the_release),
	JT_RUN(few_or_rare_failures_are_no_fault),
	JT_RUN(brief_past_and_intended_failures_are_no_fault),
	JT_RUN(planned_absence_excuses_failures_until_its_services_are_overdue),
	JT_RUN(planned_absence_of_another_node_excuses_nothing),
	JT_RUN(backup_excuses_failures_only_if_it_has_stopped_a_service),
	JT_RUN(first_exit_is_no_alarm_unless_the_restart_takes_long),
	JT_RUN(nodes_are_summed_unless_they_are_unreachable),
	JT_RUN(closed_port_without_traffic_is_explained_by_the_listeners),
	JT_RUN(busy_replica_is_a_fault_only_after_a_timeout_or_much_later),
	JT_RUN(starting_replica_gets_time_to_listen_until_a_request_fails),
	JT_RUN(clock_difference_does_not_make_brief_failures_last),
	JT_RUN(port_that_never_accepted_is_a_note_if_another_one_works),
	JT_RUN(hung_replica_is_named), JT_RUN(another_service_that_is_down_is_the_cause),
	JT_RUN(disk_faults_outrank_unknown_names_which_outrank_log_lines))
