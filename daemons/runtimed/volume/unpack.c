/* SPDX-License-Identifier: Apache-2.0
 *
 * unpack.c - pipes the engine's archive of one helper container into the volume of another.  They
 * are never started, since a confined token controls their image.  There are two because Docker
 * locks a container while it is read. */
#include "daemons/runtimed/volume/unpack.h"

#include <string.h>

#include "daemons/runtimed/helper/helper.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/tar.h"
#include "libjaco/engine/attach.h"
#include "libjaco/model/imageref.h"

#define ROOT    "/" JACO_SENT_ROOT
#define POLL_MS 1

TAILQ_HEAD(unpacks, unpack);

/* In this order.  The writer comes first and goes last, so the volume reveals all leftovers. */
enum unpack_step {
	UNPACK_UNKNOWN,
	UNPACK_CLEAR_READER,
	UNPACK_CLEAR_WRITER,
	UNPACK_CLEAR_VOLUME,
	UNPACK_ABSENT,
	UNPACK_CREATE_WRITER,
	UNPACK_CREATE_READER,
	UNPACK_COPY,
	UNPACK_REMOVE_READER,
	UNPACK_REMOVE_WRITER,
	UNPACK_FLUSH,
	UNPACK_LOCATE,
	UNPACK_READY,
};

struct unpack {
	struct jaco_life life;
	TAILQ_ENTRY(unpack) entry;
	struct runtimed *rt;
	char volume[ENGINE_NAME_BYTES];
	char image[JACO_IMAGE_MAX + 1]; /* "": no replica has asked for it */
	char path[JACO_PATH_MAX + 1];   /* of the volume on the node */
	enum unpack_step step;
	bool is_obsolete; /* it is forgotten once it has been cleared */
	struct helper helper; /* the reader or the writer, by @step */
	struct engine_attach *reader, *writer;
	struct jaco_timer poll; /* armed while the reader is paused */
	uint64_t bytes;
	struct backoff backoff;
	char error[JACO_ERR_TEXT_MAX];
};

/* "jaco.local/shop/files/12ab:34cd" becomes "jaco-files.shop.files.12ab.34cd". */
static void unpack_name_volume(const char *image, char out[static ENGINE_NAME_BYTES])
{
	(void)jaco_str_format(out, ENGINE_NAME_BYTES, UNPACK_PREFIX "%s",
			      image + strlen(JACO_BUILT));
	for (char *at = out; (at = strpbrk(at, "/:"));)
		*at = '.';
}

static struct unpack *unpack_find(const struct runtimed *rt, const char *volume)
{
	struct unpack *unpack;

	TAILQ_FOREACH(unpack, rt->parts.unpack, entry)
		if (jaco_str_eq(unpack->volume, volume))
			return unpack;
	return NULL;
}

static void unpack_stop(struct unpack *unpack)
{
	helper_cancel(&unpack->helper);
	engine_attach_cancel(unpack->reader);
	engine_attach_cancel(unpack->writer);
	unpack->reader = unpack->writer = NULL;
	jaco_timer_disarm(&unpack->poll);
}

static void unpack_forget(struct unpack *unpack)
{
	unpack_stop(unpack);
	TAILQ_REMOVE(unpack->rt->parts.unpack, unpack, entry);
	jaco_life_end(&unpack->life);
}

static void unpack_enter(struct unpack *unpack, enum unpack_step step);

/* A step has ended.  A volume that is in use was complete when its container was created. */
static void unpack_on_step(void *ctx, const struct jaco_err *err)
{
	struct unpack *unpack = ctx;
	bool is_cleared = unpack->step == UNPACK_CLEAR_VOLUME;

	unpack->helper.call = NULL;
	if (unpack->is_obsolete && (err || is_cleared)) {
		runtimed_poke(unpack->rt);
		unpack_forget(unpack); /* if it still exists, the next listing brings it back */
	} else if (!err) {
		unpack_enter(unpack, unpack->step + 1);
	} else if (is_cleared && err->code == JACO_CONFLICT) {
		unpack_enter(unpack, UNPACK_LOCATE);
	} else {
		unpack_stop(unpack);
		if (err->code == JACO_IMAGE_NOT_FOUND)
			image_is_gone(unpack->rt, unpack->image);
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot unpack mounted files", err,
				 KV_STR(image, unpack->image));
		(void)jaco_str_format(unpack->error, sizeof(unpack->error),
				      "cannot unpack the mounted files: %s", err->text);
		backoff_fail(&unpack->backoff, runtimed_now(unpack->rt), BACKOFF_RESTART_MAX_MS);
		unpack_enter(unpack,
			     unpack->step > UNPACK_ABSENT ? UNPACK_CLEAR_READER : UNPACK_UNKNOWN);
	}
}

