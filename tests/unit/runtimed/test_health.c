/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/decide/health.h"

#include "tests/lib/test.h"

static struct jaco_service service_with(enum jaco_probe_kind kind, uint16_t port)
{
	return (struct jaco_service){.name = "web",
				     .probe = {.kind = kind,
					       .path = "/up",
					       .port = port,
					       .interval_ms = 1000,
					       .timeout_ms = 500,
					       .retries = 2},
				     .rollout = {.timeout_ms = 60000}};
}

JT_CASE(order_is_overlay_then_compose_then_port_then_settling)
{
	struct jaco_service s = service_with(JACO_PROBE_HTTP, 8080);
	struct health_rule rule;

	s.healthcheck = (struct jaco_healthcheck){.is_set = true, .kind = JACO_HEALTHCHECK_CMD};
	s.default_probe_port = 80;
	health_rule_of(&s, false, &rule);
	JT_EQ(rule.kind, HEALTH_HTTP);
	JT_STR(rule.path, "/up");
	JT_EQ(rule.port, 8080);
	JT_EQ(rule.expect_max, 399);
	JT_EQ(rule.gate_ms, 60000);

	s.probe.kind = JACO_PROBE_NONE;
	health_rule_of(&s, false, &rule);
	JT_EQ(rule.kind, HEALTH_ENGINE);

	s.healthcheck.is_set = false;
	health_rule_of(&s, false, &rule);
	JT_EQ(rule.kind, HEALTH_TCP);
	JT_EQ(rule.port, 80);
	JT_EQ(rule.gate_ms, 0);

	s.default_probe_port = 0;
	health_rule_of(&s, false, &rule);
	JT_EQ(rule.kind, HEALTH_SETTLE);
}

JT_CASE(a_container_without_address_is_not_connected_to)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;

	health_rule_of(&s, true, &rule);
	JT_EQ(rule.kind, HEALTH_SETTLE);
}

JT_CASE(one_lost_probe_is_forgiven_retries_are_not)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	JT_TRUE(health_is_probe_due(&h, &rule, 0));
	health_on_probe(&h, &rule, HEALTH_PASSED, NULL, 10);
	JT_EQ(h.verdict, HEALTH_GOOD);
	JT_FALSE(health_is_probe_due(&h, &rule, 1009));
	JT_TRUE(health_is_probe_due(&h, &rule, 1010));
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 1010);
	JT_EQ(h.verdict, HEALTH_GOOD);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 2010);
	JT_EQ(h.verdict, HEALTH_BAD);
	JT_STR(h.output, "refused");
	health_on_probe(&h, &rule, HEALTH_PASSED, NULL, 3010);
	JT_EQ(h.verdict, HEALTH_GOOD);
	JT_EQ(h.fails, 0);
}

JT_CASE(a_slow_start_is_patience_until_the_gate_closes)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	for (int64_t t = 0; t < 60000; t += 1000)
		health_on_probe(&h, &rule, HEALTH_FAILED, "refused", t);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 60000);
	JT_EQ(h.verdict, HEALTH_BAD);

	rule.gate_ms = 0; /* inferred: waits for ever */
	health_begin(&h, &rule, false, 0);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 10000000);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
}

JT_CASE(a_start_is_asked_again_after_a_share_of_its_time)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;
	struct health h;

	s.probe.interval_ms = 3000;
	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	JT_TRUE(health_is_probe_due(&h, &rule, 0));
	health_on_probe(&h, &rule, HEALTH_FAILED, "", 0);
	JT_EQ(h.next_ms, HEALTH_PAUSE_MIN_MS);
	health_on_probe(&h, &rule, HEALTH_FAILED, "", 800);
	JT_EQ(h.next_ms, 1000);
	health_on_probe(&h, &rule, HEALTH_FAILED, "", 4000);
	JT_EQ(h.next_ms, 4250);
	health_on_probe(&h, &rule, HEALTH_FAILED, "", 50000); /* never rarer than once it is well */
	JT_EQ(h.next_ms, 53000);
	health_on_probe(&h, &rule, HEALTH_PASSED, "", 53000);
	JT_EQ(h.next_ms, 56000);
}

