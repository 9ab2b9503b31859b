/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/operation.h"

#include <string.h>

#include "daemons/runtimed/backup/restore.h"
#include "daemons/runtimed/backup/single.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/operation/device.h"
#include "daemons/runtimed/operation/fill_local.h"
#include "daemons/runtimed/operation/fill_node.h"
#include "daemons/runtimed/operation/upgrade.h"
#include "daemons/runtimed/volume/fill.h"
#include "daemons/runtimed/volume/survey.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/operation.h"

#define TOPIC       "operations"
#define REPORT_MS   500
#define RETRY_MS    1000 /* while a volume cannot be removed */
#define GRACE_MS    400  /* for the requests that the ingress has passed on before a pause */
#define REPORTS_MAX 256  /* of the published list */
#define FILLS_MAX   4    /* at once: each has a restic, and perhaps a database */

static const struct fill_source *const sources[JACO_SOURCE_END] = {
	[JACO_SOURCE_FILES] = &restore_files_source,
	[JACO_SOURCE_DUMP] = &restore_dump_source,
	[JACO_SOURCE_NODE] = &fill_node_source,
	[JACO_SOURCE_SERVER] = &upgrade_source,
	[JACO_SOURCE_ARCHIVE] = &fill_local_archive_source,
	[JACO_SOURCE_EMPTY] = &fill_local_empty_source,
	[JACO_SOURCE_KEPT] = &fill_local_kept_source,
};

/* The progress of the current phase. */
enum stage {
	STAGE_WAITING, /* for the record, for a turn, or for containers to stop */
	STAGE_VOLUMES, /* they are checked, removed or created */
	STAGE_SOURCE,
	STAGE_ENDED,
};

struct operation {
	struct jaco_life life;
	TAILQ_ENTRY(operation) entry;
	struct fill fill;
	struct jaco_arena arena; /* of fill.record */
	const struct fill_source *source;
	uint32_t attempt; /* 0: the record does not name this process */
	enum jaco_operation_phase phase;
	enum stage stage;
	size_t n_removed, n_created;
	struct engine_call *call;
	struct device_check devices;
	struct jaco_timer retry, room;
	bool is_compared; /* its size, with the free space */
	struct jaco_err error;
	bool is_wanted;
};

struct operations {
	TAILQ_HEAD(, operation) list;
	char worker[17];
	struct jaco_timer report;
	bool is_dirty;     /* publish now; mere progress waits for the timer */
	bool is_withdrawn; /* nothing is published */
};

/* --- writers --- */

bool operation_blocks(const struct slot *slot)
{
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, "/operation/", wire_operation, operation)
		if (slot->service &&
		    (jaco_operation_holds(operation, slot->rt->daemon->host) ||
		     upgrade_blocks(operation, slot)) &&
		    operation_is_used_by(operation, slot))
			return true;
	return false;
}

int64_t operation_grace_ms(const struct slot *slot)
{
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, "/operation/", wire_operation, operation) {
		uint64_t left_ms = operation->since + GRACE_MS - (uint64_t)jaco_time_wall_ms();

		if (left_ms <= 2 * GRACE_MS /* else it is over, or a clock is wrong */ &&
		    operation->phase == JACO_PHASE_HOLD && jaco_operation_pauses(operation) &&
		    operation_blocks(slot))
			return (int64_t)left_ms;
	}
	return 0;
}

/* True while a one-off container of an earlier attempt, or an earlier process, is still there. */
static bool operation_has_leftovers(const struct runtimed *rt, const struct wire_operation *record)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (!slot->once &&
		    (slot->is_once || (slot->intent == PLAN_REMOVE && strstr(slot->id, "-run-"))) &&
		    (jaco_str_eq(slot->deployment, record->deployment) ||
		     jaco_str_eq(slot->deployment, record->backup_of)))
			return true;
	return false;
}

/* --- one phase --- */

static void operation_report_soon(struct runtimed *rt)
{
	rt->parts.operation->is_dirty = true;
	runtimed_poke(rt);
}

static void operation_on_done(struct fill *fill, const struct jaco_err *err)
{
	struct operation *operation = JACO_CONTAINER_OF(fill, struct operation, fill);

	operation->stage = STAGE_ENDED;
	fill->is_checking = false;
	fill->waits_for[0] = '\0';
	if (err) {
		operation->error = *err;
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "operation failed", err,
				 KV_STR(deployment, fill->record->deployment));
	}
	for (size_t i = 0; i < fill->record->volumes.n; i++)
		if (*fill->record->volumes.v[i].from == '/')
			(void)survey_look(fill->rt, fill->record->volumes.v[i].from,
					  runtimed_now(fill->rt));
	operation_report_soon(fill->rt);
}

