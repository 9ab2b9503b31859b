/* SPDX-License-Identifier: Apache-2.0
 *
 * docker.c - implements the non-streaming engine calls: handshake, containers and images. */
#include "libjaco/engine/call.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"

#define USAGE_MAX (256 * 1024)

static void docker_finish_create(struct engine_call *call, const struct jaco_http_reply *reply,
				 struct jaco_err *err)
{
	char id[ENGINE_ID_BYTES] = "";

	if (reply && reply->status == 404)
		err->code = JACO_IMAGE_NOT_FOUND;
	else if (reply && reply->status == 409)
		err->code = JACO_CONFLICT;
	if (err->code == JACO_OK)
		(void)engine_json_id(reply->body, reply->body_bytes, id, err);
	engine_call_complete_id(call, id, err);
}

static void docker_finish_image(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	struct engine_image image;

	if (reply && reply->status == 404)
		err->code = JACO_IMAGE_NOT_FOUND;
	if (err->code == JACO_OK)
		(void)engine_json_image(reply->body, reply->body_bytes,
					call->engine->info.is_podman, &image, err);
	if (err->code == JACO_OK && call->exact[0] &&
	    !engine_json_image_has_digest(reply->body, reply->body_bytes, call->exact))
		jaco_err_set(err, JACO_IMAGE_NOT_FOUND, "no such image: %s", call->exact);
	if (err->code == JACO_OK)
		engine_call_complete_image(call, &image);
	else if (engine_call_end(call))
		call->done.image(call->ctx, NULL, err);
}

static void docker_finish_container(struct engine_call *call, const struct jaco_http_reply *reply,
				    struct jaco_err *err)
{
	struct engine_container container;
	bool is_absent = reply && reply->status == 404;

	if (is_absent)
		jaco_err_clear(err);
	else if (err->code == JACO_OK)
		(void)engine_json_container(reply->body, reply->body_bytes, &call->engine->filter,
					    &container, err);
	if (engine_call_end(call))
		call->done.container(call->ctx, err->code || is_absent ? NULL : &container,
				  err->code ? err : NULL);
}

/* --- handshake --- */

static void docker_finish_version(struct engine_call *call, const struct jaco_http_reply *reply,
				  struct jaco_err *err)
{
	if (err->code == JACO_OK)
		(void)engine_json_version(reply->body, reply->body_bytes, &call->engine->info, err);
	engine_call_complete(call, err);
}

static int docker_negotiate_api(struct engine_info *info, const char *offered, struct jaco_err *err)
{
	uint64_t minor = 0;

	if (!offered || !jaco_str_starts(offered, "1.") ||
	    !jaco_str_to_u64(offered + 2, 100000, &minor) || minor < ENGINE_API_MINOR_MIN)
		return jaco_err_set(err, JACO_DOCKER_ERROR,
				    "the engine has API version %.16s, but JACO needs 1.%d to 1.%d",
				    offered ? offered : "unknown", ENGINE_API_MINOR_MIN,
				    ENGINE_API_MINOR_MAX);
	info->api_major = 1;
	info->api_minor = (unsigned)JACO_MIN(minor, ENGINE_API_MINOR_MAX);
	info->api_offered = (unsigned)minor;
	return 0;
}

static void docker_finish_ping(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	struct engine_info info = {.server_version = ""};
	const char *server;

	if (err->code == JACO_OK)
		(void)docker_negotiate_api(&info, jaco_http_header(reply->call, "Api-Version"),
					   err);
	if (err->code != JACO_OK) {
		engine_call_complete(call, err);
		return;
	}
	server = jaco_http_header(reply->call, "Server");
	info.is_podman = server && jaco_str_starts(server, "Libpod/");
	info.is_remap_unknown = !info.is_podman;
	if (info.is_remap_unknown) { /* probably unchanged */
		info.first_uid = call->engine->info.first_uid;
		info.first_gid = call->engine->info.first_gid;
	}
	call->engine->info = info;
	call->finish = docker_finish_version;
	engine_call_request(call, "GET", "/version", "", "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS});
}

struct engine_call *engine_hello(struct engine *engine, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, docker_finish_ping, done, ctx);

	engine->info = (struct engine_info){.server_version = "",
					    .first_uid = engine->info.first_uid,
					    .first_gid = engine->info.first_gid};
	engine_call_request(call, "GET", "/_ping", "", "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS});
	return call;
}

static void docker_finish_data_dir(struct engine_call *call, const struct jaco_http_reply *reply,
				   struct jaco_err *err)
{
	char path[ENGINE_NAME_BYTES] = "";

	if (err->code == JACO_OK)
		(void)engine_json_info(reply->body, reply->body_bytes, &call->engine->info, path,
				       err);
	if (err->code == JACO_OK)
		memcpy(call->engine->data_dir, path, sizeof(path));
	engine_call_complete_id(call, path, err);
}

const char *engine_get_data_dir(const struct engine *engine)
{
	return engine->data_dir;
}

struct engine_call *engine_data_dir(struct engine *engine, engine_id_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, docker_finish_data_dir, ctx);

	call->done.id = done;
	engine_call_get(call, "/info", "", "", ENGINE_INFO_MS);
	return call;
}

