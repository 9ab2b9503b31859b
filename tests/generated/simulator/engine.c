/* SPDX-License-Identifier: Apache-2.0
 *
 * engine.c - models the containers and volumes of a node's engine.  It reads the request that
 * runtimed would send to Docker. */
#include <string.h>

#include "cli/stream/channel.h"
#include "libjaco/base/path.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/request.h"

#define NO_DEVICE    "error gathering device information while adding custom device"
#define NO_DIRECTORY "failed to mount local volume: mount"

/* --- containers --- */

/* @options: those of a new volume; NULL: none. */
static void container_add_mount(struct sim_node *node, json_t *container, const char *source,
				const char *target, bool is_writable, const json_t *options)
{
	const json_t *driver = json_object_get(options, "DriverConfig");
	const char *device = sim_text(json_object_get(driver, "Options"), "device");
	const char *deployment = sim_text(json_object_get(container, "labels"), "jaco.deployment");
	bool is_new = !json_object_get(node->disk, source);
	json_t *entry;

	if (!jaco_path_is_below(target, "/data") &&
	    !*sim_text(json_object_get(container, "env"), "ALL_IS_DATA"))
		return;
	entry = disk_ensure(node, source, *source == '/' ? NULL : deployment);
	if (is_new && *device)
		json_object_set_new(entry, "device", json_string(device));
	if (is_new && *sim_text(json_object_get(options, "Labels"), "jaco.preview"))
		sim_set(entry, "preview", 1);
	json_object_set_new(json_object_get(container, "mounts"), target,
			    json_pack("{s:s, s:b}", "source", source, "is_writable", is_writable));
}

static void container_read_request(struct sim_node *node, json_t *container, const json_t *body)
{
	const json_t *host = json_object_get(body, "HostConfig"), *item;
	char text[PATH_MAX], *rest;
	size_t i;

	if (jaco_str_starts(sim_text(host, "NetworkMode"), "container:"))
		json_object_set_new(container, "owner",
				    json_string(strchr(sim_text(host, "NetworkMode"), ':') + 1));
	json_array_foreach(json_object_get(body, "Env"), i, item)
	{
		(void)jaco_str_copy(rest = text, sizeof(text), json_string_value(item));
		(void)strsep(&rest, "=");
		json_object_set_new(json_object_get(container, "env"), text, json_string(rest));
	}
	json_array_foreach(json_object_get(host, "Mounts"), i, item) container_add_mount(
		node, container, sim_text(item, "Source"), sim_text(item, "Target"),
		!json_object_get(item, "ReadOnly"), json_object_get(item, "VolumeOptions"));
	json_array_foreach(json_object_get(host, "Devices"), i, item) json_array_append(
		json_object_get(container, "devices"), json_object_get(item, "PathOnHost"));
	json_array_foreach(json_object_get(host, "Binds"), i, item)
	{
		const char *target;

		(void)jaco_str_copy(rest = text, sizeof(text), json_string_value(item));
		(void)strsep(&rest, ":");
		target = strsep(&rest, ":");
		container_add_mount(node, container, text, target, !rest || !strstr(rest, "ro"),
				    NULL);
	}
}

static void container_on_create(struct request *request)
{
	const json_t *body = request->subject;
	char id[ENGINE_ID_BYTES], image[ENGINE_ID_BYTES];
	struct jaco_err err = JACO_ERR_INIT;
	json_t *container;

	if (!image_model_find(request->node, sim_text(body, "Image"), image)) {
		jaco_err_set(&err, JACO_IMAGE_NOT_FOUND, "no such image");
		request->call.done.id(request->call.ctx, NULL, &err);
		return;
	}
	jaco_random_hex(id, 32);
	container =
		json_pack("{s:s, s:s, s:i, s:O, s:s, s:O, s:b, s:{}, s:{}, s:[]}", "id", id, "node",
			  request->node->name, "state", ENGINE_CREATED, "image",
			  json_object_get(body, "Image"), "image_id", image, "labels",
			  json_object_get(body, "Labels"), "has_check",
			  json_object_get(body, "Healthcheck") != NULL, "env", "mounts", "devices");
	sim_set(container, "version", image_model_version(image));
	json_object_set_new(container, "image_name", json_string(image_model_name(image)));
	container_read_request(request->node, container, body);
	json_object_set(container, "command", json_object_get(body, "Cmd"));
	if (json_array_size(json_object_get(body, "Cmd")) == 1) /* a job names its own role */
		json_object_set(json_object_get(container, "env"), "ROLE",
				json_array_get(json_object_get(body, "Cmd"), 0));
	json_object_set_new(request->node->containers, id, container);
	request->call.done.id(request->call.ctx, id, NULL);
}

