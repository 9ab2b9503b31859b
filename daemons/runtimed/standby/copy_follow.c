/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_follow.c - runs the receiver (copy/follow.h), and feeds it one stream for each pass. */
#include "daemons/runtimed/standby/copy_follow.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/helpers/copy/record.h"
#include "daemons/runtimed/operation/relay.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"

#define INTERVAL(ms) CHAOS_NUMBER(standby_interval_ms, ms)
#define SLOW_MS      INTERVAL(JACO_STANDBY_SLOW_MS)
#define GUESS_MS     600  /* the freeze of a sender that reports none: one pass a minute */
#define RETRY_MS     2000 /* while the other node is not available */
#define YIELD_MS     10000
/* After so many passes without a commit, the journal is dropped: it grows with each of them. */
#define FAILURES_MAX 10
/* The file with "IDENTITY ORIGIN COPIED FOREIGN"; it exists once the copy is complete. */
#define STATE "copy"

struct copy_follow {
	struct jaco_life life;
	struct standby *standby;

	/* on disk, with report.copied and report.foreign */
	char identity[RECORD_IDENTITY_BYTES];
	char origin[RECORD_IDENTITY_BYTES]; /* "": the copy is not complete */
	bool is_saved;
	bool is_replaced; /* the copy is not the previous original that the record names */

	/* the session */
	struct copier *receiver;
	bool is_ready; /* it has finished or dropped an interrupted pass */
	uint64_t session, offset;
	uint64_t done_offset; /* of the last pass that it has committed */
	struct relay_out description;
	unsigned n_failures;
	bool has_passed;   /* the first pass, which reads all data, is done */
	int64_t credit_ms; /* for jaco_standby_pace() */

	/* the pass */
	bool is_passing; /* until the receiver has committed it, or it has failed */
	struct relay_in *stream;
	uint64_t promotion; /* that asked for it; 0: none */
	uint64_t prepares;  /* likewise, in phase fill */
	uint64_t begun_wall_ms;
	bool is_unsaved; /* the files of this pass are no newer than those of the last one */
	int64_t begun_ms, due_ms; /* monotonic */
	int64_t frozen_ms;

	uint64_t preparing, sealing, abandoning; /* the promotions for which these have begun */
	uint64_t sealed;
};

/* --- the state on disk --- */

static int follow_save(const struct copy_follow *follow, struct jaco_err *err)
{
	const struct wire_obs_standby *report = &follow->standby->report;
	char path[PATH_MAX], text[128];

	standby_path(follow->standby, STATE, path);
	(void)jaco_str_format(text, sizeof(text), "%s %s %" PRIu64 " %d", follow->identity,
			      follow->origin, report->copied, report->foreign);
	return jaco_fs_replace(path, text, strlen(text), 0600, err);
}

static bool follow_load(struct copy_follow *follow)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct wire_obs_standby *report = &follow->standby->report;
	char path[PATH_MAX], *rest, *words[3];

	standby_path(follow->standby, STATE, path);
	if (jaco_fs_read(path, 128, &text, NULL) < 0)
		return false;
	rest = text.data;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		words[i] = strsep(&rest, " ");
	if (!rest || !jaco_str_to_u64(words[2], INT64_MAX, &report->copied))
		return false;
	(void)jaco_str_copy(follow->identity, sizeof(follow->identity), words[0]);
	(void)jaco_str_copy(follow->origin, sizeof(follow->origin), words[1]);
	report->foreign = jaco_str_eq(rest, "1");
	return true;
}

/* After a planned switch, the old primary's data is consistent.  So its first pass goes through the
 * journal too, and it can be promoted meanwhile. */
static bool follow_has_previous(const struct copy_follow *follow)
{
	return follow->standby->record->original && !follow->origin[0] && !follow->is_replaced;
}

static bool follow_is_consistent(const struct copy_follow *follow)
{
	return follow->origin[0] || follow_has_previous(follow);
}

/* --- the end of a pass --- */

static void follow_stop_description(struct copy_follow *follow, const struct jaco_err *err)
{
	relay_out_finish(&follow->description, err);
	copier_end(follow->description.copier);
	follow->description.copier = NULL;
}

