/* SPDX-License-Identifier: Apache-2.0
 *
 * The files come from an export of the whole container.  To read single paths, the engine would
 * mount its volumes and files again, and create those that a switch or a reboot has removed. */
#include "daemons/runtimed/outside/keep.h"

#include <unistd.h>

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/outside/kept.h"
#include "daemons/runtimed/outside/outside.h"
#include "daemons/runtimed/outside/retained.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/io/sock.h"
#include "libjaco/wire/records.h"

#define TURN_MS      100
#define PATIENCE_MS  30000
#define RETRY_MS     5000
#define SILENCE_MS   600000 /* Podman packs the whole export before it sends it */
#define ATTEMPTS_MAX 4

struct keep {
	struct written written; /* first, for outside_on_change() */
	struct jaco_life life;
	struct outside *outside;
	struct runtimed *rt;
	void (*then)(struct slot *slot, bool is_done);
	struct engine_call *call;
	struct jaco_timer turn, retry, silence;
	bool is_unlisted; /* the engine gave no list, so only names and times decide */
	bool is_writing;
	int64_t patient_ms; /* monotonic: until then, a successor may start first */
	int fd;
	struct sieve sieve;
	uint64_t n_files, n_late;
	bool is_too_large;
};

static void keep_on_over(struct jaco_life *life)
{
	struct keep *keep = JACO_CONTAINER_OF(life, struct keep, life);

	written_fini(&keep->written);
	sieve_fini(&keep->sieve);
	jaco_free(keep);
}

static void keep_stop(struct keep *keep)
{
	engine_cancel(keep->call);
	keep->call = NULL;
	jaco_timer_disarm(&keep->silence);
	jaco_fd_close(&keep->fd);
	if (keep->is_writing)
		kept_end(keep->rt);
	keep->is_writing = false;
}

static void keep_free(void *task)
{
	struct keep *keep = task;

	keep_stop(keep);
	jaco_life_end(&keep->life);
}

static void keep_finish(struct keep *keep, bool is_done)
{
	keep->outside->is_kept = is_done;
	outside_end_task(keep->outside);
	keep->then(keep->outside->slot, is_done);
}

static void keep_on_retry(struct jaco_timer *timer, void *ctx)
{
	keep_finish(ctx, false);
}

/* Under docker compose, a release loses these files too. */
static bool keep_is_release(const struct slot *slot)
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(slot->rt->view, slot->deployment), slot->service_name);

	return !service || !jaco_str_eq(service->spec_hash, slot->c.labels.spec_hash);
}

/* A container for each release must not use up the disk's reserve. */
static bool keep_may_retain(const struct slot *slot)
{
	return !keep_is_release(slot) || !retained_has_service(slot) ||
	       disk_check_copy(slot->rt, NULL, 0, &JACO_ERR_INIT) >= 0;
}

static void keep_retain(struct keep *keep, const struct jaco_err *why)
{
	const struct slot *slot = keep->outside->slot;

	if (slot->has_container && engine_container_is_up(&slot->c)) {
		keep->outside->is_killed = false;
		keep_stop(keep);
		jaco_timer_arm(&keep->retry, RETRY_MS);
		return;
	}
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot archive the files of a container", why,
			 KV_STR(replica, slot->id));
	keep->outside->is_retained = slot->has_container && keep_may_retain(slot);
	keep_finish(keep, true);
}

/* True if another attempt follows.  An engine that is away uses none up: it removes nothing. */
static bool keep_retries(struct keep *keep, const struct jaco_err *err)
{
	struct outside *outside = keep->outside;

	if (!outside->slot->has_container ||
	    (keep->rt->is_engine_up && ++outside->n_failures >= ATTEMPTS_MAX))
		return false;
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot keep the files of a container, trying again",
			 err, KV_STR(replica, outside->slot->id));
	keep_stop(keep);
	jaco_timer_arm(&keep->retry, RETRY_MS);
	return true;
}

