/* SPDX-License-Identifier: Apache-2.0
 *
 * logs.c - streams the logs of this node's containers to clients.
 *
 * A slow reader slows the engine down, not us: a stream whose caller has WATER_HIGH bytes queued is
 * paused and looked at again every POLL_MS. */
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/telemetry/log_archive.h"
#include "daemons/runtimed/telemetry/log_record.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"

#define WATER_HIGH  (1u << 20)
#define WATER_LOW   (256u << 10)
#define POLL_MS     50
#define STREAMS_MAX 64 /* callers at once on one node */

TAILQ_HEAD(log_streams, log_stream);

struct log_source {
	TAILQ_ENTRY(log_source) entry;
	struct log_stream *stream;
	char replica[JACO_REPLICA_ID_BYTES];
	char deployment[JACO_DEPLOYMENT_MAX + 1];
	char container[ENGINE_ID_BYTES];
	struct engine_call *call; /* NULL: ended */
	int64_t run_ms;           /* when the run began that @call was opened for */
	uint64_t skip_ns;         /* lines up to here were read before @call */
	uint64_t line_ns;         /* the last line */
};

struct log_stream {
	struct jaco_life life;
	TAILQ_ENTRY(log_stream) entry;
	struct runtimed *rt;
	struct jaco_call *call;
	struct wire_logs_query req;
	struct log_archive_cursor archive;
	uint64_t opened_ns; /* wall: when the containers were asked; 0: not yet */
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
	TAILQ_REMOVE(stream->rt->parts.logs, stream, entry);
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
	jaco_auto(jaco_buf) struct jaco_buf scratch = JACO_BUF_INIT, masked = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	char time[48] = "";
	size_t prefix = demux_time_prefix(text);
	struct wire_log_line line = {.replica = source->replica,
				     .host = stream->rt->daemon->host,
				     .is_stderr = is_stderr};

	if (prefix > 0) {
		jaco_str_format(time, sizeof(time), "%.*s", (int)prefix, text);
		source->line_ns = log_record_time(text, prefix);
		text += prefix + 1;
		n -= prefix + 1;
	}
	if (source->skip_ns && source->line_ns <= source->skip_ns)
		return;
	line.time = stream->req.timestamps ? time : NULL;
	if (stream->req.masked) {
		text = quote_copy(stream->rt, source->deployment, text, n, &masked);
		n = strlen(text);
	}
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

static void logs_read(struct log_source *source, const struct slot *slot, int64_t tail)
{
	struct log_stream *stream = source->stream;
	struct engine_logs_options options = {
		.follow = stream->req.follow,
		.since_s = (int64_t)JACO_MAX(stream->req.since / 1000, source->line_ns / JACO_S),
		.tail = tail,
		.is_raw = slot->service && slot->service->tty};

	source->run_ms = slot->c.started_ms;
	source->skip_ns = source->line_ns;
	stream->n_open++;
	source->call =
		engine_logs(stream->rt->engine, slot->c.id, &options, on_line, on_end, source);
	if (stream->is_paused)
		engine_pause(source->call, true);
}

static struct log_source *logs_add_source(struct log_stream *stream, const struct slot *slot)
{
	struct log_source *source = jaco_alloc(sizeof(*source));

	source->stream = stream;
	jaco_str_copy(source->replica, sizeof(source->replica), slot->id);
	jaco_str_copy(source->deployment, sizeof(source->deployment), slot->deployment);
	jaco_str_copy(source->container, sizeof(source->container), slot->c.id);
	TAILQ_INSERT_TAIL(&stream->sources, source, entry);
	return source;
}

static struct log_source *logs_find_source(struct log_stream *stream, const struct slot *slot)
{
	struct log_source *source;