static void follow_stop_pass(struct copy_follow *follow)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_UNAVAILABLE, "the pass was interrupted");
	follow_stop_description(follow, &err);
	relay_in_end(follow->stream);
	follow->stream = NULL;
	follow->is_passing = false;
}

/* The receiver may be killed at any time. */
static void follow_stop_session(struct copy_follow *follow)
{
	follow_stop_pass(follow);
	copier_end(follow->receiver);
	follow->receiver = NULL;
	follow->is_ready = follow->has_passed = false;
}

static void follow_set_problem(struct copy_follow *follow, const char *text)
{
	struct standby *standby = follow->standby;

	if (*text && strncmp(standby->problem, text, sizeof(standby->problem) - 1) != 0)
		jaco_log_warning("cannot update a standby",
				 KV_STR(deployment, standby->record->deployment),
				 KV_STR(service, standby->record->service), KV_STR(error, text));
	(void)jaco_str_copy(standby->problem, sizeof(standby->problem), text);
	standby_changed(standby);
}

/* The first failure is retried sooner, so that a brief overload does not double the lag.  Passes
 * that keep failing must not keep the other node's disk busy all the time. */
static void follow_fail(struct copy_follow *follow, const struct jaco_err *err)
{
	int64_t now = runtimed_now(follow->standby->rt);
	int64_t took_ms = follow->is_passing ? now - follow->begun_ms : 0;
	int64_t rest_ms = INTERVAL(JACO_MAX(SLOW_MS, JACO_STANDBY_RATIO * follow->frozen_ms));

	follow_stop_pass(follow);
	follow_set_problem(follow, err->text);
	if (err->code == JACO_UNAVAILABLE) {
		follow->due_ms = now + JACO_MIN(RETRY_MS, SLOW_MS);
		return;
	}
	if (follow->preparing) /* the last pass needs no freeze, so it may still succeed */
		follow->standby->report.prepared = follow->preparing;
	if (follow->sealing && follow->is_ready && follow->promotion != follow->sealing)
		return; /* the writers have stopped, and wait for the last pass */
	if (follow->sealing)
		follow->standby->report.failed = follow->sealing;
	follow->due_ms = now + (follow->n_failures++ ? JACO_MAX(took_ms, rest_ms) : SLOW_MS / 6);
	if (follow_is_consistent(follow) && follow->n_failures % FAILURES_MAX == 0)
		follow_stop_session(follow);
}

static void follow_fail_foreign(struct copy_follow *follow)
{
	struct standby *standby = follow->standby;
	struct jaco_err err = JACO_ERR_INIT;

	if (!standby->report.foreign) {
		standby->report.foreign = true;
		if (follow_save(follow, &err) < 0)
			JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot store the state of a standby",
					 &err);
	}
	jaco_err_set(&err, JACO_PATH_NOT_FOUND, "the original on %s was deleted or replaced",
		     standby->record->from_node);
	follow_fail(follow, &err);
	follow_stop_session(follow);
}

static void follow_fail_broken(struct copy_follow *follow, const char *why)
{
	follow_stop_session(follow);
	follow->standby->report = (struct wire_obs_standby){.checked = true, .broken = true};
	follow_set_problem(follow, why);
}

static void follow_set_sealed(struct copy_follow *follow, uint64_t promotion)
{
	follow_stop_session(follow);
	follow->sealed = promotion;
	standby_changed(follow->standby);
}

/* --- the receiver --- */

static void follow_on_receiver_failure(void *ctx, const struct jaco_err *err)
{
	struct copy_follow *follow = ctx;
	const struct wire_standby *record = follow->standby->record;
	struct jaco_err why = *err;

	copier_name_volume(&why, record->volumes.v, record->volumes.n);
	(void)jaco_err_wrap(&why, "cannot write the copy on %s", record->node);
	follow_fail(follow, &why);
	follow_stop_session(follow);
}

static bool follow_must_prepare(const struct copy_follow *follow)
{
	return follow->preparing && follow->standby->report.prepared != follow->preparing;
}

/* A pass that visits every file says nothing about the cost of the next one.  After one for a
 * promotion, the sender stays free for the last pass. */