struct engine_call *engine_container_create(struct engine *engine, const char *name,
					    const struct jaco_service *service,
					    const struct jaco_buf *body, engine_id_fn *done,
					    void *ctx)
{
	struct engine_call *call = request_begin(engine, CHANGE_MS, container_on_create,
						 json_loadb(body->data, body->n, 0, NULL), ctx);

	call->done.id = done;
	return call;
}

static void container_describe(const json_t *container, struct engine_container *out)
{
	const json_t *labels = json_object_get(container, "labels");
	bool is_ready = program_is_ready(container);
	bool is_failing = is_ready && sim_parse(json_object_get(container, "env"), "FAILS_CHECK");
	const char *target;
	json_t *mount;

	*out = (struct engine_container){
		.state = (enum engine_container_state)sim_number(container, "state"),
		.health = !json_is_true(json_object_get(container, "has_check"))
				  ? ENGINE_HEALTH_NONE
			  : is_failing ? ENGINE_HEALTH_BAD
			  : is_ready   ? ENGINE_HEALTH_GOOD
				       : ENGINE_HEALTH_STARTING,
		.exit_code = (int)sim_number(container, "status"),
		.is_inspected = true,
		.started_ms = sim_number(container, "started"),
		.finished_ms = sim_number(container, "finished")};
#define COPY(to, from, key) (void)jaco_str_copy(out->to, sizeof(out->to), sim_text(from, key))
	COPY(id, container, "id");
	COPY(shares[ENGINE_SHARE_NETWORK], container, "owner");
	COPY(image, container, "image");
	COPY(image_id, container, "image_id");
	COPY(labels.cluster_id, labels, "jaco.cluster_id");
	COPY(labels.deployment, labels, "jaco.deployment");
	COPY(labels.service, labels, "jaco.service");
	COPY(labels.replica_id, labels, "jaco.replica_id");
	COPY(labels.spec_hash, labels, "jaco.spec_hash");
#undef COPY
	(void)jaco_str_to_u64(sim_text(labels, "jaco.revision"), INT64_MAX, &out->labels.revision);
	if (json_object_get(labels, "jaco.epoch"))
		(void)jaco_str_to_u64(sim_text(labels, "jaco.epoch"), INT64_MAX,
				      &out->labels.epoch);
	(void)jaco_str_to_u64(sim_text(labels, "jaco.generation"), INT64_MAX,
			      &out->labels.generation);
	(void)jaco_str_copy(out->anonymous.directory, sizeof(out->anonymous.directory),
			    "/volumes/");
	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		const char *name = sim_text(mount, "source");

		if (!jaco_str_starts(name, JACO_REPLICA_VOLUME_PREFIX))
			continue;
		out->keeps_data = true;
		if (!jaco_str_starts(strchr(name, '.') + 1, out->labels.replica_id))
			continue;
		(void)jaco_str_copy(out->anonymous.v[out->anonymous.n].target,
				    sizeof(out->anonymous.v->target), target);
		(void)jaco_str_copy(out->anonymous.v[out->anonymous.n++].suffix,
				    sizeof(out->anonymous.v->suffix), strrchr(name, '.') + 1);
	}
}

static void container_on_inspect(struct request *request)
{
	const json_t *container = request_container(request);
	struct engine_container described;

	if (container)
		container_describe(container, &described);
	request->call.done.container(request->call.ctx, container ? &described : NULL, NULL);
}

struct engine_call *engine_container_inspect(struct engine *engine, const char *id,
					     engine_container_fn *done, void *ctx)
{
	struct engine_call *call =
		request_begin(engine, READ_MS, container_on_inspect, json_string(id), ctx);

	call->done.container = done;
	return call;
}

/* This engine drops nothing. */
struct engine_call *engine_container_compare(struct engine *engine, const char *id,
					     const struct jaco_buf *request, engine_done_fn *done,
					     void *ctx)
{
	return request_plain(engine, READ_MS, request_succeed, id, done, ctx);
}

static void container_on_list(struct request *request)
{
	struct engine_container described;
	json_t *container;
	const char *id;

	json_object_foreach(request->node->containers, id, container)
	{
		container_describe(container, &described);
		described.is_inspected = false;
		request->call.each.container(request->call.ctx, &described);
	}
	request_succeed(request);
}

struct engine_call *engine_container_list(struct engine *engine, const char *cluster_id,
					  void (*each)(void *ctx, const struct engine_container *c),
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, READ_MS, container_on_list, "", done, ctx);

	call->each.container = each;
	return call;
}

