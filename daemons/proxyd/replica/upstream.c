/* SPDX-License-Identifier: Apache-2.0
 *
 * upstream.c - see upstream.h. */
#include "daemons/proxyd/replica/upstream.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "daemons/proxyd/replica/h2c.h"
#include "daemons/proxyd/replica/tls_client.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"

#define KEEP_MARGIN_MS 1000 /* close idle connections this long before the replica does */

static size_t upstream_slot_of(const struct worker *worker, uint64_t id)
{
	return id & (worker->n_upstream_slots - 1);
}

static void upstream_rehash(struct worker *worker)
{
	size_t n_old = worker->n_upstream_slots;
	struct upstream **old = worker->upstream_slots;

	worker->n_upstream_slots = n_old ? n_old * 2 : 64;
	worker->upstream_slots = jaco_alloc_n(worker->n_upstream_slots, sizeof(*old));
	for (size_t i = 0; i < n_old; i++) {
		size_t at;

		if (!old[i])
			continue;
		at = upstream_slot_of(worker, old[i]->peer.id);
		while (worker->upstream_slots[at])
			at = (at + 1) & (worker->n_upstream_slots - 1);
		worker->upstream_slots[at] = old[i];
	}
	jaco_free(old);
}

struct jaco_addr upstream_addr(const struct jaco_netmatch_ip *ip, uint16_t port)
{
	struct jaco_addr addr = {.n = sizeof(struct sockaddr_in6)};

	if (jaco_netmatch_ip_is_v4(ip)) {
		struct sockaddr_in *in = (struct sockaddr_in *)&addr.storage;

		addr.n = sizeof(*in);
		in->sin_family = AF_INET;
		in->sin_port = htons(port);
		memcpy(&in->sin_addr, ip->b + 12, 4);
	} else {
		struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&addr.storage;

		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons(port);
		memcpy(&in6->sin6_addr, ip->b, 16);
	}
	return addr;
}

struct upstream *upstream_get(struct worker *worker, const struct route_endpoint *endpoint)
{
	struct jaco_netmatch_ip ip = route_endpoint_ip(endpoint);
	struct upstream *u;
	size_t at;

	if ((worker->n_upstreams + 1) * 2 > worker->n_upstream_slots)
		upstream_rehash(worker);
	at = upstream_slot_of(worker, endpoint->id);
	for (; worker->upstream_slots[at]; at = (at + 1) & (worker->n_upstream_slots - 1)) {
		u = worker->upstream_slots[at];
		if (u->peer.id == endpoint->id) {
			u->endpoint.outcome = endpoint->outcome; /* the address may be reused */
			u->endpoint.host_service = endpoint->host_service;
			u->endpoint.revision = endpoint->revision;
			u->endpoint.generation = endpoint->generation;
			u->refs++;
			return u;
		}
	}
	u = jaco_alloc(sizeof(*u));
	u->worker = worker;
	u->endpoint = *endpoint;
	u->endpoint.name = u->endpoint.service = NULL; /* belong to the table */
	if (endpoint->port == ROUTE_PORT_UNIX) /* if the path is too long, connecting fails */
		(void)jaco_addr_unix(&u->addr, endpoint->name, NULL);
	else
		u->addr = upstream_addr(&ip, endpoint->port);
	u->peer.id = endpoint->id;
	u->peer.since_ms = worker->now_ms;
	u->peer.is_near = endpoint->is_near;
	u->refs = 1;
	LIST_INIT(&u->idle);
	LIST_INIT(&u->checks);
	worker->upstream_slots[at] = u;
	worker->n_upstreams++;
	return u;
}

/* Linear probing without tombstones: reinsert the cluster that follows the hole. */
static void upstream_remove_slot(struct worker *worker, struct upstream *upstream)
{
	size_t mask = worker->n_upstream_slots - 1;
	size_t at = upstream_slot_of(worker, upstream->peer.id);

	while (worker->upstream_slots[at] != upstream)
		at = (at + 1) & mask;
	worker->upstream_slots[at] = NULL;
	for (at = (at + 1) & mask; worker->upstream_slots[at]; at = (at + 1) & mask) {
		struct upstream *u = worker->upstream_slots[at];
		size_t to = upstream_slot_of(worker, u->peer.id);

		worker->upstream_slots[at] = NULL;
		while (worker->upstream_slots[to])
			to = (to + 1) & mask;
		worker->upstream_slots[to] = u;
	}
	worker->n_upstreams--;
}

