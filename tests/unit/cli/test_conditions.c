/* SPDX-License-Identifier: Apache-2.0
 *
 * Every condition says what users notice, why, and what to do, and each command that it suggests is
 * one that this command line accepts. */
int jaco_main(int argc, char **argv);
#define main jaco_main
#include "cli/main.c"
#undef main

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/status/conditions/planned.h"
#include "tests/unit/cli/conditions.h"
#include "tests/unit/cli/world.h"

#define WORDS_MAX 16

struct advice {
	const char *id, *effect, *cause, *remedy;
};

#define CONDITION(id, stops, code, key, effect, cause, remedy) {#id, effect, cause, remedy},
static const struct advice conditions[] = {
#include "libjaco/status/conditions.def"
};
#define REMEDY(code, said, remedy) {code, "", said, remedy},
#define KNOWN(code, fault, remedy) {#fault, "", "", remedy},
static const struct advice cures[] = {
#include "libjaco/status/explain/remedies.def"
};

#define DEADLINE(code, minutes, remedy) {"deadline", "", "", remedy},
static const struct advice deadlines[] = {
#include "libjaco/status/conditions/deadlines.def"
};

/* A command of the host, or a jaco command that parses; "{node}" is a valid name. */
static bool is_command(const char *text, size_t n, struct jaco_err *err)
{
	static const char *const others[] = {
		"apt-get",  "df",  "docker", "ebtables",  "iptables-legacy", "journalctl",
		"modprobe", "nft", "ss",     "sysctl",    "systemctl",       "timedatectl"};
	struct cli cli = {
		.commands = commands, .global_options = global_options, .arena = JACO_ARENA_INIT};
	char *words = jaco_arena_strndup(&cli.arena, text, n), *save = NULL;
	char *argv[WORDS_MAX + 1];
	bool is_known = false;
	int argc = 0;

	for (char *word = strtok_r(words, " ", &save); word && argc < WORDS_MAX;
	     word = strtok_r(NULL, " ", &save))
		argv[argc++] = word;
	if (argc == 0)
		return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(others); i++)
		is_known |= strcmp(argv[0], others[i]) == 0;
	if (strcmp(argv[0], "jaco") == 0)
		is_known = cli_parse(&cli, argc, argv, err) >= 0 && cli.command;
	jaco_arena_fini(&cli.arena);
	return is_known;
}

/* Only what the reader has to choose is left open, such as a server or a number. */
static bool is_complete(const char *text, size_t n)
{
	static const char *const choices[] = {"HOST", "VOLUME", "DOMAIN",
					      "N",    "FILE",   "REPOSITORY"};

	for (size_t at = 1; at < n; at++) {
		size_t len = strspn(text + at, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
		bool is_choice = len == 0 || text[at - 1] == '-'; /* or an option */

		for (size_t i = 0; i < JACO_ARRAY_SIZE(choices); i++)
			is_choice |=
				strlen(choices[i]) == len && !strncmp(choices[i], text + at, len);
		if (!is_choice)
			return false;
		at += len;
	}
	return true;
}

static void check_commands(const struct advice *one)
{
	const char *at = one->remedy;

	while (at && (at = strchr(at, '`'))) {
		struct jaco_err err = JACO_ERR_INIT;
		size_t n = strcspn(++at, "`");

		if (!is_command(at, n, &err) || !is_complete(at, n))
			fail_msg("%s: \"%.*s\": %s", one->id, (int)n, at, err.text);
		at += n + 1;
	}
}

JT_CASE(every_condition_has_an_effect_a_cause_and_commands_that_exist)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(conditions); i++) {
		if (!*conditions[i].effect || !*conditions[i].cause ||
		    (conditions[i].remedy && !*conditions[i].remedy))
			fail_msg("%s has no sentence", conditions[i].id);
		check_commands(&conditions[i]);
	}
	for (size_t i = 0; i < JACO_ARRAY_SIZE(cures); i++)
		check_commands(&cures[i]);
	for (size_t i = 1; i < JACO_FAULTS_END; i++)
		if (i != JACO_FAULTS_PORT_DROPPED && i != JACO_FAULTS_FORWARD_POLICY &&
		    i != JACO_FAULTS_PORT_LIMITED) /* the firewall's own command */
			check_commands(&(struct advice){.id = jaco_faults_rows[i].code,
							.remedy = jaco_faults_rows[i].remedy});
	for (size_t i = 0; i < JACO_ARRAY_SIZE(deadlines); i++)
		check_commands(&deadlines[i]);
}

