/* SPDX-License-Identifier: Apache-2.0
 *
 * transfer.c - stops the writers, then creates the helper container; undoes both in reverse order.
 * The container's name encodes its purpose, so that an unfinished transfer is recognized. */
#include "daemons/runtimed/volume/transfer.h"

#include <string.h>

#include "daemons/runtimed/helper/helper.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"

#define POLL_MS     50 /* while waiting for writers to stop */
#define READING     "jaco-reads."
#define FILLING     "jaco-fills."
#define FILLED_MAX  64   /* completed volumes to remember */
#define RETRY_MS    1000 /* while waiting for a current view, or to remove the volume */
#define RETRIES_MAX 30   /* attempts */

struct transfers {
	TAILQ_HEAD(transfer_list, transfer) active;
	struct transfer_list filled; /* completed, and their volumes must be kept */
};

struct transfer {
	struct jaco_life life;
	TAILQ_ENTRY(transfer) entry;
	struct runtimed *rt;
	char volume[ENGINE_NAME_BYTES];
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char name[JACO_NAME_MAX + 1];
	char path[JACO_PATH_MAX + 1];
	bool is_new, is_live;
	bool is_directory; /* of the node: its writers are stopped, and there is no helper */
	bool is_leaving; /* the check for remote storage is pending; writers keep running */
	bool is_moving;  /* the volume may have moved before this node's view shows it */
	unsigned n_retries;
	bool is_over; /* released; only the cleanup is pending */
	bool is_whole;
	struct jaco_timer poll;
	struct helper helper;
	struct jaco_err move_error; /* why the volume cannot move; JACO_OK: no known reason */
	transfer_ready_fn *ready;
	void (*gone)(void *ctx);
	void *ctx;
};

/* --- writers --- */

bool transfer_blocks(const struct slot *slot)
{
	const struct transfer *transfer;

	TAILQ_FOREACH(transfer, &slot->rt->parts.transfer->active, entry)
		if (!transfer->is_live && !transfer->is_new && !transfer->is_leaving &&
		    slot_writes(slot, transfer->deployment, transfer->volume) == JACO_WRITER_YES)
			return true;
	return false;
}

bool transfer_would_end_command(const struct runtimed *rt, const char *deployment,
				const char *volume)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->once && slot_may_run(slot) &&
		    slot_writes(slot, deployment, volume) == JACO_WRITER_YES)
			return true;
	return false;
}

static bool transfer_has_writers(const struct transfer *transfer)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &transfer->rt->slots, entry)
		if (slot_may_run(slot) &&
		    slot_writes(slot, transfer->deployment, transfer->volume) == JACO_WRITER_YES)
			return true;
	return false;
}

/* --- the helper container --- */

static json_t *transfer_make_labels(const struct transfer *transfer)
{
	const struct wire_deployment *owner =
		jaco_keys_find_deployment(transfer->rt->view, transfer->deployment);

	return json_pack("{s:s, s:s, s:s, s:o, s:s*}", "jaco.cluster_id", transfer->rt->cluster_id,
			 "jaco.deployment", transfer->deployment, "jaco.volume", transfer->name,
			 "jaco.created", json_sprintf("%lld", (long long)jaco_time_wall_ms()),
			 "jaco.preview", owner && owner->preview_of ? "true" : NULL);
}

static void transfer_on_created(void *ctx, const struct jaco_err *err)
{
	struct transfer *transfer = ctx;

	transfer->ready(transfer->ctx, transfer->helper.name, err);
}

static void transfer_create_helper(struct transfer *transfer)
{
	json_t *host =
		helper_describe(&transfer->helper, ENGINE_EMPTY_IMAGE, transfer->rt->cluster_id);
	json_t *options = NULL;

	if (transfer->path[0])
		json_object_set_new(host, "Binds",
				    json_pack("[s+]", transfer->path, ":" TRANSFER_PATH));
	else
		options = helper_mount(&transfer->helper, transfer->volume, TRANSFER_PATH, false);
	if (transfer->is_new)
		json_object_set_new(options, "Labels", transfer_make_labels(transfer));
	transfer->helper.makes_volumes = transfer->is_new;
	helper_create(&transfer->helper, transfer_on_created, transfer);
}