JT_CASE(a_new_container_is_asked_by_the_engines_check_until_it_is_well)
{
	struct jaco_service s = {.healthcheck = {.is_set = true, .kind = JACO_HEALTHCHECK_CMD},
				 .rollout = {.timeout_ms = 60000}};
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	JT_TRUE(health_is_probe_due(&h, &rule, 0));
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 40);
	JT_STR(h.output, "refused");
	JT_EQ(health_wake_ms(&h, false), 40 + HEALTH_PAUSE_MIN_MS);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 70000); /* the engine's to judge */
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	JT_EQ(h.next_ms, 70000 + HEALTH_PAUSE_MAX_MS);
	health_on_engine(&h, &rule, ENGINE_HEALTH_STARTING, false, "", 71000);
	health_on_probe(&h, &rule, HEALTH_PASSED, NULL, 75000);
	JT_EQ(h.verdict, HEALTH_GOOD);
	JT_FALSE(health_is_probe_due(&h, &rule, 10000000));
	JT_TRUE(health_wake_ms(&h, false) == INT64_MAX);
	/* the engine's first check is yet to come */
	health_on_engine(&h, &rule, ENGINE_HEALTH_STARTING, false, "", 76000);
	JT_EQ(h.verdict, HEALTH_GOOD);
	health_begin(&h, &rule, true, 0); /* adopted */
	JT_FALSE(health_is_probe_due(&h, &rule, 10));
}

JT_CASE(a_check_that_costs_much_is_not_asked_without_pause)
{
	struct jaco_service s = {.healthcheck = {.is_set = true, .kind = JACO_HEALTHCHECK_CMD}};
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	h.took_ms = 3000;
	health_on_probe(&h, &rule, HEALTH_FAILED, "no", 3000);
	JT_EQ(h.next_ms, 6000);
	s.healthcheck.start_interval_ms = (struct jaco_opt_i64){.is_set = true, .value = 10000};
	health_rule_of(&s, false, &rule);
	health_on_probe(&h, &rule, HEALTH_FAILED, "no", 6000);
	JT_EQ(h.next_ms, 16000);
}

JT_CASE(running_for_a_moment_is_healthy)
{
	struct jaco_service s = {.name = "worker"};
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 100);
	health_on_tick(&h, &rule, 99 + HEALTH_SETTLE_MS);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	health_on_tick(&h, &rule, 100 + HEALTH_SETTLE_MS);
	JT_EQ(h.verdict, HEALTH_GOOD);
	JT_TRUE(h.next_ms == INT64_MAX);
}

JT_CASE(who_is_vouched_for_needs_no_moment)
{
	struct jaco_service worker = {.name = "worker"},
			    web = {.name = "web", .default_probe_port = 80};
	struct health_rule rule;
	struct health h;

	health_rule_of(&worker, false, &rule);
	health_begin(&h, &rule, false, 100);
	health_skip_settle(&h, &rule, 100);
	JT_EQ(health_wake_ms(&h, false), 100);
	health_on_tick(&h, &rule, 100);
	JT_EQ(h.verdict, HEALTH_GOOD);

	health_rule_of(&web, false, &rule); /* who can be asked is asked */
	health_begin(&h, &rule, false, 100);
	health_skip_settle(&h, &rule, 100);
	health_on_tick(&h, &rule, 100 + HEALTH_SETTLE_MS);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
}

JT_CASE(adopted_good_containers_stay_good)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, true, 0);
	JT_EQ(h.verdict, HEALTH_GOOD);
	JT_TRUE(health_is_probe_due(&h, &rule, 0));
}

JT_CASE(the_engine_judges_its_own_check)
{
	struct health_rule rule = {.kind = HEALTH_ENGINE};
	struct health h;

	health_begin(&h, &rule, false, 0);
	health_on_engine(&h, &rule, ENGINE_HEALTH_STARTING, false, "", 10);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	health_on_engine(&h, &rule, ENGINE_HEALTH_GOOD, false, "", 20);
	JT_EQ(h.verdict, HEALTH_GOOD);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "curl: (7)", 30);
	JT_EQ(h.verdict, HEALTH_BAD);
	JT_STR(h.output, "curl: (7)");
	rule.kind = HEALTH_TCP;
	health_begin(&h, &rule, true, 0);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "", 40);
	JT_EQ(h.verdict, HEALTH_GOOD);
}

JT_CASE(an_engine_ends_no_first_start_before_a_rollout_would)
{
	struct jaco_service s = {.healthcheck = {.is_set = true, .kind = JACO_HEALTHCHECK_CMD},
				 .rollout = {.timeout_ms = 60000}};
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "refused", 6000);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	JT_STR(h.output, "refused");
	JT_FALSE(health_is_inspect_due(&h, &rule, 6000));
	JT_TRUE(health_is_inspect_due(&h, &rule, 6000 + HEALTH_INSPECT_MS));
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "refused", 60000);
	JT_EQ(h.verdict, HEALTH_BAD);
	health_on_engine(&h, &rule, ENGINE_HEALTH_GOOD, false, "", 61000);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "refused", 62000);
	JT_EQ(h.verdict, HEALTH_BAD);
}