static void operation_stop(struct operation *operation)
{
	engine_cancel(operation->call);
	engine_cancel(operation->devices.call);
	operation->call = operation->devices.call = NULL;
	jaco_timer_disarm(&operation->retry);
	operation->source->end(&operation->fill);
	operation->fill.state = NULL;
}

/* A dump, or an old volume, may be twice as large as its tables.  A guess must not prevent a copy
 * that fits. */
static uint64_t operation_estimate_size(const struct fill *fill)
{
	uint64_t rest = fill->total - JACO_MIN(fill->bytes, fill->total);

	return fill->record->source == JACO_SOURCE_NODE || fill->record->source == JACO_SOURCE_FILES
		       ? rest
		       : rest / (fill->record->at ? 1 : 2);
}

/* Compare the size once, when the source knows it; from then on, watch the reserves.  Several
 * directories may be on several disks, and the size is that of all. */
static bool operation_has_room(struct operation *operation)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct fill *fill = &operation->fill;
	bool is_writing = operation->phase <= JACO_PHASE_HOLD && !operation->source->has_data &&
			  fill->record->source != JACO_SOURCE_EMPTY;
	size_t n = is_writing ? fill->record->volumes.n : 0;
	bool is_one_disk = n == 1 || (n > 1 && *fill->record->volumes.v[n - 1].to != '/');
	uint64_t bytes = is_one_disk && !operation->is_compared ? operation_estimate_size(fill) : 0;
	struct jaco_err err = JACO_ERR_INIT;

	operation->is_compared = fill->total > 0;
	for (size_t i = 0; i < n; i++) {
		const char *to = fill->record->volumes.v[i].to, *name = strrchr(to, '/');
		const char *parent =
			name ? jaco_arena_strndup(&arena, to, (size_t)(name - to) + 1) : NULL;

		if (disk_check_copy(fill->rt, parent, bytes, &err) < 0) {
			fill->lacks_room = true;
			operation_stop(operation);
			operation_on_done(fill, &err);
			return false;
		}
	}
	return true;
}

static void operation_on_room(struct jaco_timer *timer, void *ctx)
{
	struct operation *operation = ctx;

	if (operation->stage == STAGE_SOURCE && operation_has_room(operation))
		jaco_timer_arm(timer, DISK_COPY_MS);
}

static void operation_run(struct operation *operation, void (*step)(struct fill *fill))
{
	operation->stage = STAGE_SOURCE;
	jaco_timer_arm(&operation->room, DISK_COPY_MS);
	if (step)
		step(&operation->fill);
	else
		operation_on_done(&operation->fill, NULL);
}

static void operation_next_volume(struct operation *operation);

static void operation_retry(struct operation *operation, const char *why)
{
	(void)jaco_str_copy(operation->fill.waits_for, sizeof(operation->fill.waits_for), why);
	jaco_timer_arm(&operation->retry, RETRY_MS);
}

static void operation_on_removed(void *ctx, const struct jaco_err *err)
{
	struct operation *operation = ctx;

	operation->call = NULL;
	if (err) {
		operation_retry(operation, err->text);
		return;
	}
	operation->fill.waits_for[0] = '\0';
	operation->n_removed++;
	operation_next_volume(operation);
}

static void operation_on_created(void *ctx, const struct jaco_err *err)
{
	struct operation *operation = ctx;

	operation->call = NULL;
	operation->n_created++;
	if (err)
		operation_on_done(&operation->fill, err);
	else
		operation_next_volume(operation);
}

static void operation_on_retry(struct jaco_timer *timer, void *ctx)
{
	operation_next_volume(ctx);
}

static void operation_create_volume(struct operation *operation,
				    const struct wire_operation_volume *volume)
{
	struct runtimed *rt = operation->fill.rt;
	const char *deployment =
		volume->deployment ? volume->deployment : operation->fill.record->deployment;
	const struct wire_deployment *owner = jaco_keys_find_deployment(rt->view, deployment);

	operation->call = engine_volume_create(
		rt->engine,
		&(struct engine_volume_spec){.name = volume->to,
					     .cluster_id = rt->cluster_id,
					     .deployment = deployment,
					     .volume = volume->name,
					     .created_ms = jaco_time_wall_ms(),
					     .is_preview = owner && owner->preview_of},
		operation_on_created, operation);
}

