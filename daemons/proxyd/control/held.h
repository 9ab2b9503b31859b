/* SPDX-License-Identifier: Apache-2.0
 *
 * held.h - resets connections to the ports that systemd holds and no listener serves.
 *
 * The kernel completes handshakes on the sockets of jaco-proxyd.socket even if nobody accepts.
 * Clients would wait forever: on port 443 before the first certificate, on both ports before the
 * node has joined a cluster, and on a port that jacod.yaml has moved or turned off. */
#pragma once

#include "daemons/proxyd/control/ports.h"
#include "libjaco/io/loop.h"

#define HELD_MAX 16 /* the unit has four sockets; a drop-in may add some */

/* A zeroed struct is valid, and watches nothing. */
struct held_ports {
	struct jaco_io io[HELD_MAX];
	size_t n;
};

/* Watch the sockets that @ports does not serve.  Call again after each ports_follow(). */
void held_follow(struct held_ports *held, struct jaco_loop *loop, const struct ports *ports);

/* Leave new connections to the next process.  Call before ports_leave(). */
void held_stop(struct held_ports *held);
