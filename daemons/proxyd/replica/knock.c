/* SPDX-License-Identifier: Apache-2.0
 *
 * knock.c - see knock.h. */
#include "daemons/proxyd/replica/knock.h"

#include <errno.h>
#include <sys/socket.h>

#include "libjaco/model/ingress.h"

static void knock_close(struct knock *knock)
{
	if (!knock->is_pending)
		return;
	jaco_io_stop(&knock->io);
	jaco_fd_close(&knock->fd);
	knock->is_pending = false;
}

static void knock_finish(struct knock *knock, bool is_open)
{
	knock_close(knock);
	knock->is_open = is_open;
	if (is_open)
		knock->failing_ms = 0;
	else if (!knock->failing_ms)
		knock->failing_ms = knock->started_ms;
}

static void knock_on_connected(struct jaco_io *io, unsigned events, void *ctx)
{
	struct knock *knock = ctx;
	bool is_open = jaco_sock_error(knock->fd, NULL) == 0;

	if (is_open && knock->send_proxy) /* a failed send does not fail the check */
		(void)send(knock->fd, JACO_INGRESS_LOCAL, JACO_INGRESS_LOCAL_BYTES, MSG_NOSIGNAL);
	knock_finish(knock, is_open);
}

void knock_start(struct knock *knock, struct jaco_loop *loop, int64_t now_ms)
{
	struct jaco_err err = JACO_ERR_INIT;
	bool is_pending = false;

	if (knock->is_pending)
		knock_finish(knock, false);
	knock->started_ms = now_ms;
	knock->fd = jaco_sock_connect(&knock->addr, &is_pending, &err);
	if (knock->fd >= 0) {
		knock->is_pending = true;
		jaco_io_start(loop, &knock->io, knock->fd, JACO_IO_WRITE, knock_on_connected,
			      knock);
	} else if (err.sys_errno != EMFILE &&
		   err.sys_errno != ENFILE) { /* not the replica's fault */
		knock_finish(knock, false);
	}
}

void knock_reset(struct knock *knock)
{
	knock_close(knock);
	knock->is_open = false;
	knock->started_ms = knock->failing_ms = 0;
}
