/* SPDX-License-Identifier: Apache-2.0
 *
 * server.c - takes connections, tells who is calling, and hands each request to call.c.
 *
 * Bounds: connections per socket and bytes of one message while it arrives.  A caller that breaks
 * the framing gets one error and is disconnected. */
#include "libjaco/wire/conn.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/daemons.h"

#define ACCEPT_REST_MS 100
#define DEAD_PEER_MS   30000 /* unanswered data or probes: the path is gone (tcp(7)) */

static void free_conn(struct jaco_life *life)
{
	struct jaco_conn *conn = JACO_CONTAINER_OF(life, struct jaco_conn, life);

	jaco_wipe(conn->proof, sizeof(conn->proof));
	jaco_chan_close(&conn->chan);
	jaco_free(conn);
}

static void end_conn(struct jaco_conn *conn)
{
	struct jaco_server *server = conn->server;

	if (jaco_life_is_over(&conn->life))
		return;
	jaco_life_end(&conn->life);
	LIST_REMOVE(conn, link);
	server->n_conns--;
	conn->listener->n_conns--;
	jaco_call_end_all(conn, NULL);
}

/* Answers nobody reads: no further question is taken before some have gone. */
static bool is_lagging(const struct jaco_conn *conn)
{
	return jaco_chan_queued(&conn->chan) > JACO_OUTPUT_HIGH_WATER;
}

static size_t message_max(const struct jaco_conn *conn)
{
	return conn->is_stranger ? JACO_STRANGER_MESSAGE_MAX : JACO_MESSAGE_MAX;
}

/* A stranger is heard once; what it says next waits until that is answered. */
static bool is_deaf(const struct jaco_conn *conn)
{
	return jaco_life_is_over(&conn->life) || conn->is_done || is_lagging(conn) ||
	       (conn->is_stranger && conn->n_calls > 0);
}

static void on_data(struct jaco_chan *chan, void *ctx)
{
	struct jaco_conn *conn = ctx;
	struct jaco_frame frame = {.id = 0};
	struct jaco_err err = JACO_ERR_INIT;
	size_t used = 0;
	int rc = 0;

	if (conn->is_done) {
		jaco_buf_reset(&chan->in);
		return;
	}
	while (!is_deaf(conn)) {
		rc = jaco_frame_read(chan->in.data + used, chan->in.n - used, &frame, &err);
		if (rc <= 0)
			break;
		if (frame.bytes > message_max(conn))
			rc = jaco_err_set(&err, JACO_MESSAGE_TOO_LARGE,
					  "a message of %zu bytes exceeds %zu", frame.bytes,
					  message_max(conn));
		if (rc < 0)
			break;
		jaco_call_take(conn, &frame);
		used += frame.bytes;
	}
	if (jaco_life_is_over(&conn->life))
		return;
	if (rc == 0 && !is_lagging(conn) && chan->in.n - used > message_max(conn))
		rc = jaco_err_set(&err, JACO_MESSAGE_TOO_LARGE, "a message exceeds %zu bytes",
				  message_max(conn));
	if (rc < 0) {
		jaco_call_refuse(conn, frame.id, &err);
		end_conn(conn);
		return;
	}
	jaco_buf_consume(&chan->in, used);
	if (is_lagging(conn))
		jaco_chan_pause(chan);
}

static void on_end(struct jaco_chan *chan, const struct jaco_err *err, void *ctx)
{
	end_conn(ctx);
}

static const struct jaco_chan_ops conn_ops = {.on_data = on_data, .on_end = on_end};

/* --- arriving --- */