	TAILQ_FOREACH(source, &stream->sources, entry)
		if (jaco_str_eq(source->container, slot->c.id))
			break;
	return source;
}

/* Read each run that has begun since the stream was opened, even if it is over already. */
static void logs_open_later(struct log_stream *stream)
{
	struct log_source *source, *next;
	struct slot *slot;

	for (source = TAILQ_FIRST(&stream->sources); source; source = next) {
		next = TAILQ_NEXT(source, entry);
		if (source->call || slot_find_container(stream->rt, source->container))
			continue;
		TAILQ_REMOVE(&stream->sources, source, entry);
		jaco_free(source);
	}
	TAILQ_FOREACH(slot, &stream->rt->slots, entry) {
		if (!slot->c.started_ms || !is_asked(slot, &stream->req))
			continue;
		source = logs_find_source(stream, slot);
		source = source ? source : logs_add_source(stream, slot);
		if (source->call || source->run_ms == slot->c.started_ms)
			continue;
		if (!source->line_ns && source->run_ms) /* its earlier lines were not asked for */
			source->line_ns = stream->opened_ns;
		logs_read(source, slot, -1);
	}
}

static void logs_on_saved_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	struct log_source source = {.stream = ctx};

	jaco_str_copy(source.replica, sizeof(source.replica), source.stream->archive.replica);
	jaco_str_copy(source.deployment, sizeof(source.deployment),
		      source.stream->req.deployment ?: "");
	on_line(&source, is_stderr, text, n);
}

/* Removed containers come first, one in each pass of the loop.  False: more of them may follow. */
static bool logs_open_sources(struct log_stream *stream)
{
	const struct wire_logs_query *req = &stream->req;
	int64_t tail = JACO_HAS(req, logs_query, tail) ? (int64_t)req->tail : -1;
	struct slot *slot;

	if (req->since && tail < 0 &&
	    log_archive_read_next(stream->rt, req, &stream->archive, logs_on_saved_line, stream))
		return false;
	stream->opened_ns = (uint64_t)jaco_time_wall_ms() * JACO_MS;
	TAILQ_FOREACH(slot, &stream->rt->slots, entry)
		if (is_asked(slot, req))
			logs_read(logs_add_source(stream, slot), slot, tail);
	return true;
}

static void on_poll(struct jaco_timer *timer, void *ctx)
{
	struct log_stream *stream = ctx;

	if ((stream->is_paused || !stream->opened_ns) &&
	    jaco_call_queued(stream->call) > WATER_LOW) {
		jaco_timer_arm(timer, POLL_MS);
		return;
	}
	if (stream->is_paused)
		pause_all(stream, false);
	if (!stream->opened_ns && !logs_open_sources(stream))
		jaco_timer_arm(timer, 0);
	else if (stream->req.later)
		logs_open_later(stream);
	else
		end_when_done(stream);
}

static size_t count_streams(const struct runtimed *rt)
{
	const struct log_stream *stream;
	size_t n = 0;

	TAILQ_FOREACH(stream, rt->parts.logs, entry)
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
	stream->req = *req;
	stream->req.later &= req->follow;
	TAILQ_INIT(&stream->sources);
	jaco_life_begin(&stream->life, rt->loop, on_stream_over);
	jaco_life_timer(&stream->life, &stream->timer, on_poll, stream);
	TAILQ_INSERT_TAIL(rt->parts.logs, stream, entry);
	jaco_call_on_cancel(call, on_cancel, stream);
	/* A node without such a replica answers with nothing at once: the asker merges nodes. */
	jaco_timer_arm_if_idle(&stream->timer, 0);
	return 0;
}

/* Let the streams that wait for later containers look for them. */
static void logs_follow_slots(struct runtimed *rt, struct pass *pass)
{
	struct log_stream *stream;

	TAILQ_FOREACH(stream, rt->parts.logs, entry)
		if (stream->req.later)
			jaco_timer_arm_if_idle(&stream->timer, 0);
}

/* End all log streams with the error @why. */
static void logs_stop_all(struct runtimed *rt, const struct jaco_err *why)
{
	struct log_stream *stream;

	while ((stream = TAILQ_FIRST(rt->parts.logs))) {
		jaco_call_fail(stream->call, why);
		stream_end(stream);
	}
}

static void logs_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.logs);
}

const struct part logs_part = {.size = sizeof(struct log_streams),
			       .open = logs_open,
			       .sweep = logs_follow_slots,
			       .stop = logs_stop_all};
