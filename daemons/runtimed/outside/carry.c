/* SPDX-License-Identifier: Apache-2.0
 *
 * The engine reads the directory from the old container and unpacks it in the new one.  Files of
 * the old image stay behind: the engine gives the volume those of the new one. */
#include "daemons/runtimed/outside/carry.h"

#include <string.h>

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/outside/outside.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"

#define ROOM_MS    2
#define SILENCE_MS 120000

struct carry {
	struct written written; /* first, for outside_on_change() */
	struct jaco_life life;
	struct outside *outside;
	struct runtimed *rt;
	void (*then)(struct slot *slot);
	char from[ENGINE_ID_BYTES];
	struct jaco_strings targets, volumes; /* of the new mounts */
	struct jaco_strings mounts;           /* the targets of all */
	size_t at;
	const char *base; /* where the archive is unpacked */
	bool is_fresh;
	bool is_live;     /* the old container runs, as with start-first, so it may write more */
	int64_t check_ms; /* monotonic: the next look at the disk */
	bool is_unlisted; /* the engine gave no list, so the whole directory is copied */
	struct engine_call *call;
	struct engine_attach *reader, *writer;
	struct sieve sieve;
	struct jaco_timer room, silence;
};

static bool carry_is_new_mount(const struct jaco_mount *mount, const struct slot *old)
{
	return mount->type == JACO_MOUNT_VOLUME && mount->source && mount->engine_name &&
	       !mount->read_only && !mount->is_external && !mount->is_remote &&
	       !mount->is_covered && !mount->subpath &&
	       !JACO_FIND(old->service->mounts, old->service->n_mounts, .target, mount->target);
}

static bool carry_is_due(struct slot *slot, const struct slot *old)
{
	if (old->generation >= slot->generation || slot->intent != PLAN_RUN || !slot->service ||
	    !old->service || !old->has_container || old->c.state == ENGINE_CREATED ||
	    (slot->has_container && slot->c.state != ENGINE_CREATED) || slot->is_done ||
	    outside_get(slot)->has_received || !outside_is_protected(slot) ||
	    !outside_is_service(old))
		return false;
	for (size_t i = 0; i < slot->service->n_mounts; i++)
		if (carry_is_new_mount(&slot->service->mounts[i], old))
			return true;
	return false;
}

bool carry_needs(struct slot *old)
{
	for (struct slot *slot = slot_first(old->rt, old->id); slot; slot = slot->sibling)
		if (carry_is_due(slot, old) && !engine_container_is_up(&old->c))
			return true;
	return false;
}

static void carry_stop(struct carry *carry)
{
	engine_cancel(carry->call);
	engine_attach_cancel(carry->reader);
	engine_attach_cancel(carry->writer);
	carry->call = NULL;
	carry->reader = carry->writer = NULL;
	jaco_timer_disarm(&carry->room);
	jaco_timer_disarm(&carry->silence);
}

static void carry_on_over(struct jaco_life *life)
{
	struct carry *carry = JACO_CONTAINER_OF(life, struct carry, life);

	written_fini(&carry->written);
	sieve_fini(&carry->sieve);
	jaco_free(carry);
}

static void carry_free(void *task)
{
	carry_stop(task);
	jaco_life_end(&((struct carry *)task)->life);
}

static void carry_next(struct carry *carry);

/* The volume at hand is done. */
static void carry_on_flushed(void *ctx, const struct jaco_err *err)
{
	struct carry *carry = ctx;
	struct slot *old = slot_find_container(carry->rt, carry->from);
	const char *target = carry->targets.items[carry->at++];

	carry_stop(carry);
	if (err) {
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot copy files into a new volume", err,
				 KV_STR(replica, carry->outside->slot->id), KV_STR(path, target));
	} else if (old && !carry->is_live) {
		struct outside *theirs = outside_get(old);

		jaco_strings_add(&theirs->arena, &theirs->carried,
				 jaco_arena_strdup(&theirs->arena, target));
		jaco_log_notice("copied files into a new volume", KV_STR(replica, old->id),
				KV_STR(path, target));
	}
	carry_next(carry);
}

static void carry_on_silence(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_TIMEOUT, "the engine has stalled");
	carry_on_flushed(ctx, &err);
}

