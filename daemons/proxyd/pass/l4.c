/* SPDX-License-Identifier: Apache-2.0
 *
 * l4.c - see l4.h. */
#include "daemons/proxyd/pass/l4.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include "daemons/proxyd/decide/balance.h"
#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/pass/proxy_header.h"
#include "daemons/proxyd/replica/transparent.h"
#include "daemons/proxyd/replica/hold.h"
#include "daemons/proxyd/replica/outcome.h"
#include "daemons/proxyd/replica/queue.h"
#include "daemons/proxyd/replica/upstream.h"
#include "daemons/proxyd/worker/iobuf.h"
#include "daemons/proxyd/worker/part.h"
#include "daemons/proxyd/worker/pipes.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/mem.h"

#define PIPE_BYTES (1024 * 1024) /* requested per splice; the pipe takes what fits */
#define SPLICE_LOW 4096          /* after a smaller splice, go back to copying */
#define ROUNDS     32            /* per direction and loop pass */

/* Connections end about 30 s after the replica's node vanishes.  Keepalive probes detect this on
 * idle connections; on others, the seventh retransmission does, after 25 s.  TCP_USER_TIMEOUT is
 * not used because it also ends connections to replicas that read slowly (tcp(7)). */
#define ALIVE_IDLE_S  10
#define ALIVE_INTERVAL_S 5
#define ALIVE_PROBES     4
#define LOST_RETRANSMITS 7
#define CHECK_MS         10000
#define ANSWER_MS        2000 /* a client that leaves sooner has not waited */

struct l4_side {
	struct jaco_io io;
	int fd;
	struct iobuf *buf; /* read from this side, to be written to the other */
	int pipe[2];       /* replaces buf while splicing; -1: none */
	size_t in_pipe;
	bool readable, writable, hangup, eof;
	bool is_bulk, has_spoken;
	bool is_shut; /* the other side's EOF has been forwarded to this one */
};

struct l4_conn {
	struct part part;
	struct upstream *upstream;
	struct hold *hold;
	struct waiter waiter; /* entry in the queue for a replica */
	struct l4_side client, server;
	bool is_connecting; /* or waiting in the queue */
	enum transparent_source source; /* of the replica connection */
	uint64_t unanswered;            /* the replica that the substitute did not reach; 0: none */
	uint8_t tries;
	unsigned n_tried;
	uint64_t tried[BALANCE_TRIED_MAX];
	uint64_t id;
	uint16_t nth; /* index in a port range, from 0 */
	uint32_t idle_ms;
	int64_t idle_until_ms;
	int64_t waits_since_ms; /* for the replica's first byte; 0: no longer */
	struct jaco_netmatch_ip ip;
};

static void l4_release_pipe(struct l4_conn *c, struct l4_side *side)
{
	pipes_release(&c->part.worker->pipes, side->pipe, side->in_pipe == 0);
	side->in_pipe = 0;
}

/* After this, a new connection may reuse the descriptor number. */
static void l4_close_side(struct l4_conn *c, struct l4_side *side)
{
	jaco_io_stop(&side->io);
	jaco_fd_close(&side->fd);
	l4_release_pipe(c, side);
	iobuf_put(&c->part.worker->bufs, &side->buf);
}

static void l4_drop_upstream(struct l4_conn *c)
{
	if (!c->upstream)
		return;
	c->upstream->peer.in_flight--;
	c->upstream->peer.published--;
	upstream_unref(c->upstream);
	c->upstream = NULL;
}

static struct l4_conn *l4_conn_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct l4_conn, part);
}

static void l4_end(struct part *part)
{
	queue_leave(&l4_conn_of(part)->waiter);
	part_end(part);
}

static void l4_fini(struct part *part)
{
	struct l4_conn *c = l4_conn_of(part);

	l4_close_side(c, &c->client);
	l4_close_side(c, &c->server);
	l4_drop_upstream(c);
	hold_unref(c->hold);
	jaco_free(c);
}