/* The remedy is a command, unless the administrator has to decide something. */
JT_CASE(a_remedy_names_a_command)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(conditions); i++)
		if (conditions[i].remedy && !strchr(conditions[i].remedy, '`'))
			fail_msg("%s: %s", conditions[i].id, conditions[i].remedy);
}

JT_CASE(nodes_that_are_still_to_be_upgraded_are_named)
{
	struct wire_node node = {.host = "n1", .raft_id = 1, .knows = 2};
	struct jaco_conditions list;
	struct world world;

	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &node);
	JT_EQ(jaco_conditions_list(&world.view, NULL, NULL, &world.arena).n, 0);
	node.host = "n2";
	node.knows = 1;
	put(&world, "/node/n2", &wire_node_desc, &node);
	node.host = "n3";
	node.knows = 0;
	put(&world, "/node/n3", &wire_node_desc, &node);
	list = jaco_conditions_list(&world.view, NULL, NULL, &world.arena);
	JT_EQ(list.n, 1);
	JT_EQ(list.v[0].is_note, true);
	JT_EQ(list.v[0].id, JACO_CONDITIONS_OLD_VERSION);
	JT_STR(list.v[0].name, "n2, n3");
	end(&world);
}

/* In a list that is sorted while it grows. */
JT_CASE(a_failed_job_concerns_its_deployment_also_beside_a_cordoned_node)
{
	struct wire_node node = {.host = "n1", .raft_id = 1, .intent = JACO_NODE_INTENT_CORDONED};
	struct wire_job times = {.schedule = "0 3 * * *", .timezone = "UTC"};
	struct wire_service job = {.name = "backup", .spec_hash = "h", .job = &times};
	struct wire_deployment shop = {.name = "shop", .revision = 1, .services = {&job, 1}};
	struct wire_job_run run = {.state = JACO_RUN_FAILED, .started = 1, .message = "no"};
	struct wire_cron cron = {
		.deployment = "shop", .job = "backup", .clock = "", .runs = {&run, 1}};
	struct jaco_conditions list;
	struct world world;

	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &node);
	put(&world, "/deployment/shop", &wire_deployment_desc, &shop);
	put(&world, "/cron/shop/backup", &wire_cron_desc, &cron);
	list = jaco_conditions_list(&world.view, NULL, NULL, &world.arena);
	JT_EQ(list.n, 3);
	JT_EQ(list.v[1].id, JACO_CONDITIONS_JOB_FAILED);
	JT_TRUE(jaco_str_eq(list.v[1].deployment, "shop"));
	JT_EQ(list.v[2].id, JACO_CONDITIONS_CORDONED);
	JT_TRUE(!list.v[2].deployment);
	end(&world);
}

/* doctor prints it when the view is closed. */
JT_CASE(remedy_is_copied_out_of_the_view)
{
	struct wire_node node = {.host = "n1", .raft_id = 1};
	struct wire_obs_engine engine = {.state = "ready", .message = "it is full; free some"};
	const char *said;
	struct jaco_conditions list;
	struct world world;

	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &node);
	put(&world, "/obs/node/n1/engine", &wire_obs_engine_desc, &engine);
	said = ((const struct wire_obs_engine *)jaco_view_get(&world.view, "/obs/node/n1/engine"))
		       ->message;
	list = jaco_conditions_list(&world.view, NULL, NULL, &world.arena);
	JT_EQ(list.n, 1);
	JT_STR(list.v[0].remedy.text, "free some");
	JT_TRUE(list.v[0].remedy.text != strstr(said, "free some"));
	end(&world);
}

#define MINUTE_MS UINT64_C(60000)

/* The code of the condition of a job that runs every minute, or NULL. */
static const char *check_job(struct world *world, uint64_t timeout_ms, struct wire_job_run *runs,
			     size_t n)
{
	struct wire_job times = {
		.schedule = "* * * * *", .timezone = "UTC", .timeout_ms = timeout_ms};
	struct wire_service job = {.name = "dump", .spec_hash = "h", .job = &times};
	struct wire_deployment shop = {.name = "shop", .revision = 1, .services = {&job, 1}};
	struct wire_cron cron = {
		.deployment = "shop", .job = "dump", .clock = "", .runs = {runs, n}};
	struct jaco_conditions list;

	put(world, "/deployment/shop", &wire_deployment_desc, &shop);
	put(world, "/cron/shop/dump", &wire_cron_desc, &cron);
	list = jaco_conditions_list(&world->view, NULL, NULL, &world->arena);
	return list.n ? list.v[list.n - 1].code : NULL;
}

