/* SPDX-License-Identifier: Apache-2.0
 *
 * session.c - see session.h. */
#include "daemons/proxyd/client/session.h"

#include <string.h>
#include <sys/socket.h>

#include "daemons/proxyd/client/auth.h"
#include "daemons/proxyd/client/client.h"
#include "daemons/proxyd/client/dispatch.h"
#include "daemons/proxyd/client/h2_session.h"
#include "daemons/proxyd/client/reply.h"
#include "daemons/proxyd/client/tls.h"
#include "daemons/proxyd/decide/proxyproto.h"
#include "daemons/proxyd/pass/l4.h"
#include "daemons/proxyd/pass/observe.h"
#include "daemons/proxyd/pass/stream.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/mem.h"

#define DRAIN_NEW_MS  5000  /* for a connection accepted while draining to send a request */
#define LOGIN_MS      30000 /* longest wait for a password to be checked */
#define STEPS         128   /* per connection and loop pass */

#define CERTIFICATE_MS      30000 /* longest wait for an on-demand certificate */
#define CERTIFICATE_POLL_MS 250

/* --- lifecycle --- */

static void session_end(struct part *part)
{
	client_end(client_of(part));
}

/* The last certificate may have been removed since the connection was accepted. */
static void session_begin_tls(struct client *c, const char *early, size_t n)
{
	if (!c->part.worker->tls) {
		client_end(c);
		return;
	}
	c->tls = tls_conn_new(c->part.worker->tls, c->fd, early, n);
	tls_conn_ready(c->tls, c->hangup);
	if (n) /* early bytes are readable even if the socket is empty */
		c->readable = true;
	if (route_table_l4(c->part.worker->table, c->backend) ||
	    route_find_ask(c->part.worker->table))
		tls_conn_watch(c->tls);
}

/* Pause the handshake while a certificate is ordered.  Returns false if none is coming. */
static bool session_await_certificate(struct client *c, const char *name)
{
	struct worker *w = c->part.worker;

	if (!c->certificate_by_ms)
		c->certificate_by_ms = w->now_ms + CERTIFICATE_MS;
	if (w->now_ms >= c->certificate_by_ms || !dispatch_want_certificate(w, &c->ip, name))
		return false;
	part_time(&c->part, CERTIFICATE_POLL_MS);
	return true;
}

/* Handle a TLS server name without a certificate.  If the port is published and no route has the
 * name, pass the raw connection to the service; otherwise refuse the handshake.  Returns false if
 * there is no such name, or while waiting for an on-demand certificate. */
static bool session_handle_unclaimed(struct client *c)
{
	struct worker *w = c->part.worker;
	const char *early, *name;
	bool is_claimed;
	size_t n;
	int fd = c->fd;

	name = c->tls ? tls_unclaimed(c->tls, &early, &n) : NULL;
	if (!name)
		return false;
	is_claimed =
		route_host_is_claimed(w->table, (struct http1_span){name, (uint32_t)strlen(name)});
	if (!is_claimed && route_find_ask(w->table) && session_await_certificate(c, name))
		return false;
	if (is_claimed || !route_table_l4(w->table, c->backend)) {
		tls_refuse(c->tls);
		c->readable = true;
		return true;
	}
	jaco_io_stop(&c->io);
	c->fd = -1;
	l4_take_over(c->part.worker, c->backend, fd, &c->ip, early, n);
	client_end(c);
	return true;
}

static bool session_is_idle(const struct client *c)
{
	return !c->stream && !c->has_begun && !c->is_lingering && !(c->out && c->out->n);
}

/* An idle client may be sending a request right now, and one that reads a response has been told
 * that it may send another.  Serve it with Connection: close, and close the connection only if it
 * stays silent. */
static void session_drain(struct part *part)
{
	if (session_is_idle(client_of(part)))
		part_time(part, part->worker->last_ms);
}

/* --- requests --- */

static void session_refuse(struct client *c, int status)
{
	struct answer a = answer_refusal(status);

	WORKER_COUNT(c->part.worker, refused);
	c->keep_alive = false;
	c->is_last = true;
	c->method = HTTP1_M_OTHER;
	c->has_begun = false;
	reply_write(c, &a);
}

