/* SPDX-License-Identifier: Apache-2.0
 *
 * loader.c - queues the archive, and hashes a part of it in each pass of the event loop.  A small
 * file can unpack to gigabytes, and the node's other work must not wait for that. */
#include "daemons/imaged/store/loader.h"

#include "daemons/imaged/archive/splice.h"
#include "daemons/imaged/state.h"
#include "daemons/imaged/store/room.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define WATER_HIGH  (1u << 20) /* bytes queued here and for the engine */
#define SLICE_BYTES 2048       /* zstd unpacks these to 64 MiB at most */
#define PASS_BYTES  (4u << 20) /* unpacked, after which a pass ends */

struct loader {
	struct jaco_life life;
	struct jaco_timer work; /* libcurl must not run one transfer in the callback of another */
	struct imaged *im;
	struct engine_call *load, *save, *removal;
	struct jaco_err failure;
	char base[ENGINE_ID_BYTES]; /* "": no local archive follows */
	struct splice splice;
	struct jaco_buf queue; /* of the current archive, not hashed yet */
	bool is_ending;        /* the current archive ends with @queue */
	bool is_blocked;       /* its source waits for room */
	void (*on_room)(void *ctx);
	engine_id_fn *done;
	void *ctx;
};

static void loader_on_over(struct jaco_life *life)
{
	struct loader *loader = JACO_CONTAINER_OF(life, struct loader, life);

	splice_fini(&loader->splice);
	jaco_buf_fini(&loader->queue);
	jaco_free(loader);
}

void loader_cancel(struct loader *loader)
{
	if (!loader)
		return;
	engine_cancel(loader->load);
	engine_cancel(loader->save);
	engine_cancel(loader->removal);
	jaco_life_end(&loader->life);
}

static void loader_finish(struct loader *loader, const char *id, const struct jaco_err *err)
{
	loader_cancel(loader);
	loader->done(loader->ctx, id, err);
}

static void loader_on_removed(void *ctx, const struct jaco_err *ignored)
{
	struct loader *loader = ctx;

	loader->removal = NULL;
	loader_finish(loader, NULL, &loader->failure);
}

/* The next attempt would find an image that failed to unpack, and take it for complete. */
static void loader_on_loaded(void *ctx, const char *id, const struct jaco_err *err)
{
	struct loader *loader = ctx;
	const char *broken = err ? jaco_err_get_detail(err, "broken") : NULL;

	loader->load = NULL;
	if (broken) {
		loader->failure = *err;
		loader->removal =
			engine_image_remove(loader->im->engine, broken, loader_on_removed, loader);
		return;
	}
	loader_finish(loader, id, err);
}

/* --- input --- */

bool loader_is_full(const struct loader *loader)
{
	return !loader->load || loader->queue.n + engine_unsent(loader->load) > WATER_HIGH;
}

void loader_feed(struct loader *loader, const void *data, size_t n)
{
	jaco_buf_add(&loader->queue, data, n);
	loader->is_blocked |= loader_is_full(loader);
	jaco_timer_arm_if_idle(&loader->work, 0);
}

void loader_feed_end(struct loader *loader)
{
	loader->is_ending = true;
	jaco_timer_arm_if_idle(&loader->work, 0);
}

/* --- the local image --- */

static void loader_fail_base(struct loader *loader, const struct jaco_err *why)
{
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, JACO_DOCKER_ERROR, "cannot reuse the layers of image %s: %s",
		     loader->base, why->text);
	loader_finish(loader, NULL, &err);
}

static void loader_on_base_data(void *ctx, const void *data, size_t n)
{
	struct loader *loader = ctx;
	struct jaco_err full = JACO_ERR_INIT;

	if (room_need(loader->im, &full) < 0) {
		loader_finish(loader, NULL, &full);
		return;
	}
	loader_feed(loader, data, n);
	if (loader_is_full(loader))
		engine_pause(loader->save, true);
}

static void loader_on_base_end(void *ctx, const struct jaco_err *why)
{
	struct loader *loader = ctx;

	loader->save = NULL;
	if (why)
		loader_fail_base(loader, why);
	else
		loader_feed_end(loader);
}

