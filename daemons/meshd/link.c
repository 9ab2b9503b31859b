/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/meshd/link.h"

#include <errno.h>
#include <netlink/route/link.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/io/address.h"
#include "libjaco/io/nl.h"
#include "libjaco/io/route.h"

#define DUMP_BYTES 32768

/* --- links --- */

static bool take_link(struct nlmsghdr *answer, void *ctx)
{
	struct rtnl_link *link = jaco_nl_parse(answer);
	struct link_info *info = ctx;

	if (!link)
		return false;
	info->index = (unsigned)rtnl_link_get_ifindex(link);
	info->is_up = rtnl_link_get_flags(link) & IFF_UP;
	info->mtu = rtnl_link_get_mtu(link);
	if (rtnl_link_get_type(link))
		(void)jaco_str_copy(info->kind, sizeof(info->kind), rtnl_link_get_type(link));
	rtnl_link_put(link);
	return true;
}

int link_find(const char *name, struct link_info *out, struct jaco_err *err)
{
	struct link_info info = {.index = 0};
	struct nl_msg *request = NULL;

	JACO_ASSERT(rtnl_link_build_get_request(0, name, &request) == 0);
	if (jaco_nl_ask(NETLINK_ROUTE, request, take_link, &info) < 0 && errno != ENODEV)
		return jaco_err_errno(err, "interface %s", name);
	*out = info;
	return 0;
}

int link_create_wireguard(const char *name, struct jaco_err *err)
{
	struct rtnl_link *link = rtnl_link_alloc();
	struct nl_msg *request = NULL;

	JACO_ASSERT(link && rtnl_link_set_type(link, "wireguard") == 0);
	rtnl_link_set_name(link, name);
	JACO_ASSERT(rtnl_link_build_add_request(link, NLM_F_CREATE | NLM_F_EXCL, &request) == 0);
	rtnl_link_put(link);
	if (jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL) == 0 || errno == EEXIST)
		return 0;
	if (errno == EOPNOTSUPP)
		return jaco_err_set(err, JACO_UNAVAILABLE, "this kernel has no WireGuard");
	return jaco_err_errno(err, "creating interface %s", name);
}

int link_delete(const char *name, struct jaco_err *err)
{
	struct rtnl_link *link = rtnl_link_alloc();
	struct nl_msg *request = NULL;

	JACO_ASSERT(link);
	rtnl_link_set_name(link, name);
	JACO_ASSERT(rtnl_link_build_delete_request(link, &request) == 0);
	rtnl_link_put(link);
	if (jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL) < 0 && errno != ENODEV)
		return jaco_err_errno(err, "removing interface %s", name);
	return 0;
}

int link_set(unsigned index, uint32_t mtu, struct jaco_err *err)
{
	struct rtnl_link *link = rtnl_link_alloc();
	struct nl_msg *request = NULL;

	JACO_ASSERT(link);
	rtnl_link_set_ifindex(link, (int)index);
	rtnl_link_set_flags(link, IFF_UP);
	rtnl_link_set_mtu(link, mtu);
	JACO_ASSERT(rtnl_link_build_add_request(link, 0, &request) == 0);
	rtnl_link_put(link);
	return jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL) < 0
		       ? jaco_err_errno(err, "mesh interface up")
		       : 0;
}

/* --- addresses --- */

int link_set_address(unsigned index, uint8_t family, const struct jaco_netmatch *addr,
		     struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_addresses have = {.arena = &arena};
	bool is_there = false;

	if (jaco_address_list(&have, family, index) < 0)
		return jaco_err_errno(err, "addresses of the mesh interface");
	for (size_t i = 0; i < have.n; i++) {
		if (addr && memcmp(&have.v[i].net, addr, sizeof(*addr)) == 0)
			is_there = true;
		else if (jaco_address_change(&have.v[i], false) < 0)
			return jaco_err_errno(err, "mesh address");
	}
	if (is_there || !addr)
		return 0;
	if (jaco_address_change(&(struct jaco_address){*addr, index}, true) < 0)
		return jaco_err_errno(err, "mesh address");
	return 1;
}

/* --- routes --- */

int link_read_routes(struct link_routes *routes, uint8_t family, struct jaco_err *err)
{
	struct jaco_routes ours = {.arena = routes->arena};

	if (jaco_route_list(&ours, family, RT_TABLE_MAIN) < 0)
		return jaco_err_errno(err, "routes of the mesh interface");
	for (size_t i = 0; i < ours.n; i++) {
		if (ours.v[i].iface != routes->index)
			continue;
		if (ours.v[i].mtu && (!routes->mtu || ours.v[i].mtu < routes->mtu))
			routes->mtu = ours.v[i].mtu;
		routes->v =
			jaco_arena_append(routes->arena, routes->v, routes->n, sizeof(*routes->v));
		routes->v[routes->n++] = ours.v[i].to;
	}
	return 0;
}

int link_route(unsigned index, const struct jaco_netmatch *net, bool is_add,
	       const struct jaco_netmatch *src, uint32_t mtu, struct jaco_err *err)
{
	struct jaco_route route = {.to = *net, .iface = index, .table = RT_TABLE_MAIN, .mtu = mtu};
	char text[JACO_NETMATCH_TEXT_BYTES];

	if (src)
		route.source = src->ip;
	jaco_netmatch_render(text, net);
	return jaco_route_change(&route, is_add) < 0 ? jaco_err_errno(err, "route %s", text) : 0;
}

/* --- changes by others --- */

int link_monitor_open(struct jaco_err *err)
{
	struct sockaddr_nl addr = {.nl_family = AF_NETLINK,
				   .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR |
						RTMGRP_IPV4_ROUTE | RTMGRP_IPV4_RULE |
						1U << (RTNLGRP_IPV6_RULE - 1)};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

	if (fd < 0)
		return jaco_err_errno(err, "rtnetlink monitor");
	if (bind(fd, (struct sockaddr *)&addr, sizeof(addr)) < 0) {
		int rc = jaco_err_errno(err, "rtnetlink monitor");

		close(fd);
		return rc;
	}
	return fd;
}

/* Removals and interface changes matter; what we add ourselves does not. */
static bool concerns(const struct nlmsghdr *header, unsigned index)
{
	const struct ifinfomsg *message;

	switch (header->nlmsg_type) {
	case RTM_DELROUTE:
	case RTM_DELRULE:
	case RTM_DELADDR:
		return true;
	case RTM_NEWLINK:
	case RTM_DELLINK:
		if (!nlmsg_valid_hdr(header, sizeof(*message)))
			return false;
		message = nlmsg_data(header);
		return header->nlmsg_type == RTM_DELLINK ||
		       (unsigned)message->ifi_index == index;
	default:
		return false;
	}
}

bool link_monitor_drain(int fd, const char *name)
{
	unsigned index = if_nametoindex(name);
	bool is_concerned = index == 0;
	alignas(8) char buf[DUMP_BYTES];

	for (;;) {
		ssize_t n = recv(fd, buf, sizeof(buf), 0);
		int left = (int)n;

		if (n < 0 && errno == ENOBUFS) {
			is_concerned = true; /* events were lost: look */
			continue;
		}
		if (n <= 0)
			return is_concerned;
		for (struct nlmsghdr *h = (struct nlmsghdr *)buf; nlmsg_ok(h, left);
		     h = nlmsg_next(h, &left))
			is_concerned |= concerns(h, index);
	}
}
