/* SPDX-License-Identifier: Apache-2.0
 *
 * engine.c - models the container engine of a node, and the program of ../program in its
 * containers.  It reads the request that runtimed would send to Docker.  Every image exists, and
 * one with "volume" in its name declares /data/own. */
#include <string.h>

#include "daemons/runtimed/engine/call.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

#define READ_MS   5
#define CHANGE_MS 200  /* at least; twice that at most */
#define TASK_MS   2000 /* that a task or a crashing program runs */

struct request;
typedef void request_fn(struct request *request);

/* The callbacks and the life are those of the product's call. */
struct request {
	struct engine_call call;
	struct sim_node *node;
	struct jaco_timer timer;
	request_fn *answer;
	json_t *subject;
};

static const char *model_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static int64_t model_number(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

static void model_set(json_t *object, const char *key, int64_t number)
{
	json_object_set_new(object, key, json_integer(number));
}

/* --- requests --- */

static void request_on_due(struct jaco_timer *timer, void *ctx)
{
	struct request *request = ctx;

	jaco_life_end(&request->call.life);
	request->answer(request);
}

static void request_free(struct jaco_life *life)
{
	json_decref(((struct request *)life)->subject);
	jaco_free(life);
}

static struct engine_call *request_begin(struct engine *engine, int64_t ms, request_fn *answer,
					 json_t *take_subject, void *ctx)
{
	struct request *request = jaco_alloc(sizeof(*request));

	*request = (struct request){.call = {.engine = engine, .ctx = ctx},
				    .node = sim_nodes,
				    .answer = answer,
				    .subject = take_subject};
	while (!request->node->is_on || request->node->rt.engine != engine)
		request->node++;
	jaco_life_begin(&request->call.life, engine->loop, request_free);
	jaco_life_timer(&request->call.life, &request->timer, request_on_due, request);
	if (answer)
		jaco_timer_arm(&request->timer, ms + jaco_random_below((uint32_t)ms));
	return &request->call;
}

static void request_succeed(struct request *request)
{
	request->call.done.plain(request->call.ctx, NULL);
}

/* A request whose callback is engine_done_fn, about the container or volume @name. */
static struct engine_call *request_plain(struct engine *engine, int64_t ms, request_fn *answer,
					 const char *name, engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_begin(engine, ms, answer, json_string(name), ctx);

	call->done.plain = done;
	return call;
}

static json_t *request_container(const struct request *request)
{
	return json_object_get(request->node->containers, json_string_value(request->subject));
}

void engine_cancel(struct engine_call *call)
{
	if (call)
		jaco_life_end(&call->life);
}

struct engine_call *engine_call_new(struct engine *engine, engine_finish_fn *finish, void *ctx)
{
	sim_die("runtimed sends a request that the engine's model lacks; see the backtrace");
}

/* --- the program --- */

static bool program_is_running(const json_t *container)
{
	return model_number(container, "state") == ENGINE_RUNNING;
}

static const char *program_variable(const json_t *container, const char *name)
{
	return model_text(json_object_get(container, "env"), name);
}

/* Reports the marks in each mount, and then adds one to those that are writable. */
static void program_write(struct sim_node *node, json_t *container, const char *event)
{
	static unsigned n_marks;
	json_t *found = json_object(), *mount;
	const char *target;

	n_marks++;
	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		json_t *marks = json_object_get(
			disk_ensure(node, model_text(mount, "source"), NULL), "marks");

		json_object_set_new(found, target, json_copy(marks));
		if (json_is_true(json_object_get(mount, "is_writable")))
			json_array_append_new(marks, json_integer(n_marks));
	}
	sim_record(event, container, json_pack("{s:o, s:i}", "found", found, "mark", n_marks));
}

static void program_end(struct sim_node *node, json_t *container, int status)
{
	struct engine_event event = {.what = ENGINE_EVENT_DIE, .exit_code = status};

	if (!container || !program_is_running(container))
		return;
	model_set(container, "state", ENGINE_EXITED);
	model_set(container, "status", status);
	model_set(container, "finished", jaco_time_wall_ms());
	sim_record("exit", container, json_pack("{s:i}", "status", status));
	(void)jaco_str_copy(event.container_id, sizeof(event.container_id),
			    model_text(container, "id"));
	if (node->is_on)
		node->on_event(node->event_ctx, &event);
}

static void program_on_done(struct request *request)
{
	json_t *container = request_container(request);

	if (jaco_time_wall_ms() >= model_number(container, "started") + TASK_MS) /* the same run */
		program_end(request->node, container,
			    jaco_str_eq(program_variable(container, "ROLE"), "crash"));
}

void engine_model_write(struct sim_node *node)
{
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container) if (program_is_running(container))
		program_write(node, container, "write");
}

