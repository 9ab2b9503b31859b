/* SPDX-License-Identifier: Apache-2.0
 *
 * volumes.c - those that deployments made, one by its name, and those that have to be made before
 * their container. */
#include "libjaco/engine/call.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json.h"
#include "libjaco/engine/json_out.h"

/* If it is of the cluster: with the deployment that made it. */
static void report_volume(const struct engine_call *call, const json_t *entry)
{
	const char *name = json_string_value(json_object_get(entry, "Name"));
	const json_t *labels = json_object_get(entry, "Labels");
	const char *deployment = json_string_value(json_object_get(labels, "jaco.deployment"));
	/* Docker before 23 changes CreatedAt with the files of the volume */
	const char *created = json_string_value(json_object_get(labels, "jaco.created"));
	uint64_t created_ms = 0;

	(void)jaco_str_to_u64(created ? created : "", INT64_MAX, &created_ms);
	if (name && deployment &&
	    jaco_str_eq(json_string_value(json_object_get(labels, "jaco.cluster_id")),
			call->filter))
		call->each.volume(call->ctx, name, deployment, (int64_t)created_ms,
				  json_object_get(labels, "jaco.preview") != NULL);
}

static void finish_list(struct engine_call *call, const struct jaco_http_reply *reply,
			struct jaco_err *err)
{
	json_auto_t *root =
		err->code == JACO_OK ? json_loadb(reply->body, reply->body_bytes, 0, NULL) : NULL;
	const json_t *volumes = json_object_get(root, "Volumes");

	for (size_t i = 0; i < json_array_size(volumes); i++)
		report_volume(call, json_array_get(volumes, i));
	engine_call_complete(call, err);
}

struct engine_call *engine_volumes_list(struct engine *engine, const char *cluster_id,
					engine_volume_fn *each, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, finish_list, done, ctx);

	call->each.volume = each;
	engine_call_list(call, "/volumes?", cluster_id, ENGINE_QUICK_MS);
	return call;
}

static void volume_finish_disk(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct engine_disk seen = {.images_bytes = 0};

	if (err->code == JACO_OK)
		seen = engine_json_disk(reply->body, reply->body_bytes, &arena);
	if (engine_call_end(call))
		call->done.disk(call->ctx, &seen, err->code == JACO_OK ? NULL : err);
}

struct engine_call *engine_measure_disk(struct engine *engine, engine_disk_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_new(engine, volume_finish_disk, ctx);

	call->done.disk = done;
	engine_call_request(call, "GET", "/system/", "df", "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						       .body_max = ENGINE_LIST_MAX});
	return call;
}

static void finish_find(struct engine_call *call, const struct jaco_http_reply *reply,
			struct jaco_err *err)
{
	if (reply && reply->status == 404)
		err->code = JACO_PATH_NOT_FOUND;
	engine_call_complete(call, err);
}

/* NULL: the node itself. */
static const char *find_keeper(const json_t *volume)
{
	static const char *const servers[] = {"nfs", "nfs4", "cifs", "smb3"};
	const char *driver = json_string_value(json_object_get(volume, "Driver"));
	const char *type =
		json_string_value(json_object_get(json_object_get(volume, "Options"), "type"));

	if (driver && !jaco_str_eq(driver, "local"))
		return driver;
	return type && jaco_str_is_in(type, servers, JACO_ARRAY_SIZE(servers)) ? type : NULL;
}

static void finish_keeper(struct engine_call *call, const struct jaco_http_reply *reply,
			  struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	const char *remote = find_keeper(root);

	if (remote)
		call->each.remote(call->ctx, remote);
	finish_find(call, reply, err);
}

static struct engine_call *volume_query(struct engine *engine, const char *name,
					engine_finish_fn *finish, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, finish, done, ctx);

	engine_call_get(call, "/volumes/", name, "", ENGINE_SLOW_MS);
	return call;
}

static void finish_inspect(struct engine_call *call, const struct jaco_http_reply *reply,
			   struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);

	report_volume(call, root);
	finish_find(call, reply, err);
}

struct engine_call *engine_volume_inspect(struct engine *engine, const char *cluster_id,
					  const char *name, engine_volume_fn *each,
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = volume_query(engine, name, finish_inspect, done, ctx);

	call->each.volume = each;
	(void)jaco_str_copy(call->filter, sizeof(call->filter), cluster_id);
	return call;
}

struct engine_call *engine_volume_find(struct engine *engine, const char *name,
				       engine_done_fn *done, void *ctx)
{
	return volume_query(engine, name, finish_find, done, ctx);
}

static void volume_finish_path(struct engine_call *call, const struct jaco_http_reply *reply,
			       struct jaco_err *err)
{
	json_auto_t *root = engine_call_object(reply, err);
	const char *path = json_string_value(json_object_get(root, "Mountpoint"));

	if (reply && reply->status == 404)
		err->code = JACO_PATH_NOT_FOUND;
	else if (root && !path)
		jaco_err_set(err, JACO_DOCKER_ERROR, "the engine reports no path of the volume");
	engine_call_complete_id(call, path, err);
}

struct engine_call *engine_volume_path(struct engine *engine, const char *name, engine_id_fn *done,
				       void *ctx)
{
	struct engine_call *call = engine_call_new(engine, volume_finish_path, ctx);

	call->done.id = done;
	engine_call_get(call, "/volumes/", name, "", ENGINE_SLOW_MS);
	return call;
}

