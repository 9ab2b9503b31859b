/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/store/room.h"

#include "daemons/imaged/state.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"

#define RETRY_MS 30000

struct room {
	struct engine_call *call;
	struct jaco_timer retry;
	bool has_failed;
	struct engine_room engine, store; /* store: containerd's */
};

/* runtimed reports such a failure. */
static void room_on_data_dir(void *ctx, const char *path, const struct jaco_err *err)
{
	struct room *room = ctx;

	room->call = NULL;
	room->has_failed = err && err->code != JACO_UNAVAILABLE;
	if (err || !*path)
		jaco_timer_arm(&room->retry, RETRY_MS);
}

static void room_on_retry(struct jaco_timer *timer, void *ctx)
{
	struct imaged *im = ctx;

	if (im->is_engine_up)
		room_on_engine_up(im);
}

void room_on_engine_up(struct imaged *im)
{
	engine_cancel(im->room->call);
	im->room->call = engine_data_dir(im->engine, room_on_data_dir, im->room);
}

bool room_is_info_pending(const struct imaged *im)
{
	return im->room->call && !im->room->has_failed;
}

static void room_check(struct imaged *im)
{
	const char *path = engine_get_data_dir(im->engine);
	const char *store = engine_info(im->engine)->image_dir;

	if (*path)
		(void)engine_room_check(&im->room->engine, "the engine's", path,
					CHAOS_NUMBER(engine_free_bytes, -1));
	if (*store)
		(void)engine_room_check(&im->room->store, "containerd's", store, -1);
}

const char *room_find_full(struct imaged *im)
{
	const struct room *room = im->room;

	room_check(im);
	return room->engine.full[0]  ? room->engine.full
	       : room->store.full[0] ? room->store.full
				     : NULL;
}

int room_need(struct imaged *im, struct jaco_err *err)
{
	const char *full = room_find_full(im);

	return full ? jaco_err_set(err, JACO_IMAGE_PULL_FAILED, "%s", full) : 0;
}

bool room_is_tight(struct imaged *im)
{
	room_check(im);
	return im->room->engine.is_tight || im->room->store.is_tight;
}

int room_check_copy(const struct imaged *im, uint64_t bytes, struct jaco_err *err)
{
	return engine_room_check_copy(engine_get_data_dir(im->engine), im->daemon->host, bytes,
				      err);
}

void room_open(struct imaged *im)
{
	im->room = jaco_alloc(sizeof(*im->room));
	jaco_timer_init(im->loop, &im->room->retry, room_on_retry, im);
}

void room_close(struct imaged *im)
{
	engine_cancel(im->room->call);
	jaco_timer_fini(&im->room->retry);
	jaco_free(im->room);
	im->room = NULL;
}
