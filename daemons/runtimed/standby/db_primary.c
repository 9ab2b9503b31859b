/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/db_primary.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/runtimed/fence/resume.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/standby/db_cleanup.h"
#include "daemons/runtimed/standby/db_script.h"
#include "daemons/runtimed/standby/db_watch.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"

#define SAMPLE_MS      900   /* a little less than the period of the steps */
#define FRESH_MS       4000  /* older observations are not passed on */
#define BLIND_MS       10000 /* without a login, until commits stop waiting */
#define OFFER_MS       60000 /* files may be edited without a reload */
#define PAUSE_MAX_MS   5000
#define PASSWORD_BYTES 32

struct db_primary {
	struct standby *standby;
	char name[DB_NAME_BYTES];
	char password[2 * PASSWORD_BYTES + 1]; /* only in this process, and on the standby's disk */

	/* the running container */
	char container[ENGINE_ID_BYTES], mount[JACO_PATH_MAX + 1];
	char address[JACO_IPV4_TEXT_BYTES];
	int64_t up_since_ms, killed_ms;
	char *script;

	struct db_script session, checkpoint;
	struct backoff backoff; /* of the session */
	char session_problem[JACO_ERR_TEXT_MAX];
	bool is_sampling;
	int64_t asked_ms, sampled_ms;
	struct db_watch watch;
	uint32_t checkpoint_round;

	/* a server that accepts no login */
	uint32_t blind_round; /* in which that began; 0: it does */
	struct db_script unblocking;
	int64_t unblock_due_ms;
	bool is_unblocked;

	struct db_script offering;
	struct jaco_buf offer, next_offer;
	uint64_t version; /* of @offer; 0: there is none */
	int64_t offer_due_ms;
	unsigned n_offers_failed;
	char offer_problem[JACO_ERR_TEXT_MAX];
	char obstacle[JACO_ERR_TEXT_MAX]; /* of the last offer */

	struct db_stop stop;
};

static struct db_primary *db_primary_get(struct standby *standby)
{
	struct db_primary *primary = standby->waiting;

	if (primary)
		return primary;
	primary = jaco_alloc(sizeof(*primary));
	primary->standby = standby;
	db_script_name(standby->record, primary->name);
	jaco_random_hex(primary->password, PASSWORD_BYTES);
	standby->waiting = primary;
	return primary;
}

static void db_primary_run(struct db_primary *primary, struct db_script *script,
			   struct db_script_spec spec)
{
	spec.text = primary->script;
	spec.container = primary->container;
	spec.mounts = primary->mount;
	spec.name = primary->name;
	spec.ctx = primary;
	db_script_begin(script, primary->standby->rt->engine, &spec);
}

/* --- the offer --- */

static void db_primary_on_offer_line(void *ctx, bool is_stderr, const char *line)
{
	struct db_primary *primary = ctx;

	if (!is_stderr)
		jaco_buf_printf(&primary->next_offer, "%s\n", line);
}

static void db_primary_note_obstacle(struct db_primary *primary)
{
	struct standby *standby = primary->standby;

	standby->report.obstacle = db_script_find_line(&primary->offer, "obstacle",
						       primary->obstacle, sizeof(primary->obstacle))
					   ? primary->obstacle
					   : NULL;
	jaco_str_make_utf8(primary->obstacle);
	standby_changed(standby);
}

static void db_primary_on_offered(void *ctx, const struct jaco_err *err)
{
	struct db_primary *primary = ctx;
	const char *problem = err                            ? err->text
			      : primary->next_offer.overflow ? "its configuration is too large"
							     : "";

	/* the first failure is often a server that has just stopped */
	primary->n_offers_failed = *problem ? primary->n_offers_failed + 1 : 0;
	(void)jaco_str_copy(primary->offer_problem, sizeof(primary->offer_problem),
			    primary->n_offers_failed > 1 ? problem : "");
	if (*problem) {
		if (primary->session.attach)
			db_script_send(&primary->session, "repair");
		primary->offer_due_ms =
			runtimed_now(primary->standby->rt) +
			JACO_MIN((int64_t)primary->n_offers_failed * 1000, (int64_t)OFFER_MS);
	} else if (!jaco_str_eq(jaco_buf_str(&primary->offer),
				jaco_buf_str(&primary->next_offer))) {
		jaco_buf_fini(&primary->offer);
		primary->offer = primary->next_offer;
		primary->next_offer = JACO_BUF_INIT;
		jaco_random_bytes(&primary->version, sizeof(primary->version));
		primary->version |= 1;
		db_primary_note_obstacle(primary);
	}
	jaco_buf_fini(&primary->next_offer);
}