/* --- forwarding --- */

enum move { MOVE_MORE, MOVE_WAIT, MOVE_DEAD };

static enum move l4_io_failed(bool *ready)
{
	if (errno == EINTR)
		return MOVE_MORE;
	if (errno != EAGAIN)
		return MOVE_DEAD;
	*ready = false;
	return MOVE_WAIT;
}

static enum move l4_write_buf(struct l4_side *from, struct l4_side *to)
{
	ssize_t n;

	if (!to->writable)
		return MOVE_WAIT;
	n = send(to->fd, iobuf_head(from->buf), from->buf->n, MSG_NOSIGNAL);
	if (n < 0)
		return l4_io_failed(&to->writable);
	iobuf_consume(from->buf, (size_t)n);
	return MOVE_MORE;
}

static enum move l4_write_pipe(struct l4_side *from, struct l4_side *to)
{
	ssize_t n;

	if (!to->writable)
		return MOVE_WAIT;
	n = splice(from->pipe[0], NULL, to->fd, NULL, from->in_pipe,
		   SPLICE_F_NONBLOCK | SPLICE_F_MOVE);
	if (n < 0)
		return l4_io_failed(&to->writable);
	from->in_pipe -= (size_t)n;
	return MOVE_MORE;
}

static enum move l4_read_buf(struct l4_conn *c, struct l4_side *from)
{
	ssize_t n;

	if (!from->buf)
		from->buf = iobuf_get(&c->part.worker->bufs, IOBUF_SMALL_BYTES);
	n = recv(from->fd, from->buf->data, from->buf->cap, 0);
	if (n < 0)
		return l4_io_failed(&from->readable);
	from->buf->n = (uint32_t)n;
	from->eof = n == 0;
	from->has_spoken |= n > 0;
	if ((size_t)n == from->buf->cap)
		from->is_bulk = true;
	else if (!from->hangup)
		from->readable = false;
	return MOVE_MORE;
}

static enum move l4_read_pipe(struct l4_conn *c, struct l4_side *from)
{
	ssize_t n;

	if (from->pipe[0] < 0 && !pipes_take(&c->part.worker->pipes, from->pipe))
		return l4_read_buf(c, from);
	n = splice(from->fd, NULL, from->pipe[1], NULL, PIPE_BYTES,
		   SPLICE_F_NONBLOCK | SPLICE_F_MOVE);
	if (n < 0)
		return l4_io_failed(&from->readable);
	from->in_pipe = (size_t)n;
	from->eof = n == 0;
	if (n < SPLICE_LOW)
		from->is_bulk = false;
	return MOVE_MORE;
}

/* Forward data until either side blocks.  Returns false if the connection is broken. */
static bool l4_move(struct l4_conn *c, struct l4_side *from, struct l4_side *to)
{
	enum move m = MOVE_MORE;

	for (int round = 0; m == MOVE_MORE; round++) {
		if (round == ROUNDS) {
			part_yield(&c->part);
			return true;
		}
		if (from->buf && from->buf->n) {
			m = l4_write_buf(from, to);
		} else if (from->in_pipe) {
			m = l4_write_pipe(from, to);
		} else if (from->eof) {
			if (!to->is_shut)
				shutdown(to->fd, SHUT_WR);
			to->is_shut = true;
			m = MOVE_WAIT;
		} else if (!from->readable) {
			m = MOVE_WAIT;
		} else {
			m = from->is_bulk ? l4_read_pipe(c, from) : l4_read_buf(c, from);
		}
	}
	if (from->buf && from->buf->n == 0)
		iobuf_put(&c->part.worker->bufs, &from->buf);
	if (from->in_pipe == 0 && !from->is_bulk)
		l4_release_pipe(c, from);
	return m != MOVE_DEAD;
}

/* The replica has closed the connection without a byte, maybe before the client could speak.  A
 * program that turns away only some clients has answered others recently. */
