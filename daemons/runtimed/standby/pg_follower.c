/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/pg_follower.h"

#include <string.h>

#include "daemons/runtimed/standby/db_primary.h"
#include "daemons/runtimed/standby/pg_decide.h"
#include "daemons/runtimed/standby/db_helper.h"
#include "daemons/runtimed/standby/db_script.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/reversal.h"

#define ASK_MS       900   /* a little less than the period of the steps */
#define HURRY_MS     100   /* while a promotion waits for the primary to stop */
#define SILENT_MS    5000  /* without a sign of streaming, until that is reported */
#define LOST_MS      6000  /* without a slot; longer than the age of any sample */
#define PROBLEM_MS   20000 /* without streaming from a running primary */
#define AWAY_MS      30000 /* without a container, until its address is forgotten */
#define PAUSE_MAX_MS 60000
#define REFUSALS_MAX 120 /* of a server that rejoins; it tries twice a second */

/* What the primary's node has said.  Times are monotonic; 0: the condition does not hold. */
struct pg_source {
	char address[JACO_IPV4_TEXT_BYTES];
	int64_t away_since_ms;
	bool is_running;
	struct jaco_buf offer;
	uint64_t version;
	int64_t streamed_ms, lost_since_ms, behind_since_ms;
	uint64_t stopped;
	char last[128], refusal[JACO_ERR_TEXT_MAX];
};

struct pg_follower {
	struct standby *standby;
	char name[DB_NAME_BYTES];
	struct pg_source source;
	struct jaco_pending *rpc;
	int64_t asked_ms;
	struct jaco_timer hurry;

	struct db_helper helper;
	char container[ENGINE_ID_BYTES]; /* in which the scripts run; "": none */
	struct db_script action, server;
	enum pg_step step; /* of @action */
	struct pg_copy copy;
	bool is_inspected; /* in this container */
	bool is_outdated;
	struct backoff backoff;
	unsigned n_crashes; /* of the server, since it last streamed */
	char failure[JACO_ERR_TEXT_MAX];

	/* the data of the old primary */
	bool is_empty; /* there is none */
	bool has_caught_up, is_hopeless;
	unsigned n_refusals; /* errors of the server while the primary was running */

	uint64_t promotion;
	bool has_proof;
};

/* --- the primary --- */

static void pg_follower_note_since(int64_t *since_ms, bool holds, int64_t now_ms)
{
	*since_ms = !holds ? 0 : *since_ms ? *since_ms : now_ms;
}

static bool pg_follower_has_lasted(int64_t since_ms, int64_t ms, int64_t now_ms)
{
	return since_ms && now_ms - since_ms >= ms;
}

/* A container that restarts keeps its address, and the server reconnects by itself.  After a while,
 * another container may get the address. */
static void pg_follower_take_address(struct pg_follower *follower, const char *text, int64_t now_ms)
{
	struct pg_source *source = &follower->source;
	char address[JACO_IPV4_TEXT_BYTES] = "";
	uint32_t number;

	pg_follower_note_since(&source->away_since_ms, !text, now_ms);
	if (!text && !pg_follower_has_lasted(source->away_since_ms, AWAY_MS, now_ms))
		return;
	if (text && !follower->standby->report.foreign && jaco_ipv4_parse(text, &number))
		jaco_ipv4_render(address, number);
	follower->is_outdated |= !jaco_str_eq(address, source->address);
	(void)jaco_str_copy(source->address, sizeof(source->address), address);
}

static void pg_follower_take_offer(struct pg_follower *follower,
				   const struct wire_standby_source *reply)
{
	struct pg_source *source = &follower->source;

	if (reply->offer.n == 0 || follower->standby->report.foreign)
		return;
	jaco_buf_fini(&source->offer);
	source->offer = JACO_BUF_SECRET(0);
	jaco_buf_add(&source->offer, reply->offer.data, reply->offer.n);
	source->version = reply->version;
	follower->is_outdated = true;
}

