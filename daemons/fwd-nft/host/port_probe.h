/* SPDX-License-Identifier: Apache-2.0
 *
 * port_probe.h - tests whether the host's firewall lets packets from outside reach a port, and
 * finds the chain that drops them.  Also implements the option --knock.
 *
 * This sends a real packet, so it covers every filter: nftables, both iptables, eBPF.  The packet
 * comes from an unused address through a TUN device (tun.h): over IPv4, or over IPv6 on a machine
 * without an IPv4 address.  A counter follows each foreign chain of the input hook.  The first
 * counter that misses the packet identifies the chain before it.  The last one drops the packet, so
 * no program receives it.
 *
 * If a rule on the packet's path matches an interface or a source address, the port may still be
 * open to the hosts that the rule is for: the verdict is "partly". */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/fwd-nft/kernel/readback.h"
#include "libjaco/base/err.h"

#define PORT_PROBE_MAX          64
#define PORT_PROBE_REMEDY_BYTES 224
#define PORT_PROBE_TEXT_BYTES   400

struct probed_port {
	uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP */
	uint16_t port;
	uint16_t more; /* further ports in a range; only the first is tested */
	bool is_for_nodes; /* clients do not need it */
	bool is_closed;
	bool is_partly;                  /* closed, except perhaps to sources that a rule names */
	bool is_limited; /* partly, and no rule is for the uplink or for chosen clients */
	struct readback_base by;         /* the chain that drops it, if closed */
	char remedy[PORT_PROBE_REMEDY_BYTES]; /* a command that opens it */
};

/* Fill in the verdicts of at most PORT_PROBE_MAX @ports.  Takes milliseconds, at most 0.5 s.
 * Errors: UNAVAILABLE - there is no TUN device; CONFLICT - the rules changed meanwhile, or the
 * machine has no address yet: try again. */
int port_probe_run(struct probed_port *ports, size_t n, struct jaco_err *err);

/* "tcp/80", "udp/10000-20000"; false if malformed. */
bool port_probe_parse(struct probed_port *out, const char *text);

/* "tcp/80 open", or "tcp/80 closed ip filter INPUT: ufw allow 80/tcp" ("partly" likewise). */
void port_probe_render(char out[static PORT_PROBE_TEXT_BYTES], const struct probed_port *port);