JT_CASE(only_a_written_timeout_ends_the_start_of_a_service_with_data)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;
	struct health h;

	s.is_stateful = true;
	s.rollout = (struct jaco_rollout){.timeout_ms = 600000, .patience_ms = 60000};
	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, false, 0);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 700000);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	s.is_stateful = false;
	health_rule_of(&s, false, &rule);
	health_rule_keeps_data(&s, &rule);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 700000);
	JT_EQ(h.verdict, HEALTH_UNKNOWN);
	s.is_stateful = true;
	s.rollout.timeout_is_written = true;
	health_rule_of(&s, false, &rule);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 700000);
	JT_EQ(h.verdict, HEALTH_BAD);
}

JT_CASE(no_answer_from_a_node_out_of_breath_counts_for_nothing_for_a_time)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health_rule rule;
	struct health h;

	s.rollout = (struct jaco_rollout){.timeout_ms = 420000, .patience_ms = 60000};
	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, true, 0);
	for (int i = 1; i <= 50; i++)
		health_on_probe(&h, &rule, HEALTH_EXCUSED, "late", i * 1000);
	JT_EQ(h.verdict, HEALTH_GOOD);
	health_on_probe(&h, &rule, HEALTH_PASSED, NULL, 51000); /* and the time begins anew */
	health_on_probe(&h, &rule, HEALTH_EXCUSED, "late", 80000);
	health_on_probe(&h, &rule, HEALTH_EXCUSED, "late", 139000);
	JT_EQ(h.verdict, HEALTH_GOOD);
	health_on_probe(&h, &rule, HEALTH_EXCUSED, "late", 140000);
	health_on_probe(&h, &rule, HEALTH_EXCUSED, "late", 141000);
	JT_EQ(h.verdict, HEALTH_BAD);

	rule.kind = HEALTH_ENGINE;
	health_begin(&h, &rule, true, 0);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, true, "late", 1000);
	JT_EQ(h.verdict, HEALTH_GOOD);
	JT_FALSE(health_is_probe_due(&h, &rule, 999));
	JT_TRUE(health_is_probe_due(&h, &rule, 1000));
}

JT_CASE(our_own_tries_decide_while_a_busy_engine_calls_it_bad)
{
	struct health_rule rule = {.kind = HEALTH_ENGINE, .interval_ms = 30000, .retries = 3};
	struct health h;

	health_begin(&h, &rule, true, 0);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, true, "late", 1000);
	for (int64_t now = 2000; now < 500000; now += 5000) {
		health_on_probe(&h, &rule, HEALTH_PASSED, NULL, now);
		health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "late", now + 1);
		JT_EQ(h.verdict, HEALTH_GOOD);
		JT_TRUE(health_is_probe_due(&h, &rule, now + HEALTH_PAUSE_MAX_MS));
	}
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 600000);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 605000);
	JT_EQ(h.verdict, HEALTH_GOOD);
	health_on_probe(&h, &rule, HEALTH_FAILED, "refused", 610000);
	JT_EQ(h.verdict, HEALTH_BAD);
	JT_STR(h.output, "refused");

	health_begin(&h, &rule, true, 0);
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, true, "late", 1000);
	health_on_engine(&h, &rule, ENGINE_HEALTH_GOOD, false, "", 2000);
	JT_FALSE(health_is_probe_due(&h, &rule, 700000));
	health_on_engine(&h, &rule, ENGINE_HEALTH_BAD, false, "refused", 3000);
	JT_EQ(h.verdict, HEALTH_BAD);
}

static struct jaco_service service_without_check(uint16_t port)
{
	return (struct jaco_service){.default_probe_port = port, .rollout = {.timeout_ms = 600000}};
}

JT_CASE(changed_check_restarts_no_container_that_was_healthy)
{
	struct jaco_service s = service_without_check(80);
	struct health_rule rule, next;
	struct health h;

	s.probe = (struct jaco_probe){.kind = JACO_PROBE_HTTP, .path = "/up"};
	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, true, 0);
	s.probe.path = "/pu";
	health_rule_of(&s, false, &next);
	JT_TRUE(health_revise(&h, &rule, &next, 0));
	health_on_probe(&h, &rule, HEALTH_FAILED, "404", 1000);
	JT_EQ(health_restart_ms(&h, &rule, &s, false), INT64_MAX);
	health_on_probe(&h, &rule, HEALTH_PASSED, NULL, 2000);
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 0);
}

