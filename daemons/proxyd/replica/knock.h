/* SPDX-License-Identifier: Apache-2.0
 *
 * knock.h - checks that a port of a replica accepts connections.
 *
 * Belongs to the control thread, so that idle workers keep sleeping. */
#pragma once

#include "libjaco/io/loop.h"
#include "libjaco/io/sock.h"

/* Zeroed: never checked. */
struct knock {
	struct jaco_addr addr;
	bool send_proxy; /* the replica expects a PROXY header */
	bool is_pending;
	bool is_open;       /* the last check succeeded */
	int64_t started_ms; /* of the last check; 0: none yet */
	int64_t failing_ms; /* start of the first of the checks that failed; 0: none did */
	int fd;             /* while pending */
	struct jaco_io io;
};

/* Start a check.  One that is still pending has failed. */
void knock_start(struct knock *knock, struct jaco_loop *loop, int64_t now_ms);

/* Cancel a pending check, and forget all results. */
void knock_reset(struct knock *knock);
