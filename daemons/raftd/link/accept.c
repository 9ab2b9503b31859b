/* SPDX-License-Identifier: Apache-2.0
 *
 * accept.c - who calls: members as many as there are, strangers few. */
#include "daemons/raftd/link/conn.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/raftd/link/face.h"
#include "daemons/raftd/link/peer.h"
#include "libjaco/base/log.h"
#include "libjaco/io/sock.h"

#define ACCEPT_REST_MS 100

/* The oldest stranger goes when there are too many, or too many from @from.  Freed at once: a
 * caller who comes faster than the loop turns must not heap up dead ones. */
static void make_room(struct link *link, const char *from)
{
	struct link_conn *conn, *oldest = NULL, *oldest_here = NULL;
	struct jaco_err err = JACO_ERR_INIT;
	size_t n = 0, n_here = 0;

	TAILQ_FOREACH (conn, &link->conns, next) {
		if (conn_is_over(conn) || !conn_is_stranger(conn))
			continue;
		n++;
		if (!oldest)
			oldest = conn;
		if (strcmp(conn->from, from) != 0)
			continue;
		n_here++;
		if (!oldest_here)
			oldest_here = conn;
	}
	conn = n_here >= LINK_STRANGERS_PER_ADDRESS ? oldest_here
	       : n >= LINK_STRANGERS_MAX	    ? oldest
						    : NULL;
	if (!conn)
		return;
	jaco_err_set(&err, JACO_TOO_MANY_REQUESTS,
		     "too many unauthenticated connections: %zu, %zu from this address", n, n_here);
	conn_end(conn, &err);
}

static bool admit(struct link_conn *conn, struct jaco_err *err)
{
	char fingerprint[IDENTITY_FINGERPRINT_TEXT];
	struct link_peer *peer;

	if (!tls_peer_key(&conn->tls, fingerprint))
		return true; /* a stranger */
	TAILQ_FOREACH(peer, &conn->link->peers, next)
		if (strcmp(peer->fingerprint, fingerprint) == 0)
			conn->peer = peer;
	conn->is_nobody = !conn->peer;
	return true;
}

static int check(struct link_conn *conn, const struct wire_raft_hello *hello, struct jaco_err *err)
{
	return conn->peer ? peer_check_hello(conn->peer, hello, err) : 0;
}

static void on_ready(struct link_conn *conn, const struct wire_raft_hello *hello)
{
	struct link_peer *peer = conn->peer;

	if (!peer)
		return;
	peer_learn(peer, hello);
	peer_redirect(peer, hello->peer_addr);
	peer_on_inbound(peer);
}

static void on_over(struct link_conn *conn, const struct jaco_err *err)
{
	if (conn->peer)
		peer_on_inbound_closed(conn->peer, conn);
	if (err->code != JACO_PERMISSION_DENIED)
		return;
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "incoming connection refused", err,
			 KV_STR(peer, conn->peer ? conn->peer->host : "stranger"));
}

static const struct conn_kind from_anybody = {.is_accepted = true,
					      .admit = admit,
					      .check = check,
					      .on_ready = on_ready,
					      .on_over = on_over};

static void accept_one(struct link *link, int fd, const struct jaco_addr *addr)
{
	char from[JACO_ADDR_TEXT_BYTES];
	struct link_conn *conn;

	if (!link->context) {
		(void)close(fd);
		return;
	}
	jaco_addr_render_host(from, addr);
	make_room(link, from);
	conn = conn_new(link, &from_anybody, link->context, fd, false, NULL);
	if (conn)
		memcpy(conn->from, from, sizeof(conn->from));
}

static void on_listener(struct jaco_io *io, unsigned events, void *ctx)
{
	struct link *link = ctx;
	struct jaco_addr addr;
	int fd;

	while ((fd = jaco_sock_accept(io->fd, &addr)) >= 0)
		accept_one(link, fd, &addr);
	/* Without a free descriptor the caller stays in the backlog and the socket stays
	 * readable. */
	if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
		jaco_io_set(io, 0);
		jaco_timer_arm(&link->rest, ACCEPT_REST_MS);
	}
}

static void on_rested(struct jaco_timer *timer, void *ctx)
{
	struct link *link = ctx;

	jaco_io_set(&link->listener, JACO_IO_READ);
}

int link_listen(struct link *link, struct jaco_err *err)
{
	struct node *node = link->node;
	struct jaco_addr addr;

	if (face_resolve(link, FACE_PEERS, &addr, err) < 0)
		return -(int)err->code;
	link->listen_fd = jaco_sock_listen_tcp(&addr, face_flags(node->dir), err);
	if (link->listen_fd < 0)
		return jaco_err_wrap(err, "cluster_addr %s", node->daemon->config.cluster_addr);
	jaco_addr_render(node->peer_addr, &addr);
	jaco_timer_init(link->loop, &link->rest, on_rested, link);
	jaco_io_start(link->loop, &link->listener, link->listen_fd, JACO_IO_READ, on_listener,
		      link);
	return 0;
}

void link_unlisten(struct link *link)
{
	jaco_io_stop(&link->listener);
	jaco_fd_close(&link->listen_fd);
	jaco_timer_fini(&link->rest);
}