JT_CASE(a_run_that_blocks_three_others_is_a_fault_unless_the_job_has_a_timeout)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job_run run = {
		.state = JACO_RUN_RUNNING, .replica = "shop-dump-1", .started = now};
	struct world world;

	begin(&world);
	JT_TRUE(!check_job(&world, 0, &run, 1));
	run.started = now - 4 * MINUTE_MS;
	JT_STR(check_job(&world, 0, &run, 1), "job_stuck");
	JT_TRUE(!check_job(&world, 60 * MINUTE_MS, &run, 1));
	end(&world);
}

JT_CASE(a_job_that_fails_every_other_run_is_a_fault_between_its_failures)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job_run runs[6];
	struct world world;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(runs); i++) {
		uint64_t time = now - (JACO_ARRAY_SIZE(runs) - i) * 10 * MINUTE_MS;

		runs[i] =
			(struct wire_job_run){.state = i % 2 ? JACO_RUN_SUCCEEDED : JACO_RUN_FAILED,
					      .due = time,
					      .started = time,
					      .ended = time};
	}
	begin(&world);
	JT_STR(check_job(&world, 0, runs, 6), "container_exited");
	JT_TRUE(strstr(CONDITION_IN(world, JOB_FAILED)->effect, "3 times"));
	JT_TRUE(!check_job(&world, 0, runs + 2, 4));
	runs[5].due = 0; /* a retry */
	JT_TRUE(!check_job(&world, 0, runs, 6));
	runs[5].state = JACO_RUN_RUNNING;
	JT_STR(check_job(&world, 0, runs, 6), "container_exited");
	JT_STR(COMMANDS_IN(world, JOB_FAILED), "jaco run shop/dump");
	end(&world);
}

JT_CASE(a_fault_without_a_remedy_needs_action)
{
	struct jaco_conditions list;
	struct world world;

	begin(&world);
	list = (struct jaco_conditions){.view = &world.view, .arena = &world.arena};
	(void)jaco_conditions_item_add(&list, JACO_CONDITIONS_OPERATION_BROKE, NULL, "move", NULL,
				       0);
	JT_TRUE(!list.v[0].remedy.text && jaco_conditions_item_needs_action(&list.v[0]));
	end(&world);
}

JT_CASE(firewall_rules_that_never_load_are_a_fault)
{
	struct wire_obs_firewall firewall = {.since = (uint64_t)jaco_time_wall_ms() + MINUTE_MS};
	struct world world;

	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &(struct wire_node){.host = "n1"});
	put(&world, "/obs/node/n1/firewall", &wire_obs_firewall_desc, &firewall);
	JT_FALSE(jaco_report_status(&world.view, NULL, NULL, NULL, &world.arena).needs_action);
	firewall.since -= 3 * MINUTE_MS;
	put(&world, "/obs/node/n1/firewall", &wire_obs_firewall_desc, &firewall);
	JT_EQ(jaco_report_status(&world.view, NULL, NULL, NULL, &world.arena).alarms.n, 1);
	end(&world);
}