static void pg_follower_take_progress(struct pg_follower *follower,
				      const struct wire_standby_source *reply, int64_t now_ms)
{
	struct pg_source *source = &follower->source;
	const struct standby *standby = follower->standby;
	bool follows =
		reply->system && !standby->report.foreign &&
		(follower->copy.state == PG_FOLLOWING || follower->copy.state == PG_REJOINING);
	/* a primary that is not running has no changes to miss */
	bool is_idle =
		!reply->system && !standby->report.foreign &&
		(standby->record->synchronous || (!reply->address && standby->report.streaming));

	pg_follower_note_since(&source->lost_since_ms, follows && !reply->has_slot, now_ms);
	pg_follower_note_since(&source->behind_since_ms, follows && !reply->streaming, now_ms);
	if (is_idle || (follows && reply->streaming))
		source->streamed_ms = now_ms;
	if (follows && reply->streaming && follower->server.attach && !follower->promotion) {
		follower->has_caught_up = true;
		follower->n_crashes = 0;
		follower->backoff = BACKOFF_INIT;
		follower->server.error[0] = '\0';
	}
}

static void pg_follower_on_asked(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct pg_follower *follower = ctx;
	struct pg_source *source = &follower->source;

	follower->rpc = NULL;
	if (follower->promotion)
		jaco_timer_arm(&follower->hurry, HURRY_MS);
	if (!err)
		return;
	source->is_running = false;
	source->lost_since_ms = source->behind_since_ms = 0;
}

static void pg_follower_on_source(void *ctx, const void *event)
{
	const struct wire_standby_source *reply = event;
	struct pg_follower *follower = ctx;
	struct pg_source *source = &follower->source;
	struct standby *standby = follower->standby;
	int64_t now = runtimed_now(standby->rt);
	bool was_outdated = follower->is_outdated;

	source->is_running = reply->version != 0;
	if (reply->system)
		standby->report.foreign = follower->copy.state >= PG_FOLLOWING &&
					  !jaco_str_eq(reply->system, follower->copy.system);
	pg_follower_take_address(follower, reply->address, now);
	pg_follower_take_offer(follower, reply);
	pg_follower_take_progress(follower, reply, now);
	if (reply->stopped != source->stopped || (follower->is_outdated && !was_outdated))
		standby_changed(standby);
	source->stopped = reply->stopped;
	(void)jaco_str_copy(source->last, sizeof(source->last), reply->last ? reply->last : "");
	(void)jaco_str_copy(source->refusal, sizeof(source->refusal),
			    reply->refusal ? reply->refusal : "");
}

/* Only after the copy was inspected: the offer of a foreign primary must not be taken. */
static void pg_follower_ask(struct pg_follower *follower, int64_t now_ms)
{
	if (follower->rpc || follower->copy.state == PG_UNKNOWN ||
	    now_ms - follower->asked_ms < (follower->promotion ? HURRY_MS : ASK_MS))
		return;
	follower->asked_ms = now_ms;
	follower->rpc = db_primary_ask(follower->standby, follower->source.version,
				       pg_follower_on_source, pg_follower_on_asked, follower);
}

static void pg_follower_on_hurry(struct jaco_timer *timer, void *ctx)
{
	standby_changed(((struct pg_follower *)ctx)->standby);
}

/* --- the scripts --- */

static void pg_follower_use_container(struct pg_follower *follower, const char *container)
{
	if (jaco_str_eq(container, follower->container))
		return;
	db_script_stop(&follower->action);
	db_script_stop(&follower->server);
	follower->is_inspected = false;
	follower->is_outdated = true;
	(void)jaco_str_copy(follower->container, sizeof(follower->container), container);
}

/* Removing the container ends all its processes, whatever the engine has failed to tell. */
static void pg_follower_stop(struct pg_follower *follower)
{
	pg_follower_use_container(follower, "");
	db_helper_stop(&follower->helper);
}

