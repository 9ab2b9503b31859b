/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-runtimed - how a desired replica becomes a running container, and when it is healthy.
 *
 *   asks     raftd: replicas, revisions (watch); ipamd: addresses; imaged: images; the engine
 *   answers  raftd (logs, volumes), cli on /run/jaco/runtimed/runtimed.sock
 *   sends    log lines of containers to otlp_endpoint
 *   touches  containers and networks that carry this cluster's labels, nothing else of the engine
 *            but the network of a proxy that jaco import has recorded (prepare/old_proxy.h)
 *            configs and secrets that are bound: in memory, with their owners   needs CAP_CHOWN
 *   reads    whether mounted paths and anonymous volumes have files   needs CAP_DAC_READ_SEARCH
 *            the free space of the disks, and the sizes of log files
 *   starts   jaco-files, to read the schema of an SQLite database
 *   keeps    verdicts and restart counts in its cache: an adopted container stays in service
 *            the files of removed containers, in its state directory
 *   decides  in decide/                                         start reading at decide/plan.h
 */
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/reconcile/agenda.h"
#include "daemons/runtimed/reconcile/runtimed.h"
#include "daemons/runtimed/standby/copy_watch.h"

#define DEBOUNCE_MS 20

static void main_find_fault(void *self, struct jaco_err *out)
{
	watchdog_fault(self, out);
	if (out->code == JACO_OK)
		copy_watch_fault(self, out);
}

static const struct jaco_daemon_spec runtimed_spec = {
	.name = "runtimed",
	.summary = "Starts, checks, restarts and stops the containers of this node.",
	.role = ROLE_RUNTIMED,
	.methods = runtimed_methods,
	.topics = runtimed_topics,
	.sift = agenda_sift,
	.trim = agenda_trim,
	.debounce_ms = DEBOUNCE_MS,
	.caps = JACO_CAP_CHOWN | JACO_CAP_DAC_READ_SEARCH,
	.sandbox = JACO_SANDBOX_EXEC,
	.metrics = runtimed_metrics,
	.reloaded = runtimed_reloaded,
	.facts = runtimed_facts,
	.fault = main_find_fault,
};

int main(int argc, char **argv)
{
	jaco_auto(jaco_daemon) struct jaco_daemon daemon = JACO_DAEMON_INIT(runtimed_spec);
	jaco_auto(runtimed) struct runtimed runtimed = RUNTIMED_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_daemon_begin(&daemon, argc, argv, &err) < 0 ||
	    runtimed_open(&runtimed, &daemon, &err) < 0 ||
	    jaco_daemon_run(&daemon, runtimed_on_view, &runtimed, &err) < 0)
		return jaco_daemon_exit(&daemon, &err);
	return jaco_daemon_exit(&daemon, NULL);
}
