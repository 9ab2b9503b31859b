/* SPDX-License-Identifier: Apache-2.0
 *
 * transparent.h - connects to replicas from the client's address, so that they see the real client.
 *
 * This works only where jaco-fwd-nft routes the responses back to proxyd, as the table records: for
 * replicas on this host and external clients.  An IPv6 client also needs a replica with IPv6.
 *
 * Any other TCP client from the internet gets a substitute, which is the same for each of its
 * connections to this node.  So a program that blocks an address, as sshd does, blocks one client.
 * A private client keeps a private address, that of this host, since programs often trust those. */
#pragma once

#include <stdbool.h>

#include "daemons/proxyd/decide/route.h"
#include "daemons/proxyd/replica/upstream.h"

struct transparent_options {
	const struct route_table *table;
	const struct route_endpoint *endpoint; /* in that table */
	const struct upstream *upstream;       /* of the same replica */
	struct jaco_netmatch_ip client;
	uint16_t nth; /* index in a port range, from 0 */
	bool may_substitute;
};

/* Where a connection comes from.  The last two may fail although the replica works. */
enum transparent_source { TRANSPARENT_IPV4, TRANSPARENT_IPV6, TRANSPARENT_SUBSTITUTE };

/* Connect a non-blocking socket of @type (SOCK_STREAM, SOCK_DGRAM); -1 on immediate failure.  Sets
 * @out_pending if the connection is still in progress. */
int transparent_connect(int type, const struct transparent_options *opts, bool *out_pending,
			enum transparent_source *out_source);

/* The replica accepts this host, but not a substitute: a firewall drops those.  Avoid them for a
 * while. */
void transparent_avoid_substitutes(struct upstream *upstream);

/* Record a refused connection.  After an IPv6 refusal, use IPv4 for a while, since many programs
 * listen only there.  An IPv4 refusal cancels that: the replica is not running yet. */
void transparent_failed(struct upstream *upstream, bool is_ipv6);