/* --- the helpers --- */

static const char *unpack_select_helper(struct unpack *unpack, bool is_writer)
{
	(void)jaco_str_format(unpack->helper.name, sizeof(unpack->helper.name), "%s.%s",
			      unpack->volume, is_writer ? "writer" : "reader");
	return unpack->helper.name;
}

static void unpack_create_helper(struct unpack *unpack, bool is_writer)
{
	(void)unpack_select_helper(unpack, is_writer);
	(void)helper_describe(&unpack->helper, unpack->image, NULL);
	if (is_writer)
		(void)helper_mount(&unpack->helper, unpack->volume, ROOT, false);
	helper_create(&unpack->helper, unpack_on_step, unpack);
}

/* --- the copy --- */

static bool unpack_is_one_file(const struct unpack *unpack)
{
	return jaco_imageref_sent(unpack->image) == JACO_SENT_ONE_FILE;
}

/* A single file is mounted by its path on the node, where a symbolic link could lead anywhere. */
static int unpack_check_piece(const struct unpack *unpack, const char *data, size_t n,
			      struct jaco_err *err)
{
	size_t at = offsetof(struct jaco_tar_head, type);

	if (unpack_is_one_file(unpack) && unpack->bytes <= at && unpack->bytes + n > at &&
	    data[at - unpack->bytes] != '0')
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "the image has no regular file");
	return disk_need_room(unpack->rt, err);
}

static void unpack_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct unpack *unpack = ctx;

	if (unpack->reader && engine_attach_has_room(unpack->writer))
		engine_attach_pause(unpack->reader, false);
	else if (unpack->reader)
		jaco_timer_arm(timer, POLL_MS);
}

static void unpack_on_piece(void *ctx, bool is_stderr, const void *data, size_t n)
{
	struct unpack *unpack = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	if (unpack_check_piece(unpack, data, n, &err) < 0) {
		unpack_on_step(unpack, &err);
		return;
	}
	unpack->bytes += n;
	engine_attach_write(unpack->writer, data, n);
	if (engine_attach_has_room(unpack->writer))
		return;
	engine_attach_pause(unpack->reader, true);
	jaco_timer_arm_if_idle(&unpack->poll, POLL_MS);
}

static void unpack_on_read(void *ctx, int status, const struct jaco_err *err)
{
	struct unpack *unpack = ctx;

	unpack->reader = NULL;
	if (err)
		unpack_on_step(unpack, err);
	else
		engine_attach_finish(unpack->writer);
}

static void unpack_on_written(void *ctx, int status, const struct jaco_err *err)
{
	((struct unpack *)ctx)->writer = NULL;
	unpack_on_step(ctx, err);
}

/* Docker refuses a link that leads out of the directory it unpacks into, and none leads out of the
 * container's root.  Podman accepts such links, and finds a volume only by that directory. */
static bool unpack_starts_at_root(const struct unpack *unpack)
{
	return !unpack_is_one_file(unpack) && !engine_info(unpack->rt->engine)->is_podman;
}

static void unpack_on_writable(void *ctx)
{
	static const struct engine_attach_ops ops = {.on_output = unpack_on_piece,
						     .on_end = unpack_on_read};
	struct unpack *unpack = ctx;
	struct engine_archive_spec spec = {.path = unpack_is_one_file(unpack) ? ROOT
							   "/" JACO_SENT_FILE
						   : unpack_starts_at_root(unpack) ? ROOT
										   : ROOT "/."};

	unpack->bytes = 0;
	unpack->reader = engine_archive(unpack->rt->engine, unpack_select_helper(unpack, false),
					&spec, &ops, unpack);
}

static void unpack_copy(struct unpack *unpack)
{
	static const struct engine_attach_ops ops = {.on_start = unpack_on_writable,
						     .on_end = unpack_on_written};
	const struct engine_archive_spec spec = {.path = unpack_starts_at_root(unpack) ? "/" : ROOT,
						 .is_written = true};

	unpack->writer = engine_archive(unpack->rt->engine, unpack_select_helper(unpack, true),
					&spec, &ops, unpack);
}

