/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/scrub.h"

#include <string.h>

#include "daemons/imaged/archive/inventory.h"
#include "daemons/imaged/state.h"
#include "daemons/imaged/store/room.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/io/life.h"

#define CONTAINER   "jaco-image-check"
#define LIMIT_MS    300000 /* new images wait for the check */
#define WATER_HIGH  (1U << 20)
#define SLICE_BYTES 512        /* zstd unpacks these to 16 MiB at most */
#define PASS_BYTES  (4U << 20) /* unpacked, after which a pass ends */

struct scrub {
	struct jaco_life life;
	struct jaco_timer work, limit;
	struct engine *engine;
	struct engine_call *call;
	char id[ENGINE_ID_BYTES];
	struct inventory *inventory; /* NULL: the engine checks the files */
	struct jaco_buf queue;       /* of the saved image, not read yet */
	struct jaco_err result;
	engine_done_fn *done;
	void *ctx;
};

bool scrub_is_damage(const struct jaco_err *err)
{
	static const char *const signs[][2] = {
		{"file integrity checksum failed", ""},
		{"Digest did not match", ""},
		{"unexpected EOF", ""},
		{"creating overlay mount", "invalid argument"},
		{"creating overlay mount", "too many levels of symbolic links"},
		{"readlink ", "invalid argument"},
		{"/overlay", "no such file or directory"},
	};

	if (err->code != JACO_DOCKER_ERROR || engine_room_is_no_space_error(err))
		return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(signs); i++)
		if (strstr(err->text, signs[i][0]) && strstr(err->text, signs[i][1]))
			return true;
	return false;
}

static void scrub_on_over(struct jaco_life *life)
{
	struct scrub *scrub = JACO_CONTAINER_OF(life, struct scrub, life);

	inventory_free(scrub->inventory);
	jaco_buf_fini(&scrub->queue);
	jaco_free(scrub);
}

void scrub_cancel(struct scrub *scrub)
{
	if (!scrub)
		return;
	engine_cancel(scrub->call);
	jaco_life_end(&scrub->life);
}

static void scrub_on_removed(void *ctx, const struct jaco_err *ignored)
{
	struct scrub *scrub = ctx;

	jaco_life_end(&scrub->life);
	scrub->done(scrub->ctx, scrub->result.code ? &scrub->result : NULL);
}

static void scrub_finish(void *ctx, const struct jaco_err *err)
{
	struct scrub *scrub = ctx;
	const char *path = scrub->inventory ? inventory_find_damage(scrub->inventory) : NULL;

	if (path)
		jaco_err_set(&scrub->result, JACO_VALIDATION_FAILED,
			     "/%.200s differs from its layer", path);
	else if (err)
		jaco_err_set(&scrub->result,
			     scrub_is_damage(err) ? JACO_VALIDATION_FAILED : err->code, "%s",
			     err->text);
	jaco_timer_disarm(&scrub->work);
	jaco_timer_disarm(&scrub->limit);
	scrub->call = engine_container_remove(scrub->engine, CONTAINER, scrub_on_removed, scrub);
}

static void scrub_on_export_data(void *ctx, const void *data, size_t n)
{
	inventory_feed_export(((struct scrub *)ctx)->inventory, data, n);
}

static void scrub_on_created(void *ctx, const char *id, const struct jaco_err *err)
{
	struct scrub *scrub = ctx;

	if (err || !scrub->inventory)
		scrub_finish(scrub, err);
	else
		scrub->call = engine_container_export(scrub->engine, id, scrub_on_export_data,
						      scrub_finish, scrub);
}

static void scrub_create_container(struct scrub *scrub)
{
	static const struct jaco_service no_volumes;
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;
	json_auto_t *request = json_pack("{s:s, s:[s], s:{s:s}}", "Image", scrub->id, "Cmd", "-",
					 "HostConfig", "NetworkMode", "none");

	json_out_dump(request, false, &body);
	scrub->call = engine_container_create(scrub->engine, CONTAINER, &no_volumes, &body,
					      scrub_on_created, scrub);
}

/* A small layer can unpack to gigabytes, so each pass of the event loop reads only a part. */
static void scrub_on_work(struct jaco_timer *timer, void *ctx)
{
	struct scrub *scrub = ctx;
	uint64_t unpacked = 0;
	size_t at = 0;

	for (size_t n; at < scrub->queue.n && unpacked < PASS_BYTES; at += n) {
		n = JACO_MIN(scrub->queue.n - at, (size_t)SLICE_BYTES);
		unpacked += inventory_feed_image(scrub->inventory, scrub->queue.data + at, n);
	}
	jaco_buf_consume(&scrub->queue, at);
	if (scrub->queue.n)
		jaco_timer_arm(timer, 0);
	else if (scrub->call)
		engine_pause(scrub->call, false);
	else
		scrub_create_container(scrub);
}

static void scrub_on_image_data(void *ctx, const void *data, size_t n)
{
	struct scrub *scrub = ctx;

	if (!scrub->inventory)
		return;
	jaco_buf_add(&scrub->queue, data, n);
	if (scrub->queue.n > WATER_HIGH)
		engine_pause(scrub->call, true);
	jaco_timer_arm_if_idle(&scrub->work, 0);
}

static void scrub_on_saved(void *ctx, const struct jaco_err *err)
{
	struct scrub *scrub = ctx;

	scrub->call = NULL;
	if (err)
		scrub_finish(scrub, err);
	else
		jaco_timer_arm_if_idle(&scrub->work, 0);
}

static void scrub_on_leftover_removed(void *ctx, const struct jaco_err *ignored)
{
	struct scrub *scrub = ctx;

	scrub->call = engine_image_save(scrub->engine, scrub->id, scrub_on_image_data,
					scrub_on_saved, scrub);
}

static void scrub_on_limit(struct jaco_timer *timer, void *ctx)
{
	struct scrub *scrub = ctx;

	engine_cancel(scrub->call);
	jaco_err_set(&scrub->result, JACO_DOCKER_ERROR, "the check took too long");
	scrub_finish(scrub, NULL);
}

struct scrub *scrub_begin(struct imaged *im, const char *id, uint64_t bytes, engine_done_fn *done,
			  void *ctx)
{
	struct scrub *scrub = jaco_alloc(sizeof(*scrub));

	*scrub = (struct scrub){
		.engine = im->engine, .queue = JACO_BUF_INIT, .done = done, .ctx = ctx};
	(void)jaco_str_copy(scrub->id, sizeof(scrub->id), id);
	if (engine_may_use_containerd(engine_info(im->engine)))
		scrub->inventory = inventory_new();
	jaco_life_begin(&scrub->life, im->loop, scrub_on_over);
	jaco_life_timer(&scrub->life, &scrub->work, scrub_on_work, scrub);
	jaco_life_timer(&scrub->life, &scrub->limit, scrub_on_limit, scrub);
	if (room_check_copy(im, bytes, &scrub->result) < 0) { /* a save may stage a copy */
		scrub_finish(scrub, NULL);
		return scrub;
	}
	jaco_timer_arm(&scrub->limit, LIMIT_MS);
	scrub->call =
		engine_container_remove(im->engine, CONTAINER, scrub_on_leftover_removed, scrub);
	return scrub;
}
