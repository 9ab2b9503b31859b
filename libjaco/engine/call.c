/* SPDX-License-Identifier: Apache-2.0
 *
 * call.c - sends a request to the engine and dispatches its reply. */
#include "libjaco/engine/call.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/engine/json_out.h"

/* The only place that frees a call (life.h).  No function on the stack uses it any more. */
static void on_call_over(struct jaco_life *life)
{
	struct engine_call *call = JACO_CONTAINER_OF(life, struct engine_call, life);

	jaco_http_cancel(call->http);
	if (call->on_over)
		call->on_over(call);
	jaco_free(call->image);
	TAILQ_REMOVE(&call->engine->calls, call, entry);
	jaco_buf_fini(&call->line);
	jaco_buf_fini(&call->then_path);
	jaco_buf_fini(&call->then_body);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(call->demux.lines); i++)
		jaco_buf_fini(&call->demux.lines[i]);
	for (size_t i = 0; i < call->queue.n; i++)
		jaco_free((char *)call->queue.items[i]);
	jaco_free(call->queue.items);
	jaco_free(call);
}

void engine_cancel(struct engine_call *call)
{
	if (call)
		jaco_life_end(&call->life);
}

bool engine_call_end(struct engine_call *call)
{
	bool is_awaited = !jaco_life_is_over(&call->life);

	jaco_life_end(&call->life);
	return is_awaited;
}

/* call->http may be NULL: the last lines of a log are delivered after the request has ended. */
void engine_pause(struct engine_call *call, bool on)
{
	if (call->http)
		jaco_http_pause(call->http, on);
}

struct engine_call *engine_call_new(struct engine *engine, engine_finish_fn *finish, void *ctx)
{
	struct engine_call *call = jaco_alloc(sizeof(*call));

	jaco_life_begin(&call->life, engine->loop, on_call_over);
	call->engine = engine;
	call->finish = finish;
	call->ctx = ctx;
	call->line = JACO_BUF_BOUND(ENGINE_LINE_MAX_BYTES);
	TAILQ_INSERT_TAIL(&engine->calls, call, entry);
	return call;
}

struct engine_call *engine_call_begin(struct engine *engine, engine_finish_fn *finish,
				      engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, finish, ctx);

	call->done.plain = done;
	return call;
}

void engine_set_filter(struct engine *engine, struct engine_filter filter)
{
	engine->filter = filter;
}

/* Convert an error reply to @err, and a Podman status to the one that Docker would send. */
static void call_set_error(const struct engine *engine, struct jaco_http_reply *reply,
			   struct jaco_err *err)
{
	char text[ENGINE_TEXT_BYTES];

	engine_json_message(reply->body, reply->body_bytes, &engine->filter, text);
	if (engine->info.is_podman)
		reply->status = engine_podman_status(reply->status, text);
	jaco_err_set(err, JACO_DOCKER_ERROR, "engine: %s (HTTP %d)",
		     *text ? text : "no reason given", reply->status);
}

static void call_on_reply(void *ctx, const struct jaco_http_reply *reply,
			  const struct jaco_err *why)
{
	struct engine_call *call = ctx;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_http_reply copy;

	call->http = NULL;
	if (jaco_life_is_over(&call->life))
		return;
	if (why) {
		jaco_err_set(&err, why->code, "engine at %s: %s", call->engine->socket, why->text);
		call->finish(call, NULL, &err);
		return;
	}
	copy = *reply;
	if (copy.status >= 400)
		call_set_error(call->engine, &copy, &err);
	call->finish(call, &copy, &err);
}

void engine_call_send(struct engine_call *call, const char *method, const struct jaco_buf *path,
		      struct jaco_http_request request)
{
	static const char *const json[] = {"Content-Type: application/json", NULL};
	struct engine *engine = call->engine;
	jaco_auto(jaco_buf) struct jaco_buf url = JACO_BUF_INIT;

	if (engine->info.api_major && !jaco_str_starts(jaco_buf_str(path), "/v"))
		jaco_buf_printf(&url, "http://engine/v%u.%u%s", engine->info.api_major,
				engine->info.api_minor, jaco_buf_str(path));
	else
		jaco_buf_printf(&url, "http://engine%s", jaco_buf_str(path));
	request.method = method;
	request.url = jaco_buf_str(&url);
	request.unix_path = engine->socket;
	if (request.body && !request.headers)
		request.headers = json;
	call->http = jaco_http_start(engine->http, &request, call_on_reply, call);
}

