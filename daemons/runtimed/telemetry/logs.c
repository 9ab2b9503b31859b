/* SPDX-License-Identifier: Apache-2.0
 *
 * logs.c - logs.stream: what containers of this node wrote.
 *
 * A slow reader slows the engine down, not us: a stream whose caller has WATER_HIGH bytes queued is
 * paused and looked at again every POLL_MS. */
#include "daemons/runtimed/telemetry/logs.h"

#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/telemetry/log_archive.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define WATER_HIGH  (1u << 20)
#define WATER_LOW   (256u << 10)
#define POLL_MS     50
#define STREAMS_MAX 64 /* callers at once on one node */

struct log_source {
	TAILQ_ENTRY(log_source) entry;
	struct log_stream *stream;
	char replica[JACO_REPLICA_ID_BYTES];
	struct engine_call *call; /* NULL: ended */
};

struct log_stream {
	struct jaco_life life;
	TAILQ_ENTRY(log_stream) entry;
	struct runtimed *rt;
	struct jaco_call *call;
	const struct wire_logs_query *req; /* until the containers are asked; then NULL */
	struct log_archive_cursor archive;
	bool timestamps;
	bool is_paused;
	struct jaco_timer timer;
	TAILQ_HEAD(, log_source) sources;
	size_t n_open;
};

static void on_stream_over(struct jaco_life *life)
{
	struct log_stream *stream = JACO_CONTAINER_OF(life, struct log_stream, life);
	struct log_source *source;

	while ((source = TAILQ_FIRST(&stream->sources))) {
		TAILQ_REMOVE(&stream->sources, source, entry);
		jaco_free(source);
	}
	jaco_free(stream);
}

/* Its caller has been answered or is gone; so @stream->call is not touched. */
static void stream_end(struct log_stream *stream)
{
	struct log_source *source;

	TAILQ_FOREACH(source, &stream->sources, entry)
		engine_cancel(source->call);
	TAILQ_REMOVE(&stream->rt->streams, stream, entry);
	jaco_life_end(&stream->life);
}

/* What is let through at once may be so much that all are held back again. */
static void pause_all(struct log_stream *stream, bool on)
{
	struct log_source *source;

	stream->is_paused = on;
	TAILQ_FOREACH(source, &stream->sources, entry)
		if (source->call && stream->is_paused == on)
			engine_pause(source->call, on);
}

static void end_when_done(struct log_stream *stream)
{
	if (stream->n_open > 0)
		return;
	jaco_call_end(stream->call);
	stream_end(stream);
}

static void on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct log_source *source = ctx;
	struct log_stream *stream = source->stream;
	jaco_auto(jaco_buf) struct jaco_buf scratch = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char time[48] = "";
	size_t prefix = demux_time_prefix(text);
	struct wire_log_line line = {.replica = source->replica,
				     .host = stream->rt->daemon->host,
				     .is_stderr = is_stderr};

	if (prefix > 0) {
		jaco_str_format(time, sizeof(time), "%.*s", (int)prefix, text);
		text += prefix + 1;
		n -= prefix + 1;
	}
	line.time = stream->timestamps ? time : NULL;
	line.text = demux_as_utf8(&scratch, text, n);
	if (jaco_call_event(stream->call, runtimed_logs_stream, &line, &err) < 0)
		return; /* beyond the server's own bound: the line is lost, the stream goes on */
	if (!stream->is_paused && jaco_call_queued(stream->call) > WATER_HIGH) {
		pause_all(stream, true);
		jaco_timer_arm(&stream->timer, POLL_MS);
	}
}

static void on_end(void *ctx, const struct jaco_err *err)
{
	struct log_source *source = ctx;
	struct log_stream *stream = source->stream;
	struct wire_log_line line = {.replica = source->replica,
				     .host = stream->rt->daemon->host,
				     .is_stderr = true};
	struct jaco_err ignored = JACO_ERR_INIT;
	char text[JACO_ERR_TEXT_MAX + 32];

	source->call = NULL;
	stream->n_open--;
	if (err) { /* named in the output, never silence */
		jaco_str_format(text, sizeof(text), "[logs end: %.500s]", err->text);
		line.text = text;
		(void)jaco_call_event(stream->call, runtimed_logs_stream, &line, &ignored);
	}
	/* With the others that end in this pass, and not before a slow reader has most of it. */
	jaco_timer_arm_if_idle(&stream->timer, 0);
}

