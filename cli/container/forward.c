/* SPDX-License-Identifier: Apache-2.0
 *
 * forward.c - jaco port-forward: forwards a local port to a port of a container.
 *
 * Each connection is a separate session (exec.open with a port).  Input is sent in numbered chunks,
 * a few in flight, as in exec.c; output is written completely before more is read. */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/connect/pick.h"
#include "cli/terminal/out.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/io/life.h"
#include "libjaco/io/sock.h"

#define CHUNK_BYTES   16384
#define CHUNKS_MAX    4  /* in flight per connection */
#define CONNS_MAX     50 /* concurrent; a node allows 64 sessions */
#define SEARCH_MS     1000 /* between two searches for the replica */
#define SESSION_BYTES 16
#define WRITE_MS      10000 /* for a local client that does not read */

struct forward {
	struct cli *cli;
	struct wire_replica_row row;
	uint16_t port;
	struct jaco_io listener;
	int fd;
	size_t n_conns;
	struct conn *refused[CONNS_MAX]; /* by a node that may no longer have the replica */
	size_t n_refused;
	struct jaco_time next_search;
	struct jaco_signal ended[2];
	bool is_done;
};

struct conn {
	struct jaco_life life;
	struct forward *forward;
	const char *node, *replica;
	int fd;
	struct jaco_io io;
	char session[2 * SESSION_BYTES + 1];
	uint64_t number;
	unsigned n_in_flight;
	bool is_started, has_input, is_closed, is_retried;
};

static void forward_conn_free(struct jaco_life *life)
{
	struct conn *conn = JACO_CONTAINER_OF(life, struct conn, life);

	jaco_fd_close(&conn->fd);
	conn->forward->n_conns--;
	jaco_free(conn);
}

/* Free the connection only after all pending replies have arrived. */
static void forward_conn_end_if_idle(struct conn *conn)
{
	if (conn->is_closed && conn->n_in_flight == 0)
		jaco_life_end(&conn->life);
}

static void forward_update_input(struct conn *conn)
{
	bool wants = conn->is_started && !conn->is_closed && conn->has_input &&
		     conn->n_in_flight < CHUNKS_MAX;

	jaco_io_set(&conn->io, wants ? JACO_IO_READ : 0);
}

static void forward_hang_up(struct conn *conn);

static void forward_on_sent(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct conn *conn = ctx;

	conn->n_in_flight--;
	if (err)
		conn->has_input = false;
	if (err && err->code != JACO_CONTAINER_EXITED)
		forward_hang_up(conn); /* the node would wait for this chunk forever */
	forward_update_input(conn);
	forward_conn_end_if_idle(conn);
}

static void forward_send_chunk(struct conn *conn, struct wire_exec_send *chunk)
{
	chunk->node = conn->node;
	chunk->replica = conn->replica;
	chunk->session = conn->session;
	chunk->number = conn->number++;
	conn->n_in_flight++;
	(void)jaco_client_call(&conn->forward->cli->client, &wire_runtimed_exec_send, chunk, 0,
			       forward_on_sent, conn);
}

/* Close both the local connection and the remote one. */
static void forward_hang_up(struct conn *conn)
{
	if (conn->fd < 0)
		return;
	jaco_io_stop(&conn->io);
	jaco_fd_close(&conn->fd);
	conn->has_input = false;
	if (conn->forward->cli->client.is_up)
		forward_send_chunk(conn, &(struct wire_exec_send){.gone = true});
}

static void forward_on_readable(struct jaco_io *io, unsigned events, void *ctx)
{
	struct conn *conn = ctx;
	char data[CHUNK_BYTES];
	ssize_t n = read(conn->fd, data, sizeof(data));

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	conn->has_input = n > 0;
	forward_send_chunk(
		conn, &(struct wire_exec_send){.data = {.data = data, .n = n > 0 ? (size_t)n : 0},
					       .end = n == 0,
					       .gone = n < 0});
	forward_update_input(conn);
}

static void forward_on_output(void *ctx, const void *event)
{
	const struct wire_exec_said *output = event;
	struct conn *conn = ctx;

	conn->is_started = true;
	if (conn->fd >= 0 &&
	    jaco_fd_write(conn->fd, output->data.data, output->data.n, WRITE_MS) < 0)
		forward_hang_up(conn);
	if (conn->fd >= 0)
		forward_update_input(conn);
}

static void forward_on_closed(void *ctx, const void *out, const struct jaco_err *err)
{
	struct conn *conn = ctx;

	if (err && !conn->is_started && !conn->is_retried && conn->forward->cli->client.is_up) {
		conn->is_retried = true;
		conn->forward->refused[conn->forward->n_refused++] = conn;
		return;
	}
	if (err)
		out_say(conn->forward->cli, "connection closed: %s", err->text);
	conn->is_closed = true;
	jaco_io_stop(&conn->io);
	jaco_fd_close(&conn->fd);
	forward_conn_end_if_idle(conn);
}

