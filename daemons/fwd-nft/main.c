/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-fwd-nft - who may talk to whom on this host.
 *
 *   asks     raftd: subnets, members, deployments (watch); audit (txn)
 *   answers  cli, runtimed on /run/jaco/fwd-nft/fwd-nft.sock
 *   touches  nftables: table inet jaco, the few rules of foreign.h in other people's chains, and
 *            an engine's chains that were flushed (chains.h); conntrack and neighbours of
 *            released addresses; bridges (redirect.h)              needs CAP_NET_ADMIN
 *            connections with lost containers (reset.h)            needs CAP_NET_RAW
 *   keeps    what it has seen of an engine's chains, until the machine's end (chains.h); the
 *            kernel's table outlives it and is adopted
 *   decides  in build.c and rules.c                  start reading there
 */
#include <malloc.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>

#include "daemons/fwd-nft/fwd.h"
#include "daemons/fwd-nft/host/port_probe.h"
#include "daemons/fwd-nft/kernel/selftest.h"
#include "daemons/fwd-nft/rules/build.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/daemon.h"

static const struct jaco_option fwd_options[] = {
	{"selftest", "WHAT",
	 "packets: verify isolation with test packets before containers start; table: only "
	 "check the table"},
	{"remove", NULL,
	 "remove table inet jaco and JACO's rules in the engine's chains, then exit"},
	{"knock", "PORTS",
	 "send a test packet to each of PORTS (tcp/80,udp/53), print what blocks it, then exit"},
	{"trial", NULL,
	 "load a table into a temporary network namespace, print why that fails, then exit"},
	{NULL, NULL, NULL},
};

static const struct jaco_daemon_spec fwd_spec = {
	.name = "fwd-nft",
	.summary = "Isolates the networks of deployments from each other with nftables.",
	.role = ROLE_FWD,
	.methods = fwd_methods,
	.topics = input_topics,
	.trim = input_trim,
	.debounce_ms = 20,
	.caps = JACO_CAP_NET_ADMIN | JACO_CAP_NET_RAW,
	.sandbox = JACO_SANDBOX_PLAIN,
	.options = fwd_options,
	.metrics = fwd_metrics,
	.facts = fwd_facts,
};

static int print_port_probes(const char *list, struct jaco_err *err)
{
	struct probed_port ports[PORT_PROBE_MAX];
	char text[PORT_PROBE_MAX * 16], *save = NULL;
	size_t n = 0;

	if (!jaco_str_copy(text, sizeof(text), list))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "--knock: too many ports");
	for (char *at = strtok_r(text, ",", &save); at; at = strtok_r(NULL, ",", &save))
		if (n == PORT_PROBE_MAX || !port_probe_parse(&ports[n++], at))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "--knock: %s is not a port such as tcp/80", at);
	if (port_probe_run(ports, n, err) < 0)
		return -(int)err->code;
	for (size_t i = 0; i < n; i++) {
		port_probe_render(text, &ports[i]);
		printf("%s\n", text);
	}
	return 0;
}

/* The kernel's refusal is the answer, so only a missing namespace is a failure. */
static int print_trial(void)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(ruleset) struct ruleset desired = RULESET_INIT;
	jaco_auto(nft) struct nft nft = NFT_INIT;
	const struct ruleset_input input = {
		.pool = {0x0af40000, 16}, .prefix = 24, .mesh = "wg-jaco"};
	struct jaco_err err = JACO_ERR_INIT;
	struct selftest test;

	if (unshare(CLONE_NEWNET) < 0 || !selftest_plan(&test, &input, &arena))
		return 1;
	if (build_ruleset(&desired, &test.input, NULL, &err) < 0 || nft_open(&nft, &err) < 0 ||
	    nft_refresh(&nft, &err) < 0 || nft_apply(&nft, &desired, &err) < 0)
		printf("%s", err.text);
	return 0;
}

static int fwd_main(struct jaco_daemon *daemon, struct fwd *fwd, struct jaco_err *err)
{
	if (jaco_daemon_option(daemon, "remove"))
		return fwd_remove(fwd, err);
	return jaco_daemon_run(daemon, fwd_on_view, fwd, err);
}

int main(int argc, char **argv)
{
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(fwd_spec);
	jaco_auto(fwd) struct fwd fwd = FWD_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	/* a question of `jaco doctor`, also before JACO is installed: no directory, no log */
	if (argc == 3 && jaco_str_eq(argv[1], "--knock")) {
		if (print_port_probes(argv[2], &err) >= 0)
			return 0;
		fprintf(stderr, "%s\n", err.text);
		return jaco_code_exit(err.code);
	}
	if (argc == 2 && jaco_str_eq(argv[1], "--trial"))
		return print_trial();
	/* memory of one pass serves the next without page faults (nft.h) */
	(void)mallopt(M_MMAP_THRESHOLD, NFT_KEEP_BYTES);
	(void)mallopt(M_TRIM_THRESHOLD, NFT_KEEP_BYTES);
	if (jaco_daemon_begin(&daemon, argc, argv, &err) < 0 || fwd_open(&fwd, &daemon, &err) < 0 ||
	    fwd_main(&daemon, &fwd, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	return jaco_daemon_exit(&daemon, NULL);
}
