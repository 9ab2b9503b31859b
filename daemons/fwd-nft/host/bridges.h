/* SPDX-License-Identifier: Apache-2.0
 *
 * bridges.h - repairs this node's bridges when they are set down or lose their gateway address.
 *
 * The engine creates a bridge, and never looks at it again.  One without containers is left alone,
 * because the engine may be creating or removing it. */
#pragma once

#include "libjaco/daemon/daemon.h"
#include "libjaco/io/netlink.h"

struct bridges {
	struct jaco_daemon *daemon; /* NULL: not open */
	struct jaco_netlink nl;
	struct jaco_io io;
	struct jaco_timer timer;
	struct jaco_err fault; /* why the last repair failed; it is retried */
	void (*on_link)(void *ctx);
	void (*on_rule)(void *ctx);
	void *ctx;
};

/* From now on, the kernel's notifications trigger the repairs.  @on_link is called whenever a link
 * or its gateway address may be new, and @on_rule whenever a routing rule may have been deleted. */
int bridges_open(struct bridges *bridges, struct jaco_daemon *daemon, void (*on_link)(void *ctx),
		 void (*on_rule)(void *ctx), void *ctx, struct jaco_err *err);
void bridges_close(struct bridges *bridges);
