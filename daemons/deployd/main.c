/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-deployd - what an apply, a rollback, a variable or an operation on data changes.
 *
 *   asks     raftd: the state (watch), who leads; through it, the nodes about images and data
 *   answers  raftd on <run>/deployd/deployd.sock, with a transaction that raftd commits
 *   touches  nothing but raftd; reads the ports of sshd        needs no capability
 *   keeps    nothing
 *   decides  in admission/admission.c and operation/           start reading in deploy/deploy.c
 */
#include "daemons/deployd/deployd.h"

static const struct jaco_daemon_spec deployd_spec = {
	.name = "deployd",
	.summary = "Decides applies, rollbacks, variables and operations on data.",
	.role = ROLE_DEPLOYD,
	.methods = deployd_methods,
	.caps = JACO_CAP_NONE,
	.sandbox = JACO_SANDBOX_PLAIN,
	.metrics = deployd_metrics,
};

int main(int argc, char **argv)
{
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(deployd_spec);
	jaco_auto(deployd) struct deployd deployd = {};
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_daemon_begin(&daemon, argc, argv, &err) < 0 ||
	    jaco_daemon_subscribe(&daemon, NULL, NULL, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	deployd_open(&deployd, &daemon);
	if (jaco_daemon_serve(&daemon, &deployd, &err) < 0 ||
	    jaco_daemon_confine(&daemon, &err) < 0 || jaco_daemon_ready(&daemon, &err) < 0 ||
	    jaco_loop_run(&daemon.loop, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	return jaco_daemon_exit(&daemon, NULL);
}
