/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/attach_inner.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"
#include "libjaco/io/sock.h"

static void on_attach_over(struct jaco_life *life)
{
	struct engine_attach *attach = JACO_CONTAINER_OF(life, struct engine_attach, life);

	jaco_fd_close(&attach->fd);
	if (attach->has_chan)
		jaco_chan_close(&attach->chan);
	owners_fini(&attach->owners);
	jaco_free(attach->archive);
	jaco_free(attach->terminal.user);
	jaco_free(attach);
}

void engine_attach_start(struct engine_attach *attach)
{
	attach->stage = STAGE_STREAMING;
	if (attach->ops->on_start)
		attach->ops->on_start(attach->ctx);
}

void engine_attach_release(struct engine_attach *attach)
{
	engine_cancel(attach->call);
	engine_cancel(attach->resize);
	attach->call = attach->resize = NULL;
	jaco_life_end(&attach->life);
}

void engine_attach_complete(struct engine_attach *attach, const struct jaco_err *err)
{
	if (jaco_life_is_over(&attach->life))
		return;
	engine_attach_release(attach);
	attach->ops->on_end(attach->ctx, attach->status, err);
}

int64_t engine_attach_head(const struct engine_attach *attach, const struct jaco_buf *in,
			   struct jaco_err *err)
{
	const char *end = strstr(jaco_buf_str(in), "\r\n\r\n");
	const char *status = strchr(jaco_buf_str(in), ' ');
	char text[ENGINE_TEXT_BYTES];

	if (!end || !status)
		return 0;
	end += strlen("\r\n\r\n");
	if (jaco_str_starts(status, " 101") || jaco_str_starts(status, " 200"))
		return end - in->data;
	engine_json_message(end, in->n - (size_t)(end - in->data), &attach->engine->filter, text);
	return jaco_err_set(err, JACO_DOCKER_ERROR, "engine: %s", *text ? text : "no reason given");
}

int engine_attach_request(struct engine_attach *attach, const struct jaco_buf *request,
			  const struct jaco_chan_ops *ops, struct jaco_err *err)
{
	struct jaco_addr addr;
	bool is_pending = false;
	int fd;

	if (jaco_addr_unix(&addr, attach->engine->socket, err) < 0)
		return -(int)err->code;
	fd = jaco_sock_connect(&addr, &is_pending, err);
	if (fd < 0)
		return fd;
	jaco_chan_open(&attach->chan, &attach->life, fd, is_pending, ENGINE_ATTACH_INPUT, ops,
		       attach);
	attach->has_chan = attach->chan.hears_out = true; /* read on after a write fails */
	attach->stage = STAGE_REQUESTED;
	jaco_chan_send(&attach->chan, request->data, request->n);
	return 0;
}

struct engine_attach *engine_attach_new(struct engine *engine, enum engine_attach_kind kind,
					const struct engine_attach_ops *ops, void *ctx)
{
	struct engine_attach *attach = jaco_alloc(sizeof(*attach));

	attach->engine = engine;
	attach->kind = kind;
	attach->ops = ops;
	attach->ctx = ctx;
	attach->fd = -1;
	jaco_life_begin(&attach->life, engine->loop, on_attach_over);
	return attach;
}