static void carry_on_written(void *ctx, int status, const struct jaco_err *err)
{
	struct carry *carry = ctx;

	carry->writer = NULL;
	carry_stop(carry);
	if (err)
		carry_on_flushed(carry, err);
	else
		carry->call = engine_flush(carry->rt->engine, carry_on_flushed, carry);
}

static bool carry_is_written(const struct carry *carry, const char *path)
{
	return carry->is_unlisted || written_find(&carry->written, path);
}

/* What is below another mount would land there. */
static bool carry_wants(const struct carry *carry, const char *path)
{
	const char *target = carry->targets.items[carry->at];

	for (size_t i = 0; i < carry->mounts.n; i++)
		if (strlen(carry->mounts.items[i]) > strlen(target) &&
		    jaco_path_is_below(path, carry->mounts.items[i]))
			return false;
	return jaco_path_is_below(path, target) && carry_is_written(carry, path);
}

static bool carry_admits(void *ctx, const struct sieve_entry *entry)
{
	return carry_wants(ctx, entry->path) && (!entry->link || carry_wants(ctx, entry->link));
}

static void carry_on_room(struct jaco_timer *timer, void *ctx)
{
	struct carry *carry = ctx;
	bool is_full = !engine_attach_has_room(carry->writer);

	if (is_full)
		jaco_timer_arm(timer, ROOM_MS);
	if (carry->reader)
		engine_attach_pause(carry->reader, is_full);
}

static int carry_check_disk(struct carry *carry, struct jaco_err *err)
{
	if (runtimed_now(carry->rt) < carry->check_ms)
		return 0;
	carry->check_ms = runtimed_now(carry->rt) + DISK_COPY_MS;
	return disk_need_room(carry->rt, err);
}

static void carry_on_data(void *ctx, bool is_stderr, const void *data, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct carry *carry = ctx;

	if (carry_check_disk(carry, &err) < 0 ||
	    sieve_feed(&carry->sieve, data, n, &out, &err) < 0) {
		carry_on_flushed(carry, &err);
		return;
	}
	engine_attach_write(carry->writer, out.data, out.n);
	jaco_timer_arm(&carry->silence, SILENCE_MS);
	if (!engine_attach_has_room(carry->writer)) {
		engine_attach_pause(carry->reader, true);
		jaco_timer_arm(&carry->room, ROOM_MS);
	}
}

static void carry_on_read(void *ctx, int status, const struct jaco_err *why)
{
	static const char end[2 * JACO_TAR_BLOCK];
	struct jaco_err err = JACO_ERR_INIT;
	struct carry *carry = ctx;

	carry->reader = NULL;
	if (why || !carry->sieve.is_complete) {
		jaco_err_set(&err, JACO_DOCKER_ERROR, "the engine's archive is incomplete");
		carry_on_flushed(carry, why ? why : &err);
		return;
	}
	engine_attach_write(carry->writer, end, sizeof(end));
	engine_attach_finish(carry->writer);
}

/* Podman finds a volume only from the path that is written to.  Docker sets the owner of a
 * directory only if the archive has its name. */
static void carry_on_writable(void *ctx)
{
	static const struct engine_attach_ops ops = {.on_output = carry_on_data,
						     .on_end = carry_on_read};
	struct carry *carry = ctx;
	const char *target = carry->targets.items[carry->at];
	struct engine_archive_spec spec = {
		.path = jaco_arena_printf(&carry->written.arena, "%s%s", target,
					  jaco_str_eq(carry->base, target) ? "/." : "")};

	sieve_fini(&carry->sieve);
	carry->sieve = (struct sieve){.base = carry->base, .admit = carry_admits, .ctx = carry};
	carry->reader = engine_archive(carry->rt->engine, carry->from, &spec, &ops, carry);
}

static void carry_on_volume(void *ctx, const char *name, const char *deployment, int64_t created_ms,
			    bool is_preview)
{
	struct carry *carry = ctx;
	const struct wire_deployment *record =
		jaco_keys_find_deployment(carry->rt->view, carry->outside->slot->deployment);

	carry->is_fresh = created_ms >= carry->outside->since_ms ||
			  (record && record->asked && created_ms >= (int64_t)record->asked);
}