/* A complete head of @bytes is at the front of c->in. */
static void session_serve(struct client *c, size_t bytes)
{
	struct worker *w = c->part.worker;
	struct http1_head *head = &w->head;
	struct dispatch_request req = {.head = head,
				       .ip = &c->ip,
				       .peer = &c->peer,
				       .is_tls = c->is_tls,
				       .is_trusted = c->is_trusted,
				       .fd = c->fd,
				       .wait = &c->login};
	struct stream_start start = {.ops = &reply_ops, .owner = c, .slot = &c->stream,
				     .body = &c->in, .head_bytes = bytes};
	int status = http1_parse_request(head, iobuf_head(c->in), bytes);
	const struct admit_verdict *verdict = status == 0 ? dispatch_admit(w, &req) : NULL;

	if (status == 0 && !verdict) {
		c->scan = (struct http1_scan){0}; /* the same head is parsed again */
		c->has_begun = true;
		part_time(&c->part, LOGIN_MS);
		return;
	}
	hasher_forget(&c->login); /* a newer table may not require the password */
	iobuf_consume(c->in,
		      bytes); /* spans stay valid: no data moves before the head is rebuilt */
	if (status != 0) {
		session_refuse(c, status);
		return;
	}
	WORKER_COUNT(w, requests);
	c->method = (uint8_t)head->method;
	c->is_1_0 = head->minor == 0;
	c->keep_alive = head->keep_alive && !w->is_draining;
	if (verdict->step == ADMIT_PASS) {
		dispatch_begin(w, &req, verdict, &start);
		return;
	}
	if (head->framing != HTTP1_NO_BODY && !(head->framing == HTTP1_LENGTH && head->length == 0))
		c->keep_alive = false;
	reply_write(c, &verdict->answer);
	c->is_last = !c->keep_alive;
	client_next_request(c);
}

static void session_begin_head(struct client *c)
{
	if (c->has_begun)
		return;
	c->has_begun = true;
	part_time(&c->part, c->part.worker->limits.client_head_ms);
}

/* Refuse input that cannot begin a request immediately, not after 16 KiB. */
static bool session_has_bad_start(const struct client *c)
{
	char first = iobuf_head(c->in)[0];

	return c->scan.lines == 0 && first != '\r' && !grammar_is_token(&first, 1);
}

/* Scan the input for a request head and serve it.  Returns true on progress. */
static bool session_scan_head(struct client *c)
{
	int bytes, blank = 0;

	if (c->scan.at == 0 && !c->was_blank)
		blank = http1_skip_blank(iobuf_head(c->in), c->in->n);
	if (blank != 0)
		session_begin_head(c);
	if (blank < 0)
		return false;
	if (blank > 0) {
		c->was_blank = true;
		iobuf_consume(c->in, (size_t)blank);
		return true;
	}
	bytes = session_has_bad_start(c) ? -400 : http1_scan(&c->scan, iobuf_head(c->in), c->in->n);
	if (bytes < 0)
		session_refuse(c, -bytes);
	else if (bytes > 0)
		session_serve(c, (size_t)bytes);
	else
		session_begin_head(c); /* most heads arrive whole and need no timer */
	return bytes != 0;
}

/* Read the optional PROXY header, which has the real client address.  Returns true when done. */
static bool session_read_proxy_header(struct client *c)
{
	struct proxyproto_peer peer;
	int n = c->in && c->in->n ? proxyproto_parse(iobuf_head(c->in), c->in->n, &peer) : 0;

	if (n < 0) {
		client_end(c);
		return false;
	}
	if (n == 0)
		return false;
	if (peer.has_address)
		c->ip = peer.ip;
	if (peer.is_header)
		iobuf_consume(c->in, (size_t)n);
	c->may_proxy = false;
	if (c->is_tls)
		session_begin_tls(c, c->in ? iobuf_head(c->in) : "", c->in ? c->in->n : 0);
	if (c->is_tls && c->in)
		c->in->n = c->in->off = 0;
	return true;
}

static void session_count_handshake(const struct client *c)
{
	const struct worker *w = c->part.worker;
	const char *name = tls_server_name(c->tls);
	const struct route *route = name ? route_find_secure(w->table, name) : NULL;
	struct jaco_netmatch_ip source = auth_site(c->ip);
	enum tls_failure failure = tls_failure(c->tls);

	if (route && failure == TLS_NO_FAILURE)
		observe_good(route, SYMPTOMS_HANDSHAKES, w->now_ms);
	else if (route)
		observe_bad(route, SYMPTOMS_HANDSHAKES, &source, failure == TLS_NO_CERTIFICATE,
			    w->now_ms);
}

/* On the first bytes after the handshake, hand an HTTP/2 connection to h2_session.h. */
static bool session_switch_to_h2(struct client *c)
{
	if (!c->tls || c->has_protocol)
		return false;
	c->has_protocol = true;
	session_count_handshake(c);
	if (tls_protocol(c->tls) != TLS_HTTP2)
		return false;
	h2_session_begin(c);
	return true;
}

