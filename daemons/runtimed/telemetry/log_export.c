/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/telemetry/log_export.h"

#include <inttypes.h>

#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/telemetry/log_record.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/otlp.h"
#include "libjaco/model/faults.h"

#define REQUEST_BYTES (512u << 10) /* the last chunk from the engine may exceed it */
#define LINGER_MS     1000         /* a request waits this long for more lines */
#define REOPEN_MS     10000 /* before reopening a log after an error */
#define AGAIN_MS      100   /* before reopening a log after its end */
#define REPORT_MS     30000

/* When Docker 20.10 follows a log and the reader is a whole file behind, it can skip that file.
 * Without follow, it sends all files.  So a source that is late is read without follow first. */
#define LATE_MS    1000
#define LATE_BYTES (256u << 10)

struct log_exports {
	struct log_export *current; /* NULL: log lines are not sent */
	uint64_t n_sent, n_dropped;
};

/* The log of one container. */
struct export_source {
	TAILQ_ENTRY(export_source) entry;
	struct log_export *export;
	char container[ENGINE_ID_BYTES];
	struct engine_call *call; /* NULL: read to its end, or not readable */
	int64_t run_ms;           /* start of the run that was read last; 0: there may be more */
	int64_t again_ms;         /* monotonic: when to read it again */
	struct jaco_buf resource, records;
	uint64_t skip_ns;   /* lines up to here were read before @call */
	uint64_t line_ns;   /* the last line */
	uint64_t read_ns;   /* the newest line */
	uint64_t ahead_ns;  /* the newest line from before the clock was set back */
	uint64_t posted_ns; /* the newest line of the request in progress; 0: it has none */
	size_t late_bytes;  /* consecutive bytes of old lines */
	bool is_late;       /* read to the end before following */
	bool is_followed;   /* by @call */
	bool was_up;        /* the container, when @call began */
	bool has_slot;
};

struct log_export {
	struct runtimed *rt;
	uint64_t began_ns; /* wall: older lines of new containers are not sent */
	TAILQ_HEAD(, export_source) sources;
	size_t n_waiting, waiting_bytes; /* lines and their records */
	bool is_held;                    /* reading is paused */
	int64_t held_ms;                 /* monotonic: when @is_held last changed */
	struct jaco_timer linger, retry, poll, report;

	struct jaco_buf request;
	size_t n_posted; /* lines in @request; 0: none is in progress */
	struct jaco_http_call *post;
	unsigned n_attempts;

	struct jaco_err problem;
	uint64_t n_lost, n_lost_before; /* since the problem began; at the last report */
	bool is_failing;                /* the last request was not accepted */
	bool is_reported;
};

static bool export_is_on(const struct runtimed *rt)
{
	return rt->daemon->config.otlp_logs && *rt->daemon->config.otlp_endpoint;
}

static uint64_t export_now_ns(void)
{
	int64_t ahead_ms = CHAOS_FAIL(export_clock) ? 3600 * 1000 : 0;

	return (uint64_t)(jaco_time_wall_ms() + ahead_ms) * JACO_MS;
}

/* --- the state that users see --- */

static void export_publish(struct log_export *export, bool is_reported)
{
	export->is_reported = is_reported;
	export->rt->is_engine_dirty = true;
	runtimed_poke(export->rt);
}

/* Runs periodically, since more lines may be lost.  A receiver that rejects some lines and accepts
 * others in between counts as one problem. */
static void export_on_report(struct jaco_timer *timer, void *ctx)
{
	struct log_export *export = ctx;

	if (export->is_failing || export->n_lost > export->n_lost_before) {
		export->n_lost_before = export->n_lost;
		export_publish(export, true);
		jaco_timer_arm(timer, CHAOS_NUMBER(export_report_ms, REPORT_MS));
		return;
	}
	jaco_log_notice("log lines are delivered again");
	jaco_err_clear(&export->problem);
	export->n_lost = 0;
	if (export->is_reported)
		export_publish(export, false);
}

static void export_fail(struct log_export *export, const char *why)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *endpoint = jaco_config_shown(export->rt->daemon->config.otlp_endpoint, &arena);

	if (!export->problem.code) {
		jaco_log_warning("log lines are not delivered", KV_STR(path, endpoint),
				 KV_STR(reason, why));
		export->n_lost_before = export->n_lost;
		jaco_timer_arm(&export->report, CHAOS_NUMBER(export_report_ms, REPORT_MS));
	}
	(void)jaco_faults_set(&export->problem,
			      export->n_lost ? JACO_FAULTS_LOGS_DROPPED : JACO_FAULTS_LOGS_DELAYED,
			      JACO_VALUES("lines", JACO_FAULTS_NUMBER(export->n_lost), "endpoint",
					  endpoint, "output", why));
}