static void identify(struct jaco_conn *conn)
{
	struct jaco_peercred cred = {.user = "unknown"};
	const struct jaco_daemons_row *daemon = jaco_daemons_find_role(conn->role);

	(void)jaco_sock_peercred(conn->chan.fd, &cred, NULL); /* "unknown" says enough */
	conn->uid = cred.uid;
	/* raftd, in a unit of its own or as the user of everything */
	conn->is_relay = conn->role & ROLE_RAFTD && (cred.uid == 0 || cred.uid == geteuid() ||
						     strcmp(cred.user, "jaco-raftd") == 0);
	if (daemon)
		(void)jaco_str_format(conn->identity, sizeof(conn->identity), "system:%s",
				      daemon->name);
	else
		(void)jaco_str_format(conn->identity, sizeof(conn->identity), "local:%s",
				      cred.user);
}

/* Time is up, or it was dismissed. */
static void on_deadline(struct jaco_timer *timer, void *ctx)
{
	end_conn(ctx);
}

static struct jaco_conn *new_conn(struct jaco_listener *listener, int take_fd)
{
	struct jaco_server *server = listener->server;
	struct jaco_conn *conn = jaco_alloc(sizeof(*conn));

	conn->server = server;
	conn->listener = listener;
	conn->role = listener->role;
	LIST_INSERT_HEAD(&server->conns, conn, link);
	server->n_conns++;
	listener->n_conns++;
	jaco_life_begin(&conn->life, server->loop, free_conn);
	jaco_life_timer(&conn->life, &conn->deadline, on_deadline, conn);
	jaco_chan_open(&conn->chan, &conn->life, take_fd, false, JACO_MESSAGE_MAX + 64, &conn_ops,
		       conn);
	return conn;
}

static void set_tcp_options(int fd)
{
	unsigned timeout = DEAD_PEER_MS;

	/* a refusal leaves a connection that lives longer than it should, no more */
	jaco_sock_set_nodelay(fd);
	jaco_sock_set_keepalive(fd, DEAD_PEER_MS / 2000, DEAD_PEER_MS / 6000, 3);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof(timeout));
}

/* The oldest stranger goes when there are too many, or too many from @from. */
static void make_room(struct jaco_listener *listener, const char *from)
{
	struct jaco_conn *oldest = NULL, *oldest_here = NULL, *at;
	size_t n = 0, n_here = 0;

	LIST_FOREACH(at, &listener->server->conns, link) {
		if (!at->is_stranger)
			continue;
		n++;
		oldest = at;
		if (strcmp(at->from, from) == 0) {
			n_here++;
			oldest_here = at;
		}
	}
	if (n_here >= JACO_STRANGERS_PER_ADDRESS)
		end_conn(oldest_here);
	else if (n >= JACO_STRANGERS_MAX)
		end_conn(oldest);
}

static void accept_tls(struct jaco_listener *listener, int fd, const struct jaco_addr *peer)
{
	struct jaco_err err = JACO_ERR_INIT;
	char from[JACO_ADDR_TEXT_BYTES];
	struct jaco_conn *conn;

	jaco_addr_render_host(from, peer);
	make_room(listener, from);
	if (!*listener->tls || listener->n_conns >= JACO_CONNS_PER_SOCKET) {
		(void)close(fd);
		return;
	}
	set_tcp_options(fd);
	conn = new_conn(listener, fd);
	conn->is_remote = conn->is_stranger = true;
	memcpy(conn->from, from, sizeof(conn->from));
	(void)jaco_str_format(conn->identity, sizeof(conn->identity),
			      "unauthenticated client at %s", from);
	jaco_timer_arm(&conn->deadline, JACO_STRANGER_MS);
	if (listener->secure(&conn->chan, *listener->tls, false, &err) < 0)
		end_conn(conn);
}

static void accept_one(struct jaco_listener *listener, int fd, const struct jaco_addr *peer)
{
	if (listener->secure)
		accept_tls(listener, fd, peer);
	else if (listener->n_conns >= JACO_CONNS_PER_SOCKET)
		(void)close(fd); /* the bound is the answer; a caller sees a closed connection */
	else
		identify(new_conn(listener, fd));
}