void engine_call_path(struct jaco_buf *path, const char *before, const char *name,
		      const char *after)
{
	jaco_buf_add_str(path, before);
	jaco_http_escape(path, name);
	jaco_buf_add_str(path, after);
}

void engine_call_request(struct engine_call *call, const char *method, const char *before,
			 const char *name, const char *after, struct jaco_http_request request)
{
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	engine_call_path(&path, before, name, after);
	engine_call_send(call, method, &path, request);
}

void engine_call_post(struct engine_call *call, const char *before, const char *name,
		      const char *after, const struct jaco_buf *body)
{
	engine_call_request(call, "POST", before, name, after,
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						       .body = body->data,
						       .body_bytes = body->n});
}

void engine_call_post_json(struct engine_call *call, const char *before, const char *name,
			   const char *after, json_t *take_body)
{
	jaco_auto(jaco_buf) struct jaco_buf body = JACO_BUF_INIT;

	json_out_dump(take_body, false, &body);
	json_decref(take_body);
	engine_call_post(call, before, name, after, &body);
}

void engine_call_enqueue(struct engine_call *call, const char *text)
{
	struct jaco_strings *queue = &call->queue;

	queue->items = jaco_realloc(queue->items, (queue->n + 1) * sizeof(*queue->items));
	queue->items[queue->n++] = jaco_strdup(text);
}

void engine_call_filter(struct jaco_buf *path, json_t *take_filter)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	json_out_dump(take_filter, false, &text);
	json_decref(take_filter);
	jaco_buf_add_str(path, "filters=");
	jaco_http_escape(path, jaco_buf_str(&text));
}

json_t *engine_call_cluster_filter(const char *cluster_id)
{
	return json_pack("{s:[o]}", "label", json_sprintf("jaco.cluster_id=%s", cluster_id));
}

/* --- completion --- */

void engine_call_complete(struct engine_call *call, const struct jaco_err *err)
{
	if (engine_call_end(call))
		call->done.plain(call->ctx, err->code ? err : NULL);
}

void engine_call_complete_id(struct engine_call *call, const char *id, const struct jaco_err *err)
{
	if (engine_call_end(call))
		call->done.id(call->ctx, err->code ? NULL : id, err->code ? err : NULL);
}

json_t *engine_call_object(const struct jaco_http_reply *reply, struct jaco_err *err)
{
	return err->code ? NULL : json_cursor_load_object(reply->body, reply->body_bytes, err);
}

void engine_call_finish(struct engine_call *call, const struct jaco_http_reply *reply,
			struct jaco_err *err)
{
	engine_call_complete(call, err);
}

/* 404 and 304 mean that there is nothing left to do. */
void engine_call_finish_gone(struct engine_call *call, const struct jaco_http_reply *reply,
			     struct jaco_err *err)
{
	if (reply && reply->status == 404)
		jaco_err_clear(err);
	if (reply && (reply->status == 403 || reply->status == 409))
		err->code = JACO_CONFLICT;
	engine_call_complete(call, err);
}

void engine_call_get(struct engine_call *call, const char *before, const char *name,
		     const char *after, int64_t timeout_ms)
{
	engine_call_request(call, "GET", before, name, after,
			    (struct jaco_http_request){.timeout_ms = timeout_ms,
						       .body_max = ENGINE_INSPECT_MAX});
}

void engine_call_list(struct engine_call *call, const char *path, const char *cluster_id,
		      int64_t timeout_ms)
{
	jaco_auto(jaco_buf) struct jaco_buf whole = JACO_BUF_INIT;

	(void)jaco_str_copy(call->filter, sizeof(call->filter), cluster_id);
	jaco_buf_add_str(&whole, path);
	engine_call_filter(&whole, engine_call_cluster_filter(cluster_id));
	engine_call_send(
		call, "GET", &whole,
		(struct jaco_http_request){.timeout_ms = timeout_ms, .body_max = ENGINE_LIST_MAX});
}

struct engine_call *engine_call_remove(struct engine *engine, const char *before, const char *name,
				       const char *after, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish_gone, done, ctx);

	engine_call_request(call, "DELETE", before, name, after,
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS});
	return call;
}