static void follow_schedule(struct copy_follow *follow)
{
	int64_t took_ms = runtimed_now(follow->standby->rt) - follow->begun_ms;
	bool is_typical = follow->has_passed && !follow->prepares;
	int64_t next_ms = is_typical ? took_ms : 0;
	int64_t frozen_ms = is_typical ? follow->frozen_ms : 0;
	int64_t max_loss_ms =
		jaco_standby_see(follow->standby->rt->view, follow->standby->record).max_loss_ms;
	int64_t pace_ms = jaco_standby_pace(next_ms, frozen_ms, &follow->credit_ms);
	int64_t interval_ms =
		INTERVAL(JACO_MIN(pace_ms, jaco_standby_longest_interval_ms(next_ms, max_loss_ms)));

	follow->has_passed = true;
	follow->due_ms = follow->begun_ms + interval_ms + (follow->prepares ? took_ms : 0);
	if (follow->sealing || follow_must_prepare(follow))
		follow->due_ms = 0;
	follow->standby->report.lag_ms = (uint64_t)(JACO_MAX(interval_ms, took_ms) + next_ms);
}

/* The time of an idle volume's copy is saved only once a minute, since that flushes the disk. */
static void follow_on_done(struct copy_follow *follow, const char *origin)
{
	struct wire_obs_standby *report = &follow->standby->report;
	bool is_idle = follow->has_passed && !follow->frozen_ms && !follow->promotion;
	uint64_t copied = follow->is_unsaved ? report->copied : follow->begun_wall_ms;
	bool is_same_minute = report->copied / 60000 == copied / 60000;
	struct jaco_err err = JACO_ERR_INIT;

	follow_stop_pass(follow);
	(void)jaco_str_copy(follow->origin, sizeof(follow->origin), origin);
	report->copied = copied;
	report->origin = follow->origin;
	report->foreign = report->previous = false;
	report->bytes = report->total = 0;
	if (!(is_idle && is_same_minute) && follow_save(follow, &err) < 0) {
		follow_on_receiver_failure(follow, &err);
		return;
	}
	report->complete = follow->is_saved = true;
	follow->n_failures = 0;
	follow->done_offset = follow->offset;
	if (follow->prepares)
		report->prepared = follow->prepares;
	follow_schedule(follow);
	follow_set_problem(follow, "");
	jaco_log_debug("standby updated", KV_STR(deployment, follow->standby->record->deployment),
		       KV_INT(bytes, (int64_t)follow->offset));
	if (follow->promotion && follow->promotion == follow->sealing)
		follow_set_sealed(follow, follow->promotion);
}

static void follow_on_ready(struct copy_follow *follow, const char *identity)
{
	struct standby *standby = follow->standby;

	if (follow->origin[0] && !jaco_str_eq(identity, follow->identity)) {
		follow_fail_broken(follow, "the copy was deleted or replaced");
		return;
	}
	if (follow_has_previous(follow) && !jaco_str_eq(identity, standby->record->original)) {
		follow->is_replaced = true;
		standby->report.previous = false;
		follow_stop_session(follow);
		standby_changed(standby);
		return;
	}
	standby->report.previous = follow_has_previous(follow);
	if (standby->report.previous)
		standby->report.copied = standby->record->started;
	(void)jaco_str_copy(follow->identity, sizeof(follow->identity), identity);
	follow->is_ready = standby->report.checked = true;
	standby->report.complete = follow->is_saved;
	standby_changed(standby);
}

static void follow_on_line(void *ctx, char *line)
{
	struct copy_follow *follow = ctx;
	struct wire_obs_standby *report = &follow->standby->report;
	const char *word = strsep(&line, " "), *first = strsep(&line, " ");

	if (jaco_str_eq(word, "foreign"))
		follow_fail_foreign(follow);
	else if (jaco_str_eq(word, "ready") && first)
		follow_on_ready(follow, first);
	else if (jaco_str_eq(word, "done") && first)
		follow_on_done(follow, first);
	else if (line && jaco_str_to_u64(first, INT64_MAX, &report->bytes))
		(void)jaco_str_to_u64(line, INT64_MAX, &report->total);
}