static void on_listener(struct jaco_io *io, unsigned events, void *ctx)
{
	struct jaco_listener *listener = ctx;
	struct jaco_addr peer;
	int fd;

	while ((fd = jaco_sock_accept(io->fd, &peer)) >= 0)
		accept_one(listener, fd, &peer);
	/* Without a free descriptor the caller stays in the backlog and the socket stays readable:
	 * watching it on would only burn the processor. */
	if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
		jaco_io_set(io, 0);
		jaco_timer_arm(&listener->rest, ACCEPT_REST_MS);
	}
}

static void on_rested(struct jaco_timer *timer, void *ctx)
{
	struct jaco_listener *listener = ctx;

	jaco_io_set(&listener->io, JACO_IO_READ);
}

/* --- the server --- */

void jaco_server_init(struct jaco_server *server, struct jaco_loop *loop)
{
	*server = (struct jaco_server){.loop = loop, .reply = JACO_BUF_BOUND(JACO_MESSAGE_MAX)};
}

void jaco_server_add(struct jaco_server *server, const struct jaco_service_row *rows, void *self)
{
	JACO_ASSERT(server->n_tables < JACO_SERVER_TABLES_MAX);
	server->tables[server->n_tables].rows = rows;
	server->tables[server->n_tables++].self = self;
}

/* Serve on a listening descriptor given by the service manager. */
static void jaco_server_listen_fd(struct jaco_server *server, int take_fd, uint32_t role)
{
	struct jaco_listener *listener = &server->listeners[server->n_listeners++];

	JACO_ASSERT(server->n_listeners <= JACO_SERVER_LISTEN_MAX);
	*listener = (struct jaco_listener){.server = server, .fd = take_fd, .role = role};
	jaco_timer_init(server->loop, &listener->rest, on_rested, listener);
	jaco_io_start(server->loop, &listener->io, take_fd, JACO_IO_READ, on_listener, listener);
}

void jaco_server_listen_tls(struct jaco_server *server, int take_fd, uint32_t role,
			    jaco_secure_fn *secure, struct ssl_ctx_st *const *context)
{
	jaco_server_listen_fd(server, take_fd, role);
	server->listeners[server->n_listeners - 1].secure = secure;
	server->listeners[server->n_listeners - 1].tls = context;
}

size_t jaco_server_review(struct jaco_server *server,
			  int (*check)(void *ctx, const char *identity, const char *proof,
				       struct jaco_err *err),
			  void *ctx)
{
	struct jaco_conn *conn;
	size_t n = 0;

	LIST_FOREACH(conn, &server->conns, link) {
		struct jaco_err err = JACO_ERR_INIT;

		if (!conn->is_remote || conn->is_stranger || conn->is_done)
			continue;
		if (check(ctx, conn->identity, conn->proof, &err) < 0)
			jaco_call_end_all(conn, &err);
		else
			n++;
	}
	return n;
}

int jaco_server_listen(struct jaco_server *server, const char *path, mode_t mode,
		       const char *group, uint32_t role, struct jaco_err *err)
{
	int fd = jaco_sock_listen_unix(path, mode, group, err);

	if (fd < 0)
		return fd;
	jaco_server_listen_fd(server, fd, role);
	(void)jaco_str_copy(server->listeners[server->n_listeners - 1].path,
			    sizeof(server->listeners[0].path), path);
	return 0;
}

void jaco_server_close(struct jaco_server *server)
{
	while (!LIST_EMPTY(&server->conns))
		end_conn(LIST_FIRST(&server->conns));
	for (size_t i = 0; i < server->n_listeners; i++) {
		struct jaco_listener *listener = &server->listeners[i];

		jaco_io_stop(&listener->io);
		jaco_timer_fini(&listener->rest);
		jaco_fd_close(&listener->fd);
		if (listener->path[0] && !server->leaves_paths)
			(void)unlink(listener->path); /* the next start replaces it anyway */
	}
	server->n_listeners = 0;
	jaco_buf_fini(&server->reply);
}
