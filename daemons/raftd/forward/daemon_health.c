/* SPDX-License-Identifier: Apache-2.0
 *
 * daemon_health.c - sends a hello to each daemon every few seconds.  A restarting daemon misses one
 * round; a dead or hung daemon misses several.  The answer has the daemon's fault, if any, and its
 * process ID, which shows restarts. */
#include "daemons/raftd/forward/daemon_health.h"

#include <string.h>
#include <sys/stat.h>

#include "daemons/raftd/forward/relay.h"
#include "daemons/raftd/store/read.h"
#include "daemons/raftd/store/watch.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/repeat.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/wire/daemons.h"
#include "libjaco/wire/faults.h"

#define ROUND_MS   3000
#define TIMEOUT_MS 2000
#define MISSED_MAX 2 /* consecutive misses until a daemon is reported */

static const struct jaco_repeat_rule restart_rule = {.times = 5, .gap_ms = 3 * 60 * 1000};

struct check {
	struct daemon_health *daemon_health;
	const char *name;
	struct jaco_pending *pending; /* hello in flight, or NULL */
	unsigned missed;
	uint64_t since; /* time of the first miss */
	uint32_t pid;   /* 0: it has not answered yet */
	struct jaco_repeat restarts;
	struct jaco_err fault;
};

struct daemon_health {
	struct node *node;
	struct relay *relay;
	const struct jaco_err *trouble;
	struct jaco_timer round;
	struct check checks[JACO_DAEMONS_PEERS];
	struct stat config_file;          /* when it was last loaded */
	char config_error[JACO_TEXT_MAX]; /* "": none */
};

void daemon_health_publish(struct daemon_health *daemon_health)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct node *node = daemon_health->node;
	struct wire_silent_daemon silent[JACO_DAEMONS_PEERS];
	struct wire_daemon_fault faults[JACO_DAEMONS_PEERS];
	struct wire_obs_daemons report = {.silent.v = silent, .faults.v = faults};
	const struct record *record = NULL;
	struct kv_bytes value = {.data = NULL};
	struct jaco_err err = JACO_ERR_INIT;
	char key[JACO_KEY_MAX];

	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++) {
		const struct check *check = &daemon_health->checks[i];
		struct wire_daemon_fault one = {.name = check->name};

		one.message = jaco_faults_export(&check->fault, &one.fault, &arena);
		if (check->missed >= MISSED_MAX)
			silent[report.silent.n++] = (struct wire_silent_daemon){
				.name = check->name, .since = check->since};
		else if (one.message)
			faults[report.faults.n++] = one;
	}
	report.config = *daemon_health->config_error ? daemon_health->config_error : NULL;
	report.trouble = jaco_faults_export(daemon_health->trouble, &report.trouble_fault, &arena);
	report.behind = jaco_faults_export(&node->behind, &report.behind_fault, &arena);
	report.via = *node->via ? node->via : NULL;
	report.duplicate = *node->duplicate ? node->duplicate : NULL;
	report.dashboard = *node->daemon->config.dashboard_domain
				   ? node->daemon->config.dashboard_domain
				   : NULL;
	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/daemons", node->host);
	if ((report.silent.n || report.trouble || report.dashboard || report.behind ||
	     report.duplicate || report.faults.n || report.config) &&
	    jaco_pack(&packed, &wire_obs_daemons_desc, &report, &err) >= 0)
		value = (struct kv_bytes){packed.data, packed.n};
	if (records_publish(&node->records, key, value, &record, &err) > 0) {
		watch_note_record(&node->hub, record);
		watch_pump(&node->hub);
	}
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
		daemon_health_publish(check->daemon_health);
}

static void daemon_health_note_fault(struct check *check, const struct wire_hello *hello)
{
	int64_t now_ms = jaco_loop_now(&check->daemon_health->node->daemon->loop).ns / JACO_MS;
	struct jaco_err fault;
	uint32_t restarts;

	if (check->pid && check->pid != hello->pid)
		jaco_repeat_add(&check->restarts, restart_rule, now_ms);
	check->pid = hello->pid;
	restarts = jaco_repeat_count(&check->restarts, restart_rule, now_ms);
	if (restarts)
		(void)jaco_faults_set(
			&fault, JACO_FAULTS_RESTARTS,
			JACO_VALUES("daemon", check->name, "times", JACO_FAULTS_NUMBER(restarts)));
	else
		jaco_faults_import(&fault, hello->fault, hello->fault_values);
	if (jaco_str_eq(fault.text, check->fault.text))
		return;
	check->fault = fault;
	daemon_health_publish(check->daemon_health);
}

static void daemon_health_on_hello(void *ctx, const void *out, const struct jaco_err *err)
{
	struct check *check = ctx;

	check->pending = NULL;
	if (out)
		daemon_health_note_fault(check, out);
	daemon_health_note_result(check, out != NULL);
}

/* Running daemons keep their settings, so without this an error would show at the next boot. */
static void daemon_health_check_config(struct daemon_health *daemon_health)
{
	const char *path = daemon_health->node->daemon->config_path;
	const struct stat *before = &daemon_health->config_file;
	char *text = daemon_health->config_error;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_config config;
	struct stat st = {0};
	const char *key;

	(void)stat(path, &st); /* jaco_config_load() reports errors */
	if (st.st_ino == before->st_ino && st.st_size == before->st_size &&
	    st.st_ctim.tv_sec == before->st_ctim.tv_sec &&
	    st.st_ctim.tv_nsec == before->st_ctim.tv_nsec)
		return;
	daemon_health->config_file = st;
	text[0] = '\0';
	if (jaco_config_load(&config, path, false, &err) < 0) {
		key = jaco_err_get_detail(&err, "key");
		if (key) /* the text may quote a secret, and every token reads this */
			(void)jaco_str_format(text, JACO_TEXT_MAX,
					      "%s:%s:%s: %s has an invalid value", path,
					      jaco_err_get_detail(&err, "line"),
					      jaco_err_get_detail(&err, "column"), key);
		else
			(void)jaco_str_copy(text, JACO_TEXT_MAX, err.text);
		jaco_str_make_utf8(text);
	}
	daemon_health_publish(daemon_health);
}

static void daemon_health_on_round(struct jaco_timer *timer, void *ctx)
{
	static const struct wire_nothing nothing;
	struct daemon_health *daemon_health = ctx;

	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++) {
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
	daemon_health_check_config(daemon_health);
	jaco_timer_arm(timer, ROUND_MS);
}

struct daemon_health *daemon_health_new(struct node *node, struct relay *relay,
					const struct jaco_err *trouble)
{
	struct daemon_health *daemon_health = jaco_alloc(sizeof(*daemon_health));

	daemon_health->node = node;
	daemon_health->relay = relay;
	daemon_health->trouble = trouble;
	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++)
		daemon_health->checks[i] = (struct check){.daemon_health = daemon_health,
							  .name = jaco_daemons_peers[i].name};
	jaco_timer_init(&node->daemon->loop, &daemon_health->round, daemon_health_on_round,
			daemon_health);
	jaco_timer_arm(&daemon_health->round, ROUND_MS);
	return daemon_health;
}

void daemon_health_free(struct daemon_health *daemon_health)
{
	if (!daemon_health)
		return;
	for (size_t i = 0; i < JACO_DAEMONS_PEERS; i++)
		jaco_client_cancel(daemon_health->checks[i].pending);
	jaco_timer_fini(&daemon_health->round);
	jaco_free(daemon_health);
}
