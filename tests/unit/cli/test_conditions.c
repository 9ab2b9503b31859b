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
#include "tests/unit/cli/world.h"

#define WORDS_MAX 16

struct advice {
	const char *id, *effect, *cause, *remedy;
};

#define CONDITION(id, stops, code, key, effect, cause, remedy) {#id, effect, cause, remedy},
static const struct advice conditions[] = {
#include "libjaco/status/conditions.def"
};
#define CURE(code, said, remedy) {code, "", said, remedy},
static const struct advice cures[] = {
#include "libjaco/status/remedies.def"
};

/* A command of the host, or a jaco command that parses; "{node}" is a valid name. */
static bool is_command(const char *text, size_t n, struct jaco_err *err)
{
	static const char *const others[] = {"apt-get",  "df",  "docker", "journalctl",
					     "modprobe", "nft", "ss",     "systemctl"};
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

static void check_commands(const struct advice *one)
{
	const char *at = one->remedy;

	while (at && (at = strchr(at, '`'))) {
		struct jaco_err err = JACO_ERR_INIT;
		size_t n = strcspn(++at, "`");

		if (!is_command(at, n, &err))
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
	JT_STR(list.v[0].cause, "an older version of JACO runs on n2, n3");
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
JT_CASE(a_remedy_outlives_the_view)
{
	struct wire_node node = {.host = "n1", .raft_id = 1};
	struct wire_obs_engine engine = {.state = "disk_full", .message = "it is full; free some"};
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
	JT_STR(list.v[0].remedy, "free some");
	JT_TRUE(list.v[0].remedy != strstr(said, "free some"));
	end(&world);
}

JT_MAIN(JT_RUN(every_condition_has_an_effect_a_cause_and_commands_that_exist),
	JT_RUN(a_remedy_names_a_command), JT_RUN(nodes_that_are_still_to_be_upgraded_are_named),
	JT_RUN(a_failed_job_concerns_its_deployment_also_beside_a_cordoned_node),
	JT_RUN(a_remedy_outlives_the_view))