/* A device, or the directory of a bound volume, that the node lacks; or NULL. */
static const char *container_find_missing(struct sim_node *node, const json_t *container)
{
	const char *target;
	json_t *item;
	size_t i;

	json_array_foreach(json_object_get(container, "devices"), i, item)
	{
		if (!disk_find(node, json_string_value(item)))
			return json_string_value(item);
	}
	json_object_foreach(json_object_get(container, "mounts"), target, item)
	{
		const json_t *entry = json_object_get(node->disk, sim_text(item, "source"));

		if (entry && !disk_find(node, sim_text(item, "source")))
			return sim_text(entry, "device");
	}
	return NULL;
}

static void container_on_start(struct request *request)
{
	json_t *container = request_container(request);
	const char *missing = container_find_missing(request->node, container);
	char text[PATH_MAX];

	if (!missing) {
		program_start(request->node, container);
		request_succeed(request);
		return;
	}
	sim_record("refusal", container, json_pack("{s:s}", "path", missing));
	(void)jaco_str_format(text, sizeof(text), "%s %s: no such file or directory",
			      jaco_str_starts(missing, "/dev/") ? NO_DEVICE : NO_DIRECTORY,
			      missing);
	request_fail(request, JACO_DOCKER_ERROR, text);
}

struct engine_call *engine_container_start(struct engine *engine, const char *id,
					   engine_done_fn *done, void *ctx)
{
	return request_plain(engine, CHANGE_MS, container_on_start, id, done, ctx);
}

static void container_on_pause(struct request *request)
{
	program_pause(request->node, request_container(request), true);
	request_succeed(request);
}

static void container_on_unpause(struct request *request)
{
	program_pause(request->node, request_container(request), false);
	request_succeed(request);
}

struct engine_call *engine_container_pause(struct engine *engine, const char *id, bool on,
					   engine_done_fn *done, void *ctx)
{
	return request_plain(engine, READ_MS, on ? container_on_pause : container_on_unpause, id,
			     done, ctx);
}

/* As with Docker, a paused program runs again to handle its stop signal. */
static void container_on_stop(struct request *request)
{
	program_pause(request->node, request_container(request), false);
	program_end(request->node, request_container(request), 143);
	request_succeed(request);
}

struct engine_call *engine_container_stop(struct engine *engine, const char *id, int grace_s,
					  engine_done_fn *done, void *ctx)
{
	return request_plain(engine, CHANGE_MS, container_on_stop, id, done, ctx);
}

static void container_on_kill(struct request *request)
{
	program_end(request->node, request_container(request), 137);
	request_succeed(request);
}

struct engine_call *engine_container_signal(struct engine *engine, const char *id,
					    const char *signal, engine_done_fn *done, void *ctx)
{
	if (strcmp(signal, "KILL") != 0)
		sim_die("the engine's model lacks the signal %s", signal);
	return request_plain(engine, CHANGE_MS, container_on_kill, id, done, ctx);
}

static void container_on_remove(struct request *request)
{
	program_end(request->node, request_container(request), 137);
	json_object_del(request->node->containers, json_string_value(request->subject));
	request_succeed(request);
}

struct engine_call *engine_container_remove(struct engine *engine, const char *id,
					    engine_done_fn *done, void *ctx)
{
	return request_plain(engine, CHANGE_MS, container_on_remove, id, done, ctx);
}

/* --- volumes --- */

static void volume_report(struct request *request, const char *name, const json_t *volume)
{
	if (*sim_text(volume, "deployment"))
		request->call.each.volume(request->call.ctx, name, sim_text(volume, "deployment"),
					  sim_number(volume, "created"),
					  sim_number(volume, "preview"));
}

static void volume_on_list(struct request *request)
{
	const char *name;
	json_t *volume;

	json_object_foreach(request->node->disk, name, volume) volume_report(request, name, volume);
	request_succeed(request);
}

struct engine_call *engine_volumes_list(struct engine *engine, const char *cluster_id,
					engine_volume_fn *each, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, READ_MS, volume_on_list, "", done, ctx);

	call->each.volume = each;
	return call;
}

static void volume_on_list_devices(struct request *request)
{
	const char *name;
	json_t *volume;

	json_object_foreach(request->node->disk, name, volume)
	{
		if (*sim_text(volume, "device"))
			request->call.each.compose(request->call.ctx, name, NULL, NULL, false,
						   sim_text(volume, "device"));
	}
	request_succeed(request);
}

struct engine_call *engine_compose_volumes(struct engine *engine,
					   void (*each)(void *, const char *, const char *,
							const char *, bool, const char *),
					   engine_done_fn *done, void *ctx)
{
	struct engine_call *call =
		request_plain(engine, READ_MS, volume_on_list_devices, "", done, ctx);

	call->each.compose = each;
	return call;
}