void upstream_unref(struct upstream *upstream)
{
	JACO_ASSERT(upstream->refs > 0);
	if (--upstream->refs > 0)
		return;
	upstream_remove_slot(upstream->worker, upstream);
	jaco_free(upstream);
}

/* The connections drop their references only after this loop pass, so @upstream keeps its slot. */
static void upstream_end_idle(struct upstream *upstream)
{
	while (!LIST_EMPTY(&upstream->idle))
		uconn_end(LIST_FIRST(&upstream->idle));
}

void upstream_sweep(struct worker *worker, struct upstream *const *current, size_t n)
{
	for (size_t i = 0; i < worker->n_upstream_slots; i++)
		if (worker->upstream_slots[i])
			worker->upstream_slots[i]->is_gone = true;
	for (size_t i = 0; i < n; i++)
		current[i]->is_gone = false;
	for (size_t i = 0; i < worker->n_upstream_slots; i++) {
		struct upstream *upstream = worker->upstream_slots[i];

		if (!upstream || !upstream->is_gone)
			continue;
		upstream->endpoint.outcome = NULL; /* it may be freed with its last table */
		upstream_end_idle(upstream);
	}
}

/* --- connections --- */

static struct uconn *uconn_of(struct part *part)
{
	return JACO_CONTAINER_OF(part, struct uconn, part);
}

static void uconn_leave_pool(struct uconn *u)
{
	LIST_REMOVE(u, idle);
	u->upstream->n_idle--;
}

void uconn_end(struct uconn *u)
{
	if (part_is_over(&u->part))
		return;
	if (!u->user)
		uconn_leave_pool(u);
	part_end(&u->part);
}

static void uconn_on_end(struct part *part)
{
	uconn_end(uconn_of(part));
}

static void uconn_end_if_idle(struct part *part)
{
	if (!uconn_of(part)->user)
		uconn_end(uconn_of(part));
}

static void uconn_fini(struct part *part)
{
	struct uconn *u = uconn_of(part);

	h2c_free(u->h2c);
	tls_client_free(u->tls);
	jaco_free(u->preface);
	jaco_fd_close(&u->fd);
	iobuf_put(&part->worker->bufs, &u->in);
	upstream_unref(u->upstream);
	jaco_free(u);
}

/* The timer keeps running while a connection is in use, but it only ends an idle one. */
static const struct part_kind kind = {.end = uconn_on_end,
				      .fini = uconn_fini,
				      .on_time = uconn_end_if_idle,
				      .drain = uconn_end_if_idle};

static void uconn_poll_h2c(struct uconn *u)
{
	h2c_poll(u->h2c);
	u->writable = h2c_has_room(u->h2c);
	u->eof = h2c_is_answered(u->h2c, &u->trailers);
}

/* The preface always fits in the send buffer of a new connection. */
static bool uconn_send_preface(struct uconn *u)
{
	ssize_t n = send(u->fd, u->preface, u->preface_n, MSG_NOSIGNAL);

	jaco_free(u->preface);
	u->preface = NULL;
	if (n == (ssize_t)u->preface_n)
		return true;
	errno = EPIPE; /* a partial preface makes the connection unusable */
	return false;
}

int uconn_connect_error(struct uconn *u)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (u->tls)
		return u->tls_error;
	if (jaco_sock_error(u->fd, &err) == 0)
		return 0;
	return err.sys_errno ? err.sys_errno : EIO;
}

/* Returns false while the handshake is in progress. */
static bool uconn_shake_hands(struct uconn *u)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_sock_error(u->fd, &err) < 0)
		u->tls_error = err.sys_errno ? err.sys_errno : EIO;
	else if (!u->writable)
		return false;
	else if (u->preface && !uconn_send_preface(u))
		u->tls_error = EPIPE;
	else
		u->tls_error = tls_client_handshake(u->tls);
	return u->tls_error != EAGAIN;
}

