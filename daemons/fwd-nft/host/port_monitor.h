/* SPDX-License-Identifier: Apache-2.0
 *
 * port_monitor.h - tracks which of this node's ports the host's firewall blocks.
 *
 * The ports are probed (port_probe.h) whenever they or the host's rules change.  The result appears
 * in this node's record and in `jaco status`.  Opening a port is left to the administrator. */
#pragma once

#include <stdbool.h>

#include "daemons/fwd-nft/host/port_probe.h"
#include "libjaco/daemon/daemon.h"

struct port_monitor {
	struct jaco_daemon *daemon;
	struct jaco_timer timer;
	struct jaco_time changed; /* first change since the last probe */
	struct probed_port ports[PORT_PROBE_MAX];
	size_t n_ports;
	bool is_disabled; /* no TUN device: logged once, no more probes */
	void (*on_change)(void *ctx);
	void *ctx;
};

void port_monitor_open(struct port_monitor *monitor, struct jaco_daemon *daemon,
		       void (*on_change)(void *ctx), void *ctx);
void port_monitor_close(struct port_monitor *monitor);

/* Schedule a probe if @view changes the set of ports. */
void port_monitor_on_view(struct port_monitor *monitor, const struct jaco_view *view);

/* Schedule a probe, for example after another program changed the firewall rules. */
void port_monitor_schedule(struct port_monitor *monitor);
