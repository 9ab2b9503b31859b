/* SPDX-License-Identifier: Apache-2.0
 *
 * stream.c - see stream.h. */
#include "daemons/proxyd/pass/stream.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "daemons/proxyd/decide/page.h"
#include "daemons/proxyd/pass/access.h"
#include "daemons/proxyd/pass/attempt.h"
#include "daemons/proxyd/pass/choice.h"
#include "daemons/proxyd/pass/compress.h"
#include "daemons/proxyd/pass/failure.h"
#include "daemons/proxyd/pass/result.h"
#include "daemons/proxyd/pass/stats.h"
#include "daemons/proxyd/pass/upload.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

#define OWNER_BYTES 256 /* how much of the owner's struct to prefetch */

static const struct answer too_large = {413, "Content Too Large", NULL, NULL};
static const struct answer bad_request = {400, "Bad Request", NULL, NULL};

static void stream_attempt(struct stream *s);
static void stream_advance(struct stream *s);

/* --- lifecycle --- */

static struct stream *stream_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct stream, part);
}

static void stream_report(struct stream *s)
{
	struct worker *w = s->part.worker;
	uint64_t ns = (uint64_t)w->now_ns - s->start_ns;

	if (s->route->stats)
		stats_request(s->route->stats, w->index, s->status, ns, s->up.bytes, s->down.bytes);
	if (s->log_entry)
		access_end(
			w->access, s->log_entry,
			&(struct access_end){.status = s->status,
					     .ns = ns,
					     .is_passed = true,
					     .bytes_in = s->up.bytes,
					     .bytes_out = s->down.bytes,
					     .replica = s->upstream ? &s->upstream->addr : NULL});
	s->log_entry = NULL;
}

void stream_end(struct stream *s, bool is_ok)
{
	struct worker *w = s->part.worker;

	if (part_is_over(&s->part))
		return;
	stream_report(s);
	queue_leave(&s->waiter);
	attempt_end(s, is_ok && s->keep_uconn && !s->is_tunnel && s->up.is_done &&
			       s->down.is_done && !s->is_upload_broken);
	WORKER_COUNT_DOWN(w, open_streams);
	part_end(&s->part);
}

static void stream_fini(struct part *part)
{
	struct stream *s = stream_of(part);
	struct worker *w = part->worker;

	if (JACO_UNLIKELY(s->ops->fini))
		s->ops->fini(s);
	relay_fini(&s->up);
	relay_fini(&s->down);
	compress_end(s->compress);
	jaco_free(s->preface);
	iobuf_put(&w->bufs, &s->out);
	if (s->upstream)
		upstream_unref(s->upstream);
	hold_unref(s->hold);
	s->next_free = w->free_streams;
	w->free_streams = s;
}

static void stream_on_end(struct part *part)
{
	stream_end(stream_of(part), false);
}

static void stream_on_timer(struct part *part);

static void stream_on_turn(struct part *part)
{
	stream_advance(stream_of(part));
}

static const struct part_kind kind = {.end = stream_on_end,
				      .fini = stream_fini,
				      .on_time = stream_on_timer,
				      .on_turn = stream_on_turn};

static struct stream *stream_new(struct worker *w)
{
	struct stream *s = w->free_streams;

	if (s) {
		w->free_streams = s->next_free;
		memset(s, 0, sizeof(*s));
	} else {
		s = jaco_alloc(sizeof(*s));
	}
	part_begin(&s->part, w, &kind);
	return s;
}

void stream_pool_fini(struct worker *worker)
{
	while (worker->free_streams) {
		struct stream *s = worker->free_streams;

		worker->free_streams = s->next_free;
		jaco_free(s);
	}
	compress_pool_fini(worker);
}

void stream_cancel(struct stream *s)
{
	if (!s->status && !part_is_over(&s->part)) {
		s->status = 499;
		result_abandoned(s);
	}
	stream_end(s, false);
}

/* --- retries --- */

