/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_serve.c - gives letters to the sender (copy/passes.h), and acts on its notes. */
#include "daemons/runtimed/standby/copy_serve.h"

#include <string.h>

#include "daemons/helpers/copy/record.h"
#include "daemons/runtimed/operation/device.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/operation/relay.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/standby/copy_save.h"
#include "daemons/runtimed/standby/copy_watch.h"
#include "daemons/runtimed/standby/db_primary.h"
#include "daemons/runtimed/volume/freezer.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/fs.h"
#include "libjaco/model/recipe/recipe.h"

#define CHECKS_MAX  3 /* of the origin, in one pass */
#define RESUMES_MAX 3 /* then both nodes read all data, which sends the least */

/* Rule 4.  Each try that fails doubles the wait of the next one. */
#define LOCK_WAIT_MS   100
#define LOCK_DOUBLINGS 4
#define LOCK_PAUSE_MS  6000 /* at least, after such a try */
#define LOCK_RATIO     25   /* of that pause to its wait, for which it has blocked the writers */
#define LOCK_TRIES_MAX 20 /* in one session, since the copy's journal grows with each */

enum serve_stage {
	SERVE_IDLE,
	SERVE_STARTING, /* the sender, until it has the description */
	SERVE_CHECKING, /* whether the sender still has the volumes that the writers have */
	SERVE_WAITING,  /* for the writers to stop, in a promotion */
	SERVE_SAVING,
	SERVE_COPYING,
};

struct copy_serve {
	struct jaco_life life;
	struct standby *standby;
	enum serve_stage stage;

	/* the session */
	uint64_t session, offset;
	struct relay_out out;  /* the call of the pass, and the sender */
	struct jaco_buf input; /* an incomplete record of the sender */
	char origin[RECORD_IDENTITY_BYTES];
	struct engine_call *engine;
	size_t n_found; /* volumes */
	struct relay_in *description;
	struct copier *checker;
	struct freezer freezer;
	uint64_t audited;   /* the promotion for which the sender has checked every file */
	uint64_t seen_runs; /* of the writers, at the last look */
	bool is_doubted;    /* one has started since the origin was read */
	bool is_committed;  /* the copy is a pass of this session, and nothing was sent since */
	unsigned n_lockless; /* passes in a row that did not get the lock */
	int64_t lock_due_ms;

	/* the pass */
	uint64_t promotion, prepares;
	struct copy_save save;
	unsigned n_checks;
};

static void serve_on_over(struct jaco_life *life)
{
	struct copy_serve *serve = JACO_CONTAINER_OF(life, struct copy_serve, life);

	jaco_buf_fini(&serve->input);
	jaco_free(serve);
}

/* End the session.  The writers resume when the freezer is killed. */
static void serve_fail(void *ctx, const struct jaco_err *err)
{
	struct copy_serve *serve = ctx;

	relay_out_finish(&serve->out, err);
	engine_cancel(serve->engine);
	copy_save_stop(&serve->save);
	relay_in_end(serve->description);
	copier_end(serve->checker);
	freezer_fini(&serve->freezer);
	copier_end(serve->out.copier);
	copy_watch_on_end(serve->standby);
	serve->standby->state = NULL;
	jaco_life_end(&serve->life);
}

static void serve_on_cancel(struct jaco_call *call, void *ctx)
{
	struct copy_serve *serve = ctx;

	serve->out.call = NULL;
	serve_fail(serve, NULL);
}

static void serve_on_copier_failure(void *ctx, const struct jaco_err *err)
{
	struct copy_serve *serve = ctx;
	struct jaco_err why = *err;

	copier_name_volume(&why, serve->standby->record->volumes.v,
			   serve->standby->record->volumes.n);
	serve_fail(serve, &why);
}

static struct copier *serve_begin_reader(struct copy_serve *serve, const char *task,
					 const char *boot, const struct copier_ops *ops)
{
	const struct wire_standby *record = serve->standby->record;
	jaco_auto(jaco_ptr) const char **volumes =
		jaco_alloc_n(record->volumes.n + 1, sizeof(*volumes));
	struct copier_spec spec = {.is_sender = true,
				   .task = task,
				   .args = {.items = &boot, .n = boot && *boot},
				   .volumes = volumes,
				   .n_volumes = record->volumes.n};

	for (size_t i = 0; i < record->volumes.n; i++)
		volumes[i] = record->volumes.v[i].from;
	spec.has_host_users = copier_needs_host_users(serve->standby->rt, record->deployment,
						      record->volumes.v, record->volumes.n);
	return copier_begin(serve->standby->rt, &spec, ops, serve);
}