static void volume_on_inspect(struct request *request)
{
	const char *name = json_string_value(request->subject);
	const json_t *volume = json_object_get(request->node->disk, name);
	struct jaco_err err = JACO_ERR_INIT;

	if (!volume)
		jaco_err_set(&err, JACO_PATH_NOT_FOUND, "no such volume");
	else if (request->call.each.volume)
		volume_report(request, name, volume);
	request->call.done.plain(request->call.ctx, volume ? NULL : &err);
}

struct engine_call *engine_volume_inspect(struct engine *engine, const char *cluster_id,
					  const char *name, engine_volume_fn *each,
					  engine_done_fn *done, void *ctx)
{
	struct engine_call *call =
		request_plain(engine, READ_MS, volume_on_inspect, name, done, ctx);

	call->each.volume = each;
	return call;
}

struct engine_call *engine_volume_find(struct engine *engine, const char *name,
				       engine_done_fn *done, void *ctx)
{
	return engine_volume_inspect(engine, NULL, name, NULL, done, ctx);
}

struct engine_call *engine_volume_create(struct engine *engine,
					 const struct engine_volume_spec *spec,
					 engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, READ_MS, request_succeed, "", done, ctx);

	sim_set(disk_ensure(((struct request *)call)->node, spec->name, spec->deployment),
		"preview", spec->is_preview);
	return call;
}

struct engine_call *engine_volume_remove(struct engine *engine, const char *name,
					 engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, READ_MS, request_succeed, "", done, ctx);

	json_object_del(((struct request *)call)->node->disk, name);
	return call;
}

/* Its containers write only to their mounts. */
struct engine_call *engine_container_changes(struct engine *engine, const char *id,
					     engine_change_fn *each, engine_done_fn *done,
					     void *ctx)
{
	return request_plain(engine, 0, request_succeed, id, done, ctx);
}

/* The model has marks instead of files, so a command cannot look into a container. */
int channel_open_separate(struct channel *channel, struct cli *cli,
			  const struct wire_exec_open *open, struct jaco_err *err)
{
	*channel = (struct channel){.cli = NULL};
	return jaco_err_set(err, JACO_UNAVAILABLE, "the model has no files");
}

/* --- the engine itself --- */

struct engine_call *engine_hello(struct engine *engine, engine_done_fn *done, void *ctx)
{
	engine->info = (struct engine_info){.server_version = "model",
					    .api_major = 1,
					    .api_minor = ENGINE_API_MINOR_MAX,
					    .platform = "linux/amd64"};
	return request_plain(engine, READ_MS, request_succeed, "", done, ctx);
}

/* The model's disks lose nothing, so a flush takes no time. */
struct engine_call *engine_flush(struct engine *engine, engine_done_fn *done, void *ctx)
{
	return request_plain(engine, 0, request_succeed, "", done, ctx);
}

struct engine_call *engine_events(struct engine *engine, const char *cluster_id,
				  void (*on_event)(void *ctx, const struct engine_event *event),
				  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, 0, NULL, "", done, ctx);
	struct sim_node *node = ((struct request *)call)->node;

	if (engine == node->rt.engine) { /* imaged asks for no events */
		node->on_event = on_event;
		node->event_ctx = ctx;
	}
	return call;
}

/* --- requests that succeed, and find nothing --- */

#define FINDS_NOTHING(name, ...)                                                                   \
	struct engine_call *name(struct engine *engine, __VA_ARGS__, engine_done_fn *done,         \
				 void *ctx)                                                        \
	{                                                                                          \
		return request_plain(engine, READ_MS, request_succeed, "", done, ctx);             \
	}

FINDS_NOTHING(engine_container_put, const char *id, const struct jaco_buf *tar)
FINDS_NOTHING(engine_network_connect, const char *name, const struct jaco_buf *body)
FINDS_NOTHING(engine_network_disconnect, const char *name, const char *container_id)
FINDS_NOTHING(engine_network_list, const char *cluster_id,
	      void (*each)(void *, const struct engine_network *))
FINDS_NOTHING(engine_image_list, void (*each)(void *, const struct engine_listed_image *))
FINDS_NOTHING(engine_volume_users, const char *cluster_id, const char *volume,
	      void (*each)(void *, const char *, const char *))
FINDS_NOTHING(engine_volume_remote, const char *name, void (*each)(void *, const char *))

/* No simulated node has a record of an old proxy. */
struct engine_call *engine_container_is_running(struct engine *engine, const char *name,
						engine_flag_fn *done, void *ctx)
{
	return NULL;
}
