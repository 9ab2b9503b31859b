/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-raftd - what the cluster has agreed on, what each node sees, and who may ask for what.
 *
 *   asks     the daemons of its node for their metrics; relays calls of the control socket to the
 *            daemon that has the method
 *   answers  every daemon on <run>/raftd/<daemon>.sock, people on <run>/jaco.sock
 *            other members on cluster_addr over mutual TLS (link/), metrics_addr over HTTP
 *   touches  its own disk, TCP 7001                needs no capability
 *   keeps    the raft log (disk/wal.c) and the state in LMDB (disk/state.c): acknowledged = durable
 *   decides  in core/ (consensus), kv/machine.c (transactions), access/rights.c (tokens);
 *            deployd decides about deployments (request/decided.h)
 */
#include "daemons/raftd/api/dashboard.h"
#include "daemons/raftd/raftd.h"
#include "daemons/raftd/restore.h"

static const struct jaco_option raftd_options[] = {
	{"restore", "FILE", "restore this node's state from a backup, then exit (jaco restore)"},
	{"verify", "FILE", "verify a backup by loading it, then exit (jaco backup verify)"},
	{"passphrase-file", "FILE", "file with the passphrase of the backup"},
	{"name", "HOST", "with --restore: name of this node"},
	{"data-dir", "DIR", "with --restore: instead of data_dir"},
	{NULL, NULL, NULL}};

static const struct jaco_daemon_spec raftd_spec = {
	.name = "raftd",
	.summary = "Stores and replicates the cluster state, and serves the API.",
	.role = ROLE_RAFTD,
	.methods = raftd_methods,
	.options = raftd_options,
	.caps = JACO_CAP_NONE,
	.sandbox = JACO_SANDBOX_PLAIN,
	.metrics = raftd_metrics,
	.facts = raftd_facts,
	.reloaded = dashboard_review,
};

static int run(struct raftd *raftd, struct jaco_daemon *daemon, int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;
	int status;

	if (jaco_daemon_begin(daemon, argc, argv, &err) < 0)
		return jaco_daemon_exit(daemon, &err);
	if (restore_was_asked(daemon, &status))
		return status;
	if (raftd_open(raftd, daemon, &err) < 0 || jaco_daemon_serve(daemon, raftd, &err) < 0 ||
	    raftd_listen(raftd, &err) < 0 || jaco_daemon_confine(daemon, &err) < 0 ||
	    jaco_daemon_ready(daemon, &err) < 0 || jaco_loop_run(&daemon->loop, &err) < 0)
		return jaco_daemon_exit(daemon, &err);
	return jaco_daemon_exit(daemon, NULL);
}

int main(int argc, char **argv)
{
	/* Not on the stack: most of it is rings that fill slowly, in pages not there yet. */
	static struct raftd raftd;
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(raftd_spec);
	int status;

	raftd.lock_fd = -1;
	status = run(&raftd, &daemon, argc, argv);
	raftd_close(&raftd);
	return status;
}