/* Send the request again from its first byte. */
static void stream_resend(struct stream *s)
{
	JACO_ASSERT(s->out); /* kept until a response begins */
	s->out->off = 0;
	s->out->n = s->head_n;
	s->scan = (struct http1_scan){.takes_lf = true};
	s->is_upload_broken = false;
	s->owes_end = s->route->h2c;
	stream_attempt(s);
}

static void stream_retry(struct stream *s)
{
	WORKER_COUNT(s->part.worker, retries);
	if (s->route->stats)
		stats_retry(s->route->stats, s->part.worker->index);
	attempt_end(s, false);
	choice_refresh(s);
	s->only_new = true;
	stream_resend(s);
}

static void stream_on_dequeue(struct waiter *waiter)
{
	struct stream *s = JACO_CONTAINER_OF(waiter, struct stream, waiter);

	if (failure_resume(s))
		stream_resend(s);
}

static void stream_on_timer(struct part *part)
{
	struct stream *s = stream_of(part);
	bool is_retried = false;
	int64_t left_ms;

	result_wait(s);
	failure_extend_deadline(s);
	left_ms = s->deadline_ms - part->worker->now_ms;
	if (left_ms <= 0 && queue_is_waiting(&s->waiter))
		failure_unavailable(s);
	else if (left_ms <= 0)
		is_retried = failure_timed_out(s);
	else if (s->uconn && !s->uconn->is_connecting &&
		 uconn_has_vanished(s->uconn, attempt_is_repeatable(s) && attempt_has_fallback(s)))
		is_retried = failure_node_lost(s);
	else
		part_time(part, JACO_MIN(left_ms, (int64_t)ATTEMPT_CHECK_MS));
	if (is_retried)
		stream_retry(s);
}

/* --- the response --- */

static void stream_start_tunnel(struct stream *s)
{
	s->is_tunnel = true;
	relay_fini(&s->up);
	relay_init(&s->up, &s->part.worker->bufs, HTTP1_UNTIL_CLOSE, HTTP1_UNTIL_CLOSE, 0);
	s->keep_uconn = false;
}

/* Returns false if the replica sends too many interim responses. */
static bool stream_pass_interim(struct stream *s, const struct http1_head *head, size_t bytes)
{
	if (++s->n_interims > STREAM_INTERIMS) {
		failure_bad_gateway(s);
		return false;
	}
	if (s->client_minor > 0)
		s->ops->interim(s, head, bytes);
	iobuf_consume(s->uconn->in, bytes);
	s->scan = (struct http1_scan){.takes_lf = true};
	return true;
}

/* Process the complete head in u->in.  Returns false if the stream has ended. */
static bool stream_process_head(struct stream *s, int bytes)
{
	struct uconn *u = s->uconn;
	struct http1_head *head = &s->part.worker->head;

	if (http1_parse_response(head, iobuf_head(u->in), (size_t)bytes, s->method) != 0) {
		failure_bad_gateway(s);
		return false;
	}
	if (head->status < 200 && head->status != 101)
		return stream_pass_interim(s, head, (size_t)bytes);
	if (head->status == 101 && (!s->wants_upgrade || !head->wants_upgrade)) {
		failure_bad_gateway(s);
		return false;
	}
	balance_succeeded(&s->upstream->peer);
	if (JACO_UNLIKELY(head->status >= 500) && failure_blames_switch(s)) {
		stream_retry(s);
		return false;
	}
	queue_leave(&s->waiter);
	s->status = head->status;
	s->is_started = true;
	result_response(s);
	s->is_stream = head->status == 101 || http1_is_stream(head);
	s->keep_uconn = (head->keep_alive || s->route->h2c) &&
			!s->preface; /* a PROXY header ties it to this client */
	if (!u->is_reused)
		u->keep_ms = http1_keep_alive_ms(head);
	if (head->status == 101)
		head->framing = HTTP1_UNTIL_CLOSE;
	else if (s->route->compress && !s->route->h2c)
		s->compress = compress_begin(s, head);
	s->ops->head(s, head, (size_t)bytes);
	if (head->status == 101) {
		s->is_websocket = http1_is_websocket(head);
		s->upstream->peer.websockets += s->is_websocket;
		stream_start_tunnel(s);
	}
	iobuf_consume(u->in, (size_t)bytes);
	iobuf_put(&s->part.worker->bufs, &s->out);
	s->out = NULL;
	return true;
}

