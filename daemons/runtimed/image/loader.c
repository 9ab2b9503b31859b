/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/loader.h"

#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/splice.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define WATER_HIGH (1u << 20) /* bytes queued for the engine */

struct loader {
	struct jaco_life life;
	struct jaco_timer resume; /* libcurl must not run one transfer in the callback of another */
	struct runtimed *rt;
	struct engine_call *load, *save, *removal;
	struct jaco_err failure;
	char base[ENGINE_ID_BYTES]; /* "": the archive passes unchanged */
	struct splice splice;
	void (*on_room)(void *ctx);
	engine_id_fn *done;
	void *ctx;
};

static void loader_on_over(struct jaco_life *life)
{
	struct loader *loader = JACO_CONTAINER_OF(life, struct loader, life);

	splice_fini(&loader->splice);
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
			engine_image_remove(loader->rt->engine, broken, loader_on_removed, loader);
		return;
	}
	loader_finish(loader, id, err);
}

static void loader_on_resume(struct jaco_timer *timer, void *ctx)
{
	struct loader *loader = ctx;

	if (loader->save)
		engine_pause(loader->save, false);
}

static void loader_on_room(void *ctx)
{
	struct loader *loader = ctx;

	if (loader->save)
		jaco_timer_arm(&loader->resume, 0);
	else
		loader->on_room(loader->ctx);
}

struct loader *loader_begin(struct runtimed *rt, const char *base, void (*on_room)(void *ctx),
			    engine_id_fn *done, void *ctx)
{
	struct loader *loader = jaco_alloc(sizeof(*loader));

	*loader = (struct loader){.rt = rt, .on_room = on_room, .done = done, .ctx = ctx};
	jaco_life_begin(&loader->life, rt->loop, loader_on_over);
	jaco_life_timer(&loader->life, &loader->resume, loader_on_resume, loader);
	if (!engine_info(rt->engine)->is_classic)
		(void)jaco_str_copy(loader->base, sizeof(loader->base), base);
	loader->load = engine_image_load(rt->engine, loader_on_room, loader_on_loaded, loader);
	return loader;
}

bool loader_is_full(const struct loader *loader)
{
	return engine_unsent(loader->load) > WATER_HIGH;
}

void loader_feed(struct loader *loader, const void *data, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	if (loader->base[0]) {
		splice_feed(&loader->splice, data, n, &out);
		data = out.data;
		n = out.n;
	}
	if (n)
		engine_feed(loader->load, data, n);
}

/* False: layers are missing, and the engine keeps waiting. */
static bool loader_end_archive(struct loader *loader)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	if (loader->base[0] && !splice_end(&loader->splice, &out))
		return false;
	if (out.n)
		engine_feed(loader->load, out.data, out.n);
	engine_feed_end(loader->load);
	return true;
}

static void loader_on_base_data(void *ctx, const void *data, size_t n)
{
	struct loader *loader = ctx;
	struct jaco_err full = JACO_ERR_INIT;

	if (disk_need_room(loader->rt, &full) < 0) {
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
	struct jaco_err err = JACO_ERR_INIT;

	loader->save = NULL;
	if (!why && loader_end_archive(loader))
		return;
	jaco_err_set(&err, JACO_DOCKER_ERROR, "cannot reuse the layers of image %s: %s",
		     loader->base, why ? why->text : "some are missing");
	loader_finish(loader, NULL, &err);
}

void loader_feed_end(struct loader *loader)
{
	if (!loader_end_archive(loader))
		loader->save = engine_image_save(loader->rt->engine, loader->base,
						 loader_on_base_data, loader_on_base_end, loader);
}