static void pg_follower_fail(struct pg_follower *follower, const char *what,
			     const struct jaco_err *err)
{
	const struct wire_standby *record = follower->standby->record;

	JACO_LOG_FAILURE(JACO_LOG_WARNING, "a step of the standby has failed", err,
			 KV_STR(deployment, record->deployment), KV_STR(service, record->service));
	(void)jaco_str_format(follower->failure, sizeof(follower->failure), "%s%s", what,
			      err->text);
	backoff_fail(&follower->backoff, runtimed_now(follower->standby->rt), PAUSE_MAX_MS);
}

static void pg_follower_on_line(void *ctx, bool is_stderr, const char *line)
{
	struct pg_follower *follower = ctx;
	struct wire_obs_standby *report = &follower->standby->report;
	struct pg_copy copy = {.state = PG_UNKNOWN};

	if (is_stderr) {
		(void)pg_progress_parse(line, &report->bytes, &report->total);
	} else if (pg_copy_parse(line, &copy)) {
		follower->copy = copy;
		follower->is_inspected = true;
	}
}

static void pg_follower_on_server_line(void *ctx, bool is_stderr, const char *line)
{
	struct pg_follower *follower = ctx;

	follower->n_refusals += follower->source.is_running && strstr(line, "FATAL:  ");
}

/* A full copy is the last resort. */
static void pg_follower_check_rejoin(struct pg_follower *follower, int64_t now_ms)
{
	if (follower->copy.state != PG_REJOINING) {
		follower->has_caught_up = follower->is_hopeless = false;
		follower->n_refusals = 0;
	} else if (!follower->is_hopeless && !follower->has_caught_up &&
		   (follower->n_crashes > DB_FAILURES_MAX || follower->n_refusals > REFUSALS_MAX ||
		    pg_follower_has_lasted(follower->source.lost_since_ms, LOST_MS, now_ms))) {
		follower->is_hopeless = true;
		follower->n_crashes = 0;
		pg_follower_stop(follower);
	}
}

static void pg_follower_on_action_end(void *ctx, const struct jaco_err *err)
{
	struct pg_follower *follower = ctx;
	struct jaco_err silent = {.code = JACO_INTERNAL,
				  .text = "the state of the copy is not valid"};
	struct standby *standby = follower->standby;

	standby_changed(standby);
	if (!err && !follower->is_inspected)
		err = &silent;
	if (!err) {
		follower->has_proof |= follower->step == PG_VERIFY;
		follower->is_empty |=
			follower->step == PG_REJOIN && follower->copy.state == PG_NONE;
		if (follower->copy.state == PG_PREPARED && standby->record->reuses)
			jaco_log_notice("the old primary needs a full copy",
					KV_STR(deployment, standby->record->deployment),
					KV_STR(service, standby->record->service),
					KV_STR(error, follower->action.error));
		if (follower->step == PG_COPY || follower->step == PG_PROMOTE)
			follower->backoff = BACKOFF_INIT;
		return;
	}
	pg_follower_fail(follower, follower->step == PG_COPY ? "the first copy has failed: " : "",
			 err);
	if (follower->step == PG_VERIFY && err->code == JACO_CONTAINER_EXITED)
		standby->report.failed = follower->promotion;
	else if (follower->step == PG_PREPARE && err->code == JACO_CONTAINER_EXITED)
		follower->copy.state = PG_NONE;
	else
		pg_follower_stop(follower);
}

static void pg_follower_on_server_end(void *ctx, const struct jaco_err *err)
{
	struct pg_follower *follower = ctx;
	bool is_promoted = follower->copy.state == PG_SEALED ||
			   (follower->action.attach && follower->step == PG_PROMOTE);

	if (is_promoted && !err)
		return;
	follower->n_crashes += err && err->code == JACO_CONTAINER_EXITED;
	pg_follower_fail(follower, "the standby's server has exited: ",
			 err ? err : &(struct jaco_err){.text = "it was shut down"});
	pg_follower_stop(follower);
	standby_changed(follower->standby);
}

