/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/update.h"

#include "daemons/runtimed/image/pin.h"
#include "daemons/runtimed/image/prune.h"
#include "daemons/runtimed/image/pull.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define UPDATES_MAX 64

struct update {
	TAILQ_ENTRY(update) entry;
	struct jaco_call *call; /* NULL: its caller has left */
	char name[JACO_IMAGE_MAX + 1], platform[64];
	enum { UPDATE_NEW, UPDATE_INSPECTING, UPDATE_PULLING, UPDATE_READING } stage;
	int64_t began_ms; /* of the pull */
};

static void update_end(struct runtimed *rt, struct update *update, const struct jaco_err *err)
{
	if (update->call && err)
		jaco_call_fail(update->call, err);
	else if (update->call)
		jaco_call_end(update->call);
	TAILQ_REMOVE(&rt->updates, update, entry);
	jaco_free(update);
}

/* The pull continues, so that the caller's next try succeeds. */
static void update_on_cancel(struct jaco_call *call, void *ctx)
{
	((struct update *)ctx)->call = NULL;
}

static void update_answer(struct runtimed *rt, struct update *update, const struct image *image)
{
	struct wire_pin pin = pin_describe(rt, image->name, &image->info);
	struct wire_image_row row = {.node = rt->daemon->host, .id = image->info.id, .pin = &pin};

	pin.given = false;
	prune_expect(rt, image->name);
	if (update->call)
		(void)jaco_call_event(update->call, runtimed_image_pull, &row, NULL);
	update_end(rt, update, NULL);
}

static void update_step(struct runtimed *rt, struct update *update)
{
	struct image *image = image_get(rt, update->name, update->platform);
	bool is_built = jaco_str_starts(update->name, JACO_BUILT);
	bool is_pulled = is_built || (!image->refusal.code && image->pulled_ms >= update->began_ms);
	struct jaco_err err = image->refusal;

	if (image_is_busy(image))
		return;
	if (update->stage == UPDATE_NEW) {
		update->stage = UPDATE_INSPECTING;
		image_inspect(image);
	} else if (update->stage == UPDATE_INSPECTING) {
		update->stage = UPDATE_PULLING;
		update->began_ms = runtimed_now(rt);
		image->is_update = !is_built;
		image_pull(image, is_built ? JACO_PULL_NEVER : JACO_PULL_ALWAYS);
	} else if (update->stage == UPDATE_PULLING && is_pulled) {
		update->stage = UPDATE_READING;
		image_inspect(image);
	} else if (update->stage == UPDATE_READING && image->info.id[0]) {
		update_answer(rt, update, image);
	} else {
		if (!err.code)
			jaco_err_set(&err, JACO_IMAGE_PULL_FAILED, "%s",
				     image->error[0] ? image->error : "the image was removed");
		update_end(rt, update, &err);
	}
}

void update_sweep(struct runtimed *rt)
{
	for (struct update *one = TAILQ_FIRST(&rt->updates), *next; one; one = next) {
		next = TAILQ_NEXT(one, entry);
		update_step(rt, one);
	}
}

int runtimed_on_image_pull(struct runtimed *rt, struct jaco_call *call,
			   const struct wire_image_pull *req, struct jaco_err *err)
{
	struct update *update;
	size_t n = 0;

	if (!jaco_imageref_is_valid(req->image))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not an image name",
				    req->image);
	if (!rt->is_engine_up || !rt->view->is_loaded || !rt->cluster_id[0])
		return jaco_err_set(err, JACO_UNAVAILABLE, "the engine is not responding");
	TAILQ_FOREACH(update, &rt->updates, entry)
		n++;
	if (n >= UPDATES_MAX)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "%zu pulls are in progress", n);
	update = jaco_alloc(sizeof(*update));
	update->call = call;
	(void)jaco_str_copy(update->name, sizeof(update->name), req->image);
	(void)jaco_str_copy(update->platform, sizeof(update->platform),
			    req->platform ? req->platform : "");
	TAILQ_INSERT_TAIL(&rt->updates, update, entry);
	jaco_call_on_cancel(call, update_on_cancel, update);
	runtimed_poke_awake(rt);
	return 0;
}

void update_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	for (struct update *one = TAILQ_FIRST(&rt->updates), *next; one; one = next) {
		next = TAILQ_NEXT(one, entry);
		update_end(rt, one, why);
	}
}
