/* SPDX-License-Identifier: Apache-2.0
 *
 * path_monitor.h - decides when the paths of containers are tested (paths.h), and keeps the result.
 *
 * They are tested when the node has its first container, after the host's rules have changed, and
 * regularly while one is wrong.  A node on which nothing changes sends nothing. */
#pragma once

#include "daemons/fwd-nft/host/paths.h"
#include "libjaco/daemon/daemon.h"

struct path_monitor {
	struct jaco_daemon *daemon;
	struct jaco_timer timer;
	struct jaco_err fault; /* for jaco status: found twice in a row, and not intended */
	int n_wrong; /* tests in a row that have found a fault */
	bool has_tried;        /* the last test had a container, or could not run */
	void (*on_change)(void *ctx);
	void *ctx;
};

void path_monitor_open(struct path_monitor *monitor, struct jaco_daemon *daemon,
		       void (*on_change)(void *ctx), void *ctx);
void path_monitor_close(struct path_monitor *monitor);

/* Test soon.  Unless @rules_changed, only if no test has had a container yet. */
void path_monitor_schedule(struct path_monitor *monitor, bool rules_changed);

/* Test now.  Errors: UNAVAILABLE. */
int path_monitor_test(struct path_monitor *monitor, struct paths_result *out, struct jaco_err *err);