/* A readable socket may hold only messages of TLS itself, and a read may wait for a write. */
static void uconn_on_tls_event(struct uconn *u)
{
	u->readable = true;
	if (u->tls_error == EAGAIN && !uconn_shake_hands(u))
		return;
	if (u->user)
		u->fn(u, u->user);
	else if (!tls_client_is_idle(u->tls))
		uconn_end(u);
}

static void uconn_on_event(struct jaco_io *io, unsigned events, void *ctx)
{
	struct uconn *u = ctx;

	worker_touch(u->part.worker);
	if (events & (JACO_IO_READ | JACO_IO_HANGUP))
		u->readable = true;
	if (events & JACO_IO_HANGUP)
		u->hangup = true;
	if (events & JACO_IO_WRITE)
		u->writable = true;
	if (u->h2c && !u->is_connecting)
		uconn_poll_h2c(u);
	if (JACO_UNLIKELY(u->tls))
		uconn_on_tls_event(u);
	else if (u->user)
		u->fn(u, u->user);
	else if (u->h2c ? !h2c_reset(u->h2c) : u->readable)
		uconn_end(u); /* closed by the replica, or unexpected data */
}

static bool uconn_is_alive(struct uconn *u)
{
	char byte;

	if (u->tls)
		return tls_client_is_idle(u->tls);
	return recv(u->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

static bool uconn_suits(const struct uconn *u, const struct uconn_options *opts)
{
	if (JACO_UNLIKELY(u->tls))
		return opts->server_name && tls_client_is_for(u->tls, opts->server_name);
	return !opts->server_name && !u->h2c == !opts->h2c;
}

/* The newest idle connection; with `once`, only one that is certainly open.  A doubtful one is
 * closed, to make room for the new connection that replaces it. */
static struct uconn *uconn_take_idle(struct upstream *upstream, const struct uconn_options *opts)
{
	bool once = opts->once;
	struct uconn *u;

	for (;;) {
		LIST_FOREACH(u, &upstream->idle, idle)
			if (uconn_suits(u, opts))
				break;
		if (!u)
			return NULL;
		if (once && upstream->worker->now_ms >= u->safe_until_ms) {
			uconn_end(u);
			return NULL;
		}
		if (once && !uconn_is_alive(u)) {
			uconn_end(u);
			continue;
		}
		uconn_leave_pool(u);
		u->is_reused = true;
		return u;
	}
}

static struct uconn *uconn_open(struct upstream *upstream)
{
	struct worker *w = upstream->worker;
	bool pending = false;
	int fd = jaco_sock_connect(&upstream->addr, &pending, NULL);
	struct uconn *u;

	if (fd < 0 && (errno == EMFILE || errno == ENFILE))
		atomic_store(&w->counters.out_of_files_ms, w->now_ms);
	if (fd < 0)
		return NULL;
	jaco_sock_set_nodelay(fd);
	WORKER_COUNT(w, connects);
	u = jaco_alloc(sizeof(*u));
	part_begin(&u->part, w, &kind);
	u->fd = fd;
	u->upstream = upstream;
	u->is_connecting = pending;
	u->writable = !pending;
	u->keep_ms = -1;
	upstream->refs++;
	jaco_life_watch(&u->part.life, &u->io, fd,
			JACO_IO_READ | JACO_IO_WRITE | JACO_IO_HANGUP | JACO_IO_EDGE,
			uconn_on_event, u);
	return u;
}

struct uconn *uconn_take(struct upstream *upstream, const struct uconn_options *opts)
{
	struct uconn *u = opts->only_new || opts->preface ? NULL : uconn_take_idle(upstream, opts);

	if (!u) {
		u = uconn_open(upstream);
		if (u && opts->h2c)
			u->h2c = h2c_new(&upstream->worker->bufs, u->fd, &u->in);
		if (u && opts->server_name) { /* the first event starts the handshake */
			u->tls = tls_client_new(u->fd, opts->server_name);
			u->tls_error = EAGAIN;
			u->is_connecting = true;
		}
		if (u && opts->preface) {
			u->preface = jaco_memdup(opts->preface, opts->preface_n);
			u->preface_n = opts->preface_n;
		}
	}
	if (u) {
		u->fn = opts->fn;
		u->user = opts->user;
	}
	return u;
}

void uconn_release(struct uconn *take_uconn)
{
	struct uconn *u = take_uconn;
	struct worker *w = u->part.worker;
	int64_t idle_ms = w->limits.upstream_idle_ms;
	int64_t safe_ms = JACO_MIN(idle_ms, (int64_t)UPSTREAM_SAFE_MS);

	if (part_is_over(&u->part))
		return;
	u->user = NULL;
	LIST_INSERT_HEAD(&u->upstream->idle, u, idle);
	u->upstream->n_idle++;
	if (u->keep_ms >= 0)
		safe_ms = idle_ms = JACO_MIN(
			idle_ms, u->keep_ms - JACO_MIN(u->keep_ms / 2, (int64_t)KEEP_MARGIN_MS));
	if (u->h2c) {
		u->eof = !h2c_reset(u->h2c);
		u->trailers = NULL;
	} else if (JACO_UNLIKELY(u->tls) && !u->eof) { /* it may have buffered more input */
		u->eof = !tls_client_is_idle(u->tls);
	}
	if (u->eof || u->hangup || (u->in && u->in->n) || w->is_draining || u->upstream->is_gone ||
	    idle_ms == 0 || u->upstream->n_idle > UPSTREAM_IDLE_MAX) {
		uconn_end(u);
		return;
	}
	iobuf_put(&w->bufs, &u->in);
	u->safe_until_ms = w->now_ms + safe_ms;
	part_time(&u->part, idle_ms);
}

bool uconn_has_vanished(struct uconn *u, bool can_retry)
{
	struct tcp_info info = {0};
	socklen_t n = sizeof(info);

	jaco_sock_set_keepalive(u->fd, can_retry ? 1 : 2, 1, can_retry ? 2 : 4);
	/* The third retransmission occurs after 1.4 seconds, the fourth after 3. */
	return getsockopt(u->fd, IPPROTO_TCP, TCP_INFO, &info, &n) == 0 &&
	       info.tcpi_retransmits >= (can_retry ? 3 : 4);
}

ssize_t uconn_send(struct uconn *u, struct iovec *iov, int n)
{
	struct msghdr msg = {.msg_iov = iov, .msg_iovlen = (size_t)n};
	ssize_t sent;

	if (JACO_UNLIKELY(u->preface) && !uconn_send_preface(u))
		return -1;
	if (u->h2c)
		sent = h2c_send(u->h2c, iov, n);
	else if (JACO_UNLIKELY(u->tls))
		sent = tls_client_write(u->tls, iov, n);
	else if (n == 1)
		sent = send(u->fd, iov[0].iov_base, iov[0].iov_len, MSG_NOSIGNAL);
	else
		sent = sendmsg(u->fd, &msg, MSG_NOSIGNAL);
	if (sent < 0 && errno == EAGAIN)
		u->writable = false;
	return sent;
}

void uconn_finish(struct uconn *u, const struct iobuf *trailers)
{
	h2c_finish(u->h2c, trailers);
}

int uconn_fill(struct uconn *u)
{
	size_t room;
	ssize_t n;

	if (u->h2c) {
		uconn_poll_h2c(u);
		return h2c_take(u->h2c);
	}
	if (!u->readable || u->eof)
		return 0;
	if (!u->in)
		u->in = iobuf_get(&u->part.worker->bufs, IOBUF_SMALL_BYTES);
	if (iobuf_room(u->in) == 0)
		iobuf_compact(u->in);
	room = iobuf_room(u->in);
	if (room == 0)
		return 0;
	n = JACO_UNLIKELY(u->tls) ? tls_client_read(u->tls, iobuf_head(u->in) + u->in->n, room)
				  : recv(u->fd, iobuf_head(u->in) + u->in->n, room, 0);
	if (n < 0) {
		if (errno == EAGAIN || errno == EINTR) {
			u->readable = errno == EINTR;
			return 0;
		}
		return -1;
	}
	if (n == 0) {
		u->eof = true;
		return 0;
	}
	if ((size_t)n < room && !u->hangup && !u->tls) /* TLS returns one record at a time */
		u->readable = false;
	u->in->n += (uint32_t)n;
	return (int)n;
}
