/* SPDX-License-Identifier: Apache-2.0
 *
 * cluster.c - jaco cluster ...: the cluster as a whole. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/command/program.h"
#include "cli/commands.h"
#include "cli/host/forwarding.h"
#include "cli/terminal/out.h"
#include "libjaco/io/sock.h"

#define PREFLIGHT_MS 20000

static const struct out_column member_columns[] = {
	{"NODE", "host"}, {"STATE", "state"},       {"VOTER", "voter"},     {"LEADER", "leader"},
	{"LAG", "lag"},   {"SKEW", "skew_ms"},      {"VERSION", "version"}, {"ENGINE", "engine"},
	{"MESH", "mesh"}, {"ADDRESS", "peer_addr"}, {"REASON", "message"},  {NULL, NULL},
};

/* Neither systemctl nor an editor of jacod.yaml flushes its files. */
static bool cluster_flush_settings(void)
{
	jaco_auto(jaco_fd) int fd = open("/etc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd >= 0 && syncfs(fd) == 0;
}

/* A machine without systemd is left alone.  Waits for the end: a unit's children end with
 * its command. */
void cluster_set_up_host(struct cli *cli)
{
	static const char *const argv[] = {"systemctl", "--quiet", "--no-ask-password",
					   "enable",    "jaco.target", NULL};
	struct jaco_err err = JACO_ERR_INIT;

	if (cli_opt(cli, "no-systemd-enable") || access("/run/systemd/system", F_OK) != 0)
		return;
	if (program_run(argv, &err) != 0)
		fprintf(stderr, "Warning: JACO does not start at the next boot. Run: sudo "
				"systemctl enable jaco.target\n");
	else if (!cluster_flush_settings())
		fprintf(stderr, "Warning: cannot flush /etc, so a power cut may lose JACO's "
				"settings. Look for disk errors with: sudo dmesg\n");
	if (forwarding_keep_ipv6_route(&err) < 0)
		fprintf(stderr, "Warning: containers get no IPv6, because this host would lose its "
				"IPv6 default route. Run: sudo jaco doctor --fix\n");
}

/* Asked on its own socket: raftd relays nothing before the node belongs to a cluster.  An ipamd
 * that does not answer refuses nothing: it compares every five seconds once it runs, and its status
 * then says what overlaps. */
int cluster_preflight(struct cli *cli, struct jaco_err *err)
{
	struct jaco_err unheard = JACO_ERR_INIT;
	struct wire_preflight got = {.ok = true};
	struct jaco_client ipamd;
	char path[108];
	int rc;

	if (cli_connect(cli, err) < 0)
		return -(int)err->code;
	if (cli->is_remote)
		return 0;
	cli_daemon_socket(cli, "ipamd", path);
	jaco_client_open(&ipamd, &cli->loop, path, NULL, NULL);
	rc = !ipamd.is_up ? -1
			  : jaco_client_sync(&ipamd, &wire_ipamd_preflight, NULL, PREFLIGHT_MS,
					     &cli->arena, &got, &unheard);
	jaco_client_close(&ipamd);
	if (rc < 0 || got.ok)
		return 0;
	return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s",
			    got.message ? got.message
					: "ipam_pool overlaps a network of this host");
}

int cluster_init(struct cli *cli, struct jaco_err *err)
{
	struct wire_cluster_init req = {.name = cli_opt(cli, "name")};
	struct wire_cluster_inited got;

	if (cluster_preflight(cli, err) < 0)
		return -(int)err->code;
	if (cli_call(cli, &wire_raftd_cluster_init, &req, &got, err) < 0)
		return -(int)err->code;
	cluster_set_up_host(cli);
	if (out_message(cli, &wire_cluster_inited_desc, &got))
		return 0;
	if (cli->format == CLI_NAME) {
		puts(got.cluster_id);
		return 0;
	}
	printf("cluster %s (%s) initialised on %s\n", got.name, got.cluster_id, got.host);
	if (got.peer_addr)
		printf("other nodes reach it at %s; to change that, set cluster_addr in "
		       "jacod.yaml and restart jaco-raftd\n",
		       got.peer_addr);
	printf("operator token (identity %s), shown this once:\n%s\n", got.identity, got.token);
	return 0;
}