static void keep_on_committed(void *ctx, const struct jaco_err *err)
{
	struct keep *keep = ctx;

	if (err) {
		if (!keep_retries(keep, err))
			keep_retain(keep, err);
		return;
	}
	jaco_log_notice("kept the files outside the volumes of a container for a week",
			KV_STR(replica, keep->outside->slot->id), KV_INT(count, keep->n_files));
	keep_finish(keep, true);
}

static void keep_commit(struct keep *keep)
{
	const struct slot *slot = keep->outside->slot;
	const struct wire_deployment *owner =
		jaco_keys_find_deployment(keep->rt->view, slot->deployment);
	struct wire_outside_directory directories[WRITTEN_NAMED];
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_kept_files record = {
		.deployment = slot->deployment,
		.created = owner ? owner->created : 0,
		.service = slot->service_name,
		.files = keep->n_files,
		.bytes = keep->sieve.n_passed + 2 * JACO_TAR_BLOCK,
		.directories = {directories,
				JACO_MIN(keep->written.n_directories, (size_t)WRITTEN_NAMED)}};

	for (size_t i = 0; i < record.directories.n; i++)
		directories[i] = (struct wire_outside_directory){
			.path = keep->written.directories[i].path,
			.files = keep->written.directories[i].n_files};
	if (ftruncate(keep->fd, (off_t)record.bytes) < 0) {
		(void)jaco_err_errno(&err, "cannot write the archive");
		keep_on_committed(keep, &err);
		return;
	}
	kept_commit(keep->rt, &record, keep_on_committed, keep);
}

static void keep_on_exported(void *ctx, const struct jaco_err *why)
{
	struct keep *keep = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	engine_cancel(keep->call);
	keep->call = NULL;
	jaco_timer_disarm(&keep->silence);
	if (!why && !keep->sieve.is_complete) {
		jaco_err_set(&err, JACO_DOCKER_ERROR, "the engine's export is incomplete");
		why = &err;
	}
	/* An engine that refuses both the list and the export has lost the container's files. */
	if (!keep->n_late && (!why || (keep->is_unlisted && why->code == JACO_DOCKER_ERROR)))
		keep_finish(keep, true);
	else if (!why)
		keep_commit(keep);
	else
		keep_on_committed(keep, why);
}

static void keep_on_silence(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_TIMEOUT, "the engine's export has stalled");
	keep_on_exported(ctx, &err);
}

static bool keep_wants(const struct keep *keep, const char *path, bool is_late)
{
	const struct written_path *known = written_find(&keep->written, path);

	return keep->is_unlisted ? is_late && written_is_data(path) : known && known->is_wanted;
}

/* One late file keeps all: what the entrypoint wrote may be the key to it. */
static bool keep_admits(void *ctx, const struct sieve_entry *entry)
{
	struct keep *keep = ctx;
	struct written_starts starts = {.ready_ms = keep->outside->slot->ready_ms};
	bool is_late = written_is_late(&starts, entry->modified_ms);

	if (!keep_wants(keep, entry->path, is_late) ||
	    (entry->link && !keep_wants(keep, entry->link, is_late)))
		return false;
	keep->is_too_large |=
		!kept_has_room(keep->rt, keep->sieve.n_passed, keep->sieve.n_passed + entry->bytes);
	if (is_late && entry->kind == SIEVE_DIRECTORY)
		written_note_late(&keep->written, entry->path);
	keep->n_late += entry->kind == SIEVE_FILE &&
			(is_late || written_has_late_parent(&keep->written, entry->path));
	keep->n_files += entry->kind != SIEVE_DIRECTORY;
	return !keep->is_too_large;
}

static void keep_on_data(void *ctx, const void *data, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct keep *keep = ctx;

	jaco_timer_arm(&keep->silence, SILENCE_MS);
	if (sieve_feed(&keep->sieve, data, n, &out, &err) < 0) {
		keep_on_exported(keep, &err);
	} else if (keep->is_too_large && keep->n_late) {
		jaco_err_set(&err, JACO_LIMIT_EXCEEDED, "the disk has no room for an archive");
		keep_retain(keep, &err);
	} else if (out.n > 0 && jaco_fd_write(keep->fd, out.data, out.n, 0) < 0) {
		(void)jaco_err_errno(&err, "cannot write the archive");
		keep_on_exported(keep, &err);
	}
}