const struct jaco_err *log_export_problem(const struct runtimed *rt)
{
	return rt->parts.log_export->current && rt->parts.log_export->current->is_reported
		       ? &rt->parts.log_export->current->problem
		       : NULL;
}

void log_export_metrics(const struct runtimed *rt, struct jaco_buf *out)
{
	jaco_metrics_value(out, "jaco_runtimed_log_lines_total", "counter",
			   "Log lines delivered to otlp_endpoint.",
			   (double)rt->parts.log_export->n_sent);
	jaco_metrics_value(out, "jaco_runtimed_dropped_log_lines_total", "counter",
			   "Log lines that otlp_endpoint rejected.",
			   (double)rt->parts.log_export->n_dropped);
}

/* --- sending --- */

/* Resuming one source can deliver so much that all are paused again. */
static void export_pause(struct log_export *export, bool on)
{
	int64_t now = runtimed_now(export->rt);
	bool is_late = !on && now - export->held_ms > LATE_MS;
	struct export_source *source;

	export->is_held = on;
	export->held_ms = now;
	TAILQ_FOREACH(source, &export->sources, entry) {
		if (is_late)
			source->late_bytes = LATE_BYTES;
		if (source->call && export->is_held == on)
			engine_pause(source->call, on);
	}
}

static void export_on_posted(void *ctx, const struct jaco_http_reply *reply,
			     const struct jaco_err *err);

static void export_post(struct log_export *export)
{
	export->post = jaco_otlp_post(export->rt->http, export->rt->daemon->config.otlp_endpoint,
				      "/v1/logs", &export->request, export_on_posted, export);
}

/* Send all waiting lines, unless a request is in progress. */
static void export_flush(struct log_export *export)
{
	struct export_source *source;

	if (export->n_posted || !export->n_waiting)
		return;
	jaco_buf_reset(&export->request);
	jaco_buf_add_str(&export->request, "{\"resourceLogs\":[");
	TAILQ_FOREACH(source, &export->sources, entry) {
		if (!source->records.n)
			continue;
		log_record_add_group(&export->request, &source->resource, &source->records);
		source->posted_ns = source->read_ns;
		jaco_buf_fini(&source->records);
	}
	jaco_buf_add_str(&export->request, "]}");
	export->n_posted = export->n_waiting;
	export->n_waiting = export->waiting_bytes = 0;
	export_post(export);
	if (export->is_held)
		export_pause(export, false);
}

/* The lines of the request in progress were accepted or dropped. */
static void export_settle(struct log_export *export)
{
	struct export_source *source;
	struct slot *slot;

	TAILQ_FOREACH(source, &export->sources, entry) {
		slot = source->posted_ns ? slot_find_container(export->rt, source->container)
					 : NULL;
		if (slot) {
			slot->logged_ns = source->posted_ns;
			memory_note(slot);
		}
		source->posted_ns = 0;
	}
	export->n_posted = 0;
	export->n_attempts = 0;
	if (export->waiting_bytes >= REQUEST_BYTES)
		export_flush(export);
	else if (export->n_waiting)
		jaco_timer_arm_if_idle(&export->linger, LINGER_MS);
}

static void export_on_posted(void *ctx, const struct jaco_http_reply *reply,
			     const struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct log_export *export = ctx;
	struct runtimed *rt = export->rt;
	uint64_t rejected;
	const char *why = jaco_otlp_check(reply, err, &rejected, &arena);
	int64_t pause_ms = jaco_otlp_retry_ms(reply, err, ++export->n_attempts);

	export->post = NULL;
	export->is_failing = why != NULL;
	if (pause_ms >= 0) {
		export_fail(export, why);
		jaco_timer_arm(&export->retry, pause_ms);
		return;
	}
	if (why) {
		rejected = rejected ? JACO_MIN(rejected, export->n_posted) : export->n_posted;
		rt->parts.log_export->n_dropped += rejected;
		export->n_lost += rejected;
		export_fail(export, why);
	}
	rt->parts.log_export->n_sent += export->n_posted - rejected;
	export_settle(export);
}

static void export_on_retry(struct jaco_timer *timer, void *ctx)
{
	export_post(ctx);
}

static void export_on_linger(struct jaco_timer *timer, void *ctx)
{
	export_flush(ctx);
}