static struct copier *follow_begin_copier(struct copy_follow *follow, struct copier_spec spec,
					  const struct copier_ops *ops)
{
	const struct wire_standby *record = follow->standby->record;
	jaco_auto(jaco_ptr) const char **volumes =
		jaco_alloc_n(record->volumes.n + 1, sizeof(*volumes));

	for (size_t i = 0; i < record->volumes.n; i++)
		volumes[i] = record->volumes.v[i].to;
	spec.volumes = volumes;
	spec.n_volumes = record->volumes.n;
	spec.has_host_users = copier_needs_host_users(follow->standby->rt, record->deployment,
						      record->volumes.v, record->volumes.n);
	return copier_begin(follow->standby->rt, &spec, ops, follow);
}

static void follow_begin_session(struct copy_follow *follow)
{
	static const struct copier_ops ops = {.on_line = follow_on_line,
					      .on_failure = follow_on_receiver_failure};
	const char *args[] = {follow->origin[0]             ? follow->origin
			      : follow_has_previous(follow) ? follow->standby->record->original
							    : "-",
			      jaco_fs_boot_id()};
	struct copier_spec spec = {.task = "follow",
				   .args = {.items = args, .n = args[1] && *args[1] ? 2 : 1}};

	jaco_random_bytes(&follow->session, sizeof(follow->session));
	follow->offset = follow->done_offset = 0;
	follow->receiver = follow_begin_copier(follow, spec, &ops);
}

/* --- the stream --- */

static void follow_on_data(void *ctx, const struct wire_volume_piece *piece)
{
	struct copy_follow *follow = ctx;

	follow->offset += piece->data.n;
	follow->is_unsaved = piece->unsaved;
	follow->frozen_ms = JACO_HAS(piece, volume_piece, frozen_ms) ? piece->frozen_ms : GUESS_MS;
}

static void follow_on_stream_end(void *ctx, const struct jaco_err *err)
{
	struct copy_follow *follow = ctx;
	struct jaco_err why = JACO_ERR_INIT;

	relay_in_end(follow->stream);
	follow->stream = NULL;
	if (!err)
		return; /* the receiver commits */
	if (err->code == JACO_CONFLICT && follow->offset > 0) {
		follow_stop_session(follow);
		standby_changed(follow->standby);
	} else if (err->code == JACO_PATH_NOT_FOUND && follow->origin[0]) {
		follow_fail_foreign(follow);
	} else {
		/* a service that has not started yet has no volumes */
		jaco_err_set(&why, err->code == JACO_PATH_NOT_FOUND ? JACO_UNAVAILABLE : err->code,
			     "%s", err->text);
		follow_fail(follow, &why);
	}
}

static void follow_begin_pass(struct copy_follow *follow)
{
	static const struct relay_in_ops ops = {.on_data = follow_on_data,
						.on_end = follow_on_stream_end};
	const struct wire_standby *record = follow->standby->record;
	struct wire_standby_pass pass = {.session = follow->session,
					 .offset = follow->offset,
					 .promotion = follow->sealing,
					 .prepares = follow_must_prepare(follow) ? follow->preparing
										 : 0};
	struct wire_volume_send req = {.node = record->from_node,
				       .deployment = record->deployment,
				       .id = record->id,
				       .standby = &pass};

	follow->is_passing = true;
	follow->promotion = follow->sealing;
	follow->prepares = pass.prepares;
	follow->begun_wall_ms = (uint64_t)jaco_time_wall_ms();
	follow->begun_ms = runtimed_now(follow->standby->rt);
	follow->stream = relay_in_begin(follow->standby->rt, &req, follow->receiver, &ops, follow);
}

/* --- the description --- */

static void follow_on_description_failure(void *ctx, const struct jaco_err *err)
{
	follow_stop_description(ctx, err);
}

static void follow_on_description(void *ctx, const void *data, size_t n)
{
	struct copy_follow *follow = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (relay_out_send(&follow->description, data, n, &err) < 0)
		follow_stop_description(follow, &err);
}

static void follow_on_description_cancel(struct jaco_call *call, void *ctx)
{
	struct copy_follow *follow = ctx;

	follow->description.call = NULL;
	follow_stop_description(follow, NULL);
}

