/* SPDX-License-Identifier: Apache-2.0
 *
 * listen.c - see listen.h. */
#include "daemons/proxyd/client/listen.h"

#include <errno.h>
#include <netinet/in.h>

#include "daemons/proxyd/client/session.h"
#include "daemons/proxyd/pass/l4.h"
#include "daemons/proxyd/pass/udp.h"
#include "daemons/proxyd/worker/worker.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"

#define ACCEPT_BATCH 64 /* then established connections get their turn */
#define PAUSE_MS     200
#define DRAIN_MS     1000 /* for TCP handshakes in progress at shutdown */

/* The socket stays readable, so watching it further would spin the CPU and flood the log. */
static void listen_pause(struct listen_port *port)
{
	struct worker *w = port->listener->part.worker;

	atomic_store(&w->counters.out_of_files_ms, w->now_ms);
	if (!port->listener->resume.is_armed)
		jaco_log_warning("no descriptor left for a connection");
	jaco_io_set(&port->io, 0);
	jaco_timer_arm_if_idle(&port->listener->resume, PAUSE_MS);
}

static void listen_on_resume(struct jaco_timer *timer, void *ctx)
{
	struct listener *l = ctx;

	for (size_t i = 0; i < l->n_ports; i++)
		jaco_io_set(&l->ports[i].io, JACO_IO_READ);
}

/* Returns false once no more connections can be accepted. */
static bool listen_accept_batch(struct listen_port *port)
{
	struct listener *l = port->listener;
	struct worker *w = l->part.worker;

	for (int i = 0; i < ACCEPT_BATCH; i++) {
		struct jaco_addr peer;
		int fd = jaco_sock_accept(port->fd, &peer);

		if (fd < 0) {
			if (errno == EMFILE || errno == ENFILE)
				listen_pause(port);
			return false;
		}
		if (l->kind == LISTEN_TCP)
			l4_new(w, l->id, port->nth, fd, &peer);
		else if (l->kind == LISTEN_HTTPS && !w->tls)
			jaco_fd_close(&fd);
		else
			session_begin(w, l->kind == LISTEN_HTTPS, l->id, fd, &peer);
	}
	return true;
}

static void listen_on_accept(struct jaco_io *io, unsigned events, void *ctx)
{
	struct listen_port *port = ctx;

	worker_touch(port->listener->part.worker);
	(void)listen_accept_batch(port);
}

static void listen_end(struct part *part)
{
	struct listener *l = JACO_CONTAINER_OF(part, struct listener, part);

	if (part_is_over(part))
		return;
	LIST_REMOVE(l, link);
	if (l->udp)
		udp_end(l->udp);
	part_end(part);
}

static void listen_fini(struct part *part)
{
	struct listener *l = JACO_CONTAINER_OF(part, struct listener, part);

	for (size_t i = 0; i < l->n_ports; i++)
		jaco_fd_close(&l->ports[i].fd);
	jaco_free(l->ports);
	jaco_free(l);
}

/* Closing a socket resets the connections in its backlog. */
static void listen_accept_backlog(struct listener *l)
{
	for (size_t i = 0; i < l->n_ports && l->kind != LISTEN_UDP; i++)
		while (listen_accept_batch(&l->ports[i]))
			;
}

/* The next process may already listen on the same port and receive new clients (control/ports.c),
 * but our last handshakes are still in progress. */
static void listen_drain(struct part *part)
{
	struct listener *l = JACO_CONTAINER_OF(part, struct listener, part);

	if (l->kind == LISTEN_UDP || l->outlives)
		listen_end(part);
	else
		part_time(part, DRAIN_MS);
}

static void listen_on_timeout(struct part *part)
{
	listen_accept_backlog(JACO_CONTAINER_OF(part, struct listener, part));
	listen_end(part);
}

static const struct part_kind kind = {.end = listen_end,
				      .fini = listen_fini,
				      .on_time = listen_on_timeout,
				      .drain = listen_drain,
				      .is_connection = true};

/* Accepted connections inherit these options.  Only keepalive detects a client that vanishes while
 * idle, and it also stops firewalls from dropping the connection. */
static void listen_set_options(int fd)
{
	jaco_sock_set_keepalive(fd, 60, 15, 4);
	jaco_sock_set_nodelay(fd);
}

static void listen_open_port(struct listener *l, struct listen_port *port,
			     const struct listen_socket *socket)
{
	*port = (struct listen_port){.listener = l, .fd = socket->fd, .nth = socket->nth};
	if (l->udp) {
		udp_add(l->udp, socket->fd, socket->nth);
		return;
	}
	listen_set_options(port->fd);
	jaco_life_watch(&l->part.life, &port->io, port->fd, JACO_IO_READ, listen_on_accept, port);
}

void listen_add(struct worker *worker, const struct listen_spec *spec)
{
	struct listener *l = jaco_alloc(sizeof(*l));

	part_begin(&l->part, worker, &kind);
	l->kind = spec->kind;
	l->id = spec->id;
	l->place = spec->place;
	l->outlives = spec->outlives;
	l->n_ports = spec->n;
	l->ports = jaco_alloc_n(spec->n, sizeof(*l->ports));
	LIST_INSERT_HEAD(&worker->listeners, l, link);
	jaco_life_timer(&l->part.life, &l->resume, listen_on_resume, l);
	if (spec->kind == LISTEN_UDP)
		l->udp = udp_begin(worker, l->id, spec->n);
	for (size_t i = 0; i < spec->n; i++)
		listen_open_port(l, &l->ports[i], &spec->sockets[i]);
}

void listen_remove(struct worker *worker, uint64_t place)
{
	struct listener *l, *next;

	for (l = LIST_FIRST(&worker->listeners); l; l = next) {
		next = LIST_NEXT(l, link);
		if (l->place != place)
			continue;
		listen_accept_backlog(l);
		listen_end(&l->part);
	}
}

void listen_accept_all(struct worker *worker)
{
	struct listener *l;

	LIST_FOREACH(l, &worker->listeners, link)
		listen_accept_backlog(l);
}
