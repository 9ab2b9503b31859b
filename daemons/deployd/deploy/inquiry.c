/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/deploy/inquiry.h"

#include "libjaco/base/mem.h"
#include "libjaco/io/life.h"

#define LANES   8    /* calls at once */
#define LIST_MS 5000 /* after which a node counts as hung, and later lists get HUNG_MS */
#define HUNG_MS 500
#define HASTY_MS 3000 /* instead of LIST_MS for a daemon, which waits 10 s for all rounds */

/* Works on one look or tag at a time.  For a tag, first the list, and then the pull. */
struct inquiry_lane {
	struct inquiry *inquiry;
	struct admission_look *look; /* NULL: @tag */
	struct admission_tag *tag;
	struct jaco_pending *rpc;
	struct jaco_timer deadline;
	bool is_pulling;
};

struct inquiry {
	struct jaco_life life;
	struct jaco_call *call;
	struct jaco_client client;
	struct admission_tags *tags;
	struct admission_looks *looks;
	size_t n_tags, n_tasks; /* without an answer; the tags come first */
	size_t n_begun, n_ended, n_lanes;
	int64_t list_ms;
	struct inquiry_lane lanes[LANES];
	void (*done)(void *ctx);
	void *ctx;
};

static void inquiry_on_over(struct jaco_life *life)
{
	struct inquiry *inquiry = JACO_CONTAINER_OF(life, struct inquiry, life);

	jaco_client_close(&inquiry->client);
	jaco_free(inquiry);
}

static void inquiry_on_cancel(struct jaco_call *call, void *ctx)
{
	struct inquiry *inquiry = ctx;

	for (size_t i = 0; i < inquiry->n_lanes; i++)
		jaco_client_cancel(inquiry->lanes[i].rpc);
	jaco_life_end(&inquiry->life);
}

static void inquiry_on_row(void *ctx, const void *event)
{
	struct wire_image_row row = *(const struct wire_image_row *)event;
	struct inquiry_lane *lane = ctx;
	struct jaco_arena *arena = lane->inquiry->call->arena;
	struct admission_tag *tag = lane->tag;

	row.layers.n = 0;
	if (!row.id || !row.pin || tag->n_rows > JACO_NODES_MAX ||
	    jaco_copy_msg(&wire_image_row_desc, &row, arena, &row, NULL) < 0)
		return;
	if (lane->is_pulling)
		tag->pulled = row.pin;
	else
		*JACO_ARENA_APPEND(arena, tag->rows, tag->n_rows) = row;
}

static void inquiry_on_seen(void *ctx, const void *event)
{
	struct inquiry_lane *lane = ctx;
	struct jaco_arena *arena = lane->inquiry->call->arena;
	struct admission_look *look = lane->look;
	void *row;

	if (look->n_rows > JACO_NODES_MAX)
		return;
	row = jaco_arena_alloc(arena, look->method->out->size);
	if (jaco_copy_msg(look->method->out, event, arena, row, NULL) >= 0)
		*JACO_ARENA_APPEND(arena, look->rows, look->n_rows) = row;
}

static jaco_reply_fn inquiry_on_reply;

static void inquiry_list_next(struct inquiry_lane *lane)
{
	struct inquiry *inquiry = lane->inquiry;
	size_t task = inquiry->n_begun++;

	lane->is_pulling = false;
	jaco_timer_arm(&lane->deadline, inquiry->list_ms);
	if (task >= inquiry->n_tags) {
		lane->look = &inquiry->looks->v[inquiry->looks->n_answered++];
		if (lane->look->method == &wire_imaged_image_pull)
			jaco_timer_disarm(&lane->deadline);
		lane->rpc = jaco_client_stream(&inquiry->client, lane->look->method,
					       lane->look->req, inquiry_on_seen, inquiry_on_reply,
					       lane);
		return;
	}
	lane->tag = &inquiry->tags->v[task];
	lane->rpc = jaco_client_stream(&inquiry->client, &wire_imaged_image_list,
				       &(struct wire_image_query){.image = lane->tag->image},
				       inquiry_on_row, inquiry_on_reply, lane);
}

static void inquiry_pull(struct inquiry_lane *lane)
{
	const struct admission_tag *tag = lane->tag;
	struct wire_image_pull req = {
		.node = tag->puller, .image = tag->image, .platform = tag->platform};

	lane->is_pulling = true;
	lane->rpc = jaco_client_stream(&lane->inquiry->client, &wire_imaged_image_pull, &req,
				       inquiry_on_row, inquiry_on_reply, lane);
}

static void inquiry_on_reply(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct inquiry_lane *lane = ctx;
	struct inquiry *inquiry = lane->inquiry;

	lane->rpc = NULL;
	jaco_timer_disarm(&lane->deadline);
	if (!lane->look && !lane->is_pulling && lane->tag->puller) {
		inquiry_pull(lane);
		return;
	}
	if (lane->is_pulling && err && lane->tag->second_puller) {
		lane->tag->puller = lane->tag->second_puller;
		lane->tag->second_puller = NULL;
		inquiry_pull(lane);
		return;
	}
	if (lane->is_pulling && err)
		lane->tag->problem = jaco_arena_strdup(inquiry->call->arena, err->text);
	if (inquiry->n_begun < inquiry->n_tasks)
		inquiry_list_next(lane);
	if (++inquiry->n_ended < inquiry->n_tasks)
		return;
	inquiry->tags->is_answered = true;
	inquiry->looks->n_rounds++;
	jaco_call_on_cancel(inquiry->call, NULL, NULL);
	jaco_life_end(&inquiry->life);
	inquiry->done(inquiry->ctx);
}

static void inquiry_on_deadline(struct jaco_timer *timer, void *ctx)
{
	struct inquiry_lane *lane = ctx;

	jaco_client_cancel(lane->rpc);
	lane->inquiry->list_ms = HUNG_MS;
	inquiry_on_reply(lane, NULL, NULL);
}

void inquiry_begin(struct deployd *deployd, struct jaco_call *call, struct admission_tags *tags,
		   struct admission_looks *looks, void (*done)(void *ctx), void *ctx)
{
	struct jaco_daemon *daemon = deployd->daemon;
	struct inquiry *inquiry = jaco_alloc(sizeof(*inquiry));
	size_t n_tags = tags->is_answered ? 0 : tags->n;
	size_t n_tasks = n_tags + looks->n - looks->n_answered;

	*inquiry = (struct inquiry){.call = call,
				    .tags = tags,
				    .looks = looks,
				    .n_tags = n_tags,
				    .n_tasks = n_tasks,
				    .n_lanes = JACO_MIN(n_tasks, (size_t)LANES),
				    .list_ms = call->role & ROLE_ADMIN ? LIST_MS : HASTY_MS,
				    .done = done,
				    .ctx = ctx};
	jaco_life_begin(&inquiry->life, &daemon->loop, inquiry_on_over);
	jaco_client_open(&inquiry->client, &daemon->loop, daemon->raftd.path, NULL, NULL);
	for (size_t i = 0; i < inquiry->n_lanes; i++) {
		struct inquiry_lane *lane = &inquiry->lanes[i];

		lane->inquiry = inquiry;
		jaco_life_timer(&inquiry->life, &lane->deadline, inquiry_on_deadline, lane);
		inquiry_list_next(lane);
	}
	jaco_call_on_cancel(call, inquiry_on_cancel, inquiry);
}