/* --- containers --- */

static void docker_finish_list(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	if (err->code == JACO_OK)
		(void)engine_json_container_list(reply->body, reply->body_bytes, call->filter,
						 call->each.container, call->ctx, err);
	engine_call_complete(call, err);
}

struct engine_call *engine_container_list(struct engine *engine, const char *cluster_id,
					  void (*each)(void *ctx, const struct engine_container *c),
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, docker_finish_list, done, ctx);

	call->each.container = each;
	engine_call_list(call, "/containers/json?all=1&", cluster_id, ENGINE_SLOW_MS);
	return call;
}

struct engine_call *engine_container_inspect(struct engine *engine, const char *id,
					     engine_container_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, docker_finish_container, ctx);

	call->done.container = done;
	engine_call_get(call, "/containers/", id, "/json", ENGINE_SLOW_MS);
	return call;
}

static void docker_finish_compare(struct engine_call *call, const struct jaco_http_reply *reply,
				  struct jaco_err *err)
{
	if (err->code == JACO_OK)
		(void)engine_json_compare(reply->body, reply->body_bytes,
					  jaco_buf_str(&call->then_body), err);
	engine_call_complete(call, err);
}

struct engine_call *engine_container_compare(struct engine *engine, const char *id,
					     const struct jaco_buf *request, engine_done_fn *done,
					     void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, docker_finish_compare, done, ctx);

	jaco_buf_add(&call->then_body, request->data, request->n);
	engine_call_get(call, "/containers/", id, "/json", ENGINE_SLOW_MS);
	return call;
}

static void docker_finish_usage(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	struct engine_usage usage;

	if (err->code == JACO_OK)
		(void)engine_json_usage(reply->body, reply->body_bytes, &usage, err);
	if (engine_call_end(call))
		call->done.usage(call->ctx, err->code ? NULL : &usage, err->code ? err : NULL);
}

/* One sample, without waiting for rates. */
struct engine_call *engine_container_usage(struct engine *engine, const char *id,
					   engine_usage_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, docker_finish_usage, ctx);

	call->done.usage = done;
	engine_call_request(
		call, "GET", "/containers/", id, "/stats?stream=false&one-shot=true",
		(struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS, .body_max = USAGE_MAX});
	return call;
}

struct engine_call *engine_container_create(struct engine *engine, const char *name,
					    const struct jaco_service *service,
					    const struct jaco_buf *body, engine_id_fn *done,
					    void *ctx)
{
	struct engine_call *call = engine_call_new(engine, docker_finish_create, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	call->done.id = done;
	engine_call_path(&path, "/containers/create?name=", name, "");
	if (service->platform)
		engine_call_path(&path, "&platform=", service->platform, "");
	engine_call_after_volumes(call, service, &path, body);
	return call;
}

struct engine_call *engine_container_start(struct engine *engine, const char *id,
					   engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);

	engine_call_request(call, "POST", "/containers/", id, "/start",
			    (struct jaco_http_request){.timeout_ms = ENGINE_CREATE_MS});
	return call;
}

