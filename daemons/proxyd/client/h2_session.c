/* SPDX-License-Identifier: Apache-2.0
 *
 * h2_session.c - see h2_session.h. */
#include "daemons/proxyd/client/h2_session.h"

#include <errno.h>

#include "daemons/proxyd/client/client.h"
#include "daemons/proxyd/client/dispatch.h"
#include "daemons/proxyd/client/h2.h"
#include "daemons/proxyd/client/h2_reply.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/mem.h"

#define DRAIN_IDLE_MS 1000 /* for requests in transit when the shutdown notice is sent */
#define ROUNDS        32   /* per connection and loop pass */
#define READS         4    /* per round */

/* --- lifecycle --- */

static void h2_session_cancel_all(struct client *c)
{
	struct h2_stream *hs;

	LIST_FOREACH(hs, &c->h2->streams, link) {
		struct stream *s = hs->stream;

		hasher_forget(&hs->login);
		hs->stream = NULL;
		if (s)
			stream_cancel(s);
	}
}

static void h2_session_end(struct part *part)
{
	struct client *c = client_of(part);

	if (part_is_over(part))
		return;
	h2_session_cancel_all(c);
	client_end(c);
}

static void h2_session_fini(struct part *part)
{
	struct client *c = client_of(part);

	h2_close(c->h2);
	jaco_free(c->h2);
	client_fini(part);
}

/* --- requests --- */

/* Drop the request body but keep giving credit: some clients read only after sending everything. */
static void h2_session_discard_body(struct h2_stream *hs)
{
	iobuf_put(hs->h2->bufs, &hs->in);
	h2_credit(hs);
}

/* Called when the head is complete, and again after a password check. */
static void h2_session_serve(struct client *c, struct h2_stream *hs)
{
	struct worker *w = c->part.worker;
	struct dispatch_request req = {.head = &w->head,
				       .ip = &c->ip,
				       .peer = &c->peer,
				       .is_tls = true,
				       .is_trusted = c->is_trusted,
				       .is_h2 = true,
				       .fd = c->fd,
				       .wait = &hs->login};
	struct stream_start start = {.ops = &h2_reply_ops,
				     .owner = hs,
				     .slot = &hs->stream,
				     .body = &hs->in,
				     .head_bytes = hs->head.n,
				     .is_delimited = true};
	int status = http2_request(&hs->head, &w->head);
	const struct admit_verdict *verdict = status == 0 ? dispatch_admit(w, &req) : NULL;

	hs->is_dispatched = true;
	hs->is_head_method = http1_method_of(hs->head.data + hs->head.method.at,
					     hs->head.method.n) == HTTP1_M_HEAD;
	if (status != 0) {
		struct answer a = answer_refusal(status);

		WORKER_COUNT(w, refused);
		h2_reply_answer(hs, &a, worker_date(w));
	} else if (!verdict) {
		c->h2->n_busy++;
		return; /* h2_session_on_login() repeats this call */
	} else {
		WORKER_COUNT(w, requests);
		if (verdict->step == ADMIT_PASS) {
			c->h2->n_busy++;
			dispatch_begin(w, &req, verdict, &start);
		} else {
			h2_reply_answer(hs, &verdict->answer, worker_date(w));
		}
	}
	hasher_forget(&hs->login);
	iobuf_put(&w->bufs, &hs->head_buf);
	if (!hs->stream)
		h2_session_discard_body(hs);
}

static void h2_session_on_login(struct hasher_wait *wait)
{
	struct h2_stream *hs = JACO_CONTAINER_OF(wait, struct h2_stream, login);
	struct client *c = client_of(hs->h2->part);

	worker_touch(c->part.worker);
	hs->h2->n_busy--;
	h2_session_serve(c, hs);
	h2_wake(hs->h2);
}

static void h2_session_close_stream(struct h2_stream *hs)
{
	struct stream *s = hs->stream;

	if (s || hs->login.is_waiting)
		hs->h2->n_busy--;
	hasher_forget(&hs->login);
	hs->stream = NULL;
	if (s && hs->is_sent) /* closed by the last frame of the response */
		stream_end(s, true);
	else if (s)
		stream_cancel(s);
	h2_stream_free(hs);
}

/* With a content length of 0, the head is a complete request for the replica.  It must wait for the
 * end of the stream, since any data would make the request malformed (RFC 9113 section 8.1.1). */
static bool h2_session_awaits_end(const struct h2_stream *hs)
{
	return hs->head.is_empty && !hs->body_eof;
}

/* Process the streams that the nghttp2 callbacks marked as pending. */
static void h2_session_run_pending(struct client *c)
{
	struct h2_stream *hs;

	while ((hs = h2_next(c->h2))) {
		if (hs->is_closed) {
			h2_session_close_stream(hs);
		} else if (hs->owes_reset) {
			h2_reset_rest(hs);
		} else if (hs->has_head && !hs->is_dispatched) {
			hs->login.fn = h2_session_on_login;
			if (!h2_session_awaits_end(hs))
				h2_session_serve(c, hs);
		} else if (hs->stream) {
			stream_on_client(hs->stream);
		} else if (!hs->login.is_waiting) {
			h2_session_discard_body(hs);
		}
	}
}

/* --- socket I/O --- */

/* Write the packed frames.  Returns false if the socket is full or the client is gone. */
static bool h2_session_write(struct client *c)
{
	struct iobuf *out = c->h2->out;

	while (out && out->n) {
		struct iovec iov = {iobuf_head(out), out->n};
		ssize_t sent;

		if (!c->writable)
			return false;
		sent = client_write(c, &iov, 1);
		if (sent < 0) {
			if (errno != EAGAIN)
				h2_session_end(&c->part);
			return false;
		}
		iobuf_consume(out, (size_t)sent);
	}
	iobuf_put(&c->part.worker->bufs, &c->h2->out);
	return true;
}