static void l4_count_hangup(struct l4_conn *c, struct outcome *port, uint64_t client)
{
	struct worker *w = c->part.worker;

	if (w->now_ms - atomic_load(&port->answered_ms) < CHECK_MS ||
	    !((atomic_load(&port->answered[0]) | atomic_load(&port->answered[1])) & client))
		return;
	outcome_count(port, w->index, OUTCOME_BROKEN, 0);
	outcome_count(c->upstream->endpoint.outcome, w->index, OUTCOME_BROKEN, 0);
}

/* The kernel also accepts connections for a program that hangs.  One without an answer has failed
 * if its client used to get one, and nobody else has got one meanwhile.  So a scanner, a pool of
 * idle connections and a protocol without answers never fail. */
static void l4_watch_answer(struct l4_conn *c, bool is_over)
{
	const struct route_l4 *l4 = route_table_l4(c->hold->table, c->id);
	struct outcome *port = l4 ? l4->outcome : NULL;
	struct worker *w = c->part.worker;
	uint64_t client = UINT64_C(1) << sample_client(&c->ip);

	if (port && c->server.has_spoken) {
		atomic_store(&port->answered_ms, w->now_ms);
		atomic_fetch_or(&port->answered[!c->client.has_spoken], client);
	} else if (port && (c->server.eof || c->server.hangup) && !c->client.eof) {
		l4_count_hangup(c, port, client);
	} else if (!port || !is_over) {
		return;
	} else if (w->now_ms - c->waits_since_ms >= ANSWER_MS &&
		   atomic_load(&port->answered_ms) <= c->waits_since_ms &&
		   (atomic_load(&port->answered[!c->client.has_spoken]) & client)) {
		outcome_count(port, w->index, OUTCOME_TIMED_OUT, 0);
		outcome_count(c->upstream->endpoint.outcome, w->index, OUTCOME_TIMED_OUT, 0);
	}
	c->waits_since_ms = 0;
}

static void l4_pump(struct l4_conn *c)
{
	bool is_alive = l4_move(c, &c->client, &c->server) && l4_move(c, &c->server, &c->client);

	c->idle_until_ms = c->part.worker->now_ms + c->idle_ms;
	if (c->waits_since_ms)
		l4_watch_answer(c, !is_alive || c->client.eof);
	if (!is_alive || (c->client.is_shut && c->server.is_shut))
		part_end(&c->part);
}

static void l4_on_turn(struct part *part)
{
	if (!l4_conn_of(part)->is_connecting)
		l4_pump(l4_conn_of(part));
}

static void l4_record_events(struct l4_side *side, unsigned events)
{
	if (events & (JACO_IO_READ | JACO_IO_HANGUP))
		side->readable = true;
	if (events & JACO_IO_HANGUP)
		side->hangup = true;
	if (events & JACO_IO_WRITE)
		side->writable = true;
}

static void l4_on_client(struct jaco_io *io, unsigned events, void *ctx)
{
	struct l4_conn *c = ctx;

	worker_touch(c->part.worker);
	l4_record_events(&c->client, events);
	if (!c->is_connecting)
		l4_pump(c);
	else if (queue_is_waiting(&c->waiter) && jaco_sock_error(c->client.fd, NULL) < 0)
		l4_end(&c->part);
}

/* --- connecting --- */

static void l4_connect_next(struct l4_conn *c);

/* A replica that refuses one port of a range may still serve the others, so do not eject it. */
static void l4_count_refusal(struct l4_conn *c, bool at_once)
{
	const struct route_l4 *l4 = route_table_l4(c->hold->table, c->id);
	bool is_fault = !(at_once && l4 && l4->is_range);
	struct worker *w = c->part.worker;

	if (is_fault && balance_refused(&c->upstream->peer, w->now_ms, at_once) > 0)
		WORKER_COUNT(w, ejections);
	if (is_fault && !c->waiter.line) /* queued connections retry many times a second */
		outcome_count(c->upstream->endpoint.outcome, w->index, OUTCOME_REFUSED, 0);
	if (c->n_tried < BALANCE_TRIED_MAX)
		c->tried[c->n_tried++] = c->upstream->peer.id;
}