/* Read heads up to the final one.  Returns false if the stream must wait or has ended. */
static bool stream_read_head(struct stream *s)
{
	for (int round = 0; !s->is_started; round++) {
		struct uconn *u = s->uconn;
		int bytes = 0, got;

		/* Flush first: the scan is incremental and reports each head only once. */
		if (s->n_interims && !s->ops->flush(s))
			return false;
		if (round == STREAM_ROUNDS) {
			part_yield(&s->part);
			return false;
		}
		if (u->in && u->in->n)
			bytes = http1_scan(&s->scan, iobuf_head(u->in), u->in->n);
		if (bytes < 0) {
			failure_bad_gateway(s);
			return false;
		}
		if (bytes > 0) {
			if (!stream_process_head(s, bytes))
				return false;
			continue;
		}
		if (u->in && iobuf_room(u->in) == 0 && u->in->cap == IOBUF_SMALL_BYTES)
			iobuf_enlarge(&s->part.worker->bufs, &u->in, IOBUF_LARGE_BYTES);
		got = uconn_fill(u);
		if (got < 0 || (got == 0 && u->eof)) {
			if (failure_closed(s, got < 0 ? errno : 0))
				stream_retry(s);
			return false;
		}
		if (got == 0) {
			if (u->in && u->in->n == 0)
				iobuf_put(&s->part.worker->bufs, &u->in);
			return false;
		}
	}
	return true;
}

/* The input buffer of s->down. */
static struct iobuf *stream_body(const struct stream *s, bool *out_is_all)
{
	if (JACO_UNLIKELY(s->compress))
		return compress_output(s->compress, out_is_all);
	*out_is_all = s->uconn->eof;
	return s->uconn->in;
}

enum relay_state stream_prepare(struct stream *s)
{
	const struct iobuf *trailers = s->uconn->trailers;
	bool is_all;
	struct iobuf *body = stream_body(s, &is_all);
	enum relay_state state;

	if (JACO_UNLIKELY(trailers)) {
		s->down.ending = iobuf_head((struct iobuf *)trailers);
		s->down.ending_n = trailers->n;
	}
	state = relay_prepare(&s->down, body, is_all);
	s->is_cut_off = state == RELAY_BAD;
	return state;
}

int stream_iov(const struct stream *s, struct iovec iov[static RELAY_IOV])
{
	bool is_all;

	return relay_iov(&s->down, stream_body(s, &is_all), iov);
}

void stream_sent(struct stream *s, size_t n)
{
	bool is_all;

	relay_sent(&s->down, stream_body(s, &is_all), n);
}

int stream_read(struct stream *s)
{
	struct uconn *u = s->uconn;
	int got;

	got = JACO_UNLIKELY(s->compress) ? compress_read(s->compress) : uconn_fill(u);
	s->is_cut_off = got < 0;
	if (got < 0 || s->compress)
		return got < 0 ? -1 : got;
	if (got == 0 && !u->eof) {
		if (u->in && u->in->n == 0)
			iobuf_put(&s->part.worker->bufs, &u->in);
		return 0;
	}
	if (got >= IOBUF_SMALL_BYTES && u->in->cap == IOBUF_SMALL_BYTES &&
	    u->in->n == u->in->cap) /* a large response */
		iobuf_enlarge(&s->part.worker->bufs, &u->in, IOBUF_LARGE_BYTES);
	return 1;
}

struct iobuf *stream_take_rest(struct stream *s, size_t most)
{
	struct uconn *u = s->uconn;
	struct iobuf *rest = u->in;

