/* SPDX-License-Identifier: Apache-2.0 */
/* jaco-ipamd - the subnets of this host and the address of every container.
 *
 *   asks     raftd: subnets, scopes, deployments, replicas, members (watch); claims (txn that
 *            compares "absent")
 *   answers  runtimed, cli on /run/jaco/ipamd/ipamd.sock
 *   touches  nothing; reads the host's routes (rtnetlink)   needs no capability
 *   keeps    its leases in LMDB: an address survives every restart
 *   decides  in pool.c and lease.c                          start reading there
 */
#include "daemons/ipamd/ipamd.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/trim.h"

static const char *const ipamd_topics[] = {
	"/subnet/", "/scope/",       "/deployment/", "/replica/",
	"/node/",   "/cluster/meta", "/remembered/", NULL};

/* Only the replicas of this node need its addresses. */
static enum jaco_view_need ipamd_trim(const struct jaco_desc *desc, void *msg, const char *host)
{
	const struct wire_replica *replica = msg;

	if (desc == &wire_deployment_desc)
		return jaco_trim_deployment(msg);
	if (desc != &wire_replica_desc)
		return JACO_VIEW_WHOLE;
	if (JACO_FIND(replica->generations.v, replica->generations.n, .host, host))
		return jaco_trim_replica(msg);
	return JACO_VIEW_NOTHING;
}

static const struct jaco_daemon_spec ipamd_spec = {
	.name = "ipamd",
	.summary = "Assigns the subnets and container addresses of this host.",
	.role = ROLE_IPAMD,
	.methods = ipamd_methods,
	.topics = ipamd_topics,
	.trim = ipamd_trim,
	.debounce_ms = 2,
	.caps = JACO_CAP_NONE,
	.sandbox = JACO_SANDBOX_PLAIN,
	.metrics = ipamd_metrics,
	.facts = ipamd_facts,
};

int main(int argc, char **argv)
{
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(ipamd_spec);
	jaco_auto(ipamd) struct ipamd ipamd = IPAMD_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_daemon_begin(&daemon, argc, argv, &err) < 0 ||
	    ipamd_open(&ipamd, &daemon, &err) < 0 ||
	    jaco_daemon_run(&daemon, ipamd_on_view, &ipamd, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	return jaco_daemon_exit(&daemon, NULL);
}
