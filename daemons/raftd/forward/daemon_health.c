/* SPDX-License-Identifier: Apache-2.0
 *
 * daemon_health.c - sends a hello to each daemon every few seconds.  A restarting daemon misses one
 * round; a dead or hung daemon misses several. */
#include "daemons/raftd/forward/daemon_health.h"

#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/store/read.h"
#include "daemons/raftd/store/watch.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define ROUND_MS   3000
#define TIMEOUT_MS 2000
#define MISSED_MAX 2 /* consecutive misses until a daemon is reported */

struct check {
	struct daemon_health *daemon_health;
	const char *name;
	struct jaco_pending *pending; /* hello in flight, or NULL */
	unsigned missed;
	uint64_t since; /* time of the first miss */
};

struct daemon_health {
	struct node *node;
	struct relay *relay;
	const char *trouble;
	struct jaco_timer round;
	struct check checks[RELAY_DAEMONS];
};

static void daemon_health_write_record(struct daemon_health *daemon_health)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct node *node = daemon_health->node;
	struct wire_silent_daemon silent[RELAY_DAEMONS];
	struct wire_obs_daemons report = {.silent.v = silent};
	const struct record *record = NULL;
	struct kv_bytes value = {.data = NULL};
	struct jaco_err err = JACO_ERR_INIT;
	char key[JACO_KEY_MAX];

	for (size_t i = 0; i < RELAY_DAEMONS; i++)
		if (daemon_health->checks[i].missed >= MISSED_MAX)
			silent[report.silent.n++] = (struct wire_silent_daemon){
				.name = daemon_health->checks[i].name,
				.since = daemon_health->checks[i].since};
	report.trouble = *daemon_health->trouble ? daemon_health->trouble : NULL;
	report.behind = *node->behind ? node->behind : NULL;
	report.via = *node->via ? node->via : NULL;
	report.duplicate = *node->duplicate ? node->duplicate : NULL;
	report.dashboard = *node->daemon->config.dashboard_domain
				   ? node->daemon->config.dashboard_domain
				   : NULL;
	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/daemons", node->host);
	if ((report.silent.n || report.trouble || report.dashboard || report.behind ||
	     report.duplicate) &&
	    jaco_pack(&packed, &wire_obs_daemons_desc, &report, &err) >= 0)
		value = (struct kv_bytes){packed.data, packed.n};
	if (records_publish(&node->records, key, value, &record, &err) > 0) {
		watch_note_record(&node->hub, record);
		watch_pump(&node->hub);
	}
}

void daemon_health_publish(struct daemon_health *daemon_health)
{
	daemon_health_write_record(daemon_health);
}

bool daemon_health_has_trouble(const struct node *node, const char *host)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_daemons report;

	return read_observed(&node->records, host, "daemons", &wire_obs_daemons_desc, &arena,
			     &report) &&
	       report.trouble;
}

bool daemon_health_is_behind(const struct node *node, const char *host)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_obs_daemons report;

	return read_observed(&node->records, host, "daemons", &wire_obs_daemons_desc, &arena,
			     &report) &&
	       report.behind;
}

static void daemon_health_note_result(struct check *check, bool has_answered)
{
	bool was_silent = check->missed >= MISSED_MAX;

	if (has_answered)
		check->missed = 0;
	else if (check->missed++ == 0)
		check->since = (uint64_t)jaco_time_wall_ms();
	if (was_silent != (check->missed >= MISSED_MAX))
		daemon_health_write_record(check->daemon_health);
}

static void daemon_health_on_hello(void *ctx, const void *out, const struct jaco_err *err)
{
	struct check *check = ctx;

	check->pending = NULL;
	daemon_health_note_result(check, out != NULL);
}

static void daemon_health_on_round(struct jaco_timer *timer, void *ctx)
{
	static const struct wire_nothing nothing;
	struct daemon_health *daemon_health = ctx;

	for (size_t i = 0; i < RELAY_DAEMONS; i++) {
		struct check *check = &daemon_health->checks[i];
		struct jaco_client *client =
			check->pending ? NULL : relay_client(daemon_health->relay, check->name);

		if (client)
			check->pending =
				jaco_client_call(client, &wire_daemon_hello, &nothing, TIMEOUT_MS,
						 daemon_health_on_hello, check);
		else if (!check->pending)
			daemon_health_note_result(check, false);
	}
	jaco_timer_arm(timer, ROUND_MS);
}

struct daemon_health *daemon_health_new(struct node *node, struct relay *relay, const char *trouble)
{
	struct daemon_health *daemon_health = jaco_alloc(sizeof(*daemon_health));

	daemon_health->node = node;
	daemon_health->relay = relay;
	daemon_health->trouble = trouble;
	for (size_t i = 0; i < RELAY_DAEMONS; i++)
		daemon_health->checks[i] =
			(struct check){.daemon_health = daemon_health, .name = relay_daemons[i]};
	jaco_timer_init(&node->daemon->loop, &daemon_health->round, daemon_health_on_round,
			daemon_health);
	jaco_timer_arm(&daemon_health->round, ROUND_MS);
	return daemon_health;
}

void daemon_health_free(struct daemon_health *daemon_health)
{
	if (!daemon_health)
		return;
	for (size_t i = 0; i < RELAY_DAEMONS; i++)
		jaco_client_cancel(daemon_health->checks[i].pending);
	jaco_timer_fini(&daemon_health->round);
	jaco_free(daemon_health);
}
