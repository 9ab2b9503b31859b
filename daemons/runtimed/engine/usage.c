/* SPDX-License-Identifier: Apache-2.0
 *
 * usage.c - reads one sample of a container's CPU and memory usage, without waiting for rates. */
#include "daemons/runtimed/engine/call.h"
#include "daemons/runtimed/engine/engine.h"
#include "daemons/runtimed/engine/json_cursor.h"

#define USAGE_MAX (256 * 1024)

static void usage_finish_stats(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	struct engine_usage usage = {.cpu_ns = 0};
	json_t *root = NULL;

	if (reply && err->code == JACO_OK)
		root = json_cursor_load_object(reply->body, reply->body_bytes, err);
	if (root) {
		struct json_cursor top = {.object = root, .where = "stats", .err = err};
		struct json_cursor cpu = json_cursor_enter(&top, "cpu_stats"),
				   memory = json_cursor_enter(&top, "memory_stats");
		struct json_cursor time = json_cursor_enter(&cpu, "cpu_usage"),
				   kinds = json_cursor_enter(&memory, "stats");
		int64_t used = json_cursor_int(&memory, "usage"),
			cache = json_cursor_int(&kinds, "inactive_file");

		if (!cache) /* cgroup v1 */
			cache = json_cursor_int(&kinds, "total_inactive_file");
		usage.cpu_ns = (uint64_t)json_cursor_int(&time, "total_usage");
		usage.memory_bytes = (uint64_t)(used > cache ? used - cache : used);
	}
	json_decref(root);
	if (engine_call_end(call))
		call->done.usage(call->ctx, err->code ? NULL : &usage, err->code ? err : NULL);
}

struct engine_call *engine_container_usage(struct engine *engine, const char *id,
					   engine_usage_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, usage_finish_stats, ctx);

	call->done.usage = done;
	engine_call_request(
		call, "GET", "/containers/", id, "/stats?stream=false&one-shot=true",
		(struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS, .body_max = USAGE_MAX});
	return call;
}
