/* SPDX-License-Identifier: Apache-2.0
 *
 * handover.c - see handover.h. */
#include "daemons/proxyd/control/handover.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>

#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define NAME_PREFIX  "server-"
#define REPORT_BYTES (160 * 1024) /* 1024 replicas; fits a default socket buffer */
#define SILENT_MS    30000        /* a server that is silent this long has failed */
#define SILENT_ASKS  100          /* also required, in case the machine was paused */

struct handover_server {
	LIST_ENTRY(handover_server) link;
	struct handover *of;
	char name[JACO_KEEP_NAME_BYTES];
	int fd;
	struct jaco_io io;
	struct jaco_time asked; /* time of the first unanswered request */
	unsigned n_asked;       /* unanswered requests; 0: it has reported */
	struct jaco_arena arena;
	bool has_reported;
	struct wire_obs_ingress report; /* in the arena */
};

void handover_name(char out[static JACO_KEEP_NAME_BYTES])
{
	(void)jaco_str_format(out, JACO_KEEP_NAME_BYTES, NAME_PREFIX "%016llx",
			      (unsigned long long)jaco_time_now().ns);
}

/* --- previous servers --- */

static void previous_close(struct handover_server *server)
{
	LIST_REMOVE(server, link);
	jaco_io_stop(&server->io);
	jaco_fd_close(&server->fd);
	jaco_arena_fini(&server->arena);
	jaco_free(server);
}

/* Also removes the stored descriptor, so a server that still runs reads end-of-file and exits. */
static void previous_end(struct handover_server *server)
{
	jaco_keep_forget(server->name);
	previous_close(server);
}

static uint32_t previous_connections(const struct handover_server *server)
{
	const struct wire_obs_ingress *report = &server->report;

	return server->has_reported && report->finishing.n ? report->finishing.v[0].connections : 0;
}

static void previous_on_report(struct jaco_io *io, unsigned events, void *ctx)
{
	struct handover_server *server = ctx;
	struct handover *handover = server->of;
	uint32_t before = previous_connections(server);
	bool is_news = !server->has_reported;
	uint8_t *data = jaco_alloc(REPORT_BYTES);
	ssize_t n = recv(io->fd, data, REPORT_BYTES, MSG_DONTWAIT);

	if (n > 0) {
		jaco_arena_reset(&server->arena);
		server->has_reported = jaco_unpack(&wire_obs_ingress_desc, data, (size_t)n,
						   &server->arena, &server->report, NULL) == 0;
		server->n_asked = 0;
		is_news = is_news || previous_connections(server) != before;
	} else if (n == 0 || errno != EAGAIN) {
		jaco_log_info("a previous server has finished");
		previous_end(server);
		is_news = true;
	}
	jaco_free(data);
	if (is_news)
		handover->fn(handover, handover->ctx);
}

static void previous_add(struct handover *handover, const char *name)
{
	struct handover_server *server = jaco_alloc(sizeof(*server));

	(void)jaco_str_copy(server->name, sizeof(server->name), name);
	server->of = handover;
	server->fd = jaco_keep_take(name);
	server->arena = JACO_ARENA_INIT;
	LIST_INSERT_HEAD(&handover->previous, server, link);
	jaco_io_start(handover->loop, &server->io, server->fd, JACO_IO_READ, previous_on_report,
		      server);
}

static void previous_close_all(struct handover *handover)
{
	while (!LIST_EMPTY(&handover->previous))
		previous_close(LIST_FIRST(&handover->previous));
}

/* The oldest server if there are too many; else NULL. */
static struct handover_server *previous_find_surplus(const struct handover *handover)
{
	struct handover_server *server, *oldest = NULL;
	size_t n = 0;

	LIST_FOREACH(server, &handover->previous, link)
		if (n++ == 0 || strcmp(server->name, oldest->name) < 0)
			oldest = server;
	return n > HANDOVER_MAX ? oldest : NULL;
}