struct engine_call *engine_volume_remote(struct engine *engine, const char *name,
					 void (*each)(void *ctx, const char *remote),
					 engine_done_fn *done, void *ctx)
{
	struct engine_call *call = volume_query(engine, name, finish_keeper, done, ctx);

	call->each.remote = each;
	return call;
}

struct engine_call *engine_volume_create(struct engine *engine,
					 const struct engine_volume_spec *spec,
					 engine_done_fn *done, void *ctx)
{
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);
	json_t *labels =
		json_pack("{s:s, s:s, s:s, s:o}", "jaco.cluster_id", spec->cluster_id,
			  "jaco.deployment", spec->deployment, "jaco.volume", spec->volume,
			  "jaco.created", json_sprintf("%lld", (long long)spec->created_ms));

	if (spec->is_preview)
		json_out_str(labels, "jaco.preview", "true");
	engine_call_post_json(call, "/volumes/create", "", "",
			      json_pack("{s:s, s:o}", "Name", spec->name, "Labels", labels));
	return call;
}

struct engine_call *engine_volume_remove(struct engine *engine, const char *name,
					 engine_done_fn *done, void *ctx)
{
	return engine_call_remove(engine, "/volumes/", name, "", done, ctx);
}

struct engine_call *engine_image_make_empty(struct engine *engine, const char *name,
					    engine_done_fn *done, void *ctx)
{
	static const char *const headers[] = {"Content-Type: application/x-tar", NULL};
	static const char nothing[1024]; /* a tar archive without entries */
	struct engine_call *call = engine_call_begin(engine, engine_call_finish, done, ctx);

	engine_call_writes_image(call);
	engine_call_request(call, "POST", "/images/create?fromSrc=-&repo=", name, "",
			    (struct jaco_http_request){.timeout_ms = ENGINE_SLOW_MS,
						       .headers = headers,
						       .body = nothing,
						       .body_bytes = sizeof(nothing)});
	return call;
}

/* --- made or found before their container --- */

static void make_next_volume(struct engine_call *call);

static void finish_found(struct engine_call *call, const struct jaco_http_reply *reply,
			 struct jaco_err *err)
{
	if (err->code == JACO_OK) {
		make_next_volume(call);
		return;
	}
	if (reply && reply->status == 404) {
		jaco_err_wrap(err, "an external volume is missing on this node");
		reply = NULL; /* its status says nothing about the container */
	}
	call->then_finish(call, reply, err);
}

static void finish_made(struct engine_call *call, const struct jaco_http_reply *reply,
			struct jaco_err *err)
{
	if (err->code == JACO_OK)
		make_next_volume(call); /* one that exists is success, whatever its labels */
	else
		call->then_finish(call, reply, err);
}

static void make_next_volume(struct engine_call *call)
{
	jaco_auto(jaco_ptr) char *item = NULL;

	if (call->queue.n == 0) {
		call->finish = call->then_finish;
		engine_call_send(call, "POST", &call->then_path,
				 (struct jaco_http_request){.timeout_ms = ENGINE_CREATE_MS,
							    .body = call->then_body.data,
							    .body_bytes = call->then_body.n});
		return;
	}
	item = (char *)call->queue.items[--call->queue.n];
	if (*item == '{') {
		call->finish = finish_made;
		engine_call_post(call, "/volumes/create", "", "",
				 &(struct jaco_buf){.data = item, .n = strlen(item)});
	} else {
		call->finish = finish_found;
		engine_call_get(call, "/volumes/", item, "", ENGINE_SLOW_MS);
	}
}

/* Enqueue the body of a volume's creation for one of a container's mounts, if it needs one. */
static void volume_enqueue_mount(struct engine_call *call, const json_t *mount)
{
	const json_t *options = json_object_get(mount, "VolumeOptions");
	const json_t *driver = json_object_get(options, "DriverConfig");
	json_t *labels = json_object_get(options, "Labels");
	const char *name = json_string_value(json_object_get(mount, "Source"));
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *body;

	if (!jaco_str_eq(json_string_value(json_object_get(mount, "Type")), "volume") || !name ||
	    !labels)
		return;
	body = json_pack("{s:s, s:s, s:O}", "Name", name, "Driver", "local", "Labels", labels);
	if (driver)
		json_object_set(body, "DriverOpts", json_object_get(driver, "Options"));
	json_out_dump(body, false, &text);
	json_decref(body);
	engine_call_enqueue(call, jaco_buf_str(&text));
}

/* Podman ignores the labels and driver options of volumes in @container, a create body. */
static void volume_enqueue_for_podman(struct engine_call *call, const struct jaco_buf *container)
{
	json_auto_t *root = json_loadb(container->data, container->n, 0, NULL);
	const json_t *mounts = json_object_get(json_object_get(root, "HostConfig"), "Mounts");

	for (size_t i = 0; i < json_array_size(mounts); i++)
		volume_enqueue_mount(call, json_array_get(mounts, i));
}

void engine_call_after_volumes(struct engine_call *call, const struct jaco_service *service,
			       const struct jaco_buf *path, const struct jaco_buf *body)
{
	if (call->engine->info.is_podman)
		volume_enqueue_for_podman(call, body);
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].is_external)
			engine_call_enqueue(call, service->mounts[i].engine_name);
	jaco_buf_add(&call->then_path, path->data, path->n);
	jaco_buf_add(&call->then_body, body->data, body->n);
	call->then_finish = call->finish;
	make_next_volume(call);
}