/* --- reading --- */

/* The next source_follow() opens the log again, at the last line that was read. */
static void source_close(struct export_source *source)
{
	engine_cancel(source->call);
	source->call = NULL;
	source->run_ms = 0;
}

/* False: @source fell too far behind to follow its log, and is reopened at the last line. */
static bool source_keeps_up(struct export_source *source, uint64_t now_ns)
{
	if (now_ns < source->line_ns + LATE_MS * JACO_MS)
		source->late_bytes = 0;
	/* the log of a container that was removed cannot be opened again */
	if (!source->is_followed || source->late_bytes < LATE_BYTES || !source->has_slot)
		return true;
	source_close(source);
	source->is_late = true;
	jaco_timer_arm(&source->export->poll, 0);
	return false;
}

static bool source_was_read(const struct export_source *source, uint64_t now_ns)
{
	return source->line_ns <= source->skip_ns || (source->line_ns <= source->ahead_ns &&
						      source->line_ns > now_ns + LATE_MS * JACO_MS);
}

/* Lines are nearly in the order of their timestamps, unless the clock was set back. */
static void source_read_to(struct export_source *source, uint64_t ns)
{
	if (source->read_ns > ns + LATE_MS * JACO_MS) {
		source->ahead_ns = source->read_ns;
		source->read_ns = ns;
	}
	source->read_ns = JACO_MAX(source->read_ns, ns);
}

static void on_export_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	jaco_auto(jaco_buf) struct jaco_buf scratch = JACO_BUF_INIT;
	struct export_source *source = ctx;
	struct log_export *export = source->export;
	size_t prefix = demux_time_prefix(text), before = source->records.n;
	uint64_t now_ns = export_now_ns();

	if (prefix) { /* else the rest of a line that was cut */
		source->line_ns = log_record_time(text, prefix);
		text += prefix + 1;
		n -= prefix + 1;
	}
	if (source_was_read(source, now_ns) || !source_keeps_up(source, now_ns))
		return;
	source_read_to(source, source->line_ns);
	log_record_add(&source->records, source->line_ns, now_ns, is_stderr,
		       demux_as_utf8(&scratch, text, n));
	export->n_waiting++;
	export->waiting_bytes += source->records.n - before;
	source->late_bytes += source->records.n - before;
	if (export->waiting_bytes < REQUEST_BYTES)
		jaco_timer_arm_if_idle(&export->linger, LINGER_MS);
	else if (!export->n_posted)
		export_flush(export);
	else if (!export->is_held)
		export_pause(export, true);
}

static void on_export_end(void *ctx, const struct jaco_err *err)
{
	struct export_source *source = ctx;
	struct runtimed *rt = source->export->rt;

	source->call = NULL;
	if (err) {
		if (!source->again_ms)
			JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot read the log", err,
					 KV_STR(container, source->container));
		source->run_ms = 0;
		source->again_ms = runtimed_now(rt) + REOPEN_MS;
		jaco_timer_arm_if_idle(&source->export->poll, REOPEN_MS);
	} else {
		jaco_timer_arm(&source->export->poll, AGAIN_MS);
	}
	source->is_late = !source->is_followed && source->late_bytes >= LATE_BYTES;
}

static void log_export_update(struct runtimed *rt);

static void export_on_poll(struct jaco_timer *timer, void *ctx)
{
	log_export_update(((struct log_export *)ctx)->rt);
}

static void source_free(struct export_source *source)
{
	engine_cancel(source->call);
	TAILQ_REMOVE(&source->export->sources, source, entry);
	jaco_buf_fini(&source->resource);
	jaco_buf_fini(&source->records);
	jaco_free(source);
}

static struct export_source *source_new(struct log_export *export, struct slot *slot)
{
	struct export_source *source = jaco_alloc(sizeof(*source));
	const struct wire_cluster_meta *meta = jaco_view_get(export->rt->view, "/cluster/meta");

	source->export = export;
	jaco_str_copy(source->container, sizeof(source->container), slot->c.id);
	log_record_add_origin(&source->resource,
			      &(struct log_record_origin){.deployment = slot->deployment,
							  .service = slot->service_name,
							  .replica = slot->id,
							  .container = slot->c.id,
							  .host = export->rt->daemon->host,
							  .cluster = meta ? meta->name : ""});
	if (!slot->logged_ns) {
		slot->logged_ns = export->began_ns;
		memory_note(slot);
	}
	source->read_ns = slot->logged_ns;
	TAILQ_INSERT_TAIL(&export->sources, source, entry);
	return source;
}