JT_CASE(a_start_is_noted_after_a_minute_with_the_way_to_end_it)
{
	struct wire_rollout_policy policy = {.parallel = 1, .timeout_ms = 10 * MINUTE_MS};
	struct wire_service web = {.name = "web", .spec_hash = "a", .rollout = &policy};
	struct wire_replica_gen gen = {.generation = 2, .host = "n1", .spec_hash = "a"};
	struct wire_obs_gen seen = {.generation = 2, .state = JACO_REPLICA_STARTING, .started = 1};
	struct jaco_conditions list;
	struct world world;

	begin(&world);
	list = (struct jaco_conditions){.view = &world.view, .arena = &world.arena};
	put(&world, "/deployment/shop", &wire_deployment_desc,
	    &(struct wire_deployment){.name = "shop", .previous = 1, .services = {&web, 1}});
	put(&world, "/rollout/shop/web", &wire_rollout_desc,
	    &(struct wire_rollout){.deployment = "shop",
				   .service = "web",
				   .state = JACO_ROLLOUT_IN_PROGRESS,
				   .from_revision = 1});
	put(&world, "/replica/shop/web/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "shop-web-0",
				   .deployment = "shop",
				   .service = "web",
				   .generations = {&gen, 1}});
	for (size_t minutes = 0; minutes < 2; minutes++) {
		seen.since = (uint64_t)jaco_time_wall_ms() - minutes * MINUTE_MS;
		put(&world, "/obs/replica/shop-web-0@n1", &wire_obs_replica_desc,
		    &(struct wire_obs_replica){.id = "shop-web-0",
					       .deployment = "shop",
					       .service = "web",
					       .host = "n1",
					       .generations = {&seen, 1}});
		jaco_conditions_slow_add(&list, "shop");
		JT_EQ(list.n, minutes);
	}
	JT_FALSE(jaco_conditions_item_needs_action(&list.v[0]));
	JT_NOT_NULL(strstr(list.v[0].remedy.text, "jaco rollback shop"));
	put(&world, "/rollout/shop/web", &wire_rollout_desc,
	    &(struct wire_rollout){.deployment = "shop",
				   .service = "web",
				   .state = JACO_ROLLOUT_IN_PROGRESS,
				   .code = "release_doubted",
				   .reason = "port 53/udp is closed"});
	list = (struct jaco_conditions){.view = &world.view, .arena = &world.arena};
	jaco_conditions_slow_add(&list, "shop");
	JT_EQ(list.n, 2);
	JT_EQ(list.v[1].id, JACO_CONDITIONS_RELEASE_DOUBTED);
	JT_FALSE(jaco_conditions_item_needs_action(&list.v[1]));
	end(&world);
}

/* The backup of shop runs, while @service is down as @seen says. */
static bool is_excused_by_backup(const char *service, struct wire_obs_gen seen)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job job = {.schedule = "@daily", .timezone = "UTC", .backup = true};
	struct wire_depend db = {.service = "db"}, api = {.service = "api"},
			   web = {.service = "web"};
	struct wire_service all[] = {{.name = "db", .spec_hash = "x", .replicas = 1},
				     {.name = "web", .spec_hash = "x", .replicas = 1},
				     {.name = "api", .spec_hash = "x", .depends_on = {&db, 1}},
				     {.name = "front", .spec_hash = "x", .depends_on = {&api, 1}},
				     {.name = "cache", .spec_hash = "x", .depends_on = {&web, 1}},
				     {.name = "backup-db", .spec_hash = "x", .job = &job}};
	struct wire_replica_gen gen = {.generation = 1,
				       .host = "n1",
				       .revision = 1,
				       .spec_hash = "x",
				       .intent = JACO_INTENT_RUN};
	struct wire_job_run run = {.state = JACO_RUN_RUNNING, .host = "n1", .started = now - 9000};
	struct world world;
	bool is_excused;

	seen.generation = 1;
	seen.since = now;
	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &(struct wire_node){.host = "n1", .raft_id = 1});
	put(&world, "/deployment/shop", &wire_deployment_desc,
	    &(struct wire_deployment){
		    .name = "shop", .revision = 1, .updated = 1, .services = {all, 6}});
	put(&world, "/cron/shop/backup-db", &wire_cron_desc,
	    &(struct wire_cron){
		    .deployment = "shop", .job = "backup-db", .clock = "", .runs = {&run, 1}});
	put(&world, "/replica/shop/db/0", &wire_replica_desc,
	    &(struct wire_replica){.id = "shop-db-0",
				   .deployment = "shop",
				   .service = "db",
				   .generations = {&gen, 1}});
	put(&world, "/obs/replica/shop-db-0@n1", &wire_obs_replica_desc,
	    &(struct wire_obs_replica){.id = "shop-db-0",
				       .deployment = "shop",
				       .service = "db",
				       .host = "n1",
				       .generations = {&seen, 1}});
	is_excused = jaco_planned_find_outage(
		&world.view, jaco_view_get(&world.view, "/deployment/shop"), service, &world.arena);
	end(&world);
	return is_excused;
}