/* The export would compete with that start for the disk. */
static bool keep_has_starting_successor(const struct slot *slot)
{
	for (const struct slot *other = slot_first(slot->rt, slot->id); other;
	     other = other->sibling)
		if (other != slot && other->intent == PLAN_RUN &&
		    (other->r.state == JACO_REPLICA_PENDING ||
		     other->r.state == JACO_REPLICA_STARTING))
			return true;
	return false;
}

static void keep_on_turn(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct keep *keep = ctx;

	if (kept_is_writing(keep->rt) || (runtimed_now(keep->rt) < keep->patient_ms &&
					  keep_has_starting_successor(keep->outside->slot))) {
		jaco_timer_arm(timer, TURN_MS);
		return;
	}
	keep->is_writing = true;
	keep->fd = kept_begin(keep->rt, &err);
	if (keep->fd < 0) {
		keep->fd = -1;
		keep_on_committed(keep, &err);
		return;
	}
	keep->sieve = (struct sieve){.base = "", .admit = keep_admits, .ctx = keep};
	keep->call = engine_container_export(keep->rt->engine, keep->outside->container,
					     keep_on_data, keep_on_exported, keep);
	jaco_timer_arm(&keep->silence, SILENCE_MS);
}

/* The next step reports it as stopped, which its successor may be waiting for. */
static void keep_on_killed(void *ctx, const struct jaco_err *err)
{
	struct keep *keep = ctx;

	keep->call = NULL;
	if (!err)
		keep->outside->slot->c.state = ENGINE_EXITED;
	keep_finish(keep, false);
}

static void keep_on_listed(void *ctx, const struct jaco_err *err)
{
	struct keep *keep = ctx;
	struct slot *slot = keep->outside->slot;

	keep->call = NULL;
	if (err && (err->code == JACO_UNAVAILABLE || err->code == JACO_TIMEOUT) &&
	    keep_retries(keep, err))
		return;
	keep->is_unlisted = err && slot->ready_ms;
	if (!err)
		outside_select(slot, &keep->written);
	if (!keep->written.n_files && !keep->is_unlisted)
		keep_finish(keep, true);
	else
		jaco_timer_arm(&keep->turn, 0);
}

static bool keep_is_due(const struct slot *slot)
{
	return outside_is_service(slot) && slot->c.state != ENGINE_CREATED &&
	       slot->c.state != ENGINE_DEAD &&
	       (outside_is_protected(slot) || !keep_is_release(slot));
}

void keep_begin(struct slot *slot, void (*then)(struct slot *slot, bool is_done))
{
	struct outside *outside;
	struct keep *keep;

	outside_end_task(outside_get(slot));
	outside = outside_get(slot);
	if (outside->is_kept || !keep_is_due(slot)) {
		then(slot, true);
		return;
	}
	keep = jaco_alloc(sizeof(*keep));
	keep->outside = outside;
	keep->rt = slot->rt;
	keep->then = then;
	keep->fd = -1;
	keep->patient_ms = runtimed_now(slot->rt) + PATIENCE_MS;
	jaco_life_begin(&keep->life, slot->rt->loop, keep_on_over);
	jaco_life_timer(&keep->life, &keep->turn, keep_on_turn, keep);
	jaco_life_timer(&keep->life, &keep->retry, keep_on_retry, keep);
	jaco_life_timer(&keep->life, &keep->silence, keep_on_silence, keep);
	if (engine_container_is_up(&slot->c) && !outside->is_killed) { /* a fence cannot wait */
		outside->is_killed = slot->is_exit_expected = true;
		keep->call = engine_container_signal(slot->rt->engine, outside->container, "KILL",
						     keep_on_killed, keep);
	} else {
		keep->call = engine_container_changes(slot->rt->engine, outside->container,
						      outside_on_change, keep_on_listed, keep);
	}
	outside->task = keep;
	outside->end_task = keep_free;
}

bool keep_needs_container(struct slot *slot)
{
	return outside_get(slot)->is_retained && outside_is_service(slot);
}