static void db_primary_offer(struct db_primary *primary, int64_t now_ms)
{
	jaco_auto(jaco_buf) struct jaco_buf input = JACO_BUF_SECRET(0);

	if (primary->offering.attach || now_ms < primary->offer_due_ms)
		return;
	primary->offer_due_ms = now_ms + OFFER_MS;
	jaco_buf_printf(&input, "%s\n", primary->password);
	primary->next_offer = JACO_BUF_SECRET(DB_OFFER_BYTES);
	jaco_buf_printf(&primary->next_offer, "password %s\n", primary->password);
	db_primary_run(primary, &primary->offering,
		       (struct db_script_spec){.action = "offer",
					       .argument = primary->version ? NULL : "new",
					       .input = &input,
					       .on_line = db_primary_on_offer_line,
					       .on_end = db_primary_on_offered});
}

/* --- the session --- */

static void db_primary_disconnect(struct db_primary *primary)
{
	db_script_stop(&primary->session);
	db_script_stop(&primary->checkpoint);
	db_script_stop(&primary->offering);
	jaco_buf_fini(&primary->offer);
	jaco_buf_fini(&primary->next_offer);
	primary->version = 0;
	primary->offer_due_ms = 0;
	primary->is_sampling = false;
	db_watch_interrupt(&primary->watch);
}

static void db_primary_on_checkpoint(void *ctx, const struct jaco_err *err)
{
	struct db_primary *primary = ctx;

	if (!err)
		primary->watch.barrier = primary->checkpoint_round;
}

/* After a power cut, a view that lacks the record must not have db_cleanup.h end the waiting. */
static void db_primary_wait(struct db_primary *primary)
{
	struct runtimed *rt = primary->standby->rt;
	struct jaco_err err = JACO_ERR_INIT;
	char line[32];

	(void)jaco_str_format(line, sizeof(line), "wait %" PRIu32, primary->standby->record->round);
	if (stale_set(rt, rt->view->revision, &err) < 0)
		(void)jaco_str_copy(primary->session_problem, sizeof(primary->session_problem),
				    err.text);
	else
		db_script_send(&primary->session, line);
}

static void db_primary_obey(struct db_primary *primary, enum db_command command)
{
	const struct wire_standby *record = primary->standby->record;

	if (command != DB_CHECKPOINT)
		db_script_stop(&primary->checkpoint);
	switch (command) {
	case DB_NOTHING:
		break;
	case DB_WAIT:
		db_primary_wait(primary);
		break;
	case DB_CHECKPOINT:
		if (primary->checkpoint.attach)
			break;
		primary->checkpoint_round = record->round;
		db_primary_run(primary, &primary->checkpoint,
			       (struct db_script_spec){.action = "checkpoint",
						       .on_end = db_primary_on_checkpoint});
		break;
	case DB_RELEASE:
		jaco_log_notice("commits no longer wait for the standby",
				KV_STR(deployment, record->deployment),
				KV_STR(service, record->service));
		db_script_send(&primary->session, "release");
		break;
	case DB_DROP:
		jaco_log_warning("the standby is too far behind, releasing its WAL",
				 KV_STR(deployment, record->deployment),
				 KV_STR(service, record->service));
		db_script_send(&primary->session, "drop");
		break;
	}
}

static void db_primary_report(struct db_primary *primary)
{
	const struct db_watch *watch = &primary->watch;
	const struct db_sample *sample = &watch->last;
	struct wire_obs_standby *report = &primary->standby->report;

	if (report->in_sync != watch->in_sync || report->stalled != watch->stalled ||
	    report->logical_slots != sample->n_logical_slots)
		standby_changed(primary->standby);
	report->logical_slots = (uint32_t)sample->n_logical_slots;
	report->in_sync = watch->in_sync;
	report->stalled = watch->stalled;
	report->lag_bytes = watch->in_sync ? 0
			    : !sample->received
				    ? sample->retained
				    : sample->flushed - JACO_MIN(sample->received, sample->flushed);
}

static void db_primary_on_sample(void *ctx, bool is_stderr, const char *line)
{
	struct db_primary *primary = ctx;
	const struct wire_standby *record = primary->standby->record;
	const struct wire_node *node =
		jaco_keys_find_node(primary->standby->rt->view, record->node);
	struct db_record known = {record->round, record->complete, record->synchronous,
				  node && node->absent,
				  resume_releases(primary->standby->rt, record)};
	struct db_sample sample = {.flushed = 0};

	if (is_stderr || !primary->is_sampling || !db_sample_parse(line, &sample))
		return;
	primary->is_sampling = false;
	primary->sampled_ms = runtimed_now(primary->standby->rt);
	primary->blind_round = 0;
	primary->is_unblocked = false;
	if (primary->watch.has_last) { /* the session survives its commands */
		primary->backoff = BACKOFF_INIT;
		primary->session_problem[0] = '\0';
	}
	if (sample.loaded != primary->watch.last.loaded)
		primary->offer_due_ms = 0;
	db_primary_obey(primary,
			db_watch_next(&primary->watch, &known, &sample, primary->sampled_ms));
	db_primary_offer(primary, primary->sampled_ms);
	db_primary_report(primary);
}