static void serve_command(void *ctx, char letter)
{
	struct copy_serve *serve = ctx;

	if (letter == 'f') {
		CHAOS(standby_frozen);
		relay_out_resume(&serve->out); /* the note must not wait for the network */
	}
	if (serve->out.frozen_ms != serve->freezer.frozen_ms)
		jaco_log_debug("writers resumed",
			       KV_STR(deployment, serve->standby->record->deployment),
			       KV_INT(ms, serve->freezer.frozen_ms));
	serve->out.frozen_ms = serve->freezer.frozen_ms;
	serve->stage = SERVE_COPYING;
	copier_write(serve->out.copier, &letter, 1);
}

static struct writers serve_find_writers(void *ctx)
{
	const struct standby *standby = ((struct copy_serve *)ctx)->standby;
	const struct wire_standby *record = standby->record;

	return writers_find(standby->rt, record->deployment, record->volumes.v, record->volumes.n);
}

/* Returns is_doubted. */
static bool serve_watch_writers(void *ctx)
{
	struct copy_serve *serve = ctx;
	jaco_auto(writers) struct writers writers = serve_find_writers(serve);

	serve->is_doubted |= writers.runs != 0 && writers.runs != serve->seen_runs;
	serve->seen_runs = writers.runs;
	return serve->is_doubted;
}

static int serve_get_lock_wait_ms(const struct copy_serve *serve)
{
	return LOCK_WAIT_MS << JACO_MIN(serve->n_lockless, LOCK_DOUBLINGS);
}

static struct read_lock *serve_lock(void *ctx, read_lock_fn *fn, struct freezer *freezer)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct copy_serve *serve = ctx;
	const struct slot *database = db_primary_find_slot(serve->standby);

	if (!db_primary_needs_lock(serve->standby) || !database || !database->service ||
	    !database->service->has_binary_log || !database->has_container)
		return NULL;
	return read_lock_take(database, jaco_recipe_tail(database->service, &arena),
			      serve_get_lock_wait_ms(serve), fn, freezer);
}

/* --- the start of a pass --- */

static void serve_on_saved(void *ctx)
{
	struct copy_serve *serve = ctx;

	serve->out.is_unsaved = serve->save.has_failed;
	serve_command(serve, 'w');
}

/* In a promotion, a server saves as it stops. */
static void serve_walk(struct copy_serve *serve)
{
	if (serve->prepares && serve->audited != serve->prepares) {
		serve->audited = serve->prepares;
		copier_write(serve->out.copier, "a", 1);
	}
	if (serve->promotion && serve->audited == serve->promotion)
		copier_write(serve->out.copier, "t", 1);
	if (!serve->promotion) {
		serve->stage = SERVE_SAVING;
		copy_save_begin(&serve->save, serve->standby, serve_on_saved, serve);
		return;
	}
	serve->stage = SERVE_WAITING;
	standby_changed(serve->standby);
}

static int serve_lose_session(struct jaco_err *err)
{
	return jaco_err_set(err, JACO_CONFLICT, "the copy must be compared again");
}

static void serve_on_checked(void *ctx, char *origin)
{
	struct copy_serve *serve = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	copier_end(serve->checker);
	serve->checker = NULL;
	if (jaco_str_eq(origin, serve->origin))
		serve_walk(serve);
	else if (serve_lose_session(&err) < 0)
		serve_fail(serve, &err);
}

/* A container keeps the directory that it has mounted.  If somebody has put another one in its
 * place, a new writer has that one, and the sender would find the old one unchanged for ever. */
static void serve_check_origin(struct copy_serve *serve)
{
	static const struct copier_ops ops = {.on_line = serve_on_checked,
					      .on_failure = serve_on_copier_failure};

	serve->is_doubted = false;
	serve->stage = SERVE_CHECKING;
	serve->checker = serve_begin_reader(serve, "identify", NULL, &ops);
}

/* The copy is close to the original, or equals it if @is_quiet. */
static void serve_conclude(struct copy_serve *serve, bool is_quiet)
{
	jaco_auto(writers) struct writers writers = serve_find_writers(serve);
	bool needs_lock =
		db_primary_needs_lock(serve->standby) && !(is_quiet && serve->is_committed);

	(void)serve_watch_writers(serve);
	if (serve->is_doubted && ++serve->n_checks > CHECKS_MAX) {
		freezer_blame_writers(&serve->freezer);
		serve_command(serve, 'n');
	} else if (serve->is_doubted) {
		serve_check_origin(serve);
	} else if (needs_lock && writers.paused) {
		jaco_err_set(&serve->freezer.flaw, JACO_UNAVAILABLE, "the database is paused");
		serve_command(serve, 'n');
	} else if (is_quiet && !needs_lock) {
		serve_command(serve, 'c');
	} else {
		serve->stage = SERVE_COPYING;
		freezer_begin(&serve->freezer);
	}
}

