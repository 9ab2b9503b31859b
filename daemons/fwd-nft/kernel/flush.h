/* SPDX-License-Identifier: Apache-2.0
 *
 * flush.h - forget what the kernel remembers about addresses that changed their owner.
 *
 * A conntrack entry would let the new owner's packets ride on an old connection, a neighbour entry
 * would send the old owner's packets to the new container. */
#pragma once

#include <stddef.h>

#include "daemons/fwd-nft/kernel/segment.h"
#include "libjaco/base/err.h"
#include "libjaco/io/netlink.h"
#include "libjaco/model/netmatch.h"

struct flush_count {
	size_t connections;
	size_t neighbours;
};

/* Delete the conntrack and neighbour entries of the @n addresses, but not connections that were
 * redirected from one of them.
 * What vanishes by itself meanwhile is no failure. */
int flush_addresses(const struct jaco_netmatch_ip *addresses, size_t n,
		    struct flush_count *out_count, struct jaco_err *err);

/* The same, except for open TCP connections: their peer may still be alive. */
int flush_unconnected(const struct jaco_netmatch_ip *addresses, size_t n, struct jaco_err *err);

/* Delete the entry that has @flow as either direction, if there is one. */
int flush_flow(struct jaco_netlink *nl, const struct segment_flow *flow, struct jaco_err *err);

typedef void flush_peer_fn(void *ctx, const struct segment_flow *flow);

/* For each TCP socket that is connected or connecting to one of @addresses, call @fn with the flow
 * that it sends.  If that is translated, its target is another address. */
int flush_list_peers(const struct jaco_netmatch_ip *addresses, size_t n, flush_peer_fn *fn,
		     void *ctx, struct jaco_err *err);
