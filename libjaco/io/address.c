/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/io/address.h"

#include <errno.h>
#include <netlink/route/addr.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"
#include "libjaco/io/nl.h"

struct listing {
	struct jaco_addresses all;
	uint8_t family;
	unsigned iface;
};

static bool address_is_selected(const struct listing *listing, struct rtnl_addr *addr)
{
	int family = rtnl_addr_get_family(addr);

	return (!listing->iface || rtnl_addr_get_ifindex(addr) == (int)listing->iface) &&
	       (listing->family == AF_UNSPEC || family == listing->family) &&
	       (family == AF_INET || rtnl_addr_get_scope(addr) != RT_SCOPE_LINK);
}

static bool address_take_listed(struct nlmsghdr *answer, void *ctx)
{
	struct rtnl_addr *addr = jaco_nl_parse(answer);
	struct listing *listing = ctx;
	struct jaco_addresses *all = &listing->all;
	struct jaco_netmatch net;

	if (addr && all->n < JACO_ADDRESSES_MAX && address_is_selected(listing, addr) &&
	    jaco_nl_read_addr(rtnl_addr_get_local(addr), &net))
		*JACO_ARENA_APPEND(all->arena, all->v, all->n) =
			(struct jaco_address){net, (unsigned)rtnl_addr_get_ifindex(addr)};
	rtnl_addr_put(addr);
	return true;
}

int jaco_address_list(struct jaco_addresses *addresses, uint8_t family, unsigned iface)
{
	struct ifaddrmsg head = {.ifa_family = family, .ifa_index = iface};
	struct listing listing = {*addresses, family, iface};

	if (jaco_nl_dump(NETLINK_ROUTE, jaco_nl_request(RTM_GETADDR, 0, &head, sizeof(head)),
			 address_take_listed, &listing, sizeof(listing)) < 0)
		return -1;
	*addresses = listing.all;
	return 0;
}

int jaco_address_change(const struct jaco_address *address, bool is_add)
{
	jaco_auto(jaco_nl_addr) struct nl_addr *local = jaco_nl_addr(&address->net);
	struct rtnl_addr *addr = rtnl_addr_alloc();
	struct nl_msg *request = NULL;

	JACO_ASSERT(addr && rtnl_addr_set_local(addr, local) == 0);
	rtnl_addr_set_ifindex(addr, (int)address->iface);
	/* deprecated from the start, so that it is not chosen as a source (RFC 6724, rule 3) */
	if (nl_addr_get_family(local) == AF_INET6) {
		rtnl_addr_set_flags(addr, IFA_F_NODAD);
		rtnl_addr_set_valid_lifetime(addr, UINT32_MAX);
		rtnl_addr_set_preferred_lifetime(addr, 0);
	}
	JACO_ASSERT((is_add ? rtnl_addr_build_add_request(addr, NLM_F_REPLACE, &request)
			    : rtnl_addr_build_delete_request(addr, 0, &request)) == 0);
	rtnl_addr_put(addr);
	return jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL) < 0 && errno != EADDRNOTAVAIL ? -1
											     : 0;
}
