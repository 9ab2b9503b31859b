/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/copy_tail.h"

#include <string.h>

#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/standby/db_helper.h"
#include "daemons/runtimed/standby/db_primary.h"
#include "daemons/runtimed/standby/db_script.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/create/tar.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/proc.h"

#define ASK_MS       900   /* a little less than the period of the steps */
#define AWAY_MS      30000 /* without a container; then another one may get its address */
#define PROBLEM_MS   30000 /* without streaming from a running primary */
#define PAUSE_MAX_MS 10000
#define BOOT_BYTES   8
#define PROGRAM      "jaco-files"
#define PROGRAM_MAX  (32U << 20)

struct copy_tail {
	struct standby *standby;
	char name[DB_NAME_BYTES];

	/* the primary */
	struct jaco_pending *rpc;
	int64_t asked_ms, seen_ms;
	uint64_t version;
	bool is_running;
	char address[JACO_IPV4_TEXT_BYTES];
	char login[128]; /* "PORT PASSWORD"; "": it offers none */

	struct db_helper helper;
	char container[ENGINE_ID_BYTES]; /* "": none */
	struct engine_call *upload;
	char owner[24]; /* of the data; "": the container is not ready */
	struct db_script action, receiver;
	struct backoff backoff;
	bool is_outdated, is_streaming; /* the receiver */
	int64_t fine_ms;
	char failure[JACO_ERR_TEXT_MAX];

	uint64_t promotion;
	char outcome[JACO_ERR_TEXT_MAX]; /* of its replay; "": none yet */
};

/* --- the primary --- */

static void tail_on_source(void *ctx, const void *event)
{
	const struct wire_standby_source *reply = event;
	jaco_auto(jaco_buf) struct jaco_buf offer = JACO_BUF_SECRET(0);
	struct copy_tail *tail = ctx;
	int64_t now = runtimed_now(tail->standby->rt);
	char address[JACO_IPV4_TEXT_BYTES] = "";
	uint32_t number;

	tail->is_running = reply->version != 0;
	if (reply->address && jaco_ipv4_parse(reply->address, &number)) {
		jaco_ipv4_render(address, number);
		tail->seen_ms = now;
	}
	if (!jaco_str_eq(address, tail->address) && (address[0] || now - tail->seen_ms >= AWAY_MS))
		tail->is_outdated = jaco_str_copy(tail->address, sizeof(tail->address), address);
	if (reply->offer.n > 0) {
		jaco_buf_add(&offer, reply->offer.data, reply->offer.n);
		(void)db_script_find_line(&offer, "login", tail->login, sizeof(tail->login));
		tail->version = reply->version;
		tail->is_outdated = true;
	}
	if (tail->is_outdated && tail->receiver.attach)
		standby_changed(tail->standby);
}

static void tail_on_asked(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct copy_tail *tail = ctx;

	tail->rpc = NULL;
	tail->is_running &= !err;
}

static void tail_ask(struct copy_tail *tail, int64_t now_ms)
{
	if (tail->rpc || now_ms - tail->asked_ms < ASK_MS)
		return;
	tail->asked_ms = now_ms;
	tail->rpc =
		db_primary_ask(tail->standby, tail->version, tail_on_source, tail_on_asked, tail);
}

/* --- the container --- */

static void tail_use_container(struct copy_tail *tail, const char *container)
{
	if (jaco_str_eq(container, tail->container))
		return;
	engine_cancel(tail->upload);
	db_script_stop(&tail->action);
	db_script_stop(&tail->receiver);
	tail->upload = NULL;
	tail->owner[0] = '\0';
	tail->is_streaming = false;
	(void)jaco_str_copy(tail->container, sizeof(tail->container), container);
}

static void tail_stop(struct copy_tail *tail)
{
	tail_use_container(tail, "");
	db_helper_stop(&tail->helper);
}

/* Removing the container ends all its processes, whatever the engine has failed to tell. */
static void tail_fail(void *ctx, const struct jaco_err *err)
{
	struct copy_tail *tail = ctx;
	const struct wire_standby *record = tail->standby->record;

	(void)jaco_str_copy(tail->failure, sizeof(tail->failure),
			    err ? err->text : "its program has ended");
	quote_mask(tail->standby->rt, record->deployment, tail->failure);
	jaco_log_warning("a step of the standby has failed", KV_STR(deployment, record->deployment),
			 KV_STR(service, record->service), KV_STR(error, tail->failure));
	backoff_fail(&tail->backoff, runtimed_now(tail->standby->rt), PAUSE_MAX_MS);
	tail_stop(tail);
	standby_changed(tail->standby);
}

static void tail_run(struct copy_tail *tail, struct db_script *script, struct db_script_spec spec)
{
	spec.container = tail->container;
	spec.user = tail->owner[0] ? tail->owner : NULL;
	spec.mounts = db_helper_mount(&tail->helper);
	spec.name = tail->name;
	spec.ctx = tail;
	db_script_begin(script, tail->standby->rt->engine, &spec);
}