static struct export_source *source_for_slot(struct log_export *export, struct slot *slot)
{
	struct export_source *source;

	TAILQ_FOREACH(source, &export->sources, entry)
		if (jaco_str_eq(source->container, slot->c.id))
			return source;
	return source_new(export, slot);
}

/* After the clock was set back, the engine has no lines since read_ns: read from now on. */
static void source_check_clock(struct export_source *source)
{
	uint64_t now_ns = export_now_ns();

	if (source->read_ns <= now_ns + LATE_MS * JACO_MS)
		return;
	source_close(source);
	source_read_to(source, now_ns);
}

/* Read each run to its end, even if it ended before it was seen. */
static void source_follow(struct export_source *source, const struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	bool is_up = engine_container_is_up(&slot->c);
	struct engine_logs_options options = {.follow = is_up && !source->is_late,
					      .tail = -1,
					      .is_raw = slot->service && slot->service->tty};

	source->has_slot = true;
	source_check_clock(source);
	/* Without follow, a call misses the lines written since it began.  Open the log again now:
	 * the container may be removed before the call ends. */
	if (!is_up && source->was_up && !source->is_followed)
		source_close(source);
	if (source->call || runtimed_now(rt) < source->again_ms ||
	    (!is_up && source->run_ms == slot->c.started_ms))
		return;
	source->run_ms = slot->c.started_ms;
	source->skip_ns = source->read_ns;
	options.since_s = (int64_t)(source->read_ns / JACO_S);
	source->is_followed = options.follow;
	source->was_up = is_up;
	source->late_bytes = 0;
	source->call = engine_logs(rt->engine, source->container, &options, on_export_line,
				   on_export_end, source);
	engine_pause(source->call, source->export->is_held);
}

/* --- lifecycle --- */

static struct log_export *export_new(struct runtimed *rt)
{
	struct log_export *export = jaco_alloc(sizeof(*export));

	export->rt = rt;
	export->began_ns = export_now_ns();
	TAILQ_INIT(&export->sources);
	jaco_timer_init(rt->loop, &export->linger, export_on_linger, export);
	jaco_timer_init(rt->loop, &export->retry, export_on_retry, export);
	jaco_timer_init(rt->loop, &export->poll, export_on_poll, export);
	jaco_timer_init(rt->loop, &export->report, export_on_report, export);
	return export;
}

/* Follow new containers, and apply the configuration. */
static void log_export_update(struct runtimed *rt)
{
	struct export_source *source, *next;
	struct slot *slot;

	if (!export_is_on(rt)) {
		log_export_stop(rt);
		TAILQ_FOREACH(slot, &rt->slots, entry) {
			slot->logged_ns = 0;
			memory_note(slot);
		}
		return;
	}
	if (!rt->is_engine_up)
		return;
	if (!rt->parts.log_export->current)
		rt->parts.log_export->current = export_new(rt);
	TAILQ_FOREACH(source, &rt->parts.log_export->current->sources, entry)
		source->has_slot = false;
	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->has_container && slot->c.is_inspected && !slot->is_once)
			source_follow(source_for_slot(rt->parts.log_export->current, slot), slot);
	for (source = TAILQ_FIRST(&rt->parts.log_export->current->sources); source; source = next) {
		next = TAILQ_NEXT(source, entry);
		if (!source->has_slot && !source->call && !source->records.n)
			source_free(source);
	}
}

void log_export_stop(struct runtimed *rt)
{
	struct log_export *export = rt->parts.log_export->current;

	if (!export)
		return;
	rt->parts.log_export->current = NULL;
	rt->is_engine_dirty |= export->is_reported;
	jaco_http_cancel(export->post);
	while (!TAILQ_EMPTY(&export->sources))
		source_free(TAILQ_FIRST(&export->sources));
	jaco_timer_fini(&export->linger);
	jaco_timer_fini(&export->retry);
	jaco_timer_fini(&export->poll);
	jaco_timer_fini(&export->report);
	jaco_buf_fini(&export->request);
	jaco_free(export);
}

static void log_export_sweep(struct runtimed *rt, struct pass *pass)
{
	if (pass->changes->is_all || rt->parts.log_export->current)
		log_export_update(rt);
}

static void log_export_on_stop(struct runtimed *rt, const struct jaco_err *why)
{
	log_export_stop(rt);
}

const struct part log_export_part = {
	.size = sizeof(struct log_exports), .sweep = log_export_sweep, .stop = log_export_on_stop};