JT_CASE(a_backup_excuses_only_what_needs_the_stopped_service)
{
	struct wire_obs_gen held = {.state = JACO_REPLICA_DEGRADED, .code = "data_in_use"};
	struct wire_obs_gen other = {.state = JACO_REPLICA_DEGRADED, .code = "container_exited"};
	struct wire_obs_gen back = {.state = JACO_REPLICA_STARTING,
				    .copied = (uint64_t)jaco_time_wall_ms()};

	JT_TRUE(is_excused_by_backup("db", held));
	JT_TRUE(is_excused_by_backup("db", back));
	JT_TRUE(is_excused_by_backup(NULL, back));
	JT_TRUE(is_excused_by_backup("api", held));
	JT_TRUE(is_excused_by_backup("front", held));
	JT_FALSE(is_excused_by_backup("cache", held));
	JT_FALSE(is_excused_by_backup("web", held));
	JT_FALSE(is_excused_by_backup("db", other));
	JT_FALSE(is_excused_by_backup(NULL, other));
}

JT_CASE(another_web_server_on_both_ports_is_one_fault)
{
	struct wire_port_problem ports[] = {{.port = 80, .code = "port_in_use"},
					    {.port = 443, .code = "port_in_use"}};
	struct world world;

	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &(struct wire_node){.host = "n1", .raft_id = 1});
	put(&world, "/obs/node/n1/ingress", &wire_obs_ingress_desc,
	    &(struct wire_obs_ingress){.problems = {ports, 2}});
	JT_NOT_NULL(strstr(CONDITION_IN(world, HTTP_PORT_TAKEN)->effect, "80 or 443"));
	end(&world);
}

JT_CASE(a_takeover_names_its_probable_loss_and_explains_a_failed_job)
{
	uint64_t now = (uint64_t)jaco_time_wall_ms();
	struct wire_job job = {.schedule = "@daily", .timezone = "UTC"};
	struct wire_service service = {.name = "mail", .spec_hash = "x", .job = &job};
	struct wire_job_run run = {.state = JACO_RUN_FAILED, .started = now, .ended = now};
	struct world world;

	begin(&world);
	put(&world, "/node/n2", &wire_node_desc, &(struct wire_node){.host = "n2", .raft_id = 2});
	put(&world, "/obs/node/n2/liveness", &wire_obs_liveness_desc,
	    &(struct wire_obs_liveness){.state = JACO_LIVENESS_UNREACHABLE,
					.since = now - 38000,
					.heard = now - 38000});
	put(&world, "/deployment/shop", &wire_deployment_desc,
	    &(struct wire_deployment){
		    .name = "shop", .revision = 1, .updated = 1, .services = {&service, 1}});
	put(&world, "/operation/shop/1", &wire_operation_desc,
	    &(struct wire_operation){.deployment = "shop",
				     .id = 1,
				     .part = "db",
				     .kind = JACO_OPERATION_PROMOTE,
				     .phase = JACO_PHASE_DONE,
				     .node = "n1",
				     .from_node = "n2",
				     .abandons = true,
				     .switched = true,
				     .started = now,
				     .since = now,
				     .copied = now - 41000,
				     .rewound = now});
	for (uint64_t late = 0; late < 2; late++) {
		run.started = run.ended = now + late * 600000;
		put(&world, "/cron/shop/mail", &wire_cron_desc,
		    &(struct wire_cron){
			    .deployment = "shop", .job = "mail", .clock = "", .runs = {&run, 1}});
		JT_EQ(CONDITION_IN(world, JOB_FAILED)->is_note, !late);
	}
	JT_NOT_NULL(strstr(CONDITION_IN(world, WRITES_LOST)->cause, " 9s"));
	end(&world);
}

JT_MAIN(JT_RUN(a_backup_excuses_only_what_needs_the_stopped_service),
	JT_RUN(another_web_server_on_both_ports_is_one_fault),
	JT_RUN(a_takeover_names_its_probable_loss_and_explains_a_failed_job),
	JT_RUN(a_run_that_blocks_three_others_is_a_fault_unless_the_job_has_a_timeout),
	JT_RUN(a_job_that_fails_every_other_run_is_a_fault_between_its_failures),
	JT_RUN(a_fault_without_a_remedy_needs_action),
	JT_RUN(a_start_is_noted_after_a_minute_with_the_way_to_end_it),

	JT_RUN(firewall_rules_that_never_load_are_a_fault),
	JT_RUN(every_condition_has_an_effect_a_cause_and_commands_that_exist),
	JT_RUN(a_remedy_names_a_command), JT_RUN(nodes_that_are_still_to_be_upgraded_are_named),
	JT_RUN(a_failed_job_concerns_its_deployment_also_beside_a_cordoned_node),
	JT_RUN(remedy_is_copied_out_of_the_view))
