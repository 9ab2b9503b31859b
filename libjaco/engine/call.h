/* SPDX-License-Identifier: Apache-2.0
 *
 * call.h - one API call to the engine: its request, its reply handler (`finish`) and its callbacks.
 * Internal to engine/. */
#pragma once

#include <sys/queue.h>

#include <jansson.h>

#include "libjaco/base/fault.h"
#include "libjaco/engine/engine.h"
#include "libjaco/io/http.h"
#include "libjaco/io/life.h"

#define ENGINE_QUICK_MS 30000  /* for replies from memory, even on a busy machine */
#define ENGINE_SLOW_MS  120000 /* create, start, remove: disks and slow storage drivers */
/* For /info, which hangs forever if a storage driver or volume server is stuck.  Nothing else may
 * block on it. */
#define ENGINE_INFO_MS CHAOS_NUMBER(engine_info_ms, 10000)
/* For creating or starting a container.  If the engine takes longer, the retry finds the result. */
#define ENGINE_CREATE_MS      CHAOS_NUMBER(engine_make_ms, ENGINE_SLOW_MS)
#define ENGINE_STOP_MARGIN_MS 60000       /* beyond the grace period */
#define ENGINE_LIST_MAX       (32u << 20) /* ENGINE_CONTAINERS_MAX with their labels */
#define ENGINE_INSPECT_MAX    (4u << 20)
#define ENGINE_LINE_MAX_BYTES (1u << 20) /* an event carries all labels of its container */

struct engine {
	struct jaco_loop *loop;
	struct jaco_http *http;
	char *socket;
	struct engine_info info;
	char data_dir[ENGINE_NAME_BYTES]; /* from the last engine_data_dir() */
	const struct engine_guard *guard;
	void *guard_ctx;
	struct engine_filter filter;
	TAILQ_HEAD(, engine_call) calls;
};

/* Not called for a call that was cancelled. */
typedef void engine_finish_fn(struct engine_call *call, const struct jaco_http_reply *reply,
		       struct jaco_err *err);

/* A call ends when it is answered or cancelled.  Its memory stays valid until the end of the loop
 * pass, so code that is still using it can detect the cancellation. */
struct engine_call {
	struct jaco_life life;
	struct engine *engine;
	TAILQ_ENTRY(engine_call) entry;
	struct jaco_http_call *http;
	engine_finish_fn *finish;
	union {
		engine_done_fn *plain;
		engine_flag_fn *flag;
		engine_id_fn *id;
		engine_container_fn *container;
		engine_network_fn *network;
		engine_image_fn *image;
		engine_usage_fn *usage;
		engine_disk_fn *disk;
	} done;
	union {
		void (*container)(void *ctx, const struct engine_container *c);
		void (*network)(void *ctx, const struct engine_network *net);
		engine_volume_fn *volume;
		engine_change_fn *change;
		void (*time)(void *ctx, int64_t ms);
		void (*compose)(void *ctx, const char *name, const char *project,
				const char *volume, bool is_stack, const char *device);
		void (*user)(void *ctx, const char *volume, const char *container);
		void (*remote)(void *ctx, const char *remote);
		void (*event)(void *ctx, const struct engine_event *event);
		void (*progress)(void *ctx, const struct engine_pull_line *line);
		demux_line_fn *line;
		void (*data)(void *ctx, const void *data, size_t n);
		void (*taken)(void *ctx);
		void (*image)(void *ctx, const struct engine_listed_image *image);
	} each;
	void *ctx;
	char filter[ENGINE_CLUSTER_BYTES];
	struct jaco_buf line;                 /* incomplete line of a stream */
	struct demux demux;                   /* for logs */
	unsigned n_polls;                     /* inspections of a command that is about to exit */
	char loaded[ENGINE_ID_BYTES];         /* id of a loaded image without a name */
	char exact[JACO_IMAGE_MAX + 1];       /* name with a digest that the image must have */
	struct jaco_err stream_err;           /* error reported inside a stream */
	struct jaco_strings queue;            /* volumes left to remove, create or look up; owned */
	struct jaco_buf then_path, then_body; /* request to send after the volumes */
	engine_finish_fn *then_finish;
	struct engine_image *image; /* inspected, and waiting for the guard; owned */
	struct flush *flush;
	struct jaco_timer poll;                    /* until @flush has a result */
	void (*on_over)(struct engine_call *call); /* before it is freed; may be NULL */
};

