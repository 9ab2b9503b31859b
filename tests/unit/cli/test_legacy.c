/* SPDX-License-Identifier: Apache-2.0
 *
 * A fault has the same condition and commands as values and as text, which is all that a node has
 * of a wrapped error, or of a fault of the next release. */
#include "libjaco/status/legacy.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "tests/unit/cli/conditions.h"
#include "tests/unit/cli/world.h"

#define REJOIN                                                                                     \
	"run `jaco node issue-join-token` on another node, and the jaco node join command that "   \
	"it prints on "

enum field { ALARM, DAEMON, TROUBLE, BEHIND, REFUSAL };

/* clang-format off */
static const struct row {
	enum field field;
	const char *text;
	enum jaco_faults_id fault;
	const char *values[7];
	enum jaco_conditions_id id;
	const char *key, *commands;
} rows[] = {
	{ALARM, "no majority: n2, n3 cannot be reached, so the cluster accepts no changes and replaces no "
	 "failed replicas; start the missing nodes; if they have new addresses, add these to /etc/hosts "
	 "on this node; if they are gone for good, run `jaco cluster recover` on n1",
	 JACO_FAULTS_NO_MAJORITY, {"nodes", "n2, n3", "node", "n1"},
	 JACO_CONDITIONS_NO_MAJORITY, "no majority", "jaco cluster recover"},
	{ALARM, "the login at ghcr.io is not renewed: gh auth token on n1: exit 1",
	 JACO_FAULTS_LOGIN_EXPIRES, {"registry", "ghcr.io", "output", "gh auth token on n1: exit 1"},
	 JACO_CONDITIONS_REGISTRY_LOGIN, "the login at ghcr.io is not renewed", "jaco registry login ghcr.io"},
	{ALARM, "n1: its state differs from that of most members: no snapshot is taken of it; run `jaco "
	 "node remove n1`; then " REJOIN "it",
	 JACO_FAULTS_STATE_DIFFERS, {"node", "n1"},
	 JACO_CONDITIONS_STATE_DOUBTED, "state of n1", "jaco node remove n1; jaco node issue-join-token"},
	{DAEMON, "containers cannot resolve external names: no DNS server of dns.forwarders responds; check "
	 "them, or set others as dns.forwarders in jacod.yaml and run `systemctl reload jaco-dnsd` on n1",
	 JACO_FAULTS_FORWARDERS_DOWN, {"source", "dns.forwarders", "node", "n1"},
	 JACO_CONDITIONS_DAEMON_FAULT, "fault of dnsd on n1", "systemctl reload jaco-dnsd"},
	{DAEMON, "jaco-dnsd keeps restarting: 5 times so far",
	 JACO_FAULTS_RESTARTS, {"daemon", "dnsd", "times", "5"},
	 JACO_CONDITIONS_DAEMON_FAULT, "fault of dnsd on n1", "journalctl -u jaco-dnsd"},
	{TROUBLE, "other nodes cannot reach it: python3 uses TCP port 7001; stop that program (`ss -ltnp "
	 "'sport = :7001'` shows it), or set another port in cluster_addr of jacod.yaml and restart jaco-raftd",
	 JACO_FAULTS_PEER_PORT_TAKEN, {"program", "python3", "port", "7001"},
	 JACO_CONDITIONS_NODE_UNFIT, "part of n1", "ss -ltnp sport = :7001"},
	{BEHIND, "its state stays behind, and it does not know the leader; run `jaco node remove n1 --force` "
	 "on n2; then " REJOIN "n1",
	 JACO_FAULTS_LEADER_UNKNOWN, {"stale", "n1", "current", "n2"},
	 JACO_CONDITIONS_NODE_BEHIND, "changes of n1", "jaco node remove n1 --force; jaco node issue-join-token"},
	{REFUSAL, "firewalld drops packets of other nodes; set NftablesTableOwner=no in "
	 "/etc/firewalld/firewalld.conf, then run `systemctl restart firewalld`",
	 JACO_FAULTS_FIREWALLD_OWNS, {NULL},
	 JACO_CONDITIONS_HOST_RULES, "firewall of n1", "systemctl restart firewalld"},
};
/* clang-format on */

