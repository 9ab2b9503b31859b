/* SPDX-License-Identifier: Apache-2.0
 *
 * A hook that was away is called again, and its secrets are in no name of it. */
#include "daemons/hookd/hookd.h"

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "tests/lib/test.h"

#define DAYS_MS (2 * 24 * 60 * 60 * 1000)

static void on_wake(struct jaco_timer *timer, void *ctx)
{
	(void)timer;
	(void)ctx;
}

/* The first @n things are so, and have been for long enough. */
static void happen(struct hook *hook, size_t n)
{
	struct decide_fact facts[20];
	char abouts[20][16];
	int64_t now = jaco_time_wall_ms(), next = INT64_MAX;

	for (size_t i = 0; i < n; i++) {
		(void)jaco_str_format(abouts[i], sizeof(abouts[i]), "node n%zu", i);
		facts[i] = (struct decide_fact){
			.about = abouts[i], .event = "node", .text = "it is away; go"};
	}
	decide_update(&hook->decide, facts, n, now - 1000);
	decide_update(&hook->decide, facts, n, now - 960);
	notify_queue_due(hook, now, &next);
}

JT_CASE(hook_that_failed_for_a_day_gets_the_next_notification)
{
	static const struct jaco_daemon_spec spec = {.name = "hookd"};
	static struct jaco_daemon daemon = {.spec = &spec, .host = "n1"};
	struct hookd hookd = {.daemon = &daemon};
	struct hook *hook = &hookd.hooks[0];
	struct jaco_err err = JACO_ERR_INIT;

	daemon.config.hooks_settle = 60;
	(void)jaco_str_copy(daemon.config.hooks_command, JACO_CONFIG_TEXT, "/bin/false");
	JT_OK(jaco_loop_open(&daemon.loop, &err), &err);
	jaco_timer_init(&daemon.loop, &hookd.wake, on_wake, &hookd);
	notify_open(&hookd);
	hook->opened = jaco_time_add_ms(hook->opened, -1000); /* a new hook waits for other nodes */
	happen(hook, 1);
	JT_EQ(hook->n_queued, 1);
	TAILQ_FIRST(&hook->queue)->begun_ms = jaco_time_wall_ms() - DAYS_MS;
	while (hook->n_queued)
		jaco_loop_once(&daemon.loop, 1000);
	JT_EQ(hookd.n_failures, 1);
	happen(hook, 2);
	JT_EQ(hook->n_queued, 1);
	JT_TRUE(hook->delivery != NULL);
	happen(hook, 20); /* and more than it is told one by one */
	JT_EQ(hook->n_queued, 11);
	JT_STR(TAILQ_LAST(&hook->queue, notification_list)->call.text,
	       "and 9 more changes; jaco status lists them");
	notify_close(&hookd);
	jaco_timer_fini(&hookd.wake);
	jaco_loop_close(&daemon.loop);
}

JT_MAIN(JT_RUN(hook_that_failed_for_a_day_gets_the_next_notification))
