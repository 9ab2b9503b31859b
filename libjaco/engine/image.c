/* SPDX-License-Identifier: Apache-2.0
 *
 * image.c - lists, tags, removes, saves and loads engine images.  Archives are streamed. */
#include "libjaco/engine/call.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"

#define REGISTRY_MS 5000 /* an apply waits for it */

static void image_on_save_data(void *ctx, struct jaco_http_call *http, const void *data, size_t n)
{
	struct engine_call *call = ctx;

	if (!jaco_life_is_over(&call->life))
		call->each.data(call->ctx, data, n);
}

static void image_finish_save(struct engine_call *call, const struct jaco_http_reply *reply,
			      struct jaco_err *err)
{
	if (reply && reply->status == 404)
		err->code = JACO_IMAGE_NOT_FOUND;
	engine_call_complete(call, err);
}

struct engine_call *engine_image_save(struct engine *engine, const char *image,
				      void (*on_data)(void *ctx, const void *data, size_t n),
				      engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, image_finish_save, done, ctx);

	call->each.data = on_data;
	engine_call_request(call, "GET", "/images/get?names=", image, "",
			    (struct jaco_http_request){.on_data = image_on_save_data});
	return call;
}

struct engine_call *engine_container_export(struct engine *engine, const char *id,
					    void (*on_data)(void *ctx, const void *data, size_t n),
					    engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);

	call->each.data = on_data;
	engine_call_request(call, "GET", "/containers/", id, "/export",
			    (struct jaco_http_request){.on_data = image_on_save_data});
	return call;
}

#define UNPACK_ERROR "Error unpacking image " /* Docker 29 with containerd; then "NAME: reason" */

static void image_set_unpack_error(struct jaco_err *err, const char *text)
{
	const char *name = text + strlen(UNPACK_ERROR), *end = strstr(name, ": ");

	jaco_err_set(err, JACO_DOCKER_ERROR, "engine: %s", text);
	if (end)
		jaco_err_detail(err, "broken", "%.*s", (int)(end - name), name);
}

/* {"stream":"Loaded image ID: sha256:...\n"}, or "Loaded image: web:1".  The HTTP status is 200
 * even on errors. */
static void image_on_load_line(struct engine_call *call, const char *text, size_t n)
{
	struct engine_pull_line line;
	struct jaco_err err = JACO_ERR_INIT;
	const char *id;

	if (engine_json_pull(text, n, &line, &err) < 0)
		return;
	if (line.error[0])
		jaco_err_set(&call->stream_err, JACO_DOCKER_ERROR, "engine: %s", line.error);
	else if (jaco_str_starts(line.status, UNPACK_ERROR))
		image_set_unpack_error(&call->stream_err, line.status);
	id = strstr(line.status, ": sha256:");
	if (id)
		(void)jaco_str_copy(call->loaded, sizeof(call->loaded), id + 2);
}

static void image_on_load_data(void *ctx, struct jaco_http_call *http, const void *data, size_t n)
{
	engine_call_lines(ctx, data, n, image_on_load_line);
}

static void image_on_load_drained(void *ctx, struct jaco_http_call *http)
{
	struct engine_call *call = ctx;

	if (!jaco_life_is_over(&call->life))
		call->each.taken(call->ctx);
}

static void image_finish_load(struct engine_call *call, const struct jaco_http_reply *reply,
			      struct jaco_err *err)
{
	if (err->code == JACO_OK)
		*err = call->stream_err;
	engine_call_complete_id(call, call->loaded, err);
}

struct engine_call *engine_image_load(struct engine *engine, void (*on_room)(void *ctx),
				      engine_id_fn *done, void *ctx)
{
	static const char *const headers[] = {"Content-Type: application/x-tar", NULL};
	struct engine_call *call = engine_call_new(engine, image_finish_load, ctx);

	call->done.id = done;
	call->each.taken = on_room;
	engine_call_writes_image(call);
	engine_call_request(call, "POST", "/images/load?quiet=1", "", "",
			    (struct jaco_http_request){.headers = headers,
						       .is_fed = true,
						       .on_taken = image_on_load_drained,
						       .on_data = image_on_load_data});
	return call;
}

void engine_feed(struct engine_call *call, const void *data, size_t n)
{
	if (call->http)
		jaco_http_feed(call->http, data, n);
}

void engine_feed_end(struct engine_call *call)
{
	if (call->http)
		jaco_http_feed_end(call->http);
}

struct engine_call *engine_image_tag(struct engine *engine, const char *id, const char *name,
				     engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf repository = JACO_BUF_INIT;
	const char *slash = strrchr(name, '/');
	const char *colon = strchr(slash ? slash : name, ':');

	jaco_buf_add(&repository, name, colon ? (size_t)(colon - name) : strlen(name));
	engine_call_path(&path, "/images/", id, "/tag");
	engine_call_path(&path, "?repo=", jaco_buf_str(&repository), "");
	engine_call_path(&path, "&tag=", colon ? colon + 1 : "latest", "");
	engine_call_send(call, "POST", &path,
			 (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS});
	return call;
}

struct engine_call *engine_image_remove(struct engine *engine, const char *image,
					engine_done_fn *done, void *ctx)
{
	return engine_call_remove(engine, "/images/", image, "", done, ctx);
}

static void image_finish_list(struct engine_call *call, const struct jaco_http_reply *reply,
			      struct jaco_err *err)
{
	if (err->code == JACO_OK)
		(void)engine_json_image_list(reply->body, reply->body_bytes,
					     call->engine->info.is_podman, call->each.image,
					     call->ctx, err);
	engine_call_complete(call, err);
}

struct engine_call *engine_image_list(struct engine *engine,
				      void (*each)(void *ctx,
						   const struct engine_listed_image *image),
				      engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, image_finish_list, done, ctx);

	call->each.image = each;
	engine_call_request(call, "GET", "/images/json", "", "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						       .body_max = ENGINE_LIST_MAX});
	return call;
}

size_t engine_unsent(const struct engine_call *call)
{
	return call->http ? jaco_http_unsent(call->http) : 0;
}

static void image_finish_digest(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	char digest[ENGINE_ID_BYTES] = "";

	if (err->code == JACO_OK)
		(void)engine_json_descriptor(reply->body, reply->body_bytes, digest, err);
	engine_call_complete_id(call, digest, err);
}

struct engine_call *engine_image_digest(struct engine *engine, const char *image, const char *auth,
					engine_id_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, image_finish_digest, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf header = JACO_BUF_SECRET(0);
	const char *headers[2] = {NULL, NULL};

	call->done.id = done;
	engine_call_path(&path, "/distribution/", image, "/json");
	if (auth) {
		jaco_buf_printf(&header, "X-Registry-Auth: %s", auth);
		headers[0] = jaco_buf_str(&header);
	}
	engine_call_send(call, "GET", &path,
			 (struct jaco_http_request){.timeout_ms = REGISTRY_MS, .headers = headers});
	return call;
}