int cluster_leader_transfer(struct cli *cli, struct jaco_err *err)
{
	struct wire_leader_transfer req = {.to = cli_arg(cli, 0)};
	struct wire_leadership got;

	if (cli_call_print(cli, &wire_raftd_cluster_leader_transfer, &req, &got, err) < 0)
		return -(int)err->code;
	out_say(cli, "%s is the leader now, term %llu", got.leader ? got.leader : "another node",
		(unsigned long long)got.term);
	return 0;
}

static const struct out_column recover_columns[] = {
	{"NODE", "host"},	    {"VOTER", "voter"},	      {"ANSWERS", "reachable"},
	{"LAST INDEX", "last_index"}, {"LAST TERM", "last_term"}, {"REVISION", "applied"},
	{"STATE HASH", "state_hash"}, {"REPLICAS", "replicas"}, {NULL, NULL},
};

int cluster_recover(struct cli *cli, struct jaco_err *err)
{
	struct wire_cluster_recover req = {.confirm = false};
	struct wire_cluster_recovery got;
	const char *question;
	int rc;

	if (cli_call(cli, &wire_raftd_cluster_recover, &req, &got, err) < 0)
		return -(int)err->code;
	if (cli->format == CLI_TABLE) {
		out_rows(cli, &wire_recover_member_desc, got.members.v, got.members.n,
			 recover_columns);
		putchar('\n');
		for (size_t i = 0; i < got.losses.n; i++)
			out_say(cli, "%s", got.losses.v[i]);
	}
	question = jaco_arena_printf(&cli->arena, "permanently continue with %s alone?", got.host);
	rc = cli_confirm(cli, question, "yes", err);
	if (rc <= 0)
		return rc < 0 ? rc : 1;
	req.confirm = true;
	if (cli_call_print(cli, &wire_raftd_cluster_recover, &req, &got, err) < 0)
		return -(int)err->code;
	out_say(cli,
		"%s is the only member now, cluster epoch %llu. To add the other nodes again, run "
		"`jaco node join TOKEN` on each; `jaco node issue-join-token` prints the token.",
		got.host, (unsigned long long)got.cluster_epoch);
	return 0;
}

int cluster_status(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf table = JACO_BUF_INIT;
	struct wire_cluster_info info;

	if (cli_call(cli, &wire_raftd_cluster_status, NULL, &info, err) < 0)
		return -(int)err->code;
	if (out_message(cli, &wire_cluster_info_desc, &info))
		return 0;
	if (!info.initialised && info.alarms.n > 0) {
		printf("ALARM: %s\n", out_printable(&cli->arena, info.alarms.v[0]));
		return 0;
	}
	if (!info.initialised) {
		printf("not initialised: %s runs jaco %s and belongs to no cluster\n", info.host,
		       info.version);
		puts(info.removed ? out_printable(&cli->arena, info.removed)
				  : "jaco cluster init makes it the first node");
		return 0;
	}
	if (info.removed)
		printf("REMOVED FROM THE CLUSTER: %s\nThe rest shows the last state that this node "
		       "received.\n\n",
		       out_printable(&cli->arena, info.removed));
	for (size_t i = 0; i < info.alarms.n; i++)
		printf("ALARM: %s\n", out_printable(&cli->arena, info.alarms.v[i]));
	printf("cluster %s (%s), epoch %llu\n", info.name, info.cluster_id,
	       (unsigned long long)info.cluster_epoch);
	printf("leader %s, term %llu, revision %llu, %s\n%s\n",
	       info.leader ? info.leader : "unknown", (unsigned long long)info.term,
	       (unsigned long long)info.revision, info.quorum ? "quorum" : "QUORUM LOST",
	       info.quorum ? "" : "the states of other nodes may be outdated\n");
	out_table(&table, cli, &wire_member_desc, info.members.v, info.members.n, member_columns);
	fputs(jaco_buf_str(&table), stdout);
	return 0;
}