static void db_primary_on_session_end(void *ctx, const struct jaco_err *err)
{
	struct db_primary *primary = ctx;

	if (err && primary->backoff.count > 0)
		(void)jaco_str_copy(primary->session_problem, sizeof(primary->session_problem),
				    err->text);
	backoff_fail(&primary->backoff, runtimed_now(primary->standby->rt), PAUSE_MAX_MS);
	db_primary_disconnect(primary);
}

/* Commits are blocked during a stall, so the next round is acted on at once. */
static void db_primary_sample(struct db_primary *primary, int64_t now_ms)
{
	const struct db_watch *watch = &primary->watch;
	bool is_urgent = watch->stalled && watch->stalled < primary->standby->record->round;

	if (!primary->session.attach) {
		if (!backoff_is_due(&primary->backoff, now_ms))
			return;
		db_primary_run(primary, &primary->session,
			       (struct db_script_spec){.action = "watch",
						       .is_session = true,
						       .on_line = db_primary_on_sample,
						       .on_end = db_primary_on_session_end});
	} else if (primary->is_sampling) {
		if (now_ms - primary->asked_ms > SAMPLE_MS)
			db_script_send(&primary->session, "ping");
		return;
	} else if (now_ms - primary->asked_ms < SAMPLE_MS && !is_urgent) {
		return;
	}
	primary->is_sampling = true;
	primary->asked_ms = now_ms;
	db_script_send(&primary->session,
		       watch->last.retained > DB_MEASURE_BYTES ? "measure" : "sample");
}

static void db_primary_on_unblocked(void *ctx, const struct jaco_err *err)
{
	((struct db_primary *)ctx)->is_unblocked = !err;
}

/* Blocked commits can take all connections.  Nothing then shows whether the standby is alive. */
static void db_primary_unblock(struct db_primary *primary, int64_t now_ms)
{
	struct standby *standby = primary->standby;
	char round[16];

	if (now_ms - JACO_MAX(primary->sampled_ms, primary->up_since_ms) < BLIND_MS)
		return;
	if (!primary->blind_round) {
		primary->blind_round = standby->report.stalled = standby->record->round;
		standby->report.in_sync = primary->watch.in_sync = 0;
		standby_changed(standby);
	}
	if (standby->record->round == primary->blind_round || primary->unblocking.attach ||
	    now_ms < primary->unblock_due_ms)
		return;
	primary->unblock_due_ms = now_ms + OFFER_MS;
	(void)jaco_str_format(round, sizeof(round), "%" PRIu32, standby->record->round);
	db_primary_run(primary, &primary->unblocking,
		       (struct db_script_spec){.action = "unblock",
					       .argument = round,
					       .on_end = db_primary_on_unblocked});
}

/* --- the container --- */

const struct slot *db_primary_find_slot(const struct standby *standby)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &standby->rt->slots, entry)
		if (jaco_str_eq(slot->service_name, standby->record->service) &&
		    jaco_str_eq(slot->deployment, standby->record->deployment) && !slot->is_once &&
		    slot_may_run(slot) &&
		    (!slot->service || db_script_find_mount(slot->service, standby->record)))
			return slot;
	return NULL;
}

/* A session would delay a server that waits for its clients to leave, so a signal ends it. */
static void db_primary_track(struct db_primary *primary, const struct slot *slot)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct jaco_mount *mount =
		slot ? db_script_find_mount(slot->service, primary->standby->record) : NULL;
	const char *container = mount && slot->c.state == ENGINE_RUNNING && !slot->is_exit_expected
					? slot->c.id
					: "";

	primary->address[0] = '\0';
	if (slot && slot_address(slot))
		jaco_ipv4_render(primary->address, slot_address(slot));
	if (jaco_str_eq(container, primary->container) &&
	    (!*container ||
	     (slot->up_since_ms == primary->up_since_ms && slot->killed_ms == primary->killed_ms)))
		return;
	db_primary_disconnect(primary);
	db_script_stop(&primary->unblocking);
	primary->unblock_due_ms = 0;
	primary->is_unblocked = false;
	primary->backoff = BACKOFF_INIT;
	primary->n_offers_failed = 0;
	primary->session_problem[0] = primary->offer_problem[0] = '\0';
	(void)jaco_str_copy(primary->container, sizeof(primary->container), container);
	if (!*container)
		return;
	(void)jaco_str_copy(primary->mount, sizeof(primary->mount), mount->target);
	jaco_free(primary->script);
	primary->script = jaco_strdup(db_script_for_primary(slot->service, &arena));
	primary->up_since_ms = slot->up_since_ms;
	primary->killed_ms = slot->killed_ms;
}