	if (!rest || s->compress || rest->n > most || (u->h2c && !u->eof) ||
	    !relay_hand_over(&s->down, rest->n))
		return NULL;
	u->in = NULL;
	return rest;
}

/* Make all possible progress in both directions. */
static void stream_advance(struct stream *s)
{
	bool was_tunnel = s->is_tunnel;
	enum stream_io io;

	if (!s->uconn || s->uconn->is_connecting) /* also true once the stream has ended */
		return;
	if (!s->up.is_done || (s->out && s->out->n) || s->owes_end) {
		io = s->is_upload_broken ? STREAM_WAIT
		     : s->is_tunnel      ? upload_tunnel(s)
					 : upload_request(s);
		if (io == STREAM_BROKEN) {
			if (s->is_started)
				s->ops->finished(s, false);
			else if (s->route->max_body && s->up.bytes > s->route->max_body)
				failure_respond(s, &too_large);
			else
				failure_respond(s, &bad_request);
			return;
		}
		if (!s->is_started && io == STREAM_DONE)
			attempt_set_deadline(s, route_response_ms(s->route, s->is_stream));
		else if (!s->is_started)
			attempt_set_deadline(s, upload_timeout_ms(s));
	}
	if (!s->is_started && !stream_read_head(s))
		return;
	/* A 101 opens the tunnel; the client may already have sent data for it. */
	if (s->is_tunnel && !was_tunnel && upload_tunnel(s) == STREAM_BROKEN) {
		s->ops->finished(s, false);
		return;
	}
	io = s->ops->pump(s);
	if (io == STREAM_BROKEN && s->is_cut_off && !part_is_over(&s->part))
		result_broken_off(s);
	if (io == STREAM_INVALID) {
		s->is_started = false;
		failure_bad_gateway(s);
	} else if (io == STREAM_BROKEN || (io == STREAM_DONE && (!s->is_tunnel || s->up.is_done)))
		s->ops->finished(s, io == STREAM_DONE);
	else
		attempt_set_deadline(s, route_idle_ms(s->route, s->is_stream));
}

/* With hundreds of requests in flight, a stream has left the CPU cache by the time its response
 * arrives.  Prefetching reloads it while the kernel reads the socket. */
static void stream_prefetch(const void *p, size_t bytes)
{
	for (size_t at = 0; p && at < bytes; at += 64)
		__builtin_prefetch((const char *)p + at);
}

static void stream_on_upstream(struct uconn *u, void *user)
{
	struct stream *s = user;

	stream_prefetch(&s->down, sizeof(s->down) + sizeof(s->scan));
	stream_prefetch(s->owner, OWNER_BYTES);
	stream_prefetch(s->out, 1);
	if (u->is_connecting) {
		int error = uconn_connect_error(u);

		if (error == EPROTO) /* the replica does not speak TLS */
			failure_bad_gateway(s);
		else if (error && failure_not_connected(s, error == ECONNREFUSED))
			stream_retry(s);
		if (error || !u->writable)
			return;
		u->is_connecting = false;
		outcome_note_client(s->upstream->endpoint.outcome, s->part.worker->now_ms);
		queue_connected(s->route->queue, &s->waiter);
		attempt_set_deadline(s, route_response_ms(s->route, s->is_stream));
	}
	stream_advance(s);
}

bool stream_is_reading(const struct stream *s)
{
	return !s->up.is_done && s->uconn && s->uconn->writable;
}

void stream_on_client(struct stream *s)
{
	stream_advance(s);
}

/* --- starting --- */