static void l4_connect_failed(struct l4_conn *c, bool at_once)
{
	if (c->source == TRANSPARENT_SUBSTITUTE) {
		c->unanswered = c->upstream->peer.id;
	} else {
		transparent_failed(c->upstream, c->source == TRANSPARENT_IPV6);
		c->unanswered = 0;
	}
	if (c->source == TRANSPARENT_IPV4)
		l4_count_refusal(c, at_once);
	else
		c->tries--; /* the replica may work from another address */
	l4_drop_upstream(c);
	jaco_io_stop(&c->server.io);
	jaco_fd_close(&c->server.fd);
	l4_connect_next(c);
}

/* Insert a PROXY header before the client's data. */
static void l4_put_proxy_header(struct l4_conn *c)
{
	char header[PROXYPROTO_WRITE_MAX];
	size_t n = proxy_header_write(header, c->client.fd, &c->ip);
	struct iobuf *buf = c->client.buf;

	if (!buf)
		buf = c->client.buf = iobuf_get(&c->part.worker->bufs, IOBUF_SMALL_BYTES);
	memmove(buf->data + n, buf->data, buf->n);
	memcpy(buf->data, header, n);
	buf->n += (uint32_t)n;
}

static void l4_connected(struct l4_conn *c, const struct route_l4 *l4)
{
	balance_succeeded(&c->upstream->peer);
	if (c->unanswered == c->upstream->peer.id)
		transparent_avoid_substitutes(c->upstream);
	outcome_count(l4 ? l4->outcome : NULL, c->part.worker->index, OUTCOME_ACCEPTED, 0);
	outcome_count(c->upstream->endpoint.outcome, c->part.worker->index, OUTCOME_ACCEPTED, 0);
	outcome_note_client(c->upstream->endpoint.outcome, c->part.worker->now_ms);
	jaco_sock_set_keepalive(c->server.fd, ALIVE_IDLE_S, ALIVE_INTERVAL_S, ALIVE_PROBES);
	c->is_connecting = false;
	c->waits_since_ms = c->part.worker->now_ms;
	if (l4)
		queue_connected(l4->queue, &c->waiter);
	if (l4 && l4->sleep != ROUTE_STAYS_UP)
		queue_note_use(l4->queue);
	queue_leave(&c->waiter);
	if (l4 && l4->send_proxy)
		l4_put_proxy_header(c);
	part_time(&c->part, JACO_MIN(c->idle_ms, CHECK_MS)); /* traffic does not reset this timer */
	l4_pump(c);
}

static void l4_on_server(struct jaco_io *io, unsigned events, void *ctx)
{
	struct l4_conn *c = ctx;

	worker_touch(c->part.worker);
	l4_record_events(&c->server, events);
	if (c->is_connecting) {
		struct jaco_err err = JACO_ERR_INIT;

		if (jaco_sock_error(c->server.fd, &err) < 0)
			l4_connect_failed(c, err.sys_errno == ECONNREFUSED);
		else if (c->server.writable)
			l4_connected(c, route_table_l4(c->hold->table, c->id));
		return;
	}
	l4_pump(c);
}

/* Returns the chosen replica's endpoint in the table, or NULL. */
static const struct route_endpoint *l4_choose(struct l4_conn *c, const struct route_l4 *l4)
{
	struct balance_ask ask = {.kind = BALANCE_TWO, .now_ms = c->part.worker->now_ms,
				  .prng = &c->part.worker->prng, .n_tried = c->n_tried};
	struct balance_peer **peers = jaco_alloc_n(l4->n_targets, sizeof(struct balance_peer *));
	int i;

	memcpy(ask.tried, c->tried, sizeof(ask.tried));
	for (uint32_t k = 0; k < l4->n_targets; k++)
		peers[k] = &c->hold->upstreams[l4->targets[k]]->peer;
	i = balance_pick(&ask, peers, l4->n_targets);
	jaco_free(peers);
	return i < 0 ? NULL : &c->hold->table->endpoints[l4->targets[i]];
}