/* Send the output of all streams.  Returns false if the socket is full or the connection ended. */
static bool h2_session_transmit(struct client *c)
{
	do {
		if (!h2_pack(c->h2)) {
			h2_session_end(&c->part);
			return false;
		}
		if (!c->h2->out)
			return true;
	} while (h2_session_write(c));
	return false;
}

/* Returns bytes read, 0 for none, or -1 on disconnect or protocol error.  Reads even while output
 * is blocked, as a client may write everything before it reads; h2.h bounds the memory. */
static int h2_session_receive(struct client *c)
{
	int got = c->in && c->in->n ? (int)c->in->n : client_fill(c);

	if (got < 0 || (got == 0 && c->eof))
		return -1;
	if (got == 0) {
		iobuf_put(&c->part.worker->bufs, &c->in);
		return 0;
	}
	c->h2->now_ms = c->part.worker->now_ms;
	if (!h2_feed(c->h2, iobuf_head(c->in), c->in->n))
		return -1;
	c->in->n = c->in->off = 0;
	if (c->h2->is_flooded)
		(void)nghttp2_session_terminate_session(c->h2->session, NGHTTP2_ENHANCE_YOUR_CALM);
	return got;
}

/* Interim responses have been sent: let their streams continue. */
static void h2_session_resume_held(struct h2 *h2)
{
	struct h2_stream *hs;

	if (!h2->has_held)
		return;
	h2->has_held = false;
	LIST_FOREACH(hs, &h2->streams, link) {
		if (hs->is_held)
			h2_mark_pending(hs);
		hs->is_held = false;
	}
}

static bool h2_session_is_finished(const struct h2 *h2)
{
	return !nghttp2_session_want_read(h2->session) && !nghttp2_session_want_write(h2->session);
}

static void h2_session_run(struct client *c)
{
	struct h2 *h2 = c->h2;
	int round = 0;

	h2->is_running = true;
	for (; round < ROUNDS; round++) {
		int got = 1;

		for (int i = 0; i < READS && got > 0; i++) /* rejoins fragmented input */
			got = h2_session_receive(c);
		if (got < 0) {
			h2_session_end(&c->part);
			break;
		}
		h2_session_run_pending(c);
		if (h2_session_transmit(c)) {
			h2_session_resume_held(h2);
			if (h2_session_is_finished(h2)) {
				h2_session_cancel_all(c);
				client_linger(c, false);
				break;
			}
		}
		if (part_is_over(&c->part) || (got == 0 && TAILQ_EMPTY(&h2->pending)))
			break;
	}
	h2->is_running = false;
	if (round == ROUNDS)
		part_yield(&c->part);
	if (h2->n_busy == 0 && h2->was_busy && !c->is_lingering && !c->part.worker->is_draining)
		part_time(&c->part, c->part.worker->limits.client_idle_ms);
	h2->was_busy = h2->n_busy > 0;
}

static void h2_session_on_turn(struct part *part)
{
	struct client *c = client_of(part);

	if (c->is_lingering)
		client_discard(c);
	else
		h2_session_run(c);
}

static void h2_session_on_event(struct jaco_io *io, unsigned events, void *ctx)
{
	struct client *c = ctx;

	client_record_events(c, events);
	h2_session_on_turn(&c->part);
}

/* --- timeouts --- */

static void h2_session_terminate(struct client *c)
{
	(void)nghttp2_session_terminate_session(c->h2->session, NGHTTP2_NO_ERROR);
	c->h2->has_goaway = true;
	part_time(&c->part, c->part.worker->limits.linger_ms);
	h2_session_run(c);
}

/* Requests have their own deadlines; this one is for a connection without requests. */
static void h2_session_on_timeout(struct part *part)
{
	struct client *c = client_of(part);
	struct h2 *h2 = c->h2;

	if (c->is_lingering || (h2->has_goaway && h2->n_busy == 0)) {
		h2_session_end(part);
	} else if (part->worker->is_draining && !h2->has_goaway) {
		h2->has_goaway = true;
		(void)nghttp2_submit_goaway(h2->session, NGHTTP2_FLAG_NONE,
					    nghttp2_session_get_last_proc_stream_id(h2->session),
					    NGHTTP2_NO_ERROR, NULL, 0);
		part_time(part, part->worker->limits.client_idle_ms);
		h2_session_run(c);
	} else if (h2->n_busy) {
		part_time(part, part->worker->limits.client_idle_ms);
	} else {
		h2_session_terminate(c);
	}
}

static void h2_session_drain(struct part *part)
{
	struct client *c = client_of(part);

	if (c->is_lingering)
		return;
	(void)nghttp2_submit_shutdown_notice(c->h2->session);
	part_time(part, DRAIN_IDLE_MS);
	h2_wake(c->h2);
}

static const struct part_kind kind = {.end = h2_session_end,
				      .fini = h2_session_fini,
				      .on_time = h2_session_on_timeout,
				      .on_turn = h2_session_on_turn,
				      .drain = h2_session_drain,
				      .is_connection = true};

void h2_session_begin(struct client *c)
{
	c->h2 = jaco_alloc(sizeof(*c->h2));
	h2_open(c->h2, &c->part.worker->bufs);
	c->h2->part = &c->part;
	c->part.kind = &kind;
	c->io.fn = h2_session_on_event;
	part_time(&c->part, c->part.worker->limits.client_idle_ms);
	if (c->part.worker->is_draining)
		h2_session_drain(&c->part);
	part_yield(&c->part);
}
