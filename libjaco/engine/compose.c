/* SPDX-License-Identifier: Apache-2.0
 *
 * compose.c - finds the volumes of docker compose and docker stack deploy and the containers that
 * use them, and disables the automatic restart of such containers. */
#include "libjaco/engine/call.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/service.h"

#define PROJECT "com.docker.compose.project"
#define VOLUME  "com.docker.compose.volume"
#define STACK   "com.docker.stack.namespace"

/* --- volumes --- */

static const char *compose_label(const json_t *labels, const char *key)
{
	return json_string_value(json_object_get(labels, key));
}

/* Volume "shop_data" of stack shop is called "data"; Swarm has no label for that name. */
static const char *compose_strip_stack(const char *name, const char *stack)
{
	size_t n = strlen(stack);

	return jaco_str_starts(name, stack) && name[n] == '_' && name[n + 1] ? name + n + 1 : name;
}

static const char *compose_find_device(const json_t *options)
{
	return jaco_gate_is_free_type(compose_label(options, "type"), compose_label(options, "o"))
		       ? NULL
		       : compose_label(options, "device");
}

static void compose_finish_volumes(struct engine_call *call, const struct jaco_http_reply *reply,
				   struct jaco_err *err)
{
	json_auto_t *root =
		err->code == JACO_OK ? json_loadb(reply->body, reply->body_bytes, 0, NULL) : NULL;
	json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(root, "Volumes"), i, entry)
	{
		const json_t *labels = json_object_get(entry, "Labels");
		const char *name = json_string_value(json_object_get(entry, "Name"));
		const char *stack = compose_label(labels, STACK);
		const char *project = stack ? stack : compose_label(labels, PROJECT);
		const char *volume = stack && name ? compose_strip_stack(name, stack)
						   : compose_label(labels, VOLUME);
		const char *device = compose_find_device(json_object_get(entry, "Options"));

		if (name && project && volume && strlen(name) < ENGINE_NAME_BYTES &&
		    strlen(project) < ENGINE_NAME_BYTES && strlen(volume) < ENGINE_NAME_BYTES)
			call->each.compose(call->ctx, name, project, volume, stack, device);
		else if (name && (!project || jaco_volume_is_anonymous(name)) &&
			 strlen(name) < ENGINE_NAME_BYTES)
			call->each.compose(call->ctx, name, NULL, NULL, false, device);
	}
	engine_call_complete(call, err);
}

struct engine_call *engine_compose_volumes(struct engine *engine,
					   void (*each)(void *ctx, const char *name,
							const char *project, const char *volume,
							bool is_stack, const char *device),
					   engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, compose_finish_volumes, done, ctx);

	call->each.compose = each;
	/* no filter: one with two labels would require both */
	engine_call_request(call, "GET", "/volumes", "", "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_QUICK_MS,
						       .body_max = ENGINE_LIST_MAX});
	return call;
}

/* --- containers that use a volume --- */

/* If @volume is "", report every volume that @container mounts. */
static void compose_report_mounts(struct engine_call *call, const json_t *container,
				  const char *volume)
{
	const char *name =
		json_string_value(json_array_get(json_object_get(container, "Names"), 0));
	const json_t *mount;
	size_t i;

	if (!name || strlen(name) >= ENGINE_NAME_BYTES)
		return;
	json_array_foreach(json_object_get(container, "Mounts"), i, mount)
	{
		const char *mounted = json_string_value(
			json_object_get(mount, *volume == '/' ? "Source" : "Name"));

		if (mounted && (!*volume || jaco_str_eq(volume, mounted)))
			call->each.user(call->ctx, mounted, name + (*name == '/'));
	}
}

static void compose_finish_users(struct engine_call *call, const struct jaco_http_reply *reply,
				 struct jaco_err *err)
{
	json_auto_t *root =
		err->code == JACO_OK ? json_loadb(reply->body, reply->body_bytes, 0, NULL) : NULL;
	const json_t *entry;
	size_t i;

	json_array_foreach(root, i, entry)
	{
		const json_t *labels = json_object_get(entry, "Labels");

		if (jaco_str_eq(compose_label(labels, "jaco.cluster_id"), call->filter))
			continue;
		if (call->line.n || compose_label(labels, PROJECT) || compose_label(labels, STACK))
			compose_report_mounts(call, entry, jaco_buf_str(&call->line));
	}
	engine_call_complete(call, err);
}

struct engine_call *
engine_volume_users(struct engine *engine, const char *cluster_id, const char *volume,
		    void (*each)(void *ctx, const char *volume, const char *container),
		    engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, compose_finish_users, done, ctx);
	jaco_auto(jaco_buf) struct jaco_buf path = JACO_BUF_INIT;

	call->each.user = each;
	jaco_str_copy(call->filter, sizeof(call->filter), cluster_id);
	jaco_buf_add_str(&call->line, volume ? volume : "");
	jaco_buf_add_str(&path, "/containers/json"); /* running containers only */
	if (volume) {
		jaco_buf_add_char(&path, '?');
		engine_call_filter(&path, json_pack("{s:[s]}", "volume", volume));
	}
	engine_call_send(call, "GET", &path,
			 (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						    .body_max = ENGINE_LIST_MAX});
	return call;
}

/* --- disabling restarts --- */

static void compose_finish_policy(struct engine_call *call, const struct jaco_http_reply *reply,
				  struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	const json_t *policy =
		json_object_get(json_object_get(root, "HostConfig"), "RestartPolicy");

	if (err->code != JACO_OK ||
	    !jaco_str_eq(json_string_value(json_object_get(policy, "Name")), "always")) {
		engine_call_complete(call, err);
		return;
	}
	call->finish = engine_call_finish;
	engine_call_post_json(call, "/containers/", jaco_buf_str(&call->line), "/update",
			      json_pack("{s:{s:s}}", "RestartPolicy", "Name", "unless-stopped"));
}

struct engine_call *engine_container_disable_restart(struct engine *engine, const char *name,
						     engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, compose_finish_policy, done, ctx);

	jaco_buf_add_str(&call->line, name);
	engine_call_get(call, "/containers/", name, "/json", ENGINE_SLOW_MS);
	return call;
}

static void compose_finish_is_running(struct engine_call *call, const struct jaco_http_reply *reply,
				      struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	const json_t *running = json_object_get(json_object_get(root, "State"), "Running");

	if (reply && reply->status == 404)
		jaco_err_clear(err);
	if (engine_call_end(call))
		call->done.flag(call->ctx, json_is_true(running), err->code ? err : NULL);
}

struct engine_call *engine_container_is_running(struct engine *engine, const char *name,
						engine_flag_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, compose_finish_is_running, ctx);

	call->done.flag = done;
	engine_call_get(call, "/containers/", name, "/json", ENGINE_QUICK_MS);
	return call;
}
