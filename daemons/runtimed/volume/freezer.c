/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/freezer.h"

#include <string.h>

#include "daemons/runtimed/helper/copier.h"
#include "libjaco/base/str.h"

#define TURN_MS 20

TAILQ_HEAD(freezers, freezer);

void freezer_blame_writers(struct freezer *freezer)
{
	jaco_err_set(&freezer->flaw, JACO_TIMEOUT,
		     "containers that write to the data started or stopped in each attempt");
	freezer->may_retry = true;
}

static void freezer_judge(struct freezer *freezer)
{
	const struct freezer_ops *ops = freezer->ops;
	jaco_auto(writers) struct writers writers = ops->find_writers(freezer->ctx);

	if (freezer->is_locked) {
		read_lock_release(freezer->lock);
		return;
	}
	if (freezer->flaw.code == JACO_OK &&
	    (writers.runs != freezer->runs || (ops->has_doubts && ops->has_doubts(freezer->ctx))))
		freezer_blame_writers(freezer);
	if (freezer->flaw.code == JACO_OK) {
		ops->command(freezer->ctx, 'c');
	} else if (freezer->may_retry && ++freezer->n_tries < FREEZER_TRIES_MAX) {
		freezer->flaw = JACO_ERR_INIT;
		ops->command(freezer->ctx, 'w');
	} else {
		ops->command(freezer->ctx, 'n');
	}
}

/* The snapshot counts only if the lock was held throughout. */
static void freezer_on_lock(void *ctx, enum read_lock_news news, const char *why)
{
	struct freezer *freezer = ctx;
	bool was_locked = freezer->is_locked;

	freezer->is_locked = news == READ_LOCK_TAKEN;
	if (freezer->is_locked) {
		freezer_begin(freezer);
		return;
	}
	freezer->lock = NULL;
	if (news == READ_LOCK_FAILED) {
		jaco_err_set(&freezer->flaw, JACO_TIMEOUT, "%s%s%s",
			     was_locked ? "the database released its lock during the freeze"
					: "the database could not be locked for a copy",
			     *why ? ": " : "", why);
		freezer->lacks_lock = true;
		freezer->may_retry = false;
	}
	jaco_timer_disarm(&freezer->turn);
	if (!freezer->is_walking && freezer->frozen.n == 0)
		freezer_judge(freezer);
}

static void freezer_blame_time(struct freezer *freezer)
{
	freezer->may_retry = false;
	if (freezer->slow[0])
		jaco_err_set(
			&freezer->flaw, JACO_TIMEOUT,
			"on %s, all data must be read within a freeze of one second, and it is "
			"too much. Move it to ext4, XFS or Btrfs",
			freezer->slow);
	else if (freezer->unwatched[0])
		jaco_err_set(&freezer->flaw, JACO_TIMEOUT,
			     "the changes could not be read within a freeze of one second, "
			     "which must visit every file (%s)",
			     freezer->unwatched);
	else
		jaco_err_set(&freezer->flaw, JACO_TIMEOUT,
			     "the changes could not be read within a freeze of one second");
}

static void freezer_walk(struct freezer *freezer, char letter)
{
	freezer->is_walking = true;
	freezer->ops->command(freezer->ctx, letter);
}

static void freezer_on_line(void *ctx, char *line)
{
	struct freezer *freezer = ctx;

	if (jaco_str_eq(line, "frozen")) {
		freezer_walk(freezer, 'f');
		return;
	}
	jaco_buf_reset(&freezer->frozen);
	freezer->frozen_ms += runtimed_now(freezer->rt) - freezer->frozen_since_ms;
	if (jaco_str_starts(line, "failed ")) {
		jaco_err_set(&freezer->flaw, JACO_INTERNAL, "cannot freeze the writers: %s",
			     line + strlen("failed "));
		freezer->may_retry = true;
	} else if (!jaco_str_eq(line, "thawed")) {
		freezer_blame_time(freezer);
	}
	if (!freezer->is_walking)
		freezer_judge(freezer);
}

/* The changes of the meantime are sent first. */
static void freezer_on_start(void *ctx)
{
	struct freezer *freezer = ctx;

	freezer->has_started = true;
	freezer->ops->command(freezer->ctx, 'w');
}

static void freezer_on_failure(void *ctx, const struct jaco_err *err)
{
	struct freezer *freezer = ctx;

	freezer->ops->on_failure(freezer->ctx, err);
}