/* --- the sender --- */

static void serve_on_description_end(void *ctx, const struct jaco_err *err)
{
	struct jaco_err why = JACO_ERR_INIT;

	jaco_err_set(&why, JACO_UNAVAILABLE, "cannot read the copy: %s",
		     err ? err->text : "the stream ended");
	serve_fail(ctx, &why);
}

static void serve_load_description(struct copy_serve *serve, uint64_t token)
{
	static const struct relay_in_ops ops = {.on_end = serve_on_description_end};
	const struct wire_standby *record = serve->standby->record;
	struct wire_standby_pass pass = {.session = serve->session, .describe = true};
	struct wire_volume_send req = {.node = record->node,
				       .deployment = record->deployment,
				       .id = record->id,
				       .standby = &pass};

	if (serve->standby->n_resumes < RESUMES_MAX) {
		serve->standby->n_resumes++;
		pass.resume = token;
	}
	serve->description =
		relay_in_begin(serve->standby->rt, &req, serve->out.copier, &ops, serve);
}

static void serve_end_pass(struct copy_serve *serve)
{
	const struct wire_standby *record = serve->standby->record;
	struct jaco_err *flaw = &serve->freezer.flaw;

	serve->stage = SERVE_IDLE;
	serve->lock_due_ms = serve->freezer.lacks_lock
				     ? runtimed_now(serve->standby->rt) +
					       JACO_MAX(LOCK_PAUSE_MS,
							LOCK_RATIO * serve_get_lock_wait_ms(serve))
				     : 0;
	serve->n_lockless = serve->freezer.lacks_lock ? serve->n_lockless + 1 : 0;
	if (serve->n_lockless && !serve->prepares) /* the other node tries again soon */
		flaw->code = JACO_UNAVAILABLE;
	copier_name_volume(flaw, record->volumes.v, record->volumes.n);
	relay_out_finish(&serve->out, flaw->code == JACO_OK ? NULL : flaw);
}

static void serve_on_note(struct copy_serve *serve, const struct record *note)
{
	freezer_on_note(&serve->freezer, note);
	switch ((enum record_note)note->a) {
	case RECORD_NOTE_ORIGIN:
		(void)jaco_str_copy(serve->origin, sizeof(serve->origin), note->data);
		serve_load_description(serve, note->b);
		break;
	case RECORD_NOTE_LOADED:
		relay_in_end(serve->description);
		serve->description = NULL;
		serve_walk(serve);
		break;
	case RECORD_NOTE_WARM:
	case RECORD_NOTE_QUIET:
		serve_conclude(serve, note->a == RECORD_NOTE_QUIET);
		break;
	case RECORD_NOTE_STILL:
	case RECORD_NOTE_DISTURBED:
	case RECORD_NOTE_OVERFLOW:
		break;
	case RECORD_NOTE_UNHASHED:
		serve->standby->n_resumes = RESUMES_MAX;
		break;
	case RECORD_NOTE_UNWATCHED:
		copy_watch_on_obstacle(serve->standby, note->data);
		break;
	case RECORD_NOTE_MISSED:
		copy_watch_on_miss(serve->standby, note->data);
		break;
	case RECORD_NOTE_DROPPED:
		serve_end_pass(serve);
		break;
	}
}

static void serve_on_output(void *ctx, const void *data, size_t n)
{
	struct copy_serve *serve = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	struct record record;
	size_t used = 0;
	int length = serve->out.call ? relay_out_send(&serve->out, data, n, &err)
				     : serve_lose_session(&err);

	serve->offset += n;
	jaco_buf_add(&serve->input, data, n);
	while (length >= 0 && (length = record_parse(serve->input.data + used,
						     serve->input.n - used, &record, &err)) > 0) {
		used += (size_t)length;
		if (record.type == RECORD_NOTE) {
			serve_on_note(serve, &record);
		} else if (record.type == RECORD_END && record.a == RECORD_END_LAST) {
			serve->standby->is_unfilled = false;
			serve->is_committed = true;
			serve_end_pass(serve);
		} else if (record.type != RECORD_END) {
			serve->is_committed = false;
		}
		if (record.type == RECORD_NOTE && record.a == RECORD_NOTE_UNHASHED)
			length = serve_lose_session(&err);
	}
	jaco_buf_consume(&serve->input, used);
	if (length < 0)
		serve_fail(serve, &err);
}