void db_primary_serve(struct standby *standby)
{
	struct db_primary *primary = db_primary_get(standby);
	const struct slot *slot = db_primary_find_slot(standby);
	const char *problem = "";

	db_primary_track(primary, slot);
	if (slot && primary->container[0] && db_cleanup_is_done(slot, &problem))
		db_primary_sample(primary, runtimed_now(standby->rt));
	/* Without the engine, nothing can release commits, so the standby stays synchronous. */
	if (standby->rt->is_engine_up && primary->container[0] &&
	    (*problem || primary->session_problem[0]))
		db_primary_unblock(primary, runtimed_now(standby->rt));
	(void)jaco_str_copy(standby->log_problem, sizeof(standby->log_problem),
			    *problem                      ? problem
			    : primary->session_problem[0] ? primary->session_problem
							  : primary->offer_problem);
}

bool db_primary_needs_lock(const struct standby *standby)
{
	const struct db_primary *primary = standby->waiting;

	return standby->record->tail &&
	       (!primary ||
		!(primary->is_unblocked || strstr(jaco_buf_str(&primary->offer), "\nunlocked\n")));
}

struct db_stop *db_primary_get_stop(struct standby *standby)
{
	return &db_primary_get(standby)->stop;
}

struct jaco_pending *db_primary_ask(const struct standby *standby, uint64_t version,
				    jaco_event_fn *on_source, jaco_reply_fn *on_end, void *ctx)
{
	const struct wire_standby *record = standby->record;
	struct wire_standby_ask req = {.node = record->from_node,
				       .deployment = record->deployment,
				       .id = record->id,
				       .started = record->started,
				       .version = version};

	return jaco_client_stream(&standby->rt->daemon->raftd, &wire_runtimed_standby_source, &req,
				  on_source, on_end, ctx);
}

int runtimed_on_standby_source(struct runtimed *rt, struct jaco_call *call,
			       const struct wire_standby_ask *req, struct jaco_err *err)
{
	struct standby *standby = standby_find(rt, req->deployment, req->id);
	struct wire_standby_source source = {.has = 0};
	const struct db_primary *primary;
	int64_t now = runtimed_now(rt);

	if (!standby || !standby->waiting || standby->record->started != req->started ||
	    standby->record->retired || !jaco_str_eq(standby->record->from_node, rt->daemon->host))
		return jaco_err_set(err, JACO_UNAVAILABLE, "it has no record of standby %" PRIu64,
				    req->id);
	primary = standby->waiting;
	standby->asked_ms = now;
	standby->is_unfilled = false; /* it copies without us */
	source.address = primary->address[0] ? primary->address : NULL;
	if (primary->watch.has_last && now - primary->sampled_ms < FRESH_MS) {
		source.system = primary->watch.last.system;
		source.has_slot = primary->watch.last.has_slot;
		source.streaming =
			primary->watch.current_ms && now - primary->watch.current_ms < FRESH_MS;
		source.version = primary->version;
	}
	if (source.version && source.version != req->version)
		source.offer = (struct wire_bin){primary->offer.data, primary->offer.n};
	source.stopped = primary->stop.promotion;
	source.last = source.stopped && primary->stop.last[0] ? primary->stop.last : NULL;
	source.refusal = source.stopped && primary->stop.refusal[0] ? primary->stop.refusal : NULL;
	if (jaco_call_event(call, runtimed_standby_source, &source, err) < 0)
		return jaco_err_pass(err);
	jaco_call_end(call);
	return 0;
}

bool db_primary_retire(struct standby *standby)
{
	const struct slot *slot = db_primary_find_slot(standby);
	const char *problem = "";
	bool is_done = !slot || db_cleanup_is_done(slot, &problem);

	db_primary_end(standby);
	(void)jaco_str_copy(standby->problem, sizeof(standby->problem), problem);
	return is_done;
}

void db_primary_end(struct standby *standby)
{
	struct db_primary *primary = standby->waiting;

	if (!primary)
		return;
	db_primary_disconnect(primary);
	db_script_stop(&primary->unblocking);
	explicit_bzero(primary->password, sizeof(primary->password));
	standby->report.in_sync = standby->report.stalled = 0;
	standby->report.lag_bytes = 0;
	standby->report.obstacle = NULL;
	standby->log_problem[0] = '\0';
	jaco_free(primary->script);
	jaco_free(primary);
	standby->waiting = NULL;
}