/* --- the steps --- */

static void unpack_on_located(void *ctx, const char *path, const struct jaco_err *err)
{
	struct unpack *unpack = ctx;

	if (!err) {
		(void)jaco_str_copy(unpack->path, sizeof(unpack->path), path);
		unpack->error[0] = '\0';
		unpack->backoff = BACKOFF_INIT;
	}
	unpack_on_step(unpack, err);
}

static void unpack_enter(struct unpack *unpack, enum unpack_step step)
{
	struct engine *engine = unpack->rt->engine;

	unpack->step = step;
	switch (step) {
	case UNPACK_CLEAR_READER:
	case UNPACK_REMOVE_READER:
	case UNPACK_CLEAR_WRITER:
	case UNPACK_REMOVE_WRITER:
		(void)unpack_select_helper(unpack, step == UNPACK_CLEAR_WRITER ||
							   step == UNPACK_REMOVE_WRITER);
		helper_remove(&unpack->helper, unpack_on_step, unpack);
		break;
	case UNPACK_CLEAR_VOLUME:
		unpack->helper.call =
			engine_volume_remove(engine, unpack->volume, unpack_on_step, unpack);
		break;
	case UNPACK_CREATE_WRITER:
	case UNPACK_CREATE_READER:
		unpack_create_helper(unpack, step == UNPACK_CREATE_WRITER);
		break;
	case UNPACK_COPY:
		unpack_copy(unpack);
		break;
	case UNPACK_FLUSH:
		unpack->helper.call = engine_flush(engine, unpack_on_step, unpack);
		break;
	case UNPACK_LOCATE:
		unpack->helper.call =
			engine_volume_path(engine, unpack->volume, unpack_on_located, unpack);
		break;
	case UNPACK_UNKNOWN:
	case UNPACK_ABSENT:
	case UNPACK_READY:
		runtimed_poke(unpack->rt);
		break;
	}
}

static bool unpack_is_idle(const struct unpack *unpack)
{
	return !unpack->helper.call && !unpack->writer;
}

static struct unpack *unpack_get(struct runtimed *rt, const char *volume)
{
	struct unpack *unpack = unpack_find(rt, volume);

	if (unpack)
		return unpack;
	unpack = jaco_alloc(sizeof(*unpack));
	unpack->rt = rt;
	unpack->helper = (struct helper){.engine = rt->engine, .makes_volumes = true};
	(void)jaco_str_copy(unpack->volume, sizeof(unpack->volume), volume);
	jaco_life_begin(&unpack->life, rt->loop, jaco_life_free);
	jaco_life_timer(&unpack->life, &unpack->poll, unpack_on_poll, unpack);
	TAILQ_INSERT_TAIL(rt->parts.unpack, unpack, entry);
	return unpack;
}

const char *unpack_volume(struct runtimed *rt, const char *image, bool may_start,
			  struct sent_wait *out)
{
	char volume[ENGINE_NAME_BYTES];
	struct unpack *unpack;
	bool is_due;

	unpack_name_volume(image, volume);
	unpack = unpack_get(rt, volume);
	(void)jaco_str_copy(unpack->image, sizeof(unpack->image), image);
	if (unpack->step == UNPACK_READY)
		return unpack->volume;
	if (unpack->step == UNPACK_ABSENT && !sent_obtain(rt, image, may_start, out))
		return NULL;
	is_due = backoff_is_due(&unpack->backoff, runtimed_now(rt));
	*out = (struct sent_wait){.error = unpack->error[0] ? unpack->error : NULL,
				  .retry_ms = is_due ? 0 : unpack->backoff.next_ms};
	if (may_start && is_due && unpack_is_idle(unpack))
		unpack_enter(unpack, unpack->step + 1);
	return NULL;
}

bool unpack_is_ready(const struct slot *slot, bool may_start, struct sent_wait *out)
{
	for (size_t i = 0; i < slot->service->n_mounts; i++)
		if (slot->service->mounts[i].is_sent &&
		    !unpack_volume(slot->rt, slot->service->mounts[i].source, may_start, out))
			return false;
	return true;
}

/* --- mounts --- */