static void on_cancel(struct jaco_call *call, void *ctx)
{
	stream_end(ctx);
}

static bool is_asked(const struct slot *slot, const struct wire_logs_query *req)
{
	if (!slot->has_container ||
	    (slot->is_once && slot->service && jaco_str_eq(slot->service->logging.driver, "none")))
		return false;
	if (req->replica)
		return jaco_str_eq(slot->id, req->replica);
	return jaco_str_eq(slot->deployment, req->deployment) &&
	       (!req->service || jaco_str_eq(slot->service_name, req->service));
}

static void add_source(struct log_stream *stream, const struct slot *slot,
		       const struct wire_logs_query *req)
{
	struct log_source *source = jaco_alloc(sizeof(*source));
	struct engine_logs_options options = {
		.follow = req->follow,
		.since_s = (int64_t)(req->since / 1000),
		.tail = JACO_HAS(req, logs_query, tail) ? (int64_t)req->tail : -1,
		.is_raw = slot->service && slot->service->tty};

	source->stream = stream;
	jaco_str_copy(source->replica, sizeof(source->replica), slot->id);
	TAILQ_INSERT_TAIL(&stream->sources, source, entry);
	stream->n_open++;
	source->call =
		engine_logs(stream->rt->engine, slot->c.id, &options, on_line, on_end, source);
}

static void logs_on_saved_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct log_source source = {.stream = ctx};

	jaco_str_copy(source.replica, sizeof(source.replica), source.stream->archive.replica);
	on_line(&source, is_stderr, text, n);
}

/* Removed containers come first, one in each pass of the loop.  False: more of them may follow. */
static bool logs_open_sources(struct log_stream *stream)
{
	const struct wire_logs_query *req = stream->req;
	struct slot *slot;

	if (req->since && !JACO_HAS(req, logs_query, tail) &&
	    log_archive_read_next(stream->rt, req, &stream->archive, logs_on_saved_line, stream))
		return false;
	stream->req = NULL;
	TAILQ_FOREACH(slot, &stream->rt->slots, entry)
		if (is_asked(slot, req))
			add_source(stream, slot, req);
	return true;
}

static void on_poll(struct jaco_timer *timer, void *ctx)
{
	struct log_stream *stream = ctx;

	if ((stream->is_paused || stream->req) && jaco_call_queued(stream->call) > WATER_LOW) {
		jaco_timer_arm(timer, POLL_MS);
		return;
	}
	if (stream->is_paused)
		pause_all(stream, false);
	if (stream->req && !logs_open_sources(stream))
		jaco_timer_arm(timer, 0);
	else
		end_when_done(stream);
}

static size_t count_streams(const struct runtimed *rt)
{
	const struct log_stream *stream;
	size_t n = 0;

	TAILQ_FOREACH(stream, &rt->streams, entry)
		n++;
	return n;
}

int runtimed_on_logs_stream(struct runtimed *rt, struct jaco_call *call,
			    const struct wire_logs_query *req, struct jaco_err *err)
{
	struct log_stream *stream;

	if (!req->replica && !req->deployment)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "name a deployment or a replica");
	if (count_streams(rt) >= STREAMS_MAX)
		return jaco_err_set(err, JACO_TOO_MANY_REQUESTS,
				    "%d log streams are open on this node", STREAMS_MAX);
	stream = jaco_alloc(sizeof(*stream));
	stream->rt = rt;
	stream->call = call;
	stream->req = jaco_arena_memdup(call->arena, req, sizeof(*req));
	stream->timestamps = req->timestamps;
	TAILQ_INIT(&stream->sources);
	jaco_life_begin(&stream->life, rt->loop, on_stream_over);
	jaco_life_timer(&stream->life, &stream->timer, on_poll, stream);
	TAILQ_INSERT_TAIL(&rt->streams, stream, entry);
	jaco_call_on_cancel(call, on_cancel, stream);
	/* A node without such a replica answers with nothing at once: the asker merges nodes. */
	jaco_timer_arm_if_idle(&stream->timer, 0);
	return 0;
}

void logs_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	struct log_stream *stream;

	while ((stream = TAILQ_FIRST(&rt->streams))) {
		jaco_call_fail(stream->call, why);
		stream_end(stream);
	}
}
