/* SPDX-License-Identifier: Apache-2.0
 *
 * reply.c - see reply.h. */
#include "daemons/proxyd/client/reply.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/proxyd/client/client.h"
#include "daemons/proxyd/decide/forward.h"
#include "daemons/proxyd/pass/choice.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/assert.h"

#define JOIN_MAX 2048 /* copying up to this many bytes is faster than sendmsg() with two buffers */

bool reply_flush(struct client *c)
{
	while (c->out && c->out->n) {
		struct iovec iov = {iobuf_head(c->out), c->out->n};
		ssize_t sent;

		if (!c->writable)
			return false;
		sent = client_write(c, &iov, 1);
		if (sent < 0) {
			if (errno != EAGAIN)
				client_end(c);
			return false;
		}
		iobuf_consume(c->out, (size_t)sent);
	}
	iobuf_put(&c->part.worker->bufs, &c->out);
	return true;
}

/* Room for @bytes more in the output buffer. */
static struct forward_out open_out(struct client *c, size_t bytes)
{
	char *at;

	if (c->out && iobuf_room(c->out) < bytes) {
		struct iobuf *bigger = iobuf_get(&c->part.worker->bufs, c->out->n + bytes);

		memcpy(bigger->data, iobuf_head(c->out), c->out->n);
		bigger->n = c->out->n;
		iobuf_put(&c->part.worker->bufs, &c->out);
		c->out = bigger;
	}
	if (!c->out)
		c->out = iobuf_get(&c->part.worker->bufs, bytes);
	at = iobuf_head(c->out) + c->out->n;
	return (struct forward_out){at, at + iobuf_room(c->out), false};
}

static void close_out(struct client *c, const struct forward_out *out)
{
	JACO_ASSERT(!out->overflow);
	c->out->n = (uint32_t)(out->p - iobuf_head(c->out));
}

void reply_write(struct client *c, const struct answer *a)
{
	struct answer_form form = {.date = worker_date(c->part.worker), .keep_alive = c->keep_alive,
				   .is_1_0 = c->is_1_0, .is_head = c->method == HTTP1_M_HEAD};
	struct forward_out out = open_out(c, answer_bound(a));

	answer_write(&out, a, &form);
	close_out(c, &out);
}

/* --- the stream's view of us --- */

static int op_fill(struct stream *s)
{
	struct client *c = s->owner;
	int got = client_fill(c);

	s->body_eof = c->eof;
	return got;
}

static void op_drained(struct stream *s)
{
	struct client *c = s->owner;

	if (client_has_left(c))
		part_yield(&c->part); /* it ends in the next pass */
	if (c->in && c->in->n == 0)
		iobuf_put(&c->part.worker->bufs, &c->in);
}

static void op_interim(struct stream *s, const struct http1_head *head, size_t bytes)
{
	struct client *c = s->owner;
	struct forward_out out = open_out(c, forward_bound(bytes, s->route));

	forward_interim(&out, head);
	close_out(c, &out);
}

static bool op_flush(struct stream *s)
{
	return reply_flush(s->owner);
}

static void op_head(struct stream *s, const struct http1_head *head, size_t bytes)
{
	struct client *c = s->owner;
	char sticky[CHOICE_COOKIE_BYTES];
	struct forward_reply reply = {
		.route = s->route,
		.framing = head->framing,
		.client_is_1_0 = c->is_1_0,
		.upgrade = head->status == 101,
		.date = worker_date(c->part.worker),
		.sticky = choice_cookie(s, sticky),
		.origin = s->origin,
	};
	struct forward_out out;

	if (head->framing == HTTP1_CHUNKED || head->framing == HTTP1_UNTIL_CLOSE)
		reply.framing = c->is_1_0 ? HTTP1_UNTIL_CLOSE : HTTP1_CHUNKED;
	if (reply.upgrade)
		reply.framing = HTTP1_UNTIL_CLOSE;
	if (reply.framing == HTTP1_UNTIL_CLOSE || s->part.worker->is_draining)
		c->keep_alive = false;
	/* A request body still on its way here: its rest cannot be told from a next request soon
	 * enough to be worth the trouble. */
	if (!s->up.is_done && !reply.upgrade)
		c->keep_alive = false;
	reply.keep_alive = c->keep_alive;
	out = open_out(c, forward_bound(bytes, s->route));
	c->new_head = c->out->n;
	forward_response(&out, head, &reply);
	close_out(c, &out);
	c->new_head = c->out->n - c->new_head;
	relay_init(&s->down, &c->part.worker->bufs, head->framing, reply.framing, head->length);
}