static void serve_find_volumes(void *ctx, const struct jaco_err *err)
{
	static const struct copier_ops ops = {.on_output = serve_on_output,
					      .on_failure = serve_on_copier_failure};
	struct copy_serve *serve = ctx;
	const struct wire_standby *record = serve->standby->record;

	serve->engine = NULL;
	if (err) {
		serve_fail(serve, err);
	} else if (serve->n_found < record->volumes.n &&
		   record->volumes.v[serve->n_found].from[0] != '/') {
		serve->engine = engine_volume_find(serve->standby->rt->engine,
						   record->volumes.v[serve->n_found++].from,
						   serve_find_volumes, serve);
	} else {
		(void)serve_watch_writers(serve);
		serve->is_doubted = false;
		serve->out.copier = serve_begin_reader(serve, "serve", jaco_fs_boot_id(), &ops);
	}
}

/* --- the steps --- */

/* The sender would keep the volumes of a deleted deployment from being removed. */
static int serve_need_deployment(const struct standby *standby, struct jaco_err *err)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(standby->rt->view, standby->record->deployment);

	if (device_is_exchanged(standby->rt, standby->record->volumes.v,
				standby->record->volumes.n))
		return jaco_err_set(err, JACO_UNAVAILABLE, "the data is being replaced");
	return deployment && !deployment->deleting
		       ? 0
		       : jaco_err_set(err, JACO_UNAVAILABLE, "the deployment is being deleted");
}

static struct copy_serve *serve_new(struct standby *standby, uint64_t session)
{
	static const struct freezer_ops ops = {.find_writers = serve_find_writers,
					       .has_doubts = serve_watch_writers,
					       .lock = serve_lock,
					       .command = serve_command,
					       .on_failure = serve_fail};
	struct copy_serve *serve = jaco_alloc(sizeof(*serve));

	serve->standby = standby;
	serve->session = session;
	serve->stage = SERVE_STARTING;
	jaco_life_begin(&serve->life, standby->rt->loop, serve_on_over);
	relay_out_init(&serve->out, &serve->life);
	freezer_init(&serve->freezer, standby->rt, &serve->life, &ops, serve);
	standby->state = serve;
	return serve;
}

int copy_serve_open(struct standby *standby, struct jaco_call *call,
		    const struct wire_standby_pass *req, struct jaco_err *err)
{
	struct copy_serve *serve = standby->state;
	bool continues = serve && serve->stage == SERVE_IDLE && serve->session == req->session &&
			 serve->offset == req->offset && serve->n_lockless < LOCK_TRIES_MAX;

	if (serve_need_deployment(standby, err) < 0)
		return jaco_err_pass(err);
	if (continues && !req->promotion && !req->prepares &&
	    runtimed_now(standby->rt) < serve->lock_due_ms)
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s", serve->freezer.flaw.text);
	if (!continues) {
		copy_serve_end(standby);
		if (req->offset > 0)
			return serve_lose_session(err);
		serve = serve_new(standby, req->session);
	}
	if (continues)
		standby->n_resumes = 0;
	serve->out.call = call;
	serve->promotion = req->promotion;
	serve->n_checks = 0;
	serve->prepares = req->prepares;
	serve->out.frozen_ms = 0;
	serve->out.is_unsaved = false;
	freezer_reset(&serve->freezer);
	if (continues)
		serve_walk(serve);
	else
		serve_find_volumes(serve, NULL);
	jaco_call_on_cancel(call, serve_on_cancel, serve);
	return 0;
}

static void serve_await_writers(struct copy_serve *serve)
{
	const struct standby *standby = serve->standby;
	jaco_auto(writers) struct writers writers = serve_find_writers(serve);

	if (writers.paused) { /* the hold leaves it alone */
		jaco_err_set(&serve->freezer.flaw, JACO_VALIDATION_FAILED,
			     "the container of %s is paused. Unpause it first", writers.paused->id);
		serve_command(serve, 'n');
	} else if (writers.runs == 0 && !operation_has_writers(standby->rt, standby->promotion)) {
		serve_conclude(serve, false);
	}
}

void copy_serve_step(struct standby *standby)
{
	struct copy_serve *serve = standby->state;
	struct jaco_err err = JACO_ERR_INIT;

	if (!serve)
		return;
	(void)serve_watch_writers(serve);
	if (serve_need_deployment(standby, &err) < 0)
		serve_fail(serve, &err);
	else if (serve->stage == SERVE_WAITING && standby->promotion &&
		 standby->promotion->id == serve->promotion)
		serve_await_writers(serve);
}

void copy_serve_end(struct standby *standby)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_UNAVAILABLE, "the pass was interrupted");
	if (standby->state)
		serve_fail(standby->state, &err);
}
