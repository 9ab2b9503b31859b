/* SPDX-License-Identifier: Apache-2.0
 *
 * upstream.h - tracks the load, health and idle connections of each replica for one worker.
 *
 * An upstream lives while a table or a connection refers to it, so load and ejection survive table
 * changes.  A `uconn` is one connection to it, either used by one stream or idle in the pool.  Its
 * user receives its events, and finally releases or ends it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/uio.h>

#include "daemons/proxyd/decide/balance.h"
#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/worker/iobuf.h"
#include "daemons/proxyd/worker/part.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/io/loop.h"
#include "libjaco/io/sock.h"

#define UPSTREAM_IDLE_MAX 256 /* idle connections kept per replica and worker */
#define UPSTREAM_CONNECT_MS 1300U /* if there are other replicas; allows one lost packet */
#define UPSTREAM_SAFE_MS    500   /* no replica closes an idle connection this soon */

struct h2c;
struct tls_client;
struct worker;
struct uconn;

/* Called when the connection is readable, writable or closed. */
typedef void uconn_fn(struct uconn *uconn, void *user);

struct uconn {
	struct part part;
	LIST_ENTRY(uconn) idle; /* in upstream->idle while it has no user */
	struct jaco_io io;
	int fd;
	struct upstream *upstream;
	uconn_fn *fn;
	void *user;             /* NULL: idle */
	struct iobuf *in;
	struct h2c *h2c; /* NULL for HTTP/1.1 */
	struct tls_client *tls; /* NULL: plain */
	int tls_error;          /* of the handshake; EAGAIN: it is in progress */
	char *preface;   /* PROXY header to send first, or NULL */
	size_t preface_n;
	const struct iobuf *trailers; /* h2c: trailer lines, valid once eof is set */
	int64_t keep_ms;              /* the replica's Keep-Alive timeout; -1: unknown */
	int64_t safe_until_ms;        /* while idle: the replica will not close it before this */
	bool is_connecting;           /* this includes the TLS handshake */
	bool is_reused;         /* has carried a request before */
	bool readable, writable, hangup, eof;
};

LIST_HEAD(uconn_list, uconn);

struct upstream {
	struct balance_peer peer; /* must be first: balance_pick() sees an array of these */
	struct worker *worker;
	struct route_endpoint endpoint;
	struct jaco_addr addr;
	unsigned refs;          /* from holds and connections */
	struct uconn_list idle; /* newest first */
	struct check_list checks;
	unsigned n_idle;
	int64_t ipv4_until_ms; /* set after it refused IPv6 (transparent.h) */
	int64_t plain_until_ms;   /* the same for substitutes */
	int64_t bounced_until_ms; /* set after it refused UDP; new flows prefer other replicas */
	bool is_gone;          /* not in the current table */
};

/* The socket address for @ip and @port, as AF_INET or AF_INET6. */
struct jaco_addr upstream_addr(const struct jaco_netmatch_ip *ip, uint16_t port);

/* This worker's upstream for @endpoint, with a reference for the caller. */
struct upstream *upstream_get(struct worker *worker, const struct route_endpoint *endpoint);
void upstream_unref(struct upstream *upstream);

/* End idle connections to all upstreams except the @n in @current, which may contain duplicates. */
void upstream_sweep(struct worker *worker, struct upstream *const *current, size_t n);

struct uconn_options {
	uconn_fn *fn;
	void *user;
	bool once;           /* not repeatable: avoid connections the replica may be closing */
	bool only_new;       /* do not use the pool */
	bool h2c;            /* use HTTP/2 */
	const char *server_name; /* use TLS, with this name or ""; NULL: plain */
	const char *preface; /* open a new connection and send this first; or NULL */
	size_t preface_n;
};

/* Take an idle connection or open one (is_connecting may be set).  NULL: refused immediately. */
struct uconn *uconn_take(struct upstream *upstream, const struct uconn_options *opts);

/* While is_connecting: 0, or the errno of the failure.  EPROTO: the replica does not speak TLS. */
int uconn_connect_error(struct uconn *uconn);

/* Return the connection to the pool, or end it if it cannot be reused. */
void uconn_release(struct uconn *take_uconn);
void uconn_end(struct uconn *uconn);

/* Has the replica's node vanished?  Call this about once a second while waiting for the replica.
 *
 * Detects unacknowledged data.  TCP_USER_TIMEOUT would too, but it also ends connections to
 * replicas that read slowly (tcp(7)).  If all data is acknowledged, keepalive probes make the
 * connection fail with ETIMEDOUT.  With @can_retry, the request can go to another replica, so two
 * seconds of silence are enough instead of three to six. */
bool uconn_has_vanished(struct uconn *uconn, bool can_retry);

/* Like sendmsg(2); EAGAIN clears `writable`.  A head must be passed in one piece. */
ssize_t uconn_send(struct uconn *uconn, struct iovec *iov, int n);

/* h2c only: end the request body, with @trailers or NULL. */
void uconn_finish(struct uconn *uconn, const struct iobuf *trailers);

/* Read into uconn->in.  Returns the bytes read, 0 for none (check eof), or -1 with errno. */
int uconn_fill(struct uconn *uconn);