/* Has another replica begun to use it, or another service put its own files there? */
static bool carry_is_in_use(const struct carry *carry)
{
	const struct slot *own = carry->outside->slot, *slot;

	TAILQ_FOREACH(slot, &carry->rt->slots, entry)
		if (slot != own && slot->has_container &&
		    ((slot->c.state != ENGINE_CREATED &&
		      jaco_str_eq(slot->service_name, own->service_name)) ||
		     (slot->outside && slot->outside->has_filled)) &&
		    slot_writes(slot, own->deployment, carry->volumes.items[carry->at]) ==
			    JACO_WRITER_YES)
			return true;
	return false;
}

static void carry_on_inspected(void *ctx, const struct jaco_err *err)
{
	static const struct engine_attach_ops ops = {.on_start = carry_on_writable,
						     .on_end = carry_on_written};
	struct carry *carry = ctx;
	const char *target = carry->targets.items[carry->at];
	struct engine_archive_spec spec = {.is_written = true};

	carry->call = NULL;
	if (err || !carry->is_fresh || carry_is_in_use(carry)) {
		jaco_log_notice("copied no files into a volume that is not new",
				KV_STR(replica, carry->outside->slot->id), KV_STR(path, target));
		carry->at++;
		carry_next(carry);
		return;
	}
	carry->outside->has_filled = true;
	carry->base = engine_info(carry->rt->engine)->is_podman
			      ? target
			      : jaco_arena_strndup(&carry->written.arena, target,
						   (size_t)(strrchr(target, '/') - target));
	spec.path = *carry->base ? carry->base : "/";
	carry->writer =
		engine_archive(carry->rt->engine, carry->outside->container, &spec, &ops, carry);
	jaco_timer_arm(&carry->silence, SILENCE_MS);
}

static void carry_next(struct carry *carry)
{
	struct slot *old = slot_find_container(carry->rt, carry->from);

	while (carry->at < carry->targets.n &&
	       !carry_is_written(carry, carry->targets.items[carry->at]))
		carry->at++;
	if (carry->at < carry->targets.n) {
		carry->is_fresh = false;
		carry->call = engine_volume_inspect(carry->rt->engine, carry->rt->cluster_id,
						    carry->volumes.items[carry->at],
						    carry_on_volume, carry_on_inspected, carry);
		return;
	}
	carry->outside->has_received = true;
	outside_end_task(carry->outside);
	if (old)
		slot_poke(old);
	carry->then(carry->outside->slot);
}

static void carry_on_listed(void *ctx, const struct jaco_err *err)
{
	struct carry *carry = ctx;

	carry->call = NULL;
	carry->is_unlisted = err != NULL;
	carry_next(carry);
}

static void carry_list_mounts(struct carry *carry, const struct slot *slot, const struct slot *old)
{
	struct jaco_arena *arena = &carry->written.arena;

	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];
		const char *target = jaco_arena_strdup(arena, mount->target);

		jaco_strings_add(arena, &carry->mounts, target);
		if (!carry_is_new_mount(mount, old))
			continue;
		jaco_strings_add(arena, &carry->targets, target);
		jaco_strings_add(arena, &carry->volumes,
				 jaco_arena_strdup(arena, mount->engine_name));
	}
}

void carry_begin(struct slot *slot, void (*then)(struct slot *slot))
{
	const struct slot *old = slot_first(slot->rt, slot->id);
	struct carry *carry;

	while (old && !carry_is_due(slot, old))
		old = old->sibling;
	outside_end_task(outside_get(slot));
	if (!old) {
		then(slot);
		return;
	}
	carry = jaco_alloc(sizeof(*carry));
	carry->outside = outside_get(slot);
	carry->rt = slot->rt;
	carry->then = then;
	carry->is_live = slot_may_run(old) || old->intent == PLAN_RUN;
	(void)jaco_str_copy(carry->from, sizeof(carry->from), old->c.id);
	carry_list_mounts(carry, slot, old);
	jaco_life_begin(&carry->life, slot->rt->loop, carry_on_over);
	jaco_life_timer(&carry->life, &carry->room, carry_on_room, carry);
	jaco_life_timer(&carry->life, &carry->silence, carry_on_silence, carry);
	carry->call = engine_container_changes(slot->rt->engine, carry->from, outside_on_change,
					       carry_on_listed, carry);
	carry->outside->task = carry;
	carry->outside->end_task = carry_free;
}