/* Advance the connection by one step; returns false when it must wait for an event. */
static bool session_step(struct client *c)
{
	int got;

	if (part_is_over(&c->part) || c->stream)
		return false;
	if (c->is_lingering) {
		client_discard(c);
		return false;
	}
	if (c->login.is_waiting) {
		(void)reply_flush(c); /* responses to earlier requests */
		return false;
	}
	/* Batch our own responses to pipelined requests, within one buffer. */
	if (c->out && c->out->n && (c->is_last || c->out->n > IOBUF_SMALL_BYTES / 2 || !c->in ||
				    c->in->n == 0) && !reply_flush(c))
		return false;
	if (c->is_last) {
		client_linger(c, c->in && c->in->n);
		return false;
	}
	if (c->may_proxy ? session_read_proxy_header(c) : c->in && c->in->n && session_scan_head(c))
		return true;
	if (part_is_over(&c->part) || c->stream || c->is_last)
		return !part_is_over(&c->part) && !c->stream;
	if (c->in && c->in->n == c->in->cap && c->in->cap == IOBUF_SMALL_BYTES)
		iobuf_enlarge(&c->part.worker->bufs, &c->in, IOBUF_LARGE_BYTES);
	got = client_fill(c);
	if (got > 0)
		return !session_switch_to_h2(c);
	if (session_handle_unclaimed(c))
		return !part_is_over(&c->part);
	if (got == 0 && c->eof && c->in && c->in->n) {
		session_refuse(c, 400); /* truncated head; a half-closed client can still read */
		return true;
	}
	if (got < 0 || c->eof) {
		if (c->tls && tls_failure(c->tls) != TLS_NO_FAILURE)
			session_count_handshake(c);
		client_end(c);
		return false;
	}
	if (c->in && c->in->n == 0)
		iobuf_put(&c->part.worker->bufs, &c->in);
	if (c->out && c->out->n)
		(void)reply_flush(c);
	return false;
}

static void session_run(struct client *c)
{
	int steps = 0;

	c->is_running = true;
	while (steps < STEPS && session_step(c))
		steps++;
	c->is_running = false;
	if (steps == STEPS)
		part_yield(&c->part);
}

static void session_on_turn(struct part *part)
{
	struct client *c = client_of(part);

	if (client_has_left(c))
		client_end(c);
	else
		session_run(c);
}

static void session_on_timeout(struct part *part)
{
	struct client *c = client_of(part);
	struct worker *w = part->worker;

	if (c->certificate_by_ms && tls_unclaimed(c->tls, &(const char *){NULL}, &(size_t){0})) {
		if (!w->tls) { /* the last certificate was removed, and the route with it */
			client_end(c);
			return;
		}
		tls_conn_renew(c->tls, w->tls);
		c->readable = true;
		part_time(part, w->limits.client_head_ms);
		session_run(c);
	} else if (c->stream) { /* streams have their own deadlines */
		part_time(part, w->limits.client_idle_ms);
	} else if (c->has_begun && !c->is_lingering && !c->is_last && !c->may_proxy) {
		WORKER_COUNT(w, timeouts);
		session_refuse(c, c->login.is_waiting ? 503 : 408);
		hasher_forget(&c->login);
		part_time(part, w->limits.linger_ms);
		session_run(c);
	} else {
		client_end(c);
	}
}

static void session_on_login(struct hasher_wait *wait)
{
	session_run(JACO_CONTAINER_OF(wait, struct client, login));
}

static void session_on_event(struct jaco_io *io, unsigned events, void *ctx)
{
	struct client *c = ctx;

	client_record_events(c, events);
	if (c->login.is_waiting && jaco_sock_error(c->fd, NULL) < 0) {
		client_end(c); /* also cancels the hash, unless another request needs it */
		return;
	}
	if (c->stream) {
		if (client_has_left(c) || ((events & JACO_IO_READ) &&
					   !stream_is_reading(c->stream) &&
					   jaco_sock_error(c->fd, NULL) < 0)) {
			client_end(c);
			return;
		}
		c->is_running = true;
		stream_on_client(c->stream);
		c->is_running = false;
		if (c->stream)
			return;
	}
	session_run(c);
}

static const struct part_kind kind = {.end = session_end,
				      .fini = client_fini,
				      .on_time = session_on_timeout,
				      .on_turn = session_on_turn,
				      .drain = session_drain,
				      .is_connection = true};

void session_begin(struct worker *w, bool is_tls, uint64_t backend, int take_fd,
		const struct jaco_addr *peer)
{
	struct client *c = jaco_alloc(sizeof(*c));
	const struct route_table *table = w->table;

	part_begin(&c->part, w, &kind);
	c->fd = take_fd;
	c->writable = true;
	c->login.fn = session_on_login;
	c->ip = c->peer = jaco_netmatch_ip_of(&peer->sa);
	c->is_trusted = jaco_netmatch_any(table->trusted, table->n_trusted, &c->ip);
	c->may_proxy = c->is_trusted;
	c->is_tls = is_tls;
	c->backend = backend;
	WORKER_COUNT(w, open_clients);
	WORKER_COUNT(w, accepted);
	part_time(&c->part, w->is_draining ? DRAIN_NEW_MS : w->limits.client_head_ms);
	jaco_life_watch(&c->part.life, &c->io, take_fd,
			JACO_IO_READ | JACO_IO_WRITE | JACO_IO_HANGUP | JACO_IO_EDGE,
			session_on_event, c);
	if (c->is_tls && !c->may_proxy)
		session_begin_tls(c, "", 0);
}