JT_CASE(inferred_check_restarts_late_and_never_with_data)
{
	struct jaco_service s = service_without_check(80);
	struct health_rule rule;
	struct health h;

	health_rule_of(&s, false, &rule);
	health_begin(&h, &rule, true, 0);
	for (int64_t t = 1000; t <= 9000; t += 1000)
		health_on_probe(&h, &rule, HEALTH_FAILED, "refused", t);
	JT_EQ(h.verdict, HEALTH_BAD);
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 3000 + 600000);
	JT_EQ(health_restart_ms(&h, &rule, &s, true), INT64_MAX);
	s.is_stateful = true;
	JT_EQ(health_restart_ms(&h, &rule, &s, false), INT64_MAX);
	health_rule_engine(&s, &rule); /* the check of its image */
	JT_EQ(health_restart_ms(&h, &rule, &s, false), INT64_MAX);

	s.probe.is_written = s.probe.is_restarted = true; /* restart: true */
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 0);
	s.probe.is_written = s.probe.is_restarted = false;
	s.is_routed = true;
	s.healthcheck = (struct jaco_healthcheck){.is_set = true, .kind = JACO_HEALTHCHECK_CMD};
	health_rule_of(&s, false, &rule);
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 0);
}

JT_CASE(written_check_restarts_a_database_only_on_request)
{
	struct jaco_service s = service_with(JACO_PROBE_TCP, 80);
	struct health h = {.verdict = HEALTH_BAD};
	struct health_rule rule;

	s.probe.is_written = true;
	health_rule_of(&s, false, &rule);
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 0);
	JT_EQ(health_restart_ms(&h, &rule, &s, true), INT64_MAX);
	s.is_stateful = true;
	JT_EQ(health_restart_ms(&h, &rule, &s, false), INT64_MAX);
	s.is_routed = true; /* a site with uploads */
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 0);
	s.is_stateful = false;
	s.image = "redis:7";
	JT_EQ(health_restart_ms(&h, &rule, &s, false), INT64_MAX);
	s.probe.is_restarted = true;
	JT_EQ(health_restart_ms(&h, &rule, &s, false), 0);
}

JT_CASE(timeouts_restart_only_after_a_whole_check_on_a_calm_node)
{
	struct health_rule rule = {.kind = HEALTH_HTTP, .interval_ms = 2000, .timeout_ms = 5000};
	struct health h = {.verdict = HEALTH_BAD};

	JT_FALSE(health_is_slowed(&h, &rule, 1000)); /* it has answered with an error */
	h.is_late = true;
	JT_TRUE(health_is_slowed(&h, &rule, 1000));
	health_on_load(&h, false, 4000);
	JT_FALSE(health_is_slowed(&h, &rule, 4000));
	health_on_load(&h, true, 900000);
	health_on_load(&h, false, 903000);
	JT_TRUE(health_is_slowed(&h, &rule, 959999));
	JT_FALSE(health_is_slowed(&h, &rule, 960000));
	rule.interval_ms = 300000;
	JT_TRUE(health_is_slowed(&h, &rule, 1209999));
	health_on_probe(&h, &rule, HEALTH_PASSED, NULL, 1000000);
	JT_FALSE(health_awaits_load(&h));
}

static void begin_exposed(const struct jaco_service *s, struct health_image_port before,
			  struct health_rule *rule, struct health *h)
{
	health_rule_of(s, false, rule);
	health_rule_exposed(s, &(struct engine_ports){{22, 5432}, 2}, before, rule);
	health_begin(h, rule, false, 0);
}

/* When a container whose ports stay closed is healthy; -1: not within an hour. */
static int64_t healthy_after_ms(const struct jaco_service *s, struct health_image_port before,
				bool has_other_port)
{
	struct health_rule rule;
	struct health h;

	begin_exposed(s, before, &rule, &h);
	for (int64_t t = 0; t < 3600000; t = h.next_ms) {
		if (!health_on_exposed(&h, &rule, 0, has_other_port, t))
			health_on_probe(&h, &rule, HEALTH_FAILED, "refused", t);
		if (h.verdict == HEALTH_GOOD)
			return t;
	}
	return -1;
}