/* A file needs a bind mount.  Its volume is mounted too, so that the engine knows it is in use. */
static void unpack_replace_mount(const struct unpack *unpack, struct jaco_service *service,
				 size_t index, struct jaco_arena *arena)
{
	struct jaco_mount *mount = &service->mounts[index];
	struct jaco_mount volume = {.type = JACO_MOUNT_VOLUME,
				    .source = unpack->volume,
				    .engine_name = unpack->volume,
				    .target = mount->target,
				    .is_external = true,
				    .read_only = true,
				    .no_copy = true};

	if (!unpack_is_one_file(unpack)) {
		*mount = volume;
		return;
	}
	*mount = (struct jaco_mount){
		.type = JACO_MOUNT_BIND,
		.source = jaco_arena_printf(arena, "%s/" JACO_SENT_FILE, unpack->path),
		.target = mount->target,
		.read_only = true};
	volume.target = jaco_arena_printf(arena, "/.jaco/%zu", index);
	service->mounts[service->n_mounts++] = volume;
}

const struct jaco_service *unpack_mounted(const struct runtimed *rt,
					  const struct jaco_service *service,
					  struct jaco_arena *arena)
{
	struct jaco_service *own = jaco_arena_memdup(arena, service, sizeof(*service));

	own->mounts = jaco_arena_alloc_n(arena, 2 * service->n_mounts + 1, sizeof(*own->mounts));
	for (size_t i = 0; i < service->n_mounts; i++) {
		char volume[ENGINE_NAME_BYTES];
		const struct unpack *unpack;

		own->mounts[i] = service->mounts[i];
		if (!service->mounts[i].is_sent)
			continue;
		unpack_name_volume(service->mounts[i].source, volume);
		unpack = unpack_find(rt, volume);
		if (!unpack || unpack->step != UNPACK_READY)
			return NULL;
		unpack_replace_mount(unpack, own, i, arena);
	}
	return own;
}

void unpack_doubt(struct runtimed *rt)
{
	struct unpack *unpack;

	TAILQ_FOREACH(unpack, rt->parts.unpack, entry)
		if (unpack->step == UNPACK_READY)
			unpack_enter(unpack, UNPACK_LOCATE);
}

/* --- removal --- */

void unpack_on_listed(struct runtimed *rt, const char *name)
{
	(void)unpack_get(rt, name);
}

static bool unpack_is_of(const struct unpack *unpack, const char *image)
{
	char volume[ENGINE_NAME_BYTES];

	if (!image || !jaco_imageref_sent(image))
		return false;
	unpack_name_volume(image, volume);
	return jaco_str_eq(volume, unpack->volume);
}

static bool unpack_is_mounted(const struct unpack *unpack, const struct jaco_service *service)
{
	for (size_t i = 0; service && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (unpack_is_of(unpack, mount->directory ? mount->directory->seed : mount->source))
			return true;
	}
	return false;
}

/* The volumes of current revisions stay for jobs and sleeping services. */
static bool unpack_is_needed(const struct unpack *unpack)
{
	const struct jaco_view_entry *entry;
	const struct slot *slot;

	JACO_VIEW_FOREACH(unpack->rt->view, "/deployment/", entry) {
		const struct wire_deployment *deployment = entry->msg;

		for (size_t i = 0; i < deployment->services.n; i++)
			for (size_t k = 0; k < deployment->services.v[i].files.n; k++)
				if (unpack_is_of(unpack, deployment->services.v[i].files.v[k]))
					return true;
	}
	TAILQ_FOREACH(slot, &unpack->rt->slots, entry)
		if (unpack_is_mounted(unpack, slot->service))
			return true;
	return false;
}

/* Remove the volumes that neither a replica nor a current revision needs. */
static void unpack_sweep(struct runtimed *rt, struct pass *pass)
{
	struct unpack *unpack;

	if (!rt->view->is_current || !rt->is_engine_up)
		return;
	TAILQ_FOREACH(unpack, rt->parts.unpack, entry) {
		if (!unpack_is_idle(unpack) || unpack_is_needed(unpack))
			continue;
		unpack->is_obsolete = true;
		unpack_enter(unpack, UNPACK_CLEAR_READER);
	}
}

static void unpack_fini(struct runtimed *rt)
{
	while (!TAILQ_EMPTY(rt->parts.unpack))
		unpack_forget(TAILQ_FIRST(rt->parts.unpack));
}

static void unpack_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.unpack);
}

const struct part unpack_part = {.size = sizeof(struct unpacks),
				 .open = unpack_open,
				 .sweep = unpack_sweep,
				 .close = unpack_fini};