static void tail_on_owner(void *ctx, bool is_stderr, const char *line)
{
	struct copy_tail *tail = ctx;

	if (!is_stderr && strspn(line, "0123456789:") == strlen(line))
		(void)jaco_str_copy(tail->owner, sizeof(tail->owner), line);
}

static void tail_on_inspected(void *ctx, const struct jaco_err *err)
{
	struct copy_tail *tail = ctx;

	if (err || !tail->owner[0])
		tail_fail(tail, err);
	standby_changed(tail->standby);
}

static void tail_on_uploaded(void *ctx, const struct jaco_err *err)
{
	struct copy_tail *tail = ctx;

	tail->upload = NULL;
	if (err)
		tail_fail(tail, err);
	else
		tail_run(tail, &tail->action,
			 (struct db_script_spec){.text = "stat -c %u:%g \"$2/ibdata1\" 2>/dev/null "
							 "|| stat -c %u:%g \"$2\"",
						 .action = "inspect",
						 .on_line = tail_on_owner,
						 .on_end = tail_on_inspected});
}

static void tail_upload(struct copy_tail *tail)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf program = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_fs_read(jaco_proc_find_sibling(PROGRAM, &arena), PROGRAM_MAX, &program, &err) <
	    0) {
		tail_fail(tail, &err);
		return;
	}
	(void)tar_add(&tar, PROGRAM, 0755, 0, 0, program.data, program.n);
	tar_end(&tar);
	tail->upload = engine_container_put(tail->standby->rt->engine, tail->container, &tar,
					    tail_on_uploaded, tail);
}

/* True once the container has the program, and no action runs in it. */
static bool tail_keep_container(struct copy_tail *tail)
{
	const char *container;

	if (!tail->container[0] && !backoff_is_due(&tail->backoff, runtimed_now(tail->standby->rt)))
		return false;
	container = db_helper_keep(&tail->helper, !tail->promotion);
	tail_use_container(tail, container ? container : "");
	if (container && !tail->owner[0] && !tail->upload && !tail->action.attach)
		tail_upload(tail);
	return tail->owner[0] && !tail->action.attach;
}

/* --- the receiver --- */

static void tail_on_receiver_line(void *ctx, bool is_stderr, const char *line)
{
	struct copy_tail *tail = ctx;
	const struct wire_standby *record = tail->standby->record;

	tail->is_streaming = jaco_str_eq(line, "streaming");
	jaco_log_info("the log receiver changed state", KV_STR(deployment, record->deployment),
		      KV_STR(service, record->service), KV_STR(state, line));
	if (jaco_str_starts(line, "problem "))
		(void)jaco_str_copy(tail->failure, sizeof(tail->failure),
				    line + strlen("problem "));
	if (tail->is_streaming) {
		tail->backoff = BACKOFF_INIT;
		tail->standby->report.tail_lost = false;
	}
}

static void tail_keep_receiver(struct copy_tail *tail)
{
	jaco_auto(jaco_buf) struct jaco_buf line = JACO_BUF_SECRET(0);

	if (!tail->receiver.attach)
		tail_run(tail, &tail->receiver,
			 (struct db_script_spec){.text = "exec /" PROGRAM " \"$@\"",
						 .action = "receive",
						 .is_session = true,
						 .on_line = tail_on_receiver_line,
						 .on_end = tail_fail});
	else if (!tail->is_outdated)
		return;
	tail->is_outdated = false;
	jaco_buf_printf(&line, "%s %s", tail->address, tail->login);
	db_script_send(&tail->receiver, line.data);
}

static void tail_report(struct copy_tail *tail, int64_t now_ms)
{
	struct standby *standby = tail->standby;
	const char *why = tail->helper.problem[0] ? tail->helper.problem : tail->failure;

	if (tail->is_streaming || !tail->is_running || !tail->login[0] || !standby->report.complete)
		tail->fine_ms = now_ms;
	standby->log_problem[0] = '\0';
	if (*why && now_ms - tail->fine_ms >= PROBLEM_MS)
		(void)jaco_str_format(standby->log_problem, sizeof(standby->log_problem),
				      "it does not receive the log: %s", why);
}

/* --- the replay --- */

static void tail_on_outcome(void *ctx, bool is_stderr, const char *line)
{
	struct copy_tail *tail = ctx;

	if (!is_stderr && (jaco_str_starts(line, "done") || jaco_str_starts(line, "lost ")))
		(void)jaco_str_copy(tail->outcome, sizeof(tail->outcome), line);
}

static void tail_on_replayed(void *ctx, const struct jaco_err *err)
{
	struct copy_tail *tail = ctx;
	const struct wire_standby *record = tail->standby->record;

	if (!tail->outcome[0]) {
		tail_fail(tail, err);
		return;
	}
	quote_mask(tail->standby->rt, record->deployment, tail->outcome);
	jaco_log_notice("the replay of a standby has ended", KV_STR(deployment, record->deployment),
			KV_STR(service, record->service), KV_STR(state, tail->outcome));
	standby_changed(tail->standby);
}