/* Root may lack the right to change the data, so its owner does all that it can. */
static const char *pg_follower_find_user(const struct pg_follower *follower, enum pg_step step,
					 struct jaco_arena *arena)
{
	const char *owner = step == PG_REJOIN
				    ? strstr(jaco_buf_str(&follower->source.offer), "\nowner ")
				    : NULL;

	if (!owner)
		return step == PG_INSPECT || step == PG_PREPARE ? NULL : follower->copy.owner;
	owner += strlen("\nowner ");
	return jaco_arena_strndup(arena, owner, strcspn(owner, "\n"));
}

/* The id of the promotion, and the name of the standby that may follow it. */
static const char *pg_follower_describe_promotion(const struct standby *standby,
						  struct jaco_arena *arena)
{
	struct wire_standby next = jaco_reversal_make(standby->record, standby->promotion, arena);
	char name[DB_NAME_BYTES];

	db_script_name(&next, name);
	return jaco_arena_printf(arena, "%llu %s", (unsigned long long)next.reuses, name);
}

static void pg_follower_run(struct pg_follower *follower, enum pg_step step)
{
	static const char *const actions[] = {
		[PG_INSPECT] = "inspect",     [PG_PREPARE] = "prepare", [PG_COPY] = "copy",
		[PG_CONFIGURE] = "configure", [PG_RUN] = "run",         [PG_VERIFY] = "verify",
		[PG_PROMOTE] = "promote",     [PG_REJOIN] = "rejoin",   [PG_CONFIRM] = "confirm",
		[PG_DISCARD] = "discard",     [PG_KEEP] = "keep"};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	bool adopts = step == PG_INSPECT && follower->helper.is_adopted;
	bool configures = step == PG_COPY || step == PG_REJOIN || step == PG_CONFIGURE;
	bool needs_offer = configures || step == PG_PREPARE;
	const char *promotion = step == PG_PROMOTE || step == PG_KEEP
					? pg_follower_describe_promotion(follower->standby, &arena)
					: NULL;

	if (step != PG_RUN)
		follower->step = step;
	follower->is_outdated &= !configures;
	db_script_begin(
		step == PG_RUN ? &follower->server : &follower->action,
		follower->standby->rt->engine,
		&(struct db_script_spec){.text = db_script_pg_follower_sh,
					 .container = follower->container,
					 .user = pg_follower_find_user(follower, step, &arena),
					 .action = adopts ? "adopt" : actions[step],
					 .is_session = step == PG_RUN,
					 .mounts = db_helper_mount(&follower->helper),
					 .name = follower->name,
					 .argument = step == PG_VERIFY ? follower->source.last
						     : promotion       ? promotion
								       : follower->source.address,
					 .input = needs_offer ? &follower->source.offer : NULL,
					 .on_line = step == PG_RUN ? pg_follower_on_server_line
								   : pg_follower_on_line,
					 .on_end = step == PG_RUN ? pg_follower_on_server_end
								  : pg_follower_on_action_end,
					 .ctx = follower});
	if (step == PG_RUN)
		standby_changed(follower->standby);
}

/* --- the steps --- */

static bool pg_follower_has_previous(const struct pg_follower *follower)
{
	return (follower->copy.state == PG_NONE || follower->copy.state == PG_REJOINING) &&
	       !follower->is_hopeless &&
	       jaco_str_eq(follower->copy.system, follower->standby->record->original);
}

