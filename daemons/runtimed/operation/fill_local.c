/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/fill_local.h"

#include "daemons/runtimed/operation/directories.h"
#include "daemons/runtimed/volume/volume_import.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/rules/operation.h"

#define RETRY_MS 5000 /* of an exchange whose outcome is unknown */

struct fill_local {
	struct jaco_life life;
	struct fill *fill;
	struct copier *copier;
	const char *task;
	void (*then)(struct fill_local *local);
	struct engine_call *call;
	size_t n_found; /* kept volumes */
	struct jaco_timer retry;
	struct volume_import import;
};

static void fill_local_fail(struct fill *fill, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_CONFLICT, "%s", text);
	fill->done(fill, &err);
}

static void fill_local_succeed(struct fill_local *local)
{
	local->fill->done(local->fill, NULL);
}

/* --- one task for the directories --- */

/* The line is "placed", or why nothing was changed. */
static void fill_local_on_line(void *ctx, char *line)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct fill_local *local = ctx;

	copier_end(local->copier);
	local->copier = NULL;
	if (jaco_str_eq(line, "placed"))
		local->then(local);
	else if (jaco_str_eq(local->task, "prepare"))
		fill_local_fail(local->fill,
				jaco_arena_printf(&arena, "%s. " JACO_OPERATION_COPY_ADVICE, line));
	else
		fill_local_fail(local->fill, line);
}

/* The services must not start on half of an exchange. */
static void fill_local_on_failure(void *ctx, const struct jaco_err *err)
{
	struct fill_local *local = ctx;
	struct fill *fill = local->fill;

	copier_end(local->copier);
	local->copier = NULL;
	(void)jaco_str_copy(fill->waits_for, sizeof(fill->waits_for), err->text);
	if (jaco_str_eq(local->task, "exchange"))
		jaco_timer_arm(&local->retry, RETRY_MS);
	else
		fill->done(fill, err);
}

static void fill_local_run_task(struct jaco_timer *timer, void *ctx)
{
	static const struct copier_ops ops = {.on_line = fill_local_on_line,
					      .on_failure = fill_local_on_failure};
	struct fill_local *local = ctx;

	local->copier =
		directories_begin(local->fill->rt, local->fill->record, local->task, &ops, local);
	if (!local->copier)
		local->then(local);
}

static void fill_local_begin(struct fill *fill, const char *task,
			     void (*then)(struct fill_local *local))
{
	struct fill_local *local = jaco_alloc(sizeof(*local));

	*local = (struct fill_local){.fill = fill, .task = task, .then = then};
	fill->state = local;
	jaco_life_begin(&local->life, fill->rt->loop, jaco_life_free);
	jaco_life_timer(&local->life, &local->retry, fill_local_run_task, local);
	jaco_timer_arm(&local->retry, 0);
}

static void fill_local_end(struct fill *fill)
{
	struct fill_local *local = fill->state;

	if (!local)
		return;
	volume_import_cancel(&local->import);
	copier_end(local->copier);
	engine_cancel(local->call);
	jaco_life_end(&local->life);
}

static void fill_local_exchange(struct fill *fill)
{
	fill_local_begin(fill, "exchange", fill_local_succeed);
}

static void fill_local_discard(struct fill *fill)
{
	fill_local_begin(fill, "discard", fill_local_succeed);
}

/* --- an archive --- */

static void fill_local_on_archive(struct fill *fill, const struct jaco_err *err)
{
	struct fill_local *local = fill->state;

	local->task = "flush"; /* the engine flushes only its own disk */
	local->then = fill_local_succeed;
	if (err)
		fill->done(fill, err);
	else
		jaco_timer_arm(&local->retry, 0);
}

/* The result tells the command that the import is ready for its archive. */
static void fill_local_await_claim(struct fill_local *local)
{
	struct fill *fill = local->fill;

	(void)jaco_str_copy(fill->result, sizeof(fill->result), fill->record->volumes.v[0].to);
	volume_import_expect(&local->import, fill, fill_local_on_archive);
}

/* The command cannot read its standard input twice. */
static void fill_local_receive(struct fill *fill)
{
	if (fill->record->attempt > 1)
		fill_local_fail(fill, "jaco-runtimed was restarted");
	else
		fill_local_begin(fill, "prepare", fill_local_await_claim);
}

const struct fill_source fill_local_archive_source = {.fill = fill_local_receive,
						      .exchange = fill_local_exchange,
						      .discard = fill_local_discard,
						      .end = fill_local_end};

/* --- nothing --- */

static void fill_local_on_flushed(void *ctx, const struct jaco_err *err)
{
	struct fill_local *local = ctx;

	local->call = NULL;
	local->fill->done(local->fill, err);
}

/* A power cut must not take the new volumes away, or they would count as missing data. */
static void fill_local_flush(struct fill_local *local)
{
	local->call = engine_flush(local->fill->rt->engine, fill_local_on_flushed, local);
}

static void fill_local_leave_empty(struct fill *fill)
{
	fill_local_begin(fill, "prepare", fill_local_flush);
}

const struct fill_source fill_local_empty_source = {.fill = fill_local_leave_empty,
						    .exchange = fill_local_exchange,
						    .discard = fill_local_discard,
						    .end = fill_local_end};

/* --- kept data --- */

static void fill_local_on_found(void *ctx, const struct jaco_err *err)
{
	struct fill_local *local = ctx;
	const struct wire_operation *record = local->fill->record;
	struct jaco_err gone = JACO_ERR_INIT;

	local->call = NULL;
	if (err && err->code == JACO_PATH_NOT_FOUND) {
		jaco_err_set(&gone, JACO_PATH_NOT_FOUND, "volume %.200s no longer exists on %s",
			     record->volumes.v[local->n_found - 1].to, record->node);
		err = &gone;
	}
	if (err || local->n_found == record->volumes.n || jaco_operation_is_directory(record))
		local->fill->done(local->fill, err);
	else
		local->call = engine_volume_find(local->fill->rt->engine,
						 record->volumes.v[local->n_found++].to,
						 fill_local_on_found, local);
}

static void fill_local_find_volumes(struct fill_local *local)
{
	fill_local_on_found(local, NULL);
}

static void fill_local_find(struct fill *fill)
{
	fill_local_begin(fill, "find", fill_local_find_volumes);
}

const struct fill_source fill_local_kept_source = {.has_data = true,
						   .fill = fill_local_find,
						   .exchange = fill_local_exchange,
						   .end = fill_local_end};
