/* SPDX-License-Identifier: Apache-2.0
 *
 * held.c - see held.h. */
#include "daemons/proxyd/control/held.h"

#include <errno.h>

#include "libjaco/io/sock.h"

static void held_on_connection(struct jaco_io *io, unsigned events, void *ctx)
{
	static const struct linger reset = {.l_onoff = 1};
	struct jaco_addr peer;
	jaco_auto(jaco_fd) int fd = jaco_sock_accept(io->fd, &peer);

	if (fd >= 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
	else if (errno == EMFILE || errno == ENFILE)
		jaco_io_stop(io); /* it would spin; the next pass watches it again */
}

void held_follow(struct held_ports *held, struct jaco_loop *loop, const struct ports *ports)
{
	int fds[HELD_MAX];

	held_stop(held);
	held->n = ports_list_unserved(ports, fds, HELD_MAX);
	for (size_t i = 0; i < held->n; i++) {
		(void)jaco_fd_set_nonblock(fds[i], true, NULL);
		jaco_io_start(loop, &held->io[i], fds[i], JACO_IO_READ, held_on_connection, NULL);
	}
}

void held_stop(struct held_ports *held)
{
	while (held->n > 0)
		jaco_io_stop(&held->io[--held->n]);
}
