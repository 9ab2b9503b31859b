/* SPDX-License-Identifier: Apache-2.0
 *
 * path_monitor.c - schedules the tests, and reports a fault once it has lasted. */
#include "daemons/fwd-nft/host/path_monitor.h"

#include "libjaco/base/str.h"
#include "libjaco/model/faults.h"

#define DELAY_MS  3000  /* engines and firewalls load their rules in many steps */
#define REPEAT_MS 60000 /* a cure outside of nftables causes no notification */
/* A rule that drops a packet is proof.  One that is merely missing may be late on a busy host. */
#define LOST_TESTS 10

int path_monitor_test(struct path_monitor *monitor, struct paths_result *out, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_daemon *daemon = monitor->daemon;
	struct jaco_err fault = JACO_ERR_INIT;
	struct input input;
	bool is_wrong;
	int rc;

	if (!daemon->view.is_loaded)
		return jaco_err_set(err, JACO_UNAVAILABLE,
				    "the cluster state has not been received yet");
	rc = input_collect(&input, &daemon->view, daemon->host, &daemon->config, &arena, err);
	if (rc >= 0)
		rc = paths_test(out, &input, err);
	monitor->has_tried = rc < 0 || out->bridge[0];
	is_wrong = rc >= 0 && out->fault.code && !out->may_be_intended;
	monitor->n_wrong = is_wrong ? JACO_MIN(monitor->n_wrong + 1, LOST_TESTS) : 0;
	if (is_wrong &&
	    monitor->n_wrong >=
		    (jaco_faults_of(&out->fault) == JACO_FAULTS_FORWARD_LOST ? LOST_TESTS : 2))
		fault = out->fault;
	if (is_wrong)
		jaco_timer_arm(&monitor->timer, fault.code ? REPEAT_MS : DELAY_MS);
	if (!jaco_str_eq(fault.text, monitor->fault.text)) {
		monitor->fault = fault;
		monitor->on_change(monitor->ctx);
	}
	return rc;
}

static void path_monitor_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct paths_result result;

	if (path_monitor_test(ctx, &result, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_INFO, "the paths of containers were not tested", &err);
	else
		jaco_log_debug("path test done", KV_STR(iface, &result.bridge[0]),
			       KV_STR(reason, &result.fault.text[0]));
}

void path_monitor_schedule(struct path_monitor *monitor, bool rules_changed)
{
	if (rules_changed && monitor->fault.code) /* this may be the cure */
		jaco_timer_arm(&monitor->timer, DELAY_MS);
	else if (rules_changed || !monitor->has_tried)
		jaco_timer_arm_if_idle(&monitor->timer, DELAY_MS);
}

void path_monitor_open(struct path_monitor *monitor, struct jaco_daemon *daemon,
		       void (*on_change)(void *ctx), void *ctx)
{
	*monitor = (struct path_monitor){.daemon = daemon, .on_change = on_change, .ctx = ctx};
	jaco_timer_init(&daemon->loop, &monitor->timer, path_monitor_on_timer, monitor);
}

void path_monitor_close(struct path_monitor *monitor)
{
	jaco_timer_fini(&monitor->timer);
}