/* The response is broken from the start: its head need not go out. */
static bool take_back(struct client *c)
{
	if (c->new_head == 0)
		return false;
	c->out->n -= c->new_head;
	return true;
}

static enum stream_io op_pump(struct stream *s)
{
	struct client *c = s->owner;

	for (int round = 0; round < STREAM_ROUNDS; round++) {
		enum relay_state state = stream_prepare(s);
		struct iovec iov[1 + RELAY_IOV];
		size_t from_head = c->out ? c->out->n : 0;
		ssize_t sent;
		int n = 0, got;

		if (state == RELAY_BAD)
			return take_back(c) ? STREAM_INVALID : STREAM_BROKEN;
		/* What is compressed begins only now, and its head goes with it. */
		if (state == RELAY_NEED && s->compress && round == 0) {
			got = stream_read(s);
			if (got < 0)
				return take_back(c) ? STREAM_INVALID : STREAM_BROKEN;
			if (got > 0)
				continue;
		}
		if (from_head)
			iov[n++] = (struct iovec){iobuf_head(c->out), from_head};
		if (state == RELAY_SEND)
			n += stream_iov(s, iov + n);
		if (n == 0) {
			if (state == RELAY_DONE) {
				if (s->is_tunnel && !s->down_shut)
					shutdown(c->fd, SHUT_WR);
				s->down_shut = s->is_tunnel;
				return STREAM_DONE;
			}
			got = stream_read(s);
			if (got <= 0)
				return got < 0 ? STREAM_BROKEN : STREAM_WAIT;
			continue;
		}
		if (!c->writable)
			return STREAM_WAIT;
		if (n == 2 && from_head && iov[1].iov_len <= JOIN_MAX &&
		    iov[1].iov_len <= iobuf_room(c->out)) {
			memcpy((char *)iov[0].iov_base + from_head, iov[1].iov_base,
			       iov[1].iov_len);
			iov[0].iov_len += iov[1].iov_len;
			n = 1;
		}
		c->new_head = 0;
		sent = client_write(c, iov, n);
		if (sent < 0)
			return errno == EAGAIN ? STREAM_WAIT : STREAM_BROKEN;
		from_head = JACO_MIN((size_t)sent, from_head);
		if (from_head) {
			iobuf_consume(c->out, from_head);
			if (c->out->n == 0)
				iobuf_put(&c->part.worker->bufs, &c->out);
		}
		if ((size_t)sent > from_head)
			stream_sent(s, (size_t)sent - from_head);
	}
	part_yield(&s->part);
	return STREAM_WAIT;
}

static void op_answer(struct stream *s, const struct answer *a)
{
	struct client *c = s->owner;

	if (!s->up.is_done || s->part.worker->is_draining)
		c->keep_alive = false;
	c->stream = NULL;
	stream_end(s, false);
	reply_write(c, a);
	if (!c->keep_alive)
		c->is_last = true;
	client_next_request(c);
}

static void op_finished(struct stream *s, bool is_ok)
{
	struct client *c = s->owner;

	c->stream = NULL;
	stream_end(s, is_ok);
	if (!is_ok) {
		client_abort(c);
		return;
	}
	if (!c->keep_alive)
		c->is_last = true;
	client_next_request(c);
}

const struct stream_ops reply_ops = {
	.fill = op_fill, .drained = op_drained, .interim = op_interim, .flush = op_flush,
	.head = op_head, .pump = op_pump, .answer = op_answer, .finished = op_finished,
};