/* An existing volume may contain data, so it is neither overwritten nor removed afterwards. */
static void transfer_on_volume_found(void *ctx, const struct jaco_err *err)
{
	struct jaco_err taken = JACO_ERR_INIT;
	struct transfer *transfer = ctx;

	transfer->helper.call = NULL;
	if (err && err->code == JACO_PATH_NOT_FOUND) {
		transfer_create_helper(transfer);
		return;
	}
	transfer->is_new = false;
	transfer->is_live = true;
	if (!err)
		jaco_err_set(&taken, JACO_CONFLICT, "volume %s already exists", transfer->volume);
	transfer->ready(transfer->ctx, NULL, err ? err : &taken);
}

static void transfer_on_remote(void *ctx, const char *server)
{
	struct transfer *transfer = ctx;

	jaco_err_set(&transfer->move_error, JACO_CONFLICT,
		     "its data is on a server (%.63s): the other node needs no copy, only the same "
		     "volume definition",
		     server);
}

static void transfer_on_remote_checked(void *ctx, const struct jaco_err *err)
{
	struct transfer *transfer = ctx;

	transfer->helper.call = NULL;
	if (!err && transfer->move_error.code != JACO_OK)
		err = &transfer->move_error;
	if (err) {
		transfer->ready(transfer->ctx, NULL, err);
		return;
	}
	transfer->is_leaving = false;
	jaco_timer_arm(&transfer->poll, 0);
	runtimed_poke(transfer->rt);
}

static void transfer_finish(struct transfer *transfer);
static void transfer_remove_volume(struct transfer *transfer);

/* The client of a move, or the local raftd, may have exited right after the last step.  Keep the
 * writers stopped, for a limited time, until a current view shows whether the data has moved. */
static void transfer_await_view(struct transfer *transfer)
{
	if (transfer->rt->view->is_current || ++transfer->n_retries == RETRIES_MAX)
		transfer_finish(transfer);
	else
		jaco_timer_arm(&transfer->poll, RETRY_MS);
}

static void transfer_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct transfer *transfer = ctx;

	if (transfer->is_over && transfer->is_directory)
		transfer_finish(transfer);
	else if (transfer->is_over && transfer->is_new)
		transfer_remove_volume(transfer);
	else if (transfer->is_over)
		transfer_await_view(transfer);
	else if (transfer->is_leaving)
		transfer->helper.call = engine_volume_remote(transfer->rt->engine, transfer->volume,
							     transfer_on_remote,
							     transfer_on_remote_checked, transfer);
	else if (transfer->is_new)
		transfer->helper.call = engine_volume_find(transfer->rt->engine, transfer->volume,
							   transfer_on_volume_found, transfer);
	else if (!transfer->is_live && transfer_has_writers(transfer))
		jaco_timer_arm(timer, POLL_MS);
	else if (transfer->is_directory)
		transfer->ready(transfer->ctx, NULL, NULL);
	else
		transfer_create_helper(transfer);
}

static struct transfer *transfer_new(struct runtimed *rt, const char *volume, bool is_new)
{
	struct transfer *transfer = jaco_alloc(sizeof(*transfer));

	transfer->rt = rt;
	transfer->helper.engine = rt->engine;
	transfer->is_new = is_new;
	(void)jaco_str_copy(transfer->volume, sizeof(transfer->volume), volume);
	(void)jaco_str_format(transfer->helper.name, sizeof(transfer->helper.name), "%s%s",
			      is_new ? FILLING : READING, volume);
	TAILQ_INSERT_TAIL(&rt->parts.transfer->active, transfer, entry);
	jaco_life_begin(&transfer->life, rt->loop, jaco_life_free);
	jaco_life_timer(&transfer->life, &transfer->poll, transfer_on_timer, transfer);
	return transfer;
}