static void forward_open(struct conn *conn)
{
	struct forward *forward = conn->forward;
	struct wire_exec_open open = {.session = conn->session, .port = forward->port};

	open.node = conn->node = forward->row.node;
	open.replica = conn->replica = forward->row.id;
	jaco_random_hex(conn->session, SESSION_BYTES);
	(void)jaco_client_stream(&forward->cli->client, &wire_runtimed_exec_open, &open,
				 forward_on_output, forward_on_closed, conn);
}

/* Not from a callback, since the search runs the loop.  If it fails, the second try says why. */
static void forward_follow_replica(struct forward *forward)
{
	struct jaco_err ignored = JACO_ERR_INIT;

	(void)pick_container(forward->cli, cli_arg(forward->cli, 0), false, &forward->row,
			     &ignored);
	forward->next_search = jaco_time_add_ms(jaco_time_now(), SEARCH_MS);
	while (forward->n_refused > 0 && forward->cli->client.is_up)
		forward_open(forward->refused[--forward->n_refused]);
}

static void forward_on_accept(struct jaco_io *io, unsigned events, void *ctx)
{
	struct forward *forward = ctx;
	struct jaco_addr peer;
	struct conn *conn;
	int fd = jaco_sock_accept(io->fd, &peer);

	if (fd < 0)
		return;
	if (forward->n_conns >= CONNS_MAX) {
		jaco_fd_close(&fd);
		return;
	}
	conn = jaco_alloc(sizeof(*conn));
	conn->forward = forward;
	conn->fd = fd;
	conn->has_input = true;
	forward->n_conns++;
	jaco_life_begin(&conn->life, &forward->cli->loop, forward_conn_free);
	jaco_life_watch(&conn->life, &conn->io, fd, 0, forward_on_readable, conn);
	forward_open(conn);
}

/* "[LOCAL:]PORT" */
static int forward_parse_ports(struct forward *forward, const char *text, uint16_t *out_local,
			       struct jaco_err *err)
{
	const char *colon = strchr(text, ':');
	const char *first = jaco_arena_strndup(&forward->cli->arena, text, strcspn(text, ":"));
	uint64_t local, port;

	if (!jaco_str_to_u64(colon ? colon + 1 : text, UINT16_MAX, &port) || port == 0 ||
	    !jaco_str_to_u64(first, UINT16_MAX, &local))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not [LOCAL:]PORT", text);
	forward->port = (uint16_t)port;
	*out_local = (uint16_t)local;
	return 0;
}

static void forward_on_signal(struct jaco_signal *sig, int signo, void *ctx)
{
	struct forward *forward = ctx;

	forward->is_done = true;
}

static int forward_serve(struct forward *forward, struct jaco_err *err)
{
	struct cli *cli = forward->cli;

	jaco_signal_start(&cli->loop, &forward->ended[0], SIGINT, forward_on_signal, forward);
	jaco_signal_start(&cli->loop, &forward->ended[1], SIGTERM, forward_on_signal, forward);
	jaco_io_start(&cli->loop, &forward->listener, forward->fd, JACO_IO_READ, forward_on_accept,
		      forward);
	while (!forward->is_done && cli->client.is_up) {
		if (forward->n_refused > 0 &&
		    jaco_time_before(forward->next_search, jaco_time_now()))
			forward_follow_replica(forward);
		else
			jaco_loop_once(&cli->loop, 1000);
	}
	jaco_io_stop(&forward->listener);
	jaco_signal_stop(&forward->ended[0]);
	jaco_signal_stop(&forward->ended[1]);
	jaco_client_close(&cli->client); /* fails pending calls, ending all connections */
	cli->is_connected = false;
	while (forward->n_refused > 0)
		forward_on_closed(forward->refused[--forward->n_refused], NULL, NULL);
	jaco_life_settle(&cli->loop);
	return forward->is_done ? 0 : cli_lost(cli, err);
}

int forward_run(struct cli *cli, struct jaco_err *err)
{
	struct forward forward = {.cli = cli, .fd = -1};
	struct jaco_addr addr;
	char where[JACO_ADDR_TEXT_BYTES];
	uint16_t local = 0;
	int rc;

	if (forward_parse_ports(&forward, cli_arg(cli, 1), &local, err) < 0 ||
	    pick_container(cli, cli_arg(cli, 0), false, &forward.row, err) < 0)
		return -(int)err->code;
	addr = jaco_addr_ipv4(0x7f000001, local);
	forward.fd = jaco_sock_listen_tcp(&addr, 0, err);
	if (forward.fd < 0)
		return jaco_err_wrap(err, "port %u of this machine", local);
	(void)getsockname(forward.fd, &addr.sa, &addr.n); /* get the port if 0 was requested */
	jaco_addr_render(where, &addr);
	out_say(cli, "%s forwards to port %u of %s on %s", where, forward.port, forward.row.id,
		forward.row.node);
	rc = forward_serve(&forward, err);
	jaco_fd_close(&forward.fd);
	return rc;
}