static void operation_remove_volume(struct operation *operation, const char *name)
{
	struct runtimed *rt = operation->fill.rt;

	if (copier_has_volume(rt, name))
		operation_retry(operation, "temporary containers are stopping");
	else
		operation->call =
			engine_volume_remove(rt->engine, name, operation_on_removed, operation);
}

/* Remove what an earlier attempt has left; then create the volumes, unless it has failed. */
static void operation_next_volume(struct operation *operation)
{
	const struct wire_operation *record = operation->fill.record;
	bool is_failed = operation->phase == JACO_PHASE_FAILED;
	struct runtimed *rt = operation->fill.rt;
	size_t n = 0;

	while (!operation->source->has_data && n < record->volumes.n &&
	       record->volumes.v[n].to[0] != '/') /* volumes come first */
		n++;
	operation->stage = STAGE_VOLUMES;
	if ((is_failed || operation->attempt > 1) && operation->n_removed < n) {
		operation_remove_volume(operation, record->volumes.v[operation->n_removed].to);
	} else if (!is_failed && operation->n_created < n) {
		operation_create_volume(operation, &record->volumes.v[operation->n_created]);
	} else {
		volumes_refresh(rt);
		operation_run(operation, !is_failed ? operation->source->fill
					 : n < record->volumes.n || record->database
						 ? operation->source->discard
						 : NULL);
	}
}

static size_t operation_count_fills(const struct operations *all)
{
	const struct operation *one;
	size_t n = 0;

	TAILQ_FOREACH(one, &all->list, entry)
		n += one->phase == JACO_PHASE_FILL &&
		     (one->stage == STAGE_VOLUMES || one->stage == STAGE_SOURCE);
	return n;
}

static bool operation_is_exchange(enum jaco_operation_phase phase)
{
	return phase == JACO_PHASE_SWITCH || phase == JACO_PHASE_REVERT;
}

/* Why the current phase cannot begin; NULL if it can. */
static const char *operation_find_obstacle(const struct operation *operation)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct wire_operation *record = operation->fill.record;
	const struct runtimed *rt = operation->fill.rt;

	if (!rt->is_engine_up)
		return "the container engine is not responding";
	if (operation->phase == JACO_PHASE_FILL &&
	    operation_count_fills(rt->parts.operation) >= FILLS_MAX)
		return "other volumes of this node are being filled";
	if (record->database) /* its script waits for that of an earlier process */
		return NULL;
	if (operation_is_exchange(operation->phase) && operation_has_writers(rt, record))
		return "its containers are stopping";
	if ((operation_is_exchange(operation->phase) && device_has_helpers(&operation->fill)) ||
	    transfer_is_active(rt, jaco_operation_name_volume(record, record->part, &arena)))
		return "temporary containers are stopping";
	if (operation->phase == JACO_PHASE_HOLD ||
	    (operation->phase == JACO_PHASE_FILL && operation->attempt == 1))
		return NULL;
	return operation_has_leftovers(rt, record) ? "temporary containers are stopping" : NULL;
}

static void operation_begin(void *ctx, const struct jaco_err *err)
{
	struct operation *operation = ctx;

	if (err)
		operation_on_done(&operation->fill, err);
	else if (operation->phase == JACO_PHASE_HOLD)
		operation_run(operation, operation->source->hold);
	else if (operation_is_exchange(operation->phase))
		operation_run(operation, operation->source->exchange);
	else
		operation_next_volume(operation);
}

static void operation_try(struct operation *operation)
{
	const char *obstacle = operation_find_obstacle(operation);

	(void)jaco_str_copy(operation->fill.waits_for, sizeof(operation->fill.waits_for),
			    obstacle ? obstacle : "");
	if (obstacle)
		return;
	operation->stage = STAGE_VOLUMES;
	operation->devices = (struct device_check){&operation->fill, operation_begin, operation};
	operation->fill.is_inherited = !jaco_str_eq(operation->fill.record->worker,
						    operation->fill.rt->parts.operation->worker);
	if (operation->phase != JACO_PHASE_FAILED && !operation->fill.is_inherited)
		device_check(&operation->devices);
	else /* an earlier process may have begun the exchange, so it is too late to refuse */
		operation_begin(operation, NULL);
}

/* --- following the record --- */