void engine_model_cut_power(struct sim_node *node)
{
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container) program_end(node, container, 255);
}

/* A server listens on PORT.  Its answer never changes, so one that passed is not probed again. */
void probe_send(struct slot *slot)
{
	const json_t *container = json_object_get(node_of(slot->rt)->containers, slot->c.id);
	uint64_t port = 0;
	bool is_good = jaco_str_eq(program_variable(container, "ROLE"), "server") &&
		       jaco_str_to_u64(program_variable(container, "PORT"), UINT16_MAX, &port) &&
		       (slot->rule.kind == HEALTH_ENGINE || slot->rule.port == port);

	health_on_probe(&slot->r.health, &slot->rule, is_good ? HEALTH_PASSED : HEALTH_FAILED,
			"connection refused", runtimed_now(slot->rt));
	if (is_good)
		slot->r.health.next_ms = INT64_MAX;
	slot_poke(slot);
}

/* --- containers --- */

static void container_add_mount(struct sim_node *node, json_t *container, const char *source,
				const char *target, bool is_writable)
{
	const char *deployment =
		model_text(json_object_get(container, "labels"), "jaco.deployment");

	if (!jaco_str_starts(target, "/data/") && !*program_variable(container, "ALL_IS_DATA"))
		return;
	(void)disk_ensure(node, source, *source == '/' ? NULL : deployment);
	json_object_set_new(json_object_get(container, "mounts"), target,
			    json_pack("{s:s, s:b}", "source", source, "is_writable", is_writable));
}

static void container_read_request(struct sim_node *node, json_t *container, const json_t *body)
{
	const json_t *host = json_object_get(body, "HostConfig"), *item;
	char text[PATH_MAX], *rest;
	size_t i;

	json_array_foreach(json_object_get(body, "Env"), i, item)
	{
		(void)jaco_str_copy(rest = text, sizeof(text), json_string_value(item));
		(void)strsep(&rest, "=");
		json_object_set_new(json_object_get(container, "env"), text, json_string(rest));
	}
	json_array_foreach(json_object_get(host, "Mounts"), i, item)
		container_add_mount(node, container, model_text(item, "Source"),
				    model_text(item, "Target"), !json_object_get(item, "ReadOnly"));
	json_array_foreach(json_object_get(host, "Binds"), i, item)
	{
		const char *target;

		(void)jaco_str_copy(rest = text, sizeof(text), json_string_value(item));
		(void)strsep(&rest, ":");
		target = strsep(&rest, ":");
		container_add_mount(node, container, text, target, !rest || !strstr(rest, "ro"));
	}
}

