/* SPDX-License-Identifier: Apache-2.0
 *
 * changes.c - asks which files a container has written, and when.
 *
 * Docker Engine API, "ContainerChanges" and "ContainerArchiveInfo". */
#include "libjaco/engine/call.h"

#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"

#define CHANGES_MAX (16u << 20) /* about 200,000 files; the loop waits while they are parsed */
#define STAT_MAX    4096
#define MODE_TYPE   0x8f280000 /* Go's os.ModeType */

enum changes_kind { CHANGES_MODIFIED, CHANGES_ADDED, CHANGES_DELETED };

static void changes_finish_list(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	json_auto_t *list =
		err->code ? NULL
			  : json_loadb(reply->body, reply->body_bytes, JSON_DECODE_ANY, NULL);

	if (!err->code && !json_is_array(list) && !json_is_null(list))
		jaco_err_set(err, JACO_DOCKER_ERROR, "the engine sent an invalid list of changes");
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *one = json_array_get(list, i);
		const char *path = json_string_value(json_object_get(one, "Path"));
		json_int_t kind = json_integer_value(json_object_get(one, "Kind"));

		if (path && kind != CHANGES_DELETED)
			call->each.change(call->ctx, path, kind == CHANGES_ADDED);
	}
	engine_call_complete(call, err);
}

struct engine_call *engine_container_changes(struct engine *engine, const char *id,
					     engine_change_fn *each, engine_done_fn *done,
					     void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, changes_finish_list, done, ctx);

	call->each.change = each;
	engine_call_request(
		call, "GET", "/containers/", id, "/changes",
		(struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS, .body_max = CHANGES_MAX});
	return call;
}

static void changes_finish_stat(struct engine_call *call, const struct jaco_http_reply *reply,
				struct jaco_err *err)
{
	const char *text =
		err->code ? NULL : jaco_http_header(reply->call, "X-Docker-Container-Path-Stat");
	char json[STAT_MAX];
	long n = text ? jaco_base64_decode(text, (uint8_t *)json, sizeof(json)) : -1;
	json_auto_t *root = n > 0 ? json_cursor_load_object(json, (size_t)n, err) : NULL;
	struct json_cursor at = {.object = root, .where = "", .err = err};

	if (reply && reply->status == 404)
		err->code = JACO_PATH_NOT_FOUND;
	if (root && !(json_cursor_int(&at, "mode") & MODE_TYPE))
		call->each.time(call->ctx, json_cursor_time(&at, "mtime"));
	engine_call_complete(call, err);
}

struct engine_call *engine_container_stat(struct engine *engine, const char *id, const char *path,
					  void (*each)(void *ctx, int64_t modified_ms),
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, changes_finish_stat, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf url = JACO_BUF_INIT;

	call->each.time = each;
	engine_call_path(&url, "/containers/", id, "/archive?path=");
	jaco_http_escape(&url, path);
	engine_call_send(call, "HEAD", &url,
			 (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS});
	return call;
}
