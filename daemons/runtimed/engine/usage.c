/* SPDX-License-Identifier: Apache-2.0
 *
 * usage.c - reads one sample of a container's CPU and memory usage, without waiting for rates,
 * and finds what uses the engine's disk. */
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

static void usage_keep_largest(struct engine_largest *largest, enum jaco_faults_id kind,
			       const json_t *name, json_int_t bytes)
{
	const char *text = json_is_string(name) ? json_string_value(name) : "";

	if (bytes > largest->bytes)
		*largest = (struct engine_largest){kind, text + (*text == '/'), bytes};
}

static void usage_finish_disk(struct engine_call *call, const struct jaco_http_reply *reply,
			      struct jaco_err *err)
{
	jaco_auto(json_ref) json_t *root = engine_call_object(reply, err);
	struct engine_largest largest = {.bytes = 0};
	uint64_t cache = 0;
	json_t *one;
	size_t i;

	json_array_foreach(json_object_get(root, "Containers"), i, one)
		usage_keep_largest(&largest, JACO_FAULTS_FULL_OF_FILES,
				   json_array_get(json_object_get(one, "Names"), 0),
				   json_integer_value(json_object_get(one, "SizeRw")));
	json_array_foreach(json_object_get(root, "Volumes"), i, one)
		usage_keep_largest(&largest, JACO_FAULTS_FULL_OF_DATA, json_object_get(one, "Name"),
				   json_integer_value(json_object_get(
					   json_object_get(one, "UsageData"), "Size")));
	json_array_foreach(json_object_get(root, "BuildCache"), i, one)
		if (!json_is_true(json_object_get(one, "Shared"))) /* an image keeps those */
			cache += (uint64_t)json_integer_value(json_object_get(one, "Size"));
	usage_keep_largest(&largest, JACO_FAULTS_FULL_OF_CACHE, NULL, (json_int_t)cache);
	if (engine_call_end(call))
		call->done.largest(call->ctx, &largest);
}

struct engine_call *engine_find_largest(struct engine *engine, engine_largest_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, usage_finish_disk, ctx);

	call->done.largest = done;
	engine_call_request(call, "GET", "/system/", "df", "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						       .body_max = ENGINE_LIST_MAX});
	return call;
}