static void container_on_create(struct request *request)
{
	const json_t *body = request->subject;
	char id[ENGINE_ID_BYTES];
	json_t *container;

	jaco_random_hex(id, 32);
	container = json_pack("{s:s, s:s, s:i, s:O, s:O, s:b, s:{}, s:{}}", "id", id, "node",
			      request->node->name, "state", ENGINE_CREATED, "image",
			      json_object_get(body, "Image"), "labels",
			      json_object_get(body, "Labels"), "has_check",
			      json_object_get(body, "Healthcheck") != NULL, "env", "mounts");
	container_read_request(request->node, container, body);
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

static void image_format_id(char out[static ENGINE_ID_BYTES], const char *name)
{
	char digest[JACO_SHA256_TEXT_BYTES];

	jaco_sha256_text(name, strlen(name), digest);
	(void)jaco_str_format(out, ENGINE_ID_BYTES, "sha256:%c%.63s",
			      strstr(name, "volume") ? 'f' : '0', digest + strlen(digest) - 64);
	if (jaco_str_starts(name, "sha256:"))
		(void)jaco_str_copy(out, ENGINE_ID_BYTES, name);
}

static void container_describe(const json_t *container, struct engine_container *out)
{
	const json_t *labels = json_object_get(container, "labels");
	bool is_server = jaco_str_eq(program_variable(container, "ROLE"), "server");
	const char *target;
	json_t *mount;

	*out = (struct engine_container){
		.state = (enum engine_container_state)model_number(container, "state"),
		.health = !json_is_true(json_object_get(container, "has_check"))
				  ? ENGINE_HEALTH_NONE
			  : is_server ? ENGINE_HEALTH_GOOD
				      : ENGINE_HEALTH_STARTING,
		.exit_code = (int)model_number(container, "status"),
		.is_inspected = true,
		.started_ms = model_number(container, "started"),
		.finished_ms = model_number(container, "finished")};
#define COPY(to, from, key) (void)jaco_str_copy(out->to, sizeof(out->to), model_text(from, key))
	COPY(id, container, "id");
	COPY(image, container, "image");
	COPY(labels.cluster_id, labels, "jaco.cluster_id");
	COPY(labels.deployment, labels, "jaco.deployment");
	COPY(labels.service, labels, "jaco.service");
	COPY(labels.replica_id, labels, "jaco.replica_id");
	COPY(labels.spec_hash, labels, "jaco.spec_hash");
#undef COPY
	(void)jaco_str_to_u64(model_text(labels, "jaco.revision"), INT64_MAX,
			      &out->labels.revision);
	(void)jaco_str_to_u64(model_text(labels, "jaco.generation"), INT64_MAX,
			      &out->labels.generation);
	image_format_id(out->image_id, out->image);
	(void)jaco_str_copy(out->anonymous.directory, sizeof(out->anonymous.directory),
			    "/volumes/");
	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		const char *name = model_text(mount, "source");

		if (!jaco_str_starts(name, JACO_REPLICA_VOLUME_PREFIX))
			continue;
		out->keeps_data = true;
		if (jaco_str_starts(strchr(name, '.') + 1, out->labels.replica_id))
			(void)jaco_str_copy(out->anonymous.v[out->anonymous.n++].suffix,
					    sizeof(out->anonymous.v->suffix),
					    strrchr(name, '.') + 1);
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

static void container_on_start(struct request *request)
{
	json_t *container = request_container(request);

	model_set(container, "state", ENGINE_RUNNING);
	model_set(container, "started", jaco_time_wall_ms());
	model_set(container, "finished", 0);
	program_write(request->node, container, "start");
	if (!jaco_str_eq(program_variable(container, "ROLE"), "server"))
		(void)request_plain(request->call.engine, TASK_MS, program_on_done,
				    model_text(container, "id"), NULL, NULL);
	request_succeed(request);
}

struct engine_call *engine_container_start(struct engine *engine, const char *id,
					   engine_done_fn *done, void *ctx)
{
	return request_plain(engine, CHANGE_MS, container_on_start, id, done, ctx);
}

static void container_on_stop(struct request *request)
{
	program_end(request->node, request_container(request), 143);
	request_succeed(request);
}

struct engine_call *engine_container_stop(struct engine *engine, const char *id, int grace_s,
					  engine_done_fn *done, void *ctx)
{
	return request_plain(engine, CHANGE_MS, container_on_stop, id, done, ctx);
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
	if (*model_text(volume, "deployment"))
		request->call.each.volume(request->call.ctx, name, model_text(volume, "deployment"),
					  model_number(volume, "created"), false);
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

	(void)disk_ensure(((struct request *)call)->node, spec->name, spec->deployment);
	return call;
}

struct engine_call *engine_volume_remove(struct engine *engine, const char *name,
					 engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, READ_MS, request_succeed, "", done, ctx);

	json_object_del(((struct request *)call)->node->disk, name);
	return call;
}

/* --- images and events --- */

static void image_on_inspect(struct request *request)
{
	static struct engine_image image = {.platform = "linux/amd64", .volumes = {"/data/own"}};

	image_format_id(image.id, json_string_value(request->subject));
	image.n_volumes = jaco_str_starts(image.id, "sha256:f");
	request->call.done.image(request->call.ctx, &image, NULL);
}

struct engine_call *engine_image_inspect(struct engine *engine, const char *image,
					 engine_image_fn *done, void *ctx)
{
	struct engine_call *call =
		request_begin(engine, READ_MS, image_on_inspect, json_string(image), ctx);

	call->done.image = done;
	return call;
}

struct engine_call *engine_hello(struct engine *engine, engine_done_fn *done, void *ctx)
{
	engine->info = (struct engine_info){.server_version = "model",
					    .api_major = 1,
					    .api_minor = ENGINE_API_MINOR_MAX,
					    .platform = "linux/amd64"};
	return request_plain(engine, READ_MS, request_succeed, "", done, ctx);
}

struct engine_call *engine_events(struct engine *engine, const char *cluster_id,
				  void (*on_event)(void *ctx, const struct engine_event *event),
				  engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, 0, NULL, "", done, ctx);

	((struct request *)call)->node->on_event = on_event;
	((struct request *)call)->node->event_ctx = ctx;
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
FINDS_NOTHING(engine_network_list, const char *cluster_id,
	      void (*each)(void *, const struct engine_network *))
FINDS_NOTHING(engine_image_list, void (*each)(void *, const struct engine_listed_image *))
FINDS_NOTHING(engine_logs, const char *id, const struct engine_logs_options *options,
	      demux_line_fn *on_line)
FINDS_NOTHING(engine_compose_volumes,
	      void (*each)(void *, const char *, const char *, const char *, bool, const char *))
FINDS_NOTHING(engine_volume_users, const char *cluster_id, const char *volume,
	      void (*each)(void *, const char *, const char *))
FINDS_NOTHING(engine_volume_remote, const char *name, void (*each)(void *, const char *))