/* A thread can have only one tracer, and a service may have a standby and several backups. */
static bool freezer_is_any_frozen(const struct runtimed *rt, const char *ids)
{
	const struct freezer *other;

	for (size_t n; (n = strcspn(ids, " ")) > 0; ids += n + (ids[n] == ' '))
		TAILQ_FOREACH(other, rt->parts.freezer, entry)
			if (memmem(jaco_buf_str(&other->frozen), other->frozen.n, ids, n))
				return true;
	return false;
}

void freezer_begin(struct freezer *freezer)
{
	static const struct copier_ops ops = {.on_start = freezer_on_start,
					      .on_line = freezer_on_line,
					      .on_failure = freezer_on_failure};
	jaco_auto(writers) struct writers writers = freezer->ops->find_writers(freezer->ctx);

	freezer->runs = writers.runs;
	if (writers.ids.n == 0) {
		freezer_walk(freezer, 'l');
	} else if (!freezer->has_started) {
		freezer->copier = copier_begin(
			freezer->rt, &(struct copier_spec){.task = "freeze", .is_freezer = true},
			&ops, freezer);
	} else if (freezer_is_any_frozen(freezer->rt, writers.ids.data)) {
		jaco_timer_arm(&freezer->turn, TURN_MS);
	} else if (freezer->is_locked || !freezer->ops->lock ||
		   !(freezer->lock = freezer->ops->lock(freezer->ctx, freezer_on_lock, freezer))) {
		freezer->frozen_since_ms = runtimed_now(freezer->rt);
		jaco_buf_printf(&freezer->frozen, "%s\n", writers.ids.data);
		copier_write(freezer->copier, freezer->frozen.data, freezer->frozen.n);
	}
}

static void freezer_on_turn(struct jaco_timer *timer, void *ctx)
{
	freezer_begin(ctx);
}

static void freezer_on_snapshot(struct freezer *freezer, const struct record *note)
{
	freezer->is_walking = false;
	if (freezer->flaw.code == JACO_OK && note->a == RECORD_NOTE_DISTURBED) {
		jaco_err_set(&freezer->flaw, JACO_TIMEOUT,
			     "%.200s was changed by a process that JACO does not manage",
			     (const char *)note->data);
		freezer->may_retry = true;
	} else if (freezer->flaw.code == JACO_OK && note->a == RECORD_NOTE_OVERFLOW) {
		jaco_err_set(&freezer->flaw, JACO_LIMIT_EXCEEDED,
			     "the data changes faster than it can be sent");
		freezer->may_retry = true;
	}
	if (freezer->frozen.n > 0)
		copier_write(freezer->copier, "\n", 1);
	else
		freezer_judge(freezer);
}

void freezer_on_note(struct freezer *freezer, const struct record *note)
{
	if (note->a == RECORD_NOTE_WARM || note->a == RECORD_NOTE_QUIET)
		(void)jaco_str_copy(freezer->slow, sizeof(freezer->slow), note->data);
	else if (note->a == RECORD_NOTE_UNWATCHED)
		(void)jaco_str_copy(freezer->unwatched, sizeof(freezer->unwatched), note->data);
	else if (note->a == RECORD_NOTE_STILL || note->a == RECORD_NOTE_DISTURBED ||
		 note->a == RECORD_NOTE_OVERFLOW)
		freezer_on_snapshot(freezer, note);
}

void freezer_reset(struct freezer *freezer)
{
	freezer->n_tries = 0;
	freezer->lacks_lock = false;
	freezer->frozen_ms = 0;
	freezer->flaw = JACO_ERR_INIT;
}

void freezer_init(struct freezer *freezer, struct runtimed *rt, struct jaco_life *life,
		  const struct freezer_ops *ops, void *ctx)
{
	freezer->rt = rt;
	freezer->ops = ops;
	freezer->ctx = ctx;
	jaco_life_timer(life, &freezer->turn, freezer_on_turn, freezer);
	TAILQ_INSERT_TAIL(rt->parts.freezer, freezer, entry);
}

void freezer_fini(struct freezer *freezer)
{
	TAILQ_REMOVE(freezer->rt->parts.freezer, freezer, entry);
	copier_end(freezer->copier);
	read_lock_end(freezer->lock);
	jaco_buf_fini(&freezer->frozen);
}

static void freezer_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.freezer);
}

const struct part freezer_part = {.size = sizeof(struct freezers), .open = freezer_open};
