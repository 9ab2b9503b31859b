/* SPDX-License-Identifier: Apache-2.0
 *
 * client.c - see client.h.
 *
 * All I/O is edge-triggered: `readable` and `writable` cache the kernel's events.  A short read
 * means that the socket is empty, which saves a read that would only return EAGAIN.  After a
 * hangup, which is reported only once, reading continues to end-of-file. */
#include "daemons/proxyd/client/client.h"

#include <errno.h>
#include <sys/socket.h>

#include "daemons/proxyd/client/tls.h"
#include "daemons/proxyd/pass/stream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/mem.h"

/* --- socket --- */

void client_record_events(struct client *c, unsigned events)
{
	worker_touch(c->part.worker);
	if (events & JACO_IO_HANGUP)
		c->hangup = true;
	if (events & JACO_IO_WRITE) /* the next write reports any error */
		c->writable = !c->tls || tls_conn_flush(c->tls) || errno != EAGAIN;
	if (!(events & (JACO_IO_READ | JACO_IO_HANGUP)))
		return;
	c->readable = true;
	if (c->tls)
		tls_conn_ready(c->tls, c->hangup);
}

int client_fill(struct client *c)
{
	size_t room;
	ssize_t n;

	if (!c->readable || c->eof)
		return 0;
	if (!c->in)
		c->in = iobuf_get(&c->part.worker->bufs, IOBUF_SMALL_BYTES);
	if (iobuf_room(c->in) == 0)
		iobuf_compact(c->in);
	room = iobuf_room(c->in);
	if (room == 0)
		return 0;
	n = c->tls ? tls_read(c->tls, iobuf_head(c->in) + c->in->n, room)
		   : recv(c->fd, iobuf_head(c->in) + c->in->n, room, 0);
	if (n < 0) {
		if (errno == EAGAIN || errno == EINTR) {
			c->readable = errno == EINTR;
			return 0;
		}
		return -1;
	}
	if (n == 0) {
		c->eof = true;
		return 0;
	}
	/* With TLS, a short read is only the end of a record; only EAGAIN means empty. */
	if ((size_t)n < room && !c->hangup && !c->tls)
		c->readable = false;
	c->in->n += (uint32_t)n;
	return (int)n;
}

ssize_t client_write(struct client *c, struct iovec *iov, int n)
{
	struct msghdr msg = {.msg_iov = iov, .msg_iovlen = (size_t)n};
	ssize_t sent = c->tls ? tls_write(c->tls, iov, n) :
		       n == 1 ? send(c->fd, iov[0].iov_base, iov[0].iov_len, MSG_NOSIGNAL) :
				sendmsg(c->fd, &msg, MSG_NOSIGNAL);

	if (sent < 0 && errno == EAGAIN)
		c->writable = false;
	return sent;
}

/* --- lifecycle --- */

void client_fini(struct part *part)
{
	struct client *c = client_of(part);

	if (c->tls)
		tls_conn_free(c->tls);
	jaco_fd_close(&c->fd);
	iobuf_put(&part->worker->bufs, &c->in);
	iobuf_put(&part->worker->bufs, &c->out);
	WORKER_COUNT_DOWN(part->worker, open_clients);
	jaco_free(c);
}

void client_end(struct client *c)
{
	struct stream *s = c->stream;

	if (part_is_over(&c->part))
		return;
	hasher_forget(&c->login);
	c->stream = NULL;
	if (s)
		stream_cancel(s);
	part_end(&c->part);
}

void client_abort(struct client *c)
{
	struct linger hard = {.l_onoff = 1};

	(void)setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &hard, sizeof(hard));
	client_end(c);
}

/* Closing with unread input makes the kernel reset the connection, which can destroy the response.
 * So discard input for a while first (RFC 9112 section 9.6). */
void client_linger(struct client *c, bool has_unread)
{
	if (c->tls)
		tls_close_notify(c->tls);
	if (!has_unread && !c->readable) {
		c->part.kind->end(&c->part);
		return;
	}
	shutdown(c->fd, SHUT_WR);
	c->is_lingering = true;
	iobuf_put(&c->part.worker->bufs, &c->out);
	part_time(&c->part, c->part.worker->limits.linger_ms);
}

void client_discard(struct client *c)
{
	char *sink = c->part.worker->scratch;

	for (int round = 0; c->readable; round++) {
		ssize_t n;

		if (round == STREAM_ROUNDS) {
			part_yield(&c->part);
			return;
		}
		n = recv(c->fd, sink, HTTP1_HEAD_MAX, 0);

		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) {
			c->part.kind->end(&c->part);
			return;
		}
		if (n < 0)
			c->readable = false;
	}
}

/* A half-close is indistinguishable from a full close.  Like other proxies, we treat it as a
 * disconnect. */
bool client_has_left(const struct client *c)
{
	return c->hangup && c->stream && c->stream->up.is_done && !c->stream->is_tunnel;
}

void client_next_request(struct client *c)
{
	const struct worker *w = c->part.worker;

	c->has_begun = false;
	c->was_blank = false;
	c->scan = (struct http1_scan){0};
	part_time(&c->part, w->is_draining ? w->last_ms : w->limits.client_idle_ms);
	if (!c->is_running)
		c->part.kind->on_turn(&c->part);
}