/* --- output --- */

static int loader_hash_some(struct loader *loader, struct jaco_buf *out, struct jaco_err *err)
{
	uint64_t limit = loader->splice.unpacked_bytes + PASS_BYTES;
	size_t at = 0;

	for (size_t n; at < loader->queue.n && loader->splice.unpacked_bytes < limit; at += n) {
		n = JACO_MIN(loader->queue.n - at, (size_t)SLICE_BYTES);
		if (splice_feed(&loader->splice, loader->queue.data + at, n, out, err) < 0)
			return jaco_err_pass(err);
	}
	jaco_buf_consume(&loader->queue, at);
	return 0;
}

static void loader_end_archive(struct loader *loader)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	bool was_local = loader->splice.is_local;

	loader->is_ending = false;
	if (splice_end(&loader->splice, &out, &err) == 0) {
		engine_feed(loader->load, out.data, out.n);
		engine_feed_end(loader->load);
	} else if (was_local) {
		loader_fail_base(loader, &err);
	} else if (err.code == JACO_IMAGE_NOT_FOUND && loader->base[0]) {
		loader->save = engine_image_save(loader->im->engine, loader->base,
						 loader_on_base_data, loader_on_base_end, loader);
	} else {
		err.code = JACO_VALIDATION_FAILED;
		loader_finish(loader, NULL, &err);
	}
}

static void loader_unblock(struct loader *loader)
{
	loader->is_blocked = false;
	if (loader->save)
		engine_pause(loader->save, false);
	else if (!loader->splice.is_local)
		loader->on_room(loader->ctx);
}

static void loader_on_work(struct jaco_timer *timer, void *ctx)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct loader *loader = ctx;

	if (!loader->load) /* the engine has failed, and its broken image is being removed */
		return;
	if (loader_hash_some(loader, &out, &err) < 0) {
		loader_finish(loader, NULL, &err);
		return;
	}
	if (out.n)
		engine_feed(loader->load, out.data, out.n);
	if (jaco_life_is_over(&loader->life) || !loader->load)
		return;
	if (loader->queue.n)
		jaco_timer_arm(timer, 0);
	else if (loader->is_ending)
		loader_end_archive(loader);
	else if (loader->is_blocked && !loader_is_full(loader))
		loader_unblock(loader);
}

static void loader_on_taken(void *ctx)
{
	struct loader *loader = ctx;

	jaco_timer_arm_if_idle(&loader->work, 0);
}

/* Only the classic store needs no files for the offered layers. */
static void loader_set_terms(struct loader *loader, const struct loader_spec *spec)
{
	struct verify *verify = &loader->splice.verify;
	const char **offered =
		jaco_arena_alloc_n(&verify->arena, spec->n_offered + 1, sizeof(*offered));

	if (spec->only_id)
		verify->only_id = jaco_arena_strdup(&verify->arena, spec->only_id);
	if (!engine_info(loader->im->engine)->is_classic) {
		(void)jaco_str_copy(loader->base, sizeof(loader->base), spec->base);
		return;
	}
	for (size_t i = 0; i < spec->n_offered; i++)
		offered[i] = jaco_arena_strdup(&verify->arena, spec->offered[i]);
	verify->offered = offered;
	verify->n_offered = spec->n_offered;
}

struct loader *loader_begin(struct imaged *im, const struct loader_spec *spec,
			    void (*on_room)(void *ctx), engine_id_fn *done, void *ctx)
{
	struct loader *loader = jaco_alloc(sizeof(*loader));

	*loader = (struct loader){
		.im = im, .queue = JACO_BUF_INIT, .on_room = on_room, .done = done, .ctx = ctx};
	jaco_life_begin(&loader->life, im->loop, loader_on_over);
	jaco_life_timer(&loader->life, &loader->work, loader_on_work, loader);
	loader_set_terms(loader, spec);
	loader->load = engine_image_load(im->engine, loader_on_taken, loader_on_loaded, loader);
	return loader;
}