static enum pg_step pg_follower_decide(const struct pg_follower *follower)
{
	const struct wire_operation *promotion = follower->standby->promotion;
	const struct pg_source *source = &follower->source;
	struct pg_facts facts = {
		.copy = follower->copy,
		.is_running = follower->server.attach != NULL,
		.can_copy = source->is_running && source->version && source->address[0],
		.is_outdated = follower->is_outdated && source->version,
		.promotion = follower->promotion,
		.abandons = promotion && promotion->abandons,
		.has_stopped = source->stopped == follower->promotion,
		.needs_proof = source->last[0] != '\0',
		.has_proof = follower->has_proof,
		.may_rejoin = follower->standby->record->reuses && !follower->is_empty,
		.is_previous = pg_follower_has_previous(follower),
		.has_caught_up = follower->has_caught_up,
		.is_hopeless = follower->is_hopeless};

	/* only a promotion needs a container for a copy that has stopped following */
	if (!follower->is_inspected &&
	    (follower->copy.state < PG_PROMOTING || pg_copy_next(&facts) == PG_RUN))
		facts.copy.state = PG_UNKNOWN;
	return pg_copy_next(&facts);
}

static void pg_follower_refuse(struct pg_follower *follower, const char *why)
{
	follower->standby->report.failed = follower->promotion;
	if (why != follower->failure)
		(void)jaco_str_copy(follower->failure, sizeof(follower->failure), why);
	standby_changed(follower->standby);
}

/* True if the promotion has been sealed or refused. */
static bool pg_follower_settle(struct pg_follower *follower, enum pg_step step)
{
	struct standby *standby = follower->standby;
	const struct pg_source *source = &follower->source;
	char why[JACO_ERR_TEXT_MAX];

	if (standby->report.sealed == follower->promotion ||
	    standby->report.failed == follower->promotion)
		return true;
	if (!standby->promotion->abandons && source->stopped == follower->promotion &&
	    source->refusal[0]) {
		(void)jaco_str_format(why, sizeof(why), "cannot read the original on %s: %s",
				      standby->record->from_node, source->refusal);
		pg_follower_refuse(follower, why);
	} else if (step == PG_ACCEPT) {
		standby->report.sealed = follower->promotion;
		pg_follower_stop(follower);
		standby_changed(standby);
	} else if (step == PG_REFUSE) {
		pg_follower_refuse(follower, "the standby does not have the last changes");
	} else if (follower->backoff.count >= DB_FAILURES_MAX) {
		pg_follower_refuse(follower, follower->failure);
	} else if (follower->helper.backoff.count >= DB_FAILURES_MAX) {
		pg_follower_refuse(follower, follower->helper.problem);
	} else {
		return false;
	}
	return true;
}

static void pg_follower_advance(struct pg_follower *follower, int64_t now_ms)
{
	enum pg_step step = follower->action.attach ? PG_IDLE : pg_follower_decide(follower);
	const char *container;

	if (follower->promotion && pg_follower_settle(follower, step))
		return;
	if (step == PG_IDLE && !follower->action.attach && follower->copy.state >= PG_PROMOTING) {
		pg_follower_stop(follower);
		return;
	}
	/* only the log of a new server can tell why it does not stream */
	if (follower->helper.is_adopted && !follower->promotion &&
	    pg_follower_has_lasted(follower->source.behind_since_ms, PROBLEM_MS, now_ms))
		pg_follower_stop(follower);
	if (!follower->container[0] && !backoff_is_due(&follower->backoff, now_ms))
		return;
	container = db_helper_keep(&follower->helper, !follower->promotion);
	pg_follower_use_container(follower, container ? container : "");
	if (!container || follower->action.attach || !backoff_is_due(&follower->backoff, now_ms))
		return;
	step = pg_follower_decide(follower);
	if (step != PG_IDLE && step != PG_ACCEPT && step != PG_REFUSE)
		pg_follower_run(follower, step);
}

