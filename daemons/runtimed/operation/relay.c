/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/operation/relay.h"

#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"

#define WATER_HIGH  (1U << 20)
#define WATER_LOW   (512U << 10)
#define OUT_POLL_MS 2
#define IN_POLL_MS  1

/* --- the node that answers --- */

void relay_out_resume(struct relay_out *out)
{
	jaco_timer_disarm(&out->poll);
	if (out->copier)
		copier_pause(out->copier, false);
}

static void relay_out_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct relay_out *out = ctx;

	if (out->call && jaco_call_queued(out->call) > WATER_LOW)
		jaco_timer_arm(timer, OUT_POLL_MS);
	else
		relay_out_resume(out);
}

void relay_out_init(struct relay_out *out, struct jaco_life *life)
{
	jaco_life_timer(life, &out->poll, relay_out_on_poll, out);
}

int relay_out_send(struct relay_out *out, const void *data, size_t n, struct jaco_err *err)
{
	struct wire_volume_piece piece = {.data = {data, n}, .unsaved = out->is_unsaved};

	JACO_SET(&piece, volume_piece, frozen_ms, (uint32_t)out->frozen_ms);
	if (jaco_call_event(out->call, runtimed_volume_send, &piece, err) < 0)
		return jaco_err_pass(err);
	if (out->copier && jaco_call_queued(out->call) > WATER_HIGH) {
		copier_pause(out->copier, true);
		jaco_timer_arm_if_idle(&out->poll, OUT_POLL_MS);
	}
	return 0;
}

void relay_out_finish(struct relay_out *out, const struct jaco_err *err)
{
	struct jaco_call *call = out->call;

	if (!call)
		return;
	out->call = NULL;
	if (err)
		jaco_call_fail(call, err);
	else
		jaco_call_end(call);
}

/* --- the node that calls --- */

struct relay_in {
	struct jaco_life life;
	struct jaco_client client; /* dedicated: it is paused while the copier is slow */
	struct jaco_pending *rpc;
	struct jaco_timer poll;
	struct copier *copier;
	const struct relay_in_ops *ops;
	void *ctx;
};

static void relay_in_on_over(struct jaco_life *life)
{
	struct relay_in *in = JACO_CONTAINER_OF(life, struct relay_in, life);

	jaco_client_close(&in->client);
	jaco_free(in);
}

static void relay_in_on_poll(struct jaco_timer *timer, void *ctx)
{
	struct relay_in *in = ctx;

	if (copier_has_room(in->copier))
		jaco_client_listen(&in->client, true);
	else
		jaco_timer_arm(timer, IN_POLL_MS);
}

static void relay_in_on_piece(void *ctx, const void *event)
{
	const struct wire_volume_piece *piece = event;
	struct relay_in *in = ctx;

	copier_write(in->copier, piece->data.data, piece->data.n);
	if (!copier_has_room(in->copier)) {
		jaco_client_listen(&in->client, false);
		jaco_timer_arm_if_idle(&in->poll, IN_POLL_MS);
	}
	if (in->ops->on_data)
		in->ops->on_data(in->ctx, piece);
}

static void relay_in_on_end(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct relay_in *in = ctx;

	in->rpc = NULL;
	in->ops->on_end(in->ctx, err);
}

struct relay_in *relay_in_begin(struct runtimed *rt, const struct wire_volume_send *req,
				struct copier *copier, const struct relay_in_ops *ops, void *ctx)
{
	struct relay_in *in = jaco_alloc(sizeof(*in));

	in->copier = copier;
	in->ops = ops;
	in->ctx = ctx;
	jaco_life_begin(&in->life, rt->loop, relay_in_on_over);
	jaco_life_timer(&in->life, &in->poll, relay_in_on_poll, in);
	jaco_client_open(&in->client, rt->loop, rt->daemon->raftd.path, NULL, NULL);
	in->client.once = true;
	jaco_timer_disarm(&in->client.retry);
	in->rpc = jaco_client_stream(&in->client, &wire_runtimed_volume_send, req,
				     relay_in_on_piece, relay_in_on_end, in);
	return in;
}

void relay_in_end(struct relay_in *in)
{
	if (!in)
		return;
	jaco_client_cancel(in->rpc);
	in->rpc = NULL;
	jaco_life_end(&in->life);
}