bool handover_serve(struct handover *handover, uint64_t generation)
{
	struct jaco_time now = jaco_time_now();
	struct handover_server *server, *next;
	bool have_all = true;

	while ((server = previous_find_surplus(handover)))
		previous_end(server);
	for (server = LIST_FIRST(&handover->previous); server; server = next) {
		next = LIST_NEXT(server, link);
		if (server->has_reported && server->report.generation >= generation)
			continue;
		if (server->n_asked > SILENT_ASKS &&
		    jaco_time_diff_ms(now, server->asked) > SILENT_MS) {
			pid_t pid = fcntl(server->fd, F_GETOWN);

			jaco_log_warning("a previous server is not responding");
			if (pid > 0) /* 0: an older version started it */
				(void)kill(pid, SIGKILL);
			previous_end(server);
			continue;
		}
		if (server->n_asked++ == 0)
			server->asked = now;
		(void)send(server->fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
		have_all = have_all && server->has_reported;
	}
	return have_all;
}

static uint32_t previous_in_flight(const struct handover_server *server,
				   const struct wire_drain_ack *replica, uint64_t generation)
{
	const struct wire_obs_ingress *report = &server->report;

	if (!server->has_reported || report->generation < generation)
		return 1;
	for (size_t i = 0; i < report->draining.n; i++)
		if (report->draining.v[i].generation == replica->generation &&
		    jaco_str_eq(report->draining.v[i].replica, replica->replica))
			return report->draining.v[i].in_flight;
	return 0;
}

uint32_t handover_in_flight(const struct handover *handover, const struct wire_drain_ack *replica,
			    uint64_t generation)
{
	const struct handover_server *server;
	uint32_t sum = 0;

	LIST_FOREACH(server, &handover->previous, link)
		sum += previous_in_flight(server, replica, generation);
	return sum;
}

size_t handover_list(const struct handover *handover,
		     struct wire_ingress_finish out[static HANDOVER_MAX])
{
	const struct handover_server *server;
	size_t n = 0;

	LIST_FOREACH(server, &handover->previous, link)
		if (n < HANDOVER_MAX && server->has_reported && server->report.finishing.n)
			out[n++] = server->report.finishing.v[0];
	return n;
}

/* --- the successor --- */

void handover_report(struct handover *handover, const struct wire_obs_ingress *ingress)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_BOUND(REPORT_BYTES);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_pack(&packed, &wire_obs_ingress_desc, ingress, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot report to the new server", &err);
	else /* if the buffer is full, no successor is reading; the next one asks again */
		(void)send(handover->fd, packed.data, packed.n, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void handover_on_successor(struct jaco_io *io, unsigned events, void *ctx)
{
	struct handover *handover = ctx;
	char byte;
	ssize_t n = recv(io->fd, &byte, sizeof(byte), MSG_DONTWAIT);

	if (n < 0 && errno == EAGAIN)
		return;
	if (n > 0) {
		handover->is_replaced = true;
	} else {
		handover->is_over = true;
		jaco_io_stop(io);
	}
	previous_close_all(handover); /* the successor takes them over, or they exit too */
	handover->fn(handover, handover->ctx);
}

/* --- lifecycle --- */

void handover_open(struct handover *handover, struct jaco_loop *loop, int take_fd, handover_fn *fn,
		   void *ctx)
{
	char name[JACO_KEEP_NAME_BYTES];

	*handover = (struct handover){.loop = loop, .fd = take_fd, .fn = fn, .ctx = ctx};
	while (jaco_notify_find(NAME_PREFIX, name))
		previous_add(handover, name);
	if (take_fd >= 0)
		jaco_io_start(loop, &handover->io, take_fd, JACO_IO_READ, handover_on_successor,
			      handover);
}

void handover_close(struct handover *handover)
{
	previous_close_all(handover);
	jaco_io_stop(&handover->io);
	jaco_fd_close(&handover->fd);
}
