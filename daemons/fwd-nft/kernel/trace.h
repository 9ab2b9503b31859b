/* SPDX-License-Identifier: Apache-2.0
 *
 * trace.h - follows a test packet through every nftables chain that forwards it.
 *
 * A temporary table has the kernel trace TCP segments from TRACE_SOURCE_PORT to TRACE_PORT, as
 * nft(8) does for `meta nftrace`.  Its last chain drops them, so they never leave this host and
 * conntrack does not keep them. */
#pragma once

#include "daemons/fwd-nft/kernel/readback.h"

#define TRACE_TABLE       "jaco-trace"
#define TRACE_SOURCE_PORT 9   /* discard, which no client uses */
#define TRACE_PORT        443 /* the one that a firewall is least likely to block on purpose */

/* One notification of the kernel.  Names that are not safe in a command are "?". */
struct trace_step {
	uint32_t id; /* of the packet; it may change between two hooks */
	uint8_t family;
	char table[READBACK_NAME_BYTES], chain[READBACK_NAME_BYTES];
	uint64_t handle; /* of the rule; 0: the chain's policy decided */
	bool is_drop;
};

enum trace_end {
	TRACE_LOST, /* no verdict yet, or one of a filter outside nftables */
	TRACE_PASSED,
	TRACE_DROPPED,
};

/* What happened to one packet.  Start with zeros. */
struct trace_path {
	enum trace_end end;
	struct trace_step last;
	bool has_started;
	bool has_ufw; /* it passed a chain of ufw(8) */
};

/* Pure: continue @path with @step, if that is about its packet. */
void trace_add_step(struct trace_path *path, const struct trace_step *step);

/* Open @nl, subscribe to traces and load the table, which ends with the socket (Linux 5.12). */
int trace_open(struct jaco_netlink *nl, struct jaco_err *err);

/* Add the notifications that have arrived to @path. */
int trace_read(struct jaco_netlink *nl, struct trace_path *path, struct jaco_err *err);