/* A PROXY header has the real address, and is believed only from this host. */
static int l4_connect(struct l4_conn *c, const struct route_l4 *l4,
		      const struct route_endpoint *endpoint, bool *out_pending)
{
	struct transparent_options opts = {.table = c->hold->table,
					   .endpoint = endpoint,
					   .upstream = c->upstream,
					   .client = c->ip,
					   .nth = c->nth,
					   .may_substitute = !l4->send_proxy && !c->unanswered};

	return transparent_connect(SOCK_STREAM, &opts, out_pending, &c->source);
}

/* Switch to the current route table: replicas may change between attempts.  Returns NULL if the
 * port is no longer published. */
static const struct route_l4 *l4_refresh_route(struct l4_conn *c)
{
	struct hold *now = c->part.worker->hold;
	const struct route_l4 *was = route_table_l4(c->hold->table, c->id);
	const struct route_l4 *is = route_table_l4(now->table, c->id);

	if (!is || now == c->hold)
		return is;
	if (is->queue != was->queue || is->outcome != was->outcome) /* another service */
		queue_leave(&c->waiter);
	hold_unref(c->hold);
	c->hold = hold_ref(now);
	return is;
}

/* No replica takes the connection.  A service need not listen on every port of a range. */
static void l4_give_up(struct l4_conn *c, const struct route_l4 *l4)
{
	WORKER_COUNT(c->part.worker, unavailable);
	if (l4 && !(l4->is_range && l4->n_targets))
		outcome_count(l4->outcome, c->part.worker->index, OUTCOME_REFUSED, 0);
	l4_end(&c->part);
}

/* Wait in the queue for a replica if the port allows it; otherwise close. */
static void l4_wait_or_close(struct l4_conn *c, const struct route_l4 *l4)
{
	struct worker *w = c->part.worker;
	int64_t ms = 0;

	if (l4) {
		c->waiter.gauge = l4->outcome ? &l4->outcome->lanes[w->index].waiting : NULL;
		ms = queue_join(&c->waiter, w, l4->queue, l4->hold_ms);
	}
	if (ms > 0)
		part_time(&c->part, ms);
	else
		l4_give_up(c, l4);
}

static void l4_on_dequeue(struct waiter *waiter)
{
	struct l4_conn *c = JACO_CONTAINER_OF(waiter, struct l4_conn, waiter);

	c->tries = 0;
	c->n_tried = 0;
	l4_connect_next(c);
}

static void l4_connect_next(struct l4_conn *c)
{
	const struct route_l4 *l4 = l4_refresh_route(c);
	const struct route_endpoint *endpoint =
		l4 && c->tries++ < BALANCE_TRIED_MAX ? l4_choose(c, l4) : NULL;
	struct upstream *up;
	bool pending = false, is_brief;

	if (!endpoint) {
		l4_wait_or_close(c, l4);
		return;
	}
	up = c->hold->upstreams[endpoint - c->hold->table->endpoints];
	up->refs++;
	up->peer.in_flight++;
	up->peer.published++;
	c->upstream = up;
	c->server.fd = l4_connect(c, l4, endpoint, &pending);
	if (c->server.fd < 0) {
		l4_connect_failed(c, true);
		return;
	}
	jaco_sock_set_nodelay(c->server.fd);
	c->server.writable = !pending;
	is_brief = c->source != TRANSPARENT_IPV4 || c->waiter.line ||
		   (c->tries < BALANCE_TRIED_MAX && l4->n_targets > c->n_tried + 1);
	part_time(&c->part,
		  is_brief ? JACO_MIN(l4->connect_ms, UPSTREAM_CONNECT_MS) : l4->connect_ms);
	jaco_life_watch(&c->part.life, &c->server.io, c->server.fd,
			JACO_IO_READ | JACO_IO_WRITE | JACO_IO_HANGUP | JACO_IO_EDGE, l4_on_server,
			c);
}