static void check(const struct row *row, const char *text, struct wire_fault *fault)
{
	struct wire_daemon_fault daemon = {.name = "dnsd", .message = text, .fault = fault};
	struct wire_cluster_info info = {.alarms = {&text, row->field == ALARM},
					 .faults = {fault, fault != NULL}};
	const struct wire_obs_daemons daemons = {.faults = {&daemon, row->field == DAEMON},
						 .trouble = row->field == TROUBLE ? text : NULL,
						 .trouble_fault = fault,
						 .behind = row->field == BEHIND ? text : NULL,
						 .behind_fault = fault};
	const struct wire_obs_firewall firewall = {.ready = true,
						   .refusal = row->field == REFUSAL ? text : NULL,
						   .refusal_fault = fault};
	const struct jaco_facts facts = {.cluster = &info};
	struct jaco_conditions list;
	struct world world;

	begin(&world);
	put(&world, "/node/n1", &wire_node_desc, &(struct wire_node){.host = "n1"});
	put(&world, "/obs/node/n1/daemons", &wire_obs_daemons_desc, &daemons);
	put(&world, "/obs/node/n1/firewall", &wire_obs_firewall_desc, &firewall);
	list = jaco_conditions_list(&world.view, &facts, NULL, &world.arena);
	JT_EQ(list.n, 1);
	JT_EQ(list.v[0].id, row->id);
	JT_STR(list.v[0].key, row->key);
	JT_STR(commands_of(list.v, &world.arena), row->commands);
	end(&world);
}

JT_CASE(the_text_is_enough)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		check(&rows[i], rows[i].text, NULL);
		check(&rows[i], rows[i].text, &(struct wire_fault){.code = "of_a_newer_version"});
	}
}

JT_CASE(values_count_instead_of_the_text)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_fault *fault;
	struct jaco_err err;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		(void)jaco_faults_set(&err, rows[i].fault, rows[i].values);
		(void)jaco_faults_export(&err, &fault, &arena);
		check(&rows[i], "other words; run `rm`", fault);
	}
}

JT_CASE(the_output_of_a_program_is_no_remedy)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *output = jaco_arena_printf(&arena, "%0300d; run `jaco stop shop`", 0);
	struct wire_fault *fault;
	struct jaco_err err;

	(void)jaco_faults_set(&err, JACO_FAULTS_WATCHDOG_FAILS, JACO_VALUES("output", output));
	JT_NULL(jaco_legacy_split(jaco_faults_export(&err, &fault, &arena), &arena).remedy);
	JT_STR(fault->output, output);
	check(&(struct row){DAEMON, .id = JACO_CONDITIONS_DAEMON_FAULT,
			    .key = "fault of dnsd on n1", .commands = "journalctl -u jaco-dnsd"},
	      err.text, fault);
	(void)jaco_err_wrap(&err, "context"); /* which the values lack */
	JT_NOT_NULL(jaco_faults_export(&err, &fault, &arena));
	JT_NULL(fault);
}

JT_CASE(clients_see_that_a_change_is_uncertain)
{
	struct jaco_err err;

	(void)jaco_err_set(&err, JACO_NO_LEADER, "no leader is known");
	jaco_faults_mark_uncertain(&err);
	JT_NOT_NULL(jaco_err_get_detail(&err, "uncertain"));
	JT_STR(err.text, "no leader is known; the change may or may not have been made");
}

JT_CASE(only_a_record_without_a_fault_is_searched_for_its_output)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *message = "web-0 on n1: exited with status 1: no table\nat line 2";
	struct wire_fault fault = {.code = "exited", .output = "no file\nat line 3"};

	JT_STR(jaco_legacy_read_output(NULL, message), "no table\nat line 2");
	JT_STR(jaco_legacy_read_line(NULL, message, &arena), "no table");
	JT_STR(jaco_legacy_read_line(&fault, message, &arena), "no file");
	JT_NULL(jaco_legacy_read_line(&(struct wire_fault){.code = "exited"}, message, &arena));
	JT_NULL(jaco_legacy_read_line(NULL, NULL, &arena));
}

JT_MAIN(JT_RUN(only_a_record_without_a_fault_is_searched_for_its_output),
	JT_RUN(the_text_is_enough), JT_RUN(values_count_instead_of_the_text),
	JT_RUN(the_output_of_a_program_is_no_remedy),
	JT_RUN(clients_see_that_a_change_is_uncertain))
