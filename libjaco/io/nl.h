/* SPDX-License-Identifier: Apache-2.0
 *
 * nl.h - sends a request that libnl has built, and reads the answers.  For links, addresses, routes
 * and generic netlink; netlink.h is for netfilter.
 *
 * The kernel answers inside sendmsg(2), so these calls may be made from the loop.  They return -1
 * with the kernel's errno, which libnl's own receive loop would replace with a coarser code. */
#pragma once

#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <stdbool.h>

#include "libjaco/model/netmatch.h"

#define JACO_NL_CTX_MAX 512 /* bytes */

/* Takes one answer.  False: it is malformed, and the request fails with EBADMSG. */
typedef bool jaco_nl_fn(struct nlmsghdr *answer, void *ctx);

/* A request that begins with the @n bytes of @head. */
struct nl_msg *jaco_nl_request(int type, int flags, const void *head, size_t n);

/* Send @take_request on @bus and pass each answer to @fn, which may be NULL.  Request and answers
 * are wiped, since those of WireGuard contain a private key. */
int jaco_nl_ask(int bus, struct nl_msg *take_request, jaco_nl_fn *fn, void *ctx);

/* The same for a dump.  The kernel filters it by the request's fields where it can: a host may have
 * a hundred thousand routes.  If the table changes meanwhile, the first @ctx_bytes of @ctx are
 * restored and the dump is repeated. */
int jaco_nl_dump(int bus, struct nl_msg *take_request, jaco_nl_fn *fn, void *ctx, size_t ctx_bytes);

/* The link, address, route or rule in @answer, for nl_object_put(); NULL if libnl rejects it. */
void *jaco_nl_parse(struct nlmsghdr *answer);

/* @net in libnl's form, for nl_addr_put(). */
struct nl_addr *jaco_nl_addr(const struct jaco_netmatch *net);

static inline void jaco_nl_addr_cleanup(struct nl_addr **addr)
{
	nl_addr_put(*addr);
}

/* The reverse.  An empty address is all zeros.  False: NULL, or not an IP network. */
bool jaco_nl_read_addr(const struct nl_addr *addr, struct jaco_netmatch *out);
