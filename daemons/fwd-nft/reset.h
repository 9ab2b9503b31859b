/* SPDX-License-Identifier: Apache-2.0
 *
 * reset.h - resets this node's TCP connections with containers that were lost with their node.
 *
 * conntrack knows the connections, but a socket accepts a RST only with the exact sequence number.
 * So each gets a SYN in its peer's name.  It responds with an ACK that has the number (RFC 5961
 * section 4.2), also if it is idle or still connecting.  The next SYN confirms that it is closed.
 *
 * Ruled out: SOCK_DESTROY is optional in the kernel, and needs CAP_SYS_ADMIN to enter a container's
 * namespace.  A reject rule does not reach a client that only waits. */
#pragma once

#include "daemons/fwd-nft/input.h"
#include "daemons/fwd-nft/kernel/segment.h"
#include "libjaco/io/loop.h"
#include "libjaco/io/netlink.h"

struct reset_socket {
	struct segment_flow flow; /* as it sends; first, as the key */
	uint8_t tries;            /* SYNs that it may still get */
	bool is_asked;            /* the last one has had no response */
};

/* Zeroed until reset_open(). */
struct reset {
	struct jaco_loop *loop;
	struct jaco_netlink *nl;       /* of netfilter; borrowed */
	struct jaco_netmatch_ip *lost; /* input.lost at the last pass */
	size_t n_lost;
	struct jaco_timer search; /* repeats for a while, since clients may connect again */
	int64_t search_ms;
	struct reset_socket *sockets; /* sorted */
	size_t n_sockets, cap;
	size_t next; /* to get its SYN in this round */
	struct jaco_timer round;
	struct jaco_io capture; /* while there are sockets */
	int fd;
};

void reset_open(struct reset *reset, struct jaco_loop *loop, struct jaco_netlink *nl);
void reset_close(struct reset *reset);

/* Call in each pass, before redirect_sync() deletes entries of conntrack. */
void reset_sync(struct reset *reset, const struct input *input);