/* Create a call whose reply goes to @finish.  The caller sets done, each and the other members. */
struct engine_call *engine_call_new(struct engine *engine, engine_finish_fn *finish, void *ctx);

/* Like engine_call_new(), for a call that reports only success or failure. */
struct engine_call *engine_call_begin(struct engine *engine, engine_finish_fn *finish,
				      engine_done_fn *done, void *ctx);

/* Send @request with method, URL and socket filled in.  @path begins with "/" and is escaped. */
void engine_call_send(struct engine_call *call, const char *method, const struct jaco_buf *path,
		      struct jaco_http_request request);

/* Like engine_call_send(), with the path built by engine_call_path(). */
void engine_call_request(struct engine_call *call, const char *method, const char *before,
			 const char *name, const char *after, struct jaco_http_request request);

/* POST @body, or @take_body as JSON, to the path built by engine_call_path(). */
void engine_call_post(struct engine_call *call, const char *before, const char *name,
		      const char *after, const struct jaco_buf *body);
void engine_call_post_json(struct engine_call *call, const char *before, const char *name,
			   const char *after, json_t *take_body);

/* GET the path built by engine_call_path(), and buffer the whole reply. */
void engine_call_get(struct engine_call *call, const char *before, const char *name,
		     const char *after, int64_t timeout_ms);

/* List the cluster's objects at @path, which ends with "?".  Stores @cluster_id in call->filter. */
void engine_call_list(struct engine_call *call, const char *path, const char *cluster_id,
		      int64_t timeout_ms);

/* Append @before, the escaped @name, and @after. */
void engine_call_path(struct jaco_buf *path, const char *before, const char *name,
		      const char *after);

/* Append "filters=" and the escaped JSON. */
void engine_call_filter(struct jaco_buf *path, json_t *take_filter);

/* {"label":["jaco.cluster_id=<id>"]} */
json_t *engine_call_cluster_filter(const char *cluster_id);

/* Split a stream into lines for @on_line.  Overlong lines are dropped. */
void engine_call_lines(struct engine_call *call, const char *data, size_t n,
		       void (*on_line)(struct engine_call *call, const char *line, size_t n));

/* Callbacks for call->demux and a request's on_data; they pass output lines to call->each.line. */
demux_line_fn engine_call_on_line;
void engine_call_on_output(void *ctx, struct jaco_http_call *http, const void *data, size_t n);

/* End @call.  If true, it was not cancelled: invoke its callback, and do nothing else with it. */
bool engine_call_end(struct engine_call *call);

/* End @call and invoke done.plain unless it was cancelled.  An @err without a code becomes NULL. */
void engine_call_complete(struct engine_call *call, const struct jaco_err *err);

/* The same for done.id, which gets @id only on success. */
void engine_call_complete_id(struct engine_call *call, const char *id, const struct jaco_err *err);

/* Pass @image to done.image once the guard admits it.  In guard.c. */
void engine_call_complete_image(struct engine_call *call, const struct engine_image *image);

/* Tell the guard that @call writes layers until it ends.  In guard.c. */
void engine_call_writes_image(struct engine_call *call);

/* The JSON object in @reply.  NULL if @err is set, before or by this call. */
json_t *engine_call_object(const struct jaco_http_reply *reply, struct jaco_err *err);

/* Append a copy of @text to call->queue. */
void engine_call_enqueue(struct engine_call *call, const char *text);

/* Create the volumes of @body that Podman needs beforehand, and look up @service's external ones.
 * Then POST @body to @path and continue with call->finish.  In volumes.c. */
void engine_call_after_volumes(struct engine_call *call, const struct jaco_service *service,
			       const struct jaco_buf *path, const struct jaco_buf *body);

/* Reply handler for removals: 404 is success; an object that is in use or protected is CONFLICT. */
void engine_call_finish_gone(struct engine_call *call, const struct jaco_http_reply *reply,
			     struct jaco_err *err);

/* DELETE the path built by engine_call_path(). */
struct engine_call *engine_call_remove(struct engine *engine, const char *before, const char *name,
				       const char *after, engine_done_fn *done, void *ctx);

/* Reply handler that checks only the status. */
void engine_call_finish(struct engine_call *call, const struct jaco_http_reply *reply,
			struct jaco_err *err);