static const char *pg_follower_find_problem(const struct pg_follower *follower, int64_t now_ms)
{
	const struct wire_obs_standby *report = &follower->standby->report;

	if (follower->promotion)
		return report->failed == follower->promotion ? follower->failure : "";
	if (report->foreign)
		return "the database is not the one that the standby has copied";
	if (follower->copy.state >= PG_PROMOTING)
		return "a promotion that did not finish has ended its replication";
	if (pg_follower_has_lasted(follower->source.lost_since_ms, LOST_MS, now_ms))
		return "it fell so far behind that the database no longer has the changes";
	if (follower->helper.problem[0])
		return follower->helper.problem;
	if (follower->backoff.count > 1)
		return follower->failure;
	return pg_follower_has_lasted(follower->source.behind_since_ms, PROBLEM_MS, now_ms) &&
			       follower->server.is_error_marked
		       ? follower->server.error
		       : "";
}

static void pg_follower_report(struct pg_follower *follower, int64_t now_ms)
{
	const struct pg_source *source = &follower->source;
	struct standby *standby = follower->standby;
	struct wire_obs_standby *report = &standby->report;
	enum pg_state state = follower->copy.state;
	bool was_streaming = report->streaming;

	report->checked = state != PG_UNKNOWN;
	report->complete = state >= PG_FOLLOWING;
	report->origin = report->complete ? follower->copy.system : NULL;
	report->previous = pg_follower_has_previous(follower);
	report->partial =
		source->offer.n > 0 && strstr(jaco_buf_str(&follower->source.offer), "\nothers ");
	report->streaming = state == PG_FOLLOWING && !report->foreign && source->streamed_ms &&
			    now_ms - source->streamed_ms < SILENT_MS;
	if (report->complete)
		report->bytes = report->total = 0;
	if (report->previous)
		report->copied = standby->record->started;
	else if (report->streaming || !report->complete)
		report->copied = 0;
	else if (was_streaming)
		report->copied = (uint64_t)(jaco_time_wall_ms() - (now_ms - source->streamed_ms));
	else if (!report->copied)
		report->copied = follower->copy.written_s * 1000;
	report->broken = !follower->promotion && !report->foreign &&
			 (state >= PG_PROMOTING || follower->n_crashes > DB_FAILURES_MAX ||
			  pg_follower_has_lasted(source->lost_since_ms, LOST_MS, now_ms));
	(void)jaco_str_copy(standby->problem, sizeof(standby->problem),
			    pg_follower_find_problem(follower, now_ms));
}

void pg_follower_step(struct standby *standby)
{
	uint64_t promotion = standby->promotion ? standby->promotion->id : 0;
	struct pg_follower *follower = standby->state;
	int64_t now = runtimed_now(standby->rt);

	if (!follower) {
		follower = jaco_alloc(sizeof(*follower));
		follower->standby = follower->helper.standby = standby;
		db_script_name(standby->record, follower->name);
		jaco_timer_init(standby->rt->loop, &follower->hurry, pg_follower_on_hurry,
				follower);
		standby->state = follower;
	}
	if (follower->promotion != promotion) {
		if (follower->action.attach && follower->step >= PG_VERIFY) {
			pg_follower_stop(follower);
			follower->copy.state = PG_UNKNOWN;
		}
		follower->promotion = promotion;
		follower->has_proof = false;
		follower->backoff = follower->helper.backoff = BACKOFF_INIT;
	}
	if (!promotion || !standby->promotion->abandons)
		pg_follower_ask(follower, now);
	pg_follower_check_rejoin(follower, now);
	pg_follower_advance(follower, now);
	pg_follower_report(follower, now);
}

bool pg_follower_retire(struct standby *standby)
{
	pg_follower_end(standby);
	standby->state = NULL;
	return !db_helper_has_leftovers(standby);
}

void pg_follower_end(struct standby *standby)
{
	struct pg_follower *follower = standby->state;

	if (!follower)
		return;
	pg_follower_stop(follower);
	jaco_client_cancel(follower->rpc);
	jaco_timer_fini(&follower->hurry);
	jaco_buf_fini(&follower->source.offer);
	standby->report.origin = NULL;
	jaco_free(follower);
}
