/* SPDX-License-Identifier: Apache-2.0
 *
 * network.c - inspects, creates, connects, disconnects and removes engine networks. */
#include "libjaco/engine/call.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"
#include "libjaco/model/engine_api.h"

static void network_finish_inspect(struct engine_call *call, const struct jaco_http_reply *reply,
				   struct jaco_err *err)
{
	struct engine_network network;
	bool is_absent = reply && reply->status == 404;

	if (is_absent)
		jaco_err_clear(err);
	else if (reply && err->code == JACO_OK)
		(void)engine_json_network(reply->body, reply->body_bytes, &network, err);
	if (engine_call_end(call))
		call->done.network(call->ctx, err->code || is_absent ? NULL : &network,
				   err->code ? err : NULL);
}

struct engine_call *engine_network_inspect(struct engine *engine, const char *name,
					   engine_network_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, network_finish_inspect, ctx);

	call->done.network = done;
	engine_call_get(call, "/networks/", name, "", ENGINE_QUICK_MS);
	return call;
}

struct engine_call *engine_network_create(struct engine *engine,
					  const struct engine_network_spec *spec,
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;

	if (engine->info.is_podman) {
		engine_podman_network_json(spec, &body);
		engine_call_post(call, ENGINE_PODMAN_NETWORK_PATH, "", "", &body);
	} else {
		engine_network_json(spec, &engine->info, &body);
		engine_call_post(call, "/networks/create", "", "", &body);
	}
	return call;
}

static void network_finish_list(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	if (err->code == JACO_OK)
		(void)engine_json_network_list(reply->body, reply->body_bytes, call->filter,
					       call->each.network, call->ctx, err);
	engine_call_complete(call, err);
}

struct engine_call *engine_network_list(struct engine *engine, const char *cluster_id,
					void (*each)(void *ctx, const struct engine_network *net),
					engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, network_finish_list, done, ctx);

	call->each.network = each;
	engine_call_list(call, "/networks?", cluster_id, ENGINE_QUICK_MS);
	return call;
}

struct engine_call *engine_network_remove(struct engine *engine, const char *name,
					  engine_done_fn *done, void *ctx)
{
	return engine_call_remove(engine, "/networks/", name, "", done, ctx);
}

struct engine_call *engine_network_connect(struct engine *engine, const char *name,
					   const struct jaco_buf *body, engine_done_fn *done,
					   void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);
	char where[32] = "/networks/";

	if (engine->info.api_offered >= JACO_API_CONNECT_MAC)
		jaco_str_format(where, sizeof(where), "/v1.%d/networks/", JACO_API_CONNECT_MAC);
	engine_call_post(call, where, name, "/connect", body);
	return call;
}

struct engine_call *engine_network_disconnect(struct engine *engine, const char *name,
					      const char *container_id, engine_done_fn *done,
					      void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);

	engine_call_post_json(call, "/networks/", name, "/disconnect",
			      json_pack("{s:s}", "Container", container_id));
	return call;
}

/* --- disconnecting all containers --- */

static void network_disconnect_next(struct engine_call *call);

static void network_finish_disconnect(struct engine_call *call, const struct jaco_http_reply *reply,
				      struct jaco_err *err)
{
	bool is_gone = reply && reply->status == 404;

	if (err->code != JACO_OK && !is_gone && call->stream_err.code == JACO_OK)
		call->stream_err = *err; /* continue, and report the first error */
	network_disconnect_next(call);
}

static void network_disconnect_next(struct engine_call *call)
{
	jaco_auto(jaco_ptr) char *id = NULL;

	if (call->queue.n == 0) {
		engine_call_complete(call, &call->stream_err);
		return;
	}
	id = (char *)call->queue.items[--call->queue.n];
	call->finish = network_finish_disconnect;
	engine_call_post_json(call, jaco_buf_str(&call->then_path), "", "",
			      json_pack("{s:s, s:b}", "Container", id, "Force", 1));
}

static void network_finish_members(struct engine_call *call, const struct jaco_http_reply *reply,
				   struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	const char *id;
	json_t *value;

	if (reply && reply->status == 404)
		jaco_err_clear(err);
	if (!root) {
		engine_call_complete(call, err);
		return;
	}
	json_object_foreach(json_object_get(root, "Containers"), id, value)
		engine_call_enqueue(call, id);
	network_disconnect_next(call);
}

struct engine_call *engine_network_empty(struct engine *engine, const char *name,
					 engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, network_finish_members, done, ctx);

	engine_call_path(&call->then_path, "/networks/", name, "/disconnect");
	engine_call_get(call, "/networks/", name, "", ENGINE_QUICK_MS);
	return call;
}