/* Rule 9.  A file in memory shows that no write was lost, even where a restart keeps the kernel. */
static const char *tail_name_boot(const struct runtimed *rt, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf known = JACO_BUF_INIT;
	const char *path = jaco_arena_printf(arena, "%s/runtimed/boot", rt->daemon->run_dir);
	char *name = jaco_arena_alloc(arena, 2 * BOOT_BYTES + 1);

	jaco_random_hex(name, BOOT_BYTES);
	if (jaco_fs_read(path, 2 * BOOT_BYTES + 1, &known, NULL) >= 0 && known.n == 2 * BOOT_BYTES)
		return jaco_arena_strdup(arena, known.data);
	(void)jaco_fs_replace_cache(path, name, 2 * BOOT_BYTES, 0600, &JACO_ERR_INIT);
	return name;
}

static void tail_replay(struct copy_tail *tail)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_service *service = db_helper_service(&tail->helper);

	db_script_stop(&tail->receiver);
	tail_run(tail, &tail->action,
		 (struct db_script_spec){
			 .text = jaco_arena_printf(&arena,
						   "exec /" PROGRAM
						   " seal \"$2\" /bin/sh -c \"$4\" sh "
						   "\"$1\" \"$2\" \"$3\" %s",
						   tail_name_boot(tail->standby->rt, &arena)),
			 .action = "seal",
			 .argument = service ? db_script_for_primary(service, &arena) : "exit 1",
			 .on_line = tail_on_outcome,
			 .on_end = tail_on_replayed});
}

/* Rule 8: a takeover that has promised every commit fails, and the next one admits its loss. */
static bool tail_settle(struct copy_tail *tail, const char *why)
{
	struct standby *standby = tail->standby;

	tail_stop(tail);
	if (!why || !standby->promotion->lossless)
		return true;
	standby->report.failed = tail->promotion;
	standby->report.tail_lost = true;
	(void)jaco_str_format(
		standby->problem, sizeof(standby->problem),
		"the copy lacks the last commits, which the volume keeps as jaco-unapplied.*: %s",
		why);
	standby_changed(standby);
	return false;
}

/* --- the steps --- */

static struct copy_tail *tail_get(struct standby *standby)
{
	uint64_t promotion =
		standby->promotion && standby->promotion->abandons ? standby->promotion->id : 0;
	struct copy_tail *tail = standby->tail;

	if (!tail) {
		tail = standby->tail = jaco_alloc(sizeof(*tail));
		tail->standby = tail->helper.standby = standby;
		db_script_name(standby->record, tail->name);
	}
	if (tail->promotion != promotion) {
		if (tail->promotion)
			tail_stop(tail);
		tail->promotion = promotion;
		tail->outcome[0] = '\0';
		tail->backoff = tail->helper.backoff = BACKOFF_INIT;
	}
	return tail;
}

void copy_tail_follow(struct standby *standby)
{
	int64_t now = runtimed_now(standby->rt);
	struct copy_tail *tail;

	if (!standby->record->tail || standby->report.foreign || standby->report.broken) {
		standby->has_helper |= standby->record->tail; /* one that was left is of no use */
		copy_tail_end(standby);
		return;
	}
	tail = tail_get(standby);
	tail_ask(tail, now);
	if (tail->version && !tail->login[0]) {
		standby->has_helper = true;
		tail_stop(tail);
	} else if (tail->login[0] && standby->report.complete && tail_keep_container(tail)) {
		tail_keep_receiver(tail);
	}
	tail_report(tail, now);
}

/* In a planned switch, commits wait for the receiver until the server has stopped.  The last pass
 * then has them all. */
bool copy_tail_seal(struct standby *standby, bool has_files)
{
	struct copy_tail *tail;

	if (!standby->record->tail || standby->report.failed == standby->promotion->id)
		return has_files;
	tail = tail_get(standby);
	if (!tail->promotion)
		return has_files && tail_settle(tail, NULL);
	if (tail->outcome[0] && !tail->action.attach)
		return tail_settle(tail, jaco_str_starts(tail->outcome, "lost ")
						 ? tail->outcome + strlen("lost ")
						 : NULL);
	if (tail->backoff.count >= DB_FAILURES_MAX || tail->helper.backoff.count >= DB_FAILURES_MAX)
		return has_files && tail_settle(tail, tail->helper.problem[0] ? tail->helper.problem
									      : tail->failure);
	if (tail_keep_container(tail) && has_files)
		tail_replay(tail);
	return false;
}

void copy_tail_end(struct standby *standby)
{
	struct copy_tail *tail = standby->tail;

	if (!tail)
		return;
	tail_stop(tail);
	jaco_client_cancel(tail->rpc);
	explicit_bzero(tail->login, sizeof(tail->login));
	jaco_free(tail);
	standby->tail = NULL;
	standby->log_problem[0] = '\0';
}
