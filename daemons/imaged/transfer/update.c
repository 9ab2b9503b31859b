/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/transfer/update.h"

#include "daemons/imaged/state.h"
#include "daemons/imaged/store/prune.h"
#include "daemons/imaged/transfer/pull.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define UPDATES_MAX 64

struct update {
	LIST_ENTRY(update) entry;
	struct imaged *im;
	struct jaco_call *call; /* NULL: its caller has left */
	char name[JACO_IMAGE_MAX + 1];
	struct prune_hold hold;
	struct pull *pull;
};

static void update_end(struct update *update, const struct jaco_err *err)
{
	if (update->call && err)
		jaco_call_fail(update->call, err);
	else if (update->call)
		jaco_call_end(update->call);
	pull_cancel(update->pull);
	prune_release(&update->hold);
	LIST_REMOVE(update, entry);
	jaco_free(update);
}

/* The pull continues, so that the caller's next try succeeds. */
static void update_on_cancel(struct jaco_call *call, void *ctx)
{
	((struct update *)ctx)->call = NULL;
}

static void update_answer(struct update *update, const struct engine_image *info)
{
	struct wire_pin pin = prune_describe_pin(update->im, update->name, info);
	struct wire_image_row row = {.node = update->im->daemon->host, .id = info->id, .pin = &pin};

	pin.given = false;
	prune_expect(update->im, update->name);
	if (update->call)
		(void)jaco_call_event(update->call, imaged_image_pull, &row, NULL);
	update_end(update, NULL);
}

static void update_on_pulled(void *ctx, const struct pull_result *result)
{
	struct jaco_err err = result->refusal;
	struct update *update = ctx;

	update->pull = NULL;
	imaged_report_move(update->im);
	if (!result->error.code && result->info.id[0]) {
		update_answer(update, &result->info);
		return;
	}
	if (!err.code)
		jaco_err_set(&err, JACO_IMAGE_PULL_FAILED, "%s",
			     result->error.code ? result->error.text : "the image was removed");
	update_end(update, &err);
}

int imaged_on_image_pull(struct imaged *im, struct jaco_call *call,
			 const struct wire_image_pull *req, struct jaco_err *err)
{
	struct pull_spec spec = {.mode = jaco_str_starts(req->image, JACO_BUILT) ? PULL_NODES
										 : PULL_UPDATE,
				 .image = req->image,
				 .platform = req->platform};
	struct update *update;
	size_t n = 0;

	if (!jaco_imageref_is_valid(req->image))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not an image name",
				    req->image);
	if (!im->is_engine_up || !im->cluster_id[0])
		return jaco_err_set(err, JACO_UNAVAILABLE, "the engine is not responding");
	LIST_FOREACH(update, &im->updates, entry)
		n++;
	if (n >= UPDATES_MAX)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS, "%zu pulls are in progress", n);
	update = jaco_alloc(sizeof(*update));
	*update = (struct update){.im = im, .call = call, .hold = {.names = {update->name}}};
	(void)jaco_str_copy(update->name, sizeof(update->name), req->image);
	LIST_INSERT_HEAD(&im->updates, update, entry);
	prune_hold(im, &update->hold);
	jaco_call_on_cancel(call, update_on_cancel, update);
	update->pull = pull_begin(im, &spec, NULL, update_on_pulled, update);
	if (spec.mode == PULL_UPDATE)
		imaged_report_move(im);
	return 0;
}

void update_stop_all(struct imaged *im, const struct jaco_err *why)
{
	for (struct update *one = LIST_FIRST(&im->updates), *next; one; one = next) {
		next = LIST_NEXT(one, entry);
		update_end(one, why);
	}
}