JT_CASE(closed_port_of_the_image_delays_but_never_blocks_a_release)
{
	const struct health_image_port unknown = {false, 0}, none = {true, 0};
	const struct health_image_port opened = {true, 5432}, not_exposed = {true, 80};
	struct jaco_service s = service_without_check(0);

	JT_EQ(healthy_after_ms(&s, unknown, false), HEALTH_EXPOSED_MS);
	JT_EQ(healthy_after_ms(&s, none, false), HEALTH_SETTLE_MS);
	JT_TRUE(healthy_after_ms(&s, opened, false) >= s.rollout.timeout_ms / 2);
	JT_TRUE(healthy_after_ms(&s, opened, false) < s.rollout.timeout_ms);
	JT_EQ(healthy_after_ms(&s, opened, true), HEALTH_EXPOSED_MS);
	JT_EQ(healthy_after_ms(&s, not_exposed, false), HEALTH_EXPOSED_MS);
	s.rollout.timeout_ms = 10000;
	JT_EQ(healthy_after_ms(&s, unknown, false), 5000);
}

JT_CASE(port_of_the_image_is_checked_once_it_has_opened)
{
	struct jaco_service s = service_without_check(0);
	struct health_rule rule;
	struct health h;

	begin_exposed(&s, (struct health_image_port){false, 0}, &rule, &h);
	JT_TRUE(health_on_exposed(&h, &rule, 0, false, 40000));
	JT_TRUE(h.image_port.is_known && health_is_unchecked(&h, &rule));
	JT_TRUE(health_on_exposed(&h, &rule, 5432, false, 42000));
	JT_EQ(h.image_port.port, 5432);
	JT_FALSE(health_is_unchecked(&h, &rule));
	JT_FALSE(health_on_exposed(&h, &rule, 0, true, 44000));
}

JT_CASE(ports_of_the_image_yield_to_the_file)
{
	struct jaco_service s = service_without_check(80);
	struct health_rule rule;
	struct health h;

	begin_exposed(&s, (struct health_image_port){false, 0}, &rule, &h);
	JT_TRUE(rule.port == 80 && rule.exposed.n == 0);
	s = service_without_check(0);
	s.is_one_shot = true;
	begin_exposed(&s, (struct health_image_port){false, 0}, &rule, &h);
	JT_EQ(rule.kind, HEALTH_SETTLE);
}

JT_CASE(only_lasting_errors_of_the_program_rule_out_a_slow_start)
{
	struct health h = {.verdict = HEALTH_UNKNOWN};

	JT_FALSE(health_on_status(&h, 404, 1000) || health_on_status(&h, 503, 90000));
	JT_FALSE(health_on_status(&h, 500, 91000) || health_on_status(&h, 0, 100000));
	JT_FALSE(health_on_status(&h, 500, 110000) || health_on_status(&h, 500, 139000));
	JT_TRUE(health_on_status(&h, 500, 140000) && h.is_erring);
	JT_TRUE(health_on_status(&h, 503, 141000) && !h.is_erring);
}

JT_MAIN(JT_RUN(only_lasting_errors_of_the_program_rule_out_a_slow_start),
	JT_RUN(changed_check_restarts_no_container_that_was_healthy),
	JT_RUN(inferred_check_restarts_late_and_never_with_data),
	JT_RUN(written_check_restarts_a_database_only_on_request),
	JT_RUN(timeouts_restart_only_after_a_whole_check_on_a_calm_node),
	JT_RUN(closed_port_of_the_image_delays_but_never_blocks_a_release),
	JT_RUN(port_of_the_image_is_checked_once_it_has_opened),
	JT_RUN(ports_of_the_image_yield_to_the_file),
	JT_RUN(an_engine_ends_no_first_start_before_a_rollout_would),
	JT_RUN(only_a_written_timeout_ends_the_start_of_a_service_with_data),
	JT_RUN(no_answer_from_a_node_out_of_breath_counts_for_nothing_for_a_time),
	JT_RUN(our_own_tries_decide_while_a_busy_engine_calls_it_bad),
	JT_RUN(order_is_overlay_then_compose_then_port_then_settling),
	JT_RUN(a_container_without_address_is_not_connected_to),
	JT_RUN(one_lost_probe_is_forgiven_retries_are_not),
	JT_RUN(a_slow_start_is_patience_until_the_gate_closes),
	JT_RUN(a_start_is_asked_again_after_a_share_of_its_time),
	JT_RUN(a_new_container_is_asked_by_the_engines_check_until_it_is_well),
	JT_RUN(a_check_that_costs_much_is_not_asked_without_pause),
	JT_RUN(running_for_a_moment_is_healthy), JT_RUN(who_is_vouched_for_needs_no_moment),
	JT_RUN(adopted_good_containers_stay_good), JT_RUN(the_engine_judges_its_own_check))