struct engine_call *engine_container_stop(struct engine *engine, const char *id, int grace_s,
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish_gone, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	engine_call_path(&path, "/containers/", id, "/stop");
	if (grace_s >= 0)
		jaco_buf_printf(&path, "?t=%d", grace_s);
	/* Without @grace_s, only the engine knows the grace period.  The compose file bounds the
	 * caller's drain, so this timeout only guards against a hung engine. */
	engine_call_send(call, "POST", &path,
			 (struct jaco_http_request){
				 .timeout_ms = grace_s < 0
						       ? 3600 * 1000
						       : grace_s * 1000 + ENGINE_STOP_MARGIN_MS});
	return call;
}

struct engine_call *engine_container_pause(struct engine *engine, const char *id, bool on,
					   engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);

	engine_call_request(call, "POST", "/containers/", id, on ? "/pause" : "/unpause",
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS});
	return call;
}

struct engine_call *engine_container_signal(struct engine *engine, const char *id,
					    const char *signal, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish_gone, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	engine_call_path(&path, "/containers/", id, "");
	engine_call_path(&path, "/kill?signal=", signal, "");
	engine_call_send(call, "POST", &path,
			 (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS});
	return call;
}

struct engine_call *engine_container_rename(struct engine *engine, const char *id, const char *name,
					    engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish_gone, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	engine_call_path(&path, "/containers/", id, "");
	engine_call_path(&path, "/rename?name=", name, "");
	engine_call_send(call, "POST", &path,
			 (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS});
	return call;
}

struct engine_call *engine_container_remove(struct engine *engine, const char *id,
					    engine_done_fn *done, void *ctx)
{
	return engine_call_remove(engine, "/containers/", id, "?force=1&v=1", done, ctx);
}

struct engine_call *engine_container_put(struct engine *engine, const char *id,
					 const struct jaco_buf *tar, engine_done_fn *done,
					 void *ctx)
{
	static const char *const headers[] = {"Content-Type: application/x-tar", NULL};
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);

	engine_call_request(call, "PUT", "/containers/", id, "/archive?path=%2F",
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						       .headers = headers,
						       .body = tar->data,
						       .body_bytes = tar->n});
	return call;
}

/* --- images --- */

void engine_image_tagged(const char *image, struct jaco_buf *out)
{
	const char *slash = strrchr(image, '/');

	jaco_buf_add_str(out, image);
	if (!strchr(image, '@') && !strchr(slash ? slash : image, ':'))
		jaco_buf_add_str(out, ":latest");
}

struct engine_call *engine_image_inspect(struct engine *engine, const char *image,
					 engine_image_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, docker_finish_image, ctx);
	char where[32] = "/images/";

	call->done.image = done;
	if (engine->info.api_offered >= ENGINE_API_ORIGINS)
		jaco_str_format(where, sizeof(where), "/v1.%d/images/", ENGINE_API_ORIGINS);
	engine_call_get(call, where, image, "/json", ENGINE_QUICK_MS);
	return call;
}

struct engine_call *engine_image_inspect_strict(struct engine *engine, const char *image,
						engine_image_fn *done, void *ctx)
{
	struct engine_call *call = engine_image_inspect(engine, image, done, ctx);

	/* Docker checks the repository itself, and with containerd it may list no digests. */
	if (engine->info.is_podman && strchr(image, '@'))
		(void)jaco_str_copy(call->exact, sizeof(call->exact), image);
	return call;
}

/* --- lifecycle --- */

struct engine *engine_new(struct jaco_loop *loop, const char *socket_path)
{
	struct engine *engine = jaco_alloc(sizeof(*engine));

	TAILQ_INIT(&engine->calls);
	engine->loop = loop;
	engine->http = jaco_http_new(loop);
	engine->socket = jaco_strdup(socket_path);
	return engine;
}

void engine_free(struct engine *engine)
{
	struct engine_call *call;

	if (!engine)
		return;
	TAILQ_FOREACH(call, &engine->calls, entry)
		engine_cancel(call);
	jaco_life_settle(engine->loop);
	jaco_http_free(engine->http);
	jaco_free(engine->socket);
	jaco_free(engine);
}

const struct engine_info *engine_info(const struct engine *engine)
{
	return &engine->info;
}

const char *engine_socket(const struct engine *engine)
{
	return engine->socket;
}

void engine_set_socket(struct engine *engine, const char *socket_path)
{
	jaco_free(engine->socket);
	engine->socket = jaco_strdup(socket_path);
}