/* Drop all work, and wait to begin @phase of @record. */
static void operation_reset(struct operation *operation, const struct jaco_view_entry *record,
			    enum jaco_operation_phase phase, uint32_t attempt)
{
	struct wire_operation *copy;
	struct runtimed *rt = operation->fill.rt;

	operation_stop(operation);
	jaco_arena_reset(&operation->arena);
	copy = jaco_view_copy(record, &operation->arena);
	if (phase == JACO_PHASE_REVERT)
		*copy = jaco_operation_reverse(copy, &operation->arena);
	operation->fill = (struct fill){.rt = rt, .record = copy, .done = operation_on_done};
	operation->error = JACO_ERR_INIT;
	operation->fill.lacks_room = false;
	operation->phase = phase;
	operation->attempt = attempt;
	operation->stage = STAGE_WAITING;
	operation->n_removed = operation->n_created = 0;
	operation->is_compared = false;
	rt->parts.operation->is_dirty = true;
}

static void operation_on_over(struct jaco_life *life)
{
	struct operation *operation = JACO_CONTAINER_OF(life, struct operation, life);

	jaco_arena_fini(&operation->arena);
	jaco_free(operation);
}

static void operation_end(struct operations *all, struct operation *operation)
{
	operation_stop(operation);
	TAILQ_REMOVE(&all->list, operation, entry);
	jaco_life_end(&operation->life);
	all->is_dirty = true;
}

static struct fill *operation_find_fill(const struct runtimed *rt, uint64_t id)
{
	struct operation *operation;

	if (rt->parts.operation)
		TAILQ_FOREACH(operation, &rt->parts.operation->list, entry)
			if (operation->fill.record->id == id)
				return &operation->fill;
	return NULL;
}

static struct operation *operation_get(struct runtimed *rt, const struct jaco_view_entry *entry)
{
	const struct wire_operation *record = entry->msg;
	struct fill *fill = operation_find_fill(rt, record->id);
	struct operation *operation;

	if (fill)
		return JACO_CONTAINER_OF(fill, struct operation, fill);
	operation = jaco_alloc(sizeof(*operation));
	operation->fill.rt = rt;
	operation->source = record->database ? &single_source : sources[record->source];
	jaco_life_begin(&operation->life, rt->loop, operation_on_over);
	jaco_life_timer(&operation->life, &operation->retry, operation_on_retry, operation);
	jaco_life_timer(&operation->life, &operation->room, operation_on_room, operation);
	TAILQ_INSERT_TAIL(&rt->parts.operation->list, operation, entry);
	operation_reset(operation, entry, JACO_PHASE_FILL, 0);
	return operation;
}

static bool operation_is_for_node(const struct runtimed *rt, const struct wire_operation *record)
{
	if (!jaco_str_eq(record->node, rt->daemon->host) || !sources[record->source])
		return false;
	if (record->switched)
		return record->phase == JACO_PHASE_REVERT && jaco_operation_exchanges(record);
	return record->phase != JACO_PHASE_FAILED || (!record->cleaned && record->attempt > 0);
}

static void operation_follow(struct runtimed *rt, const struct jaco_view_entry *entry)
{
	const struct wire_operation *record = entry->msg;
	struct operation *operation = operation_get(rt, entry);
	uint32_t attempt =
		jaco_str_eq(record->worker, rt->parts.operation->worker) ? record->attempt : 0;
	bool is_exchange = operation_is_exchange(record->phase) && jaco_operation_exchanges(record);

	operation->is_wanted = true;
	if (record->phase == JACO_PHASE_FAILED || is_exchange) {
		if (operation->phase != record->phase)
			operation_reset(operation, entry, record->phase, record->attempt);
	} else if (record->phase == JACO_PHASE_SWITCH) {
		return;
	} else if (operation->attempt != attempt) {
		operation_reset(operation, entry, JACO_PHASE_FILL, attempt);
	} else if (record->phase == JACO_PHASE_HOLD && operation->phase == JACO_PHASE_FILL &&
		   !record->group && operation->stage == STAGE_ENDED) {
		operation->phase = JACO_PHASE_HOLD;
		operation->stage = STAGE_WAITING;
	}
	if (operation->stage == STAGE_WAITING && operation->attempt > 0)
		operation_try(operation);
	else if (operation->stage == STAGE_SOURCE && operation_has_room(operation) &&
		 operation->source->check)
		operation->source->check(&operation->fill);
}

/* --- the report --- */

