/* SPDX-License-Identifier: Apache-2.0
 *
 * clients.h - routes replies back to jaco-proxyd for its transparent connections.
 *
 * So that a container sees the real client of a published port, jaco-proxyd connects to it from the
 * client's address (IP_TRANSPARENT, ip(7)).  The container replies to that address, so the reply
 * would leave this host.  One rule in table `inet jaco-clients` therefore marks packets from our
 * bridges that belong to a transparent socket, and a policy routing rule (ip-rule(8)) delivers
 * marked packets locally.  A second rule does the same for the mesh, where a substitute stands for
 * the client (model/meshaddr.h).  Nothing else is marked.
 *
 * The table is separate because a kernel may lack socket matching (CONFIG_NFT_SOCKET), and
 * isolation must not depend on that. */
#pragma once

#include <stdbool.h>

#include "libjaco/io/netlink.h"

#define CLIENTS_TABLE    "jaco-clients"
#define CLIENTS_MARK     0x4a414343u /* "JACC"; also the number of the routing table */
#define CLIENTS_PRIORITY 7401        /* before the main table, 32766 */

/* Install the table and the routing rules, for IPv6 only if @has_ipv6.  With NULL for the interface
 * @mesh, remove them.  @nl is an nftables socket.  Idempotent.
 * Errors: INTERNAL - the kernel refuses. */
int clients_assert(struct jaco_netlink *nl, const char *mesh, bool has_ipv6, struct jaco_err *err);
