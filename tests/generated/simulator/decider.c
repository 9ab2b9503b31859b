/* SPDX-License-Identifier: Apache-2.0
 *
 * decider.c - runs the deployd of the leader, and kills it during a decision. */
#include "daemons/deployd/deployd.h"
#include "tests/generated/simulator/simulator.h"

#define RESTART_MS 500 /* as in its unit */

static const struct jaco_daemon_spec deployd_spec = {
	.name = "deployd", .role = ROLE_DEPLOYD, .methods = deployd_methods};
static struct jaco_daemon deployd_daemon;
static struct deployd deployd;
static struct jaco_loop supervisor;
static struct jaco_timer fate;
static const char *host;
static bool is_doomed;

static int decider_admit(void *ctx, struct jaco_call *call, const struct jaco_method *method,
			 const void *req, struct jaco_err *err)
{
	if (is_doomed && method == &wire_deployd_decide)
		jaco_timer_arm(&fate, 0);
	return 0;
}

static void decider_start(void)
{
	deployd_daemon = JACO_DAEMON_INIT(deployd_spec);
	sim_begin_daemon(&deployd_daemon, sim_directory, host);
	SIM_MUST(jaco_daemon_subscribe(&deployd_daemon, NULL, NULL, &err));
	deployd_open(&deployd, &deployd_daemon);
	SIM_MUST(jaco_daemon_serve(&deployd_daemon, &deployd, &err));
	deployd_daemon.server.admit = decider_admit;
}

static void decider_on_fate(struct jaco_timer *timer, void *ctx)
{
	if (!deployd.daemon) {
		decider_start();
		return;
	}
	is_doomed = false;
	deployd_close(&deployd);
	jaco_daemon_cleanup(&deployd_daemon);
	jaco_timer_arm(timer, RESTART_MS);
}

void decider_doom(void)
{
	is_doomed = true;
}

void decider_open(const char *name)
{
	host = name;
	SIM_MUST(jaco_loop_open(&supervisor, &err));
	jaco_timer_init(&supervisor, &fate, decider_on_fate, NULL);
	decider_start();
}
