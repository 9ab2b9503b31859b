/* SPDX-License-Identifier: Apache-2.0
 *
 * metrics_server.h - serves the combined metrics of this node's daemons at metrics_addr.
 *
 * Only raftd listens.  It queries the other daemons on their sockets, and reports a daemon as down
 * if it does not respond. */
#pragma once

#include "libjaco/daemon/daemon.h"

struct jaco_metrics_server;
struct jaco_gather;

/* Collect the metrics of all daemons of this node.  @done is called once, never from inside this
 * function, unless jaco_metrics_forget() cancels it first.  @text is borrowed.  @routes_of is as
 * in metrics_query; NULL: all metrics. */
typedef void jaco_gathered_fn(void *ctx, const struct jaco_buf *text);
struct jaco_gather *jaco_metrics_gather(struct jaco_daemon *daemon, const char *routes_of,
					jaco_gathered_fn *done, void *ctx);
void jaco_metrics_forget(struct jaco_gather *gather);

/* Listen on metrics_addr; returns NULL if it is off.  If the address is in use, this is logged and
 * retried in the background. */
struct jaco_metrics_server *jaco_metrics_serve(struct jaco_daemon *daemon);
void jaco_metrics_server_free(struct jaco_metrics_server *server);