/* Containers print anything, and a text that was cut may end inside a character. */
static const char *operation_text(char *text)
{
	jaco_str_make_utf8(text);
	return *text ? text : NULL;
}

static struct wire_obs_operation operation_describe(struct operation *operation)
{
	struct fill *fill = &operation->fill;
	bool has_failed = operation->error.code != JACO_OK;

	return (struct wire_obs_operation){
		.id = fill->record->id,
		.deployment = fill->record->deployment,
		.attempt = operation->attempt,
		.phase = fill->is_checking ? JACO_PHASE_CHECK : operation->phase,
		.finished = operation->stage == STAGE_ENDED &&
			    (!has_failed || operation->phase == JACO_PHASE_FAILED),
		.bytes = fill->bytes,
		.total = fill->total,
		.snapshot = operation_text(fill->snapshot),
		.copied = fill->copied,
		.keeps = fill->keeps,
		.waits_for = operation_text(fill->waits_for),
		.result = operation_text(fill->result),
		.lacks_room = has_failed && (fill->lacks_room ||
					     engine_room_is_no_space_error(&operation->error)),
		.error = has_failed ? operation_text(operation->error.text) : NULL};
}

static void operation_publish(struct runtimed *rt)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct operations *all = rt->parts.operation;
	struct wire_obs_operations report = {.worker = all->worker};
	struct jaco_err err = JACO_ERR_INIT;
	struct operation *one;

	all->is_dirty = false;
	if (TAILQ_EMPTY(&all->list)) {
		if (!all->is_withdrawn)
			jaco_daemon_withdraw(
				rt->daemon,
				jaco_arena_printf(&arena, "/obs/node/%s/" TOPIC, rt->daemon->host));
		all->is_withdrawn = true;
		return;
	}
	all->is_withdrawn = false;
	report.operations.v = jaco_arena_alloc_n(&arena, REPORTS_MAX, sizeof(*report.operations.v));
	TAILQ_FOREACH(one, &all->list, entry)
		if (report.operations.n < REPORTS_MAX)
			report.operations.v[report.operations.n++] = operation_describe(one);
	if (jaco_daemon_publish_topic(rt->daemon, TOPIC, &wire_obs_operations_desc, &report, &err) <
	    0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot publish the progress of operations",
				 &err);
	jaco_timer_arm(&all->report, REPORT_MS);
}

static void operation_on_report(struct jaco_timer *timer, void *ctx)
{
	operation_report_soon(ctx);
}

static struct operations *operation_open(struct runtimed *rt)
{
	struct operations *all = jaco_alloc(sizeof(*all));
	char key[JACO_KEY_MAX];

	(void)jaco_str_format(key, sizeof(key), "/obs/node/%s/" TOPIC, rt->daemon->host);
	TAILQ_INIT(&all->list);
	jaco_random_hex(all->worker, sizeof(all->worker) / 2);
	jaco_timer_init(rt->loop, &all->report, operation_on_report, rt);
	all->is_dirty = true;
	all->is_withdrawn = !jaco_view_get(rt->view, key); /* else an earlier process left it */
	return all;
}

/* A saved view may show a phase that is long over. */
static void operation_sweep(struct runtimed *rt, struct pass *pass)
{
	const struct jaco_view_entry *entry;
	struct operation *one, *next;

	if (!rt->view->is_current)
		return;
	if (!rt->parts.operation)
		rt->parts.operation = operation_open(rt);
	JACO_VIEW_FOREACH(rt->view, "/operation/", entry)
		if (!rt->is_evicted && operation_is_for_node(rt, entry->msg))
			operation_follow(rt, entry);
	for (one = TAILQ_FIRST(&rt->parts.operation->list); one; one = next) {
		next = TAILQ_NEXT(one, entry);
		if (!one->is_wanted)
			operation_end(rt->parts.operation, one);
		one->is_wanted = false;
	}
	if (rt->parts.operation->is_dirty)
		operation_publish(rt);
}

/* Stop all work; the volumes stay. */
static void operation_fini(struct runtimed *rt, const struct jaco_err *why)
{
	struct operations *all = rt->parts.operation;

	if (!all)
		return;
	while (!TAILQ_EMPTY(&all->list))
		operation_end(all, TAILQ_FIRST(&all->list));
	jaco_timer_fini(&all->report);
	jaco_free(all);
	rt->parts.operation = NULL;
}

const struct part operation_part = {.sweep = operation_sweep, .stop = operation_fini};