static bool l4_has_lost_replica(const struct l4_conn *c)
{
	struct tcp_info info = {0};
	socklen_t n = sizeof(info);

	return getsockopt(c->server.fd, IPPROTO_TCP, TCP_INFO, &info, &n) == 0 &&
	       info.tcpi_retransmits >= LOST_RETRANSMITS;
}

static void l4_on_timeout(struct part *part)
{
	struct l4_conn *c = l4_conn_of(part);
	int64_t idle_ms = c->idle_until_ms - part->worker->now_ms;

	if (queue_is_waiting(&c->waiter)) {
		l4_give_up(c, route_table_l4(c->hold->table, c->id));
		return;
	}
	if (c->waits_since_ms)
		l4_watch_answer(c, true);
	if (!c->is_connecting && idle_ms > 0 && !l4_has_lost_replica(c)) {
		part_time(part, JACO_MIN(idle_ms, CHECK_MS));
		return;
	}
	WORKER_COUNT(part->worker, timeouts);
	if (c->is_connecting)
		l4_connect_failed(c, false);
	else
		l4_end(part);
}

static const struct part_kind kind = {.end = l4_end,
				      .fini = l4_fini,
				      .on_time = l4_on_timeout,
				      .on_turn = l4_on_turn,
				      .is_connection = true};

/* Closes the descriptor and returns NULL if the port is no longer published. */
static struct l4_conn *l4_create(struct worker *worker, uint64_t id, int take_fd)
{
	const struct route_l4 *l4 = route_table_l4(worker->hold->table, id);
	struct l4_conn *c;

	if (!l4) {
		jaco_fd_close(&take_fd);
		return NULL;
	}
	c = jaco_alloc(sizeof(*c));
	part_begin(&c->part, worker, &kind);
	c->hold = hold_ref(worker->hold);
	c->id = id;
	c->idle_ms = l4->idle_ms;
	c->is_connecting = true;
	c->waiter.retry = l4_on_dequeue;
	c->client.fd = take_fd;
	c->client.writable = true;
	c->client.pipe[0] = c->client.pipe[1] = -1;
	c->server.fd = c->server.pipe[0] = c->server.pipe[1] = -1;
	WORKER_COUNT(worker, l4_connections);
	return c;
}

static void l4_start(struct l4_conn *c)
{
	jaco_life_watch(&c->part.life, &c->client.io, c->client.fd,
			JACO_IO_READ | JACO_IO_WRITE | JACO_IO_HANGUP | JACO_IO_EDGE, l4_on_client,
			c);
	l4_connect_next(c);
}

void l4_new(struct worker *worker, uint64_t id, uint16_t nth, int take_fd,
	    const struct jaco_addr *peer)
{
	struct l4_conn *c = l4_create(worker, id, take_fd);

	if (!c)
		return;
	c->nth = nth;
	c->ip = jaco_netmatch_ip_of(&peer->sa);
	l4_start(c);
}

void l4_take_over(struct worker *worker, uint64_t id, int take_fd,
		  const struct jaco_netmatch_ip *ip, const char *early, size_t n)
{
	struct l4_conn *c = l4_create(worker, id, take_fd);

	if (!c)
		return;
	c->ip = *ip;
	c->client.buf = iobuf_get(&worker->bufs, n + PROXYPROTO_WRITE_MAX);
	memcpy(c->client.buf->data, early, n);
	c->client.buf->n = (uint32_t)n;
	l4_start(c);
}