static void stream_attempt(struct stream *s)
{
	struct uconn_options opts = {.fn = stream_on_upstream,
				     .user = s,
				     .only_new = s->only_new,
				     .h2c = s->route->h2c,
				     .server_name = s->route->server_name,
				     .preface = s->preface,
				     .preface_n = s->preface_n};
	struct upstream *chosen;

	s->tries++;
	if (s->upstream)
		upstream_unref(s->upstream);
	s->upstream = NULL;
	if (JACO_UNLIKELY(s->route->paused_until_ms) && failure_pause(s))
		return;
	chosen = choice_of(s);
	if (!chosen) {
		if (!failure_wait(s))
			failure_unavailable(s);
		return;
	}
	s->upstream = chosen;
	s->upstream->refs++;
	opts.once = !attempt_is_repeatable(s);
	s->uconn = uconn_take(s->upstream, &opts);
	if (!s->uconn) {
		if (failure_not_connected(s, true))
			stream_retry(s);
		return;
	}
	s->upstream->peer.in_flight++;
	if (JACO_UNLIKELY(s->route->is_passive)) {
		s->is_passive = true;
		s->upstream->peer.passive++;
	}
	if (s->uconn->is_connecting)
		attempt_set_deadline(s,
				     attempt_has_fallback(s) || s->waiter.line
					     ? JACO_MIN(s->route->connect_ms, UPSTREAM_CONNECT_MS)
					     : s->route->connect_ms);
	else if (s->waiter.line)
		queue_connected(s->route->queue, &s->waiter);
	if (!s->uconn->is_connecting)
		outcome_note_client(s->upstream->endpoint.outcome, s->part.worker->now_ms);
	stream_advance(s);
}

static void stream_build_head(struct stream *s, const struct stream_start *start)
{
	const struct http1_head *head = start->head;
	size_t bound = forward_bound(start->head_bytes, s->route);
	struct forward_out out;

	s->out = iobuf_get(&s->part.worker->bufs, bound);
	out = (struct forward_out){s->out->data, s->out->data + s->out->cap, false};
	forward_request(&out, head, start->match->rest, start->client, s->route, head->framing,
			s->wants_upgrade);
	JACO_ASSERT(!out.overflow);
	s->head_n = (uint32_t)(out.p - s->out->data);
	s->out->n = s->head_n;
}

struct stream *stream_open(struct worker *worker, const struct stream_start *start)
{
	struct stream *s = stream_new(worker);
	const struct http1_head *head = start->head;

	s->ops = start->ops;
	s->owner = start->owner;
	s->log_entry = start->take_log_entry;
	s->body = start->body;
	if (start->preface)
		s->preface = jaco_memdup(start->preface, start->preface_n);
	s->preface_n = start->preface_n;
	s->hold = hold_ref(worker->hold);
	s->route = start->match->route;
	s->method = head->method;
	s->client_minor = head->minor;
	s->wants_upgrade = head->wants_upgrade && !s->route->h2c; /* HTTP/2 has no Upgrade */
	s->start_ms = s->body_since_ms = worker->now_ms;
	s->start_ns = (uint64_t)worker->now_ns;
	s->scan.takes_lf = true;
	s->is_stream = http1_is_stream(head);
	s->pages = page_offer(s->route->pages, head);
	s->encoding = s->route->compress ? encoding_of(head) : ENCODING_NONE;
	s->sample = sample_identify(head, start->source);
	choice_begin(s, start);
	relay_init(&s->up, &worker->bufs,
		   start->is_delimited && head->framing == HTTP1_CHUNKED ? HTTP1_UNTIL_CLOSE
									 : head->framing,
		   s->route->h2c ? HTTP1_UNTIL_CLOSE : head->framing, head->length);
	s->up.has_apart = s->owes_end = s->route->h2c;
	WORKER_COUNT(worker, open_streams);
	stream_build_head(s, start);
	*start->slot = s;
	s->waiter.retry = stream_on_dequeue;
	if (s->route->stats)
		s->waiter.gauge = stats_waiting(s->route->stats, worker->index);
	return s;
}

void stream_send(struct stream *s)
{
	struct worker *worker = s->part.worker;

	if (s->route->sleep != ROUTE_STAYS_UP && !s->route->is_passive)
		queue_note_use(s->route->queue);
	if (!worker->n_queues || !queue_is_busy(worker, s->route->queue) || !failure_wait(s))
		stream_attempt(s);
}