struct transfer *transfer_begin(struct runtimed *rt, const struct transfer_spec *spec,
				transfer_ready_fn *ready, void *ctx)
{
	struct transfer *transfer = transfer_new(rt, spec->volume, spec->is_new);

	transfer->is_live = spec->is_live;
	transfer->is_directory = spec->is_directory;
	transfer->is_leaving = transfer->is_moving = spec->is_leaving;
	transfer->ready = ready;
	transfer->ctx = ctx;
	(void)jaco_str_copy(transfer->deployment, sizeof(transfer->deployment), spec->deployment);
	(void)jaco_str_copy(transfer->name, sizeof(transfer->name), spec->name ? spec->name : "");
	(void)jaco_str_copy(transfer->path, sizeof(transfer->path), spec->path ? spec->path : "");
	jaco_timer_arm(&transfer->poll, 0);
	runtimed_poke(rt);
	return transfer;
}

bool transfer_is_active(const struct runtimed *rt, const char *volume)
{
	const struct transfer *transfer;

	TAILQ_FOREACH(transfer, &rt->parts.transfer->active, entry)
		if (jaco_str_eq(transfer->volume, volume))
			return true;
	return false;
}

/* --- release --- */

static void transfer_forget(struct transfer_list *list, struct transfer *transfer)
{
	TAILQ_REMOVE(list, transfer, entry);
	helper_cancel(&transfer->helper);
	jaco_life_end(&transfer->life);
}

/* The engine may list the helper container again, after a slow removal or in a stale reply.  Its
 * name would then make the completed volume look unfinished. */
static void transfer_remember(struct transfer *transfer)
{
	struct transfer_list *filled = &transfer->rt->parts.transfer->filled;
	size_t n = 0;

	TAILQ_INSERT_TAIL(filled, transfer, entry);
	TAILQ_FOREACH(transfer, filled, entry)
		n++;
	if (n > FILLED_MAX)
		transfer_forget(filled, TAILQ_FIRST(filled));
}

static void transfer_finish(struct transfer *transfer)
{
	struct runtimed *rt = transfer->rt;
	void (*gone)(void *ctx) = transfer->gone;

	TAILQ_REMOVE(&rt->parts.transfer->active, transfer, entry);
	transfer->gone = NULL;
	if (gone)
		gone(transfer->ctx);
	if (transfer->is_new && transfer->is_whole)
		transfer_remember(transfer);
	else
		jaco_life_end(&transfer->life);
	volumes_refresh(rt);
	runtimed_poke(rt);
}

/* The container that was filling it may still be stopping. */
static void transfer_on_volume_removed(void *ctx, const struct jaco_err *err)
{
	struct transfer *transfer = ctx;

	transfer->helper.call = NULL;
	if (err && err->code == JACO_CONFLICT && ++transfer->n_retries < RETRIES_MAX) {
		jaco_timer_arm(&transfer->poll, RETRY_MS);
		return;
	}
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove an incomplete volume", err,
				 KV_STR(reason, transfer->volume));
	transfer_finish(transfer);
}

/* Waits while the engine creates the container of a cancelled run, such as a restore: creating it
 * would bring the volume back, without labels. */
static void transfer_remove_volume(struct transfer *transfer)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &transfer->rt->slots, entry)
		if (slot->is_once && !slot->once && slot->busy == PLAN_CREATE) {
			jaco_timer_arm(&transfer->poll, POLL_MS);
			return;
		}
	transfer->helper.call = engine_volume_remove(transfer->rt->engine, transfer->volume,
						     transfer_on_volume_removed, transfer);
}

static void transfer_on_flushed(void *ctx, const struct jaco_err *err)
{
	struct transfer *transfer = ctx;

	transfer->helper.call = NULL;
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot flush the removal of a container", err);
	transfer_finish(transfer);
}