/* The copy does not change meanwhile: the sender waits for the whole description. */
int copy_follow_describe(struct standby *standby, struct jaco_call *call,
			 const struct wire_standby_pass *req, struct jaco_err *err)
{
	static const struct copier_ops ops = {.on_output = follow_on_description,
					      .on_failure = follow_on_description_failure};
	struct copy_follow *follow = standby->state;
	char token[24];
	const char *args[] = {token};
	struct copier_spec spec = {.is_sender = true, .task = "describe", .args = {args, 1}};

	if (!follow || !follow->stream || follow->session != req->session ||
	    follow->description.call)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the pass was interrupted");
	(void)jaco_str_format(token, sizeof(token), "%" PRIu64,
			      follow_is_consistent(follow) ? req->resume : 0);
	follow->description.call = call;
	follow->description.copier = follow_begin_copier(follow, spec, &ops);
	jaco_call_on_cancel(call, follow_on_description_cancel, follow);
	return 0;
}

/* --- the steps --- */

static void follow_on_over(struct jaco_life *life)
{
	jaco_free(JACO_CONTAINER_OF(life, struct copy_follow, life));
}

static struct copy_follow *follow_get(struct standby *standby)
{
	struct copy_follow *follow = standby->state;

	if (follow)
		return follow;
	follow = standby->state = jaco_alloc(sizeof(*follow));
	follow->standby = standby;
	jaco_life_begin(&follow->life, standby->rt->loop, follow_on_over);
	relay_out_init(&follow->description, &follow->life);
	follow->is_saved = follow_load(follow);
	if (!follow->is_saved && standby->record->complete)
		follow_fail_broken(follow, "the node has lost its record of the copy");
	return follow;
}

/* A new session starts four containers and visits all files on both nodes.  That would slow down
 * the services that a planned switch is starting. */
static bool follow_yields_to_switch(const struct standby *standby)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_standby *record = standby->record;
	const struct wire_operation *promotion = jaco_view_get(
		standby->rt->view, jaco_operation_key(record->deployment, record->reuses, &arena));

	return promotion && jaco_operation_pauses(promotion) &&
	       imaxabs(jaco_time_wall_ms() - (int64_t)promotion->since) < YIELD_MS;
}

static void follow_advance(struct copy_follow *follow)
{
	const struct standby *standby = follow->standby;

	if (standby->report.broken || !standby->rt->is_engine_up ||
	    runtimed_now(standby->rt) < follow->due_ms)
		return;
	if (!follow->receiver && !follow_yields_to_switch(standby))
		follow_begin_session(follow);
	else if (follow->is_ready && !follow->is_passing)
		follow_begin_pass(follow);
}

void copy_follow_step(struct standby *standby)
{
	struct copy_follow *follow = follow_get(standby);

	if (follow->sealing) { /* that promotion has failed */
		if (follow->is_passing && follow->promotion)
			follow_stop_session(follow);
		follow->sealing = 0;
	}
	if (standby->preparing && follow->preparing != standby->preparing)
		follow->due_ms = 0;
	follow->preparing = standby->preparing;
	follow_advance(follow);
}

/* To abandon the last changes, a new receiver finishes or drops the pass that was interrupted. */
bool copy_follow_seal(struct standby *standby)
{
	struct copy_follow *follow = follow_get(standby);
	const struct wire_operation *promotion = standby->promotion;
	struct wire_obs_standby *report = &standby->report;

	if (follow->sealed == promotion->id || report->failed == promotion->id)
		return report->failed != promotion->id;
	if (follow->sealing != promotion->id) {
		if (follow->is_passing && follow->promotion)
			follow_stop_session(follow);
		follow->sealing = promotion->id;
		follow->due_ms = 0;
	}
	if (promotion->abandons && follow->abandoning != promotion->id) {
		if (follow->offset != follow->done_offset)
			follow_stop_session(follow);
		follow->abandoning = promotion->id;
		follow->due_ms = 0;
	}
	if (report->broken || (promotion->abandons && !follow_is_consistent(follow))) {
		report->failed = promotion->id;
		follow_set_problem(follow, "there is no complete copy");
	} else if (promotion->abandons && follow->is_ready) {
		follow_set_sealed(follow, promotion->id);
	} else {
		follow_advance(follow);
	}
	return follow->sealed == promotion->id;
}

void copy_follow_end(struct standby *standby)
{
	struct copy_follow *follow = standby->state;

	if (!follow)
		return;
	follow_stop_session(follow);
	standby->report.origin = NULL;
	jaco_life_end(&follow->life);
}
