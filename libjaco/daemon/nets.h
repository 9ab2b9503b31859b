/* SPDX-License-Identifier: Apache-2.0
 *
 * nets.h - lists the IPv4 networks of this machine's interfaces, and detects IPv6-only machines.
 *
 * A subnet in a compose file applies to the whole cluster, but a node that joins later may already
 * use it for its own containers (docker compose starts at 172.18.0.0/16).  The local network wins:
 * that node has no route or firewall rule for the cluster's subnet, and sends no requests to it. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/base/err.h"
#include "libjaco/model/cidr.h"

/* List all addresses with their prefix lengths, allocated from @arena.  Uses netdevice(7), because
 * some daemons may not open netlink sockets.  Errors: INTERNAL. */
int jaco_nets_list(struct jaco_arena *arena, struct jaco_cidrs *out, struct jaco_err *err);

/* Returns all networks except loopback, JACO's bridges and the mesh interface @mesh.  The list is
 * empty on error. */
struct jaco_cidrs jaco_nets_of_others(const char *mesh, struct jaco_arena *arena);

/* Returns those of them that are Docker's own bridges. */
struct jaco_cidrs jaco_nets_of_docker(struct jaco_arena *arena);

/* Does a network in @theirs overlap @subnet?  False inside @pool, where ipamd checks overlaps. */
bool jaco_nets_conflict(struct jaco_cidrs theirs, struct jaco_cidr subnet, struct jaco_cidr pool);

/* Does this machine have an IPv6 default route but no IPv4 one?  Its containers then reach the
 * internet over IPv6 only. */
bool jaco_nets_are_ipv6_only(void);

struct sockaddr;

/* The address of @sa, which is of AF_INET, in host order. */
uint32_t jaco_nets_ipv4_of(const struct sockaddr *sa);

/* Find the interface with the IPv4 address @addr; @out_name has IF_NAMESIZE bytes.  Unlike
 * getifaddrs(3), this does not read the link of every container. */
bool jaco_nets_find_interface(const struct sockaddr *addr, char *out_name);