/* If a power cut brought back the helper of a new volume, that volume would count as incomplete.
 * Nobody waits for a late removal, whose flush would only block the volume. */
static void transfer_on_helper_removed(void *ctx, const struct jaco_err *err)
{
	struct transfer *transfer = ctx;

	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot remove container, trying again later",
				 err);
	if (!err && transfer->is_new && !transfer->is_whole)
		transfer_remove_volume(transfer);
	else if (!err && transfer->is_new && transfer->gone)
		transfer->helper.call =
			engine_flush(transfer->rt->engine, transfer_on_flushed, transfer);
	else if (transfer->is_moving && !transfer->is_leaving)
		jaco_timer_arm(&transfer->poll, RETRY_MS);
	else
		transfer_finish(transfer);
}

void transfer_end(struct transfer *transfer, bool is_whole, void (*gone)(void *ctx), void *ctx)
{
	if (!transfer)
		return;
	transfer->gone = gone;
	transfer->ctx = ctx;
	if (transfer->is_over) /* only the callback changes */
		return;
	transfer->is_over = true;
	transfer->is_whole = is_whole;
	jaco_timer_disarm(&transfer->poll);
	if (transfer->is_directory) {
		helper_cancel(&transfer->helper);
		jaco_timer_arm(&transfer->poll, 0);
	} else {
		helper_remove(&transfer->helper, transfer_on_helper_removed, transfer);
	}
}

/* --- leftovers of a previous runtimed --- */

/* If a revision uses the volume, its transfer completed and only the cleanup was slow. */
static bool transfer_is_volume_used(const struct runtimed *rt, const char *volume)
{
	JACO_VIEW_FOREACH_RECORD(rt->view, "/deployment/", wire_deployment, deployment)
		for (size_t i = 0; i < deployment->services.n; i++)
			if (wire_strs_has(&deployment->services.v[i].volumes, volume))
				return true;
	return false;
}

void transfer_on_listed(struct runtimed *rt, const struct engine_container *c)
{
	bool is_new = jaco_str_starts(c->name, FILLING);
	struct transfer *transfer;

	TAILQ_FOREACH(transfer, &rt->parts.transfer->active, entry)
		if (jaco_str_eq(transfer->helper.name, c->name))
			return;
	TAILQ_FOREACH(transfer, &rt->parts.transfer->filled, entry) {
		if (!jaco_str_eq(transfer->helper.name, c->name))
			continue;
		TAILQ_REMOVE(&rt->parts.transfer->filled, transfer, entry);
		TAILQ_INSERT_TAIL(&rt->parts.transfer->active, transfer, entry);
		helper_remove(&transfer->helper, transfer_on_helper_removed, transfer);
		return;
	}
	if (is_new ? !rt->view->is_current : !jaco_str_starts(c->name, READING))
		return; /* a saved view may not show that the volume is in use */
	transfer = transfer_new(rt, strchr(c->name, '.') + 1, is_new);
	transfer->is_live = true;
	transfer_end(transfer, transfer_is_volume_used(rt, transfer->volume), NULL, NULL);
}

static void transfer_fini(struct runtimed *rt)
{
	struct transfer *transfer;

	while ((transfer = TAILQ_FIRST(&rt->parts.transfer->active)))
		transfer_forget(&rt->parts.transfer->active, transfer);
	while ((transfer = TAILQ_FIRST(&rt->parts.transfer->filled)))
		transfer_forget(&rt->parts.transfer->filled, transfer);
}

bool transfer_is_any_active(const struct runtimed *rt)
{
	return !TAILQ_EMPTY(&rt->parts.transfer->active);
}

static void transfer_open(struct runtimed *rt)
{
	TAILQ_INIT(&rt->parts.transfer->active);
	TAILQ_INIT(&rt->parts.transfer->filled);
}

const struct part transfer_part = {
	.size = sizeof(struct transfers), .open = transfer_open, .close = transfer_fini};
