/* SPDX-License-Identifier: Apache-2.0
 *
 * bridges.c - see bridges.h. */
#include "daemons/fwd-nft/host/bridges.h"

#include <errno.h>
#include <net/if.h>
#include <netlink/route/link.h>
#include <string.h>

#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/io/address.h"
#include "libjaco/io/nl.h"
#include "libjaco/model/faults.h"
#include "libjaco/model/ip6.h"

#define DELAY_MS 1000 /* gathers the notifications of one change */
#define RETRY_MS 10000

struct bridges_link {
	char name[IFNAMSIZ];
	unsigned index, master;
	bool is_up;
};

struct bridges_links {
	struct jaco_arena *arena;
	struct bridges_link *v;
	size_t n;
};

static bool bridges_take_link(struct nlmsghdr *answer, void *ctx)
{
	struct rtnl_link *link = jaco_nl_parse(answer);
	struct bridges_links *links = ctx;
	struct bridges_link *one;

	if (!link)
		return true;
	one = JACO_ARENA_APPEND(links->arena, links->v, links->n);
	*one = (struct bridges_link){.index = (unsigned)rtnl_link_get_ifindex(link),
				     .master = (unsigned)rtnl_link_get_master(link),
				     .is_up = rtnl_link_get_flags(link) & IFF_UP};
	if (rtnl_link_get_name(link))
		(void)jaco_str_copy(one->name, sizeof(one->name), rtnl_link_get_name(link));
	rtnl_link_put(link);
	return true;
}

static const struct bridges_link *bridges_find_used(const struct bridges_links *links,
						    const char *name)
{
	const struct bridges_link *bridge = NULL;

	for (size_t i = 0; i < links->n && !bridge; i++)
		if (jaco_str_eq(links->v[i].name, name))
			bridge = &links->v[i];
	for (size_t i = 0; bridge && i < links->n; i++)
		if (links->v[i].master == bridge->index)
			return bridge;
	return NULL;
}

static int bridges_set_up(const struct bridges_link *bridge)
{
	struct ifinfomsg head = {
		.ifi_index = (int)bridge->index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP};

	if (bridge->is_up)
		return 0;
	jaco_log_warning("a bridge is down; bringing it up", KV_STR(iface, &bridge->name[0]));
	return jaco_nl_ask(NETLINK_ROUTE, jaco_nl_request(RTM_NEWLINK, 0, &head, sizeof(head)),
			   NULL, NULL);
}

/* A bridge with another subnet is about to be replaced.  Addresses without one are redirect.c's. */
static int bridges_set_gateway(const struct bridges_link *bridge, struct jaco_netmatch gateway,
			       const struct jaco_addresses *have)
{
	for (size_t i = 0; i < have->n; i++)
		if (have->v[i].iface == bridge->index && have->v[i].net.bits != 128 &&
		    jaco_netmatch_ip_is_v4(&have->v[i].net.ip) ==
			    jaco_netmatch_ip_is_v4(&gateway.ip))
			return 0;
	if (jaco_address_change(&(struct jaco_address){gateway, bridge->index}, true) < 0)
		return -1;
	jaco_log_warning("restored the address of a bridge", KV_STR(iface, &bridge->name[0]));
	return 0;
}

/* Returns -1 with errno. */
static int bridges_repair(const struct bridges_link *bridge, const struct wire_subnet *subnet,
			  const struct jaco_addresses *have)
{
	struct jaco_netmatch net;

	if (bridges_set_up(bridge) < 0)
		return -1;
	if (subnet->cidr6 && jaco_netmatch_parse(subnet->cidr6, &net, NULL) >= 0) {
		net.ip = jaco_ip6_gateway(&net);
		(void)bridges_set_gateway(bridge, net, have); /* an old network has IPv6 disabled */
	}
	if (jaco_netmatch_parse(subnet->cidr, &net, NULL) < 0 ||
	    !jaco_netmatch_ip_parse(subnet->gateway, &net.ip))
		return 0;
	return bridges_set_gateway(bridge, net, have);
}

static void bridges_on_due(struct jaco_timer *timer, void *ctx)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct bridges_links links = {.arena = &arena};
	struct jaco_addresses have = {.arena = &arena};
	const struct ifinfomsg all = {.ifi_family = AF_UNSPEC};
	struct bridges *bridges = ctx;

	/* Links first: the engine adds the address before it attaches a container. */
	if (!bridges->daemon->view.is_loaded ||
	    jaco_nl_dump(NETLINK_ROUTE, jaco_nl_request(RTM_GETLINK, 0, &all, sizeof(all)),
			 bridges_take_link, &links, sizeof(links)) < 0 ||
	    jaco_address_list(&have, AF_UNSPEC, 0) < 0) {
		jaco_timer_arm(timer, RETRY_MS);
		return;
	}
	jaco_err_clear(&bridges->fault);
	JACO_VIEW_FOREACH_RECORD(&bridges->daemon->view, "/subnet/", wire_subnet, subnet) {
		const struct bridges_link *bridge =
			jaco_str_eq(subnet->host, bridges->daemon->host)
				? bridges_find_used(&links, subnet->bridge)
				: NULL;

		if (!bridge || bridges_repair(bridge, subnet, &have) >= 0 || errno == ENODEV)
			continue;
		(void)jaco_faults_set(
			&bridges->fault, JACO_FAULTS_BRIDGE_DOWN,
			JACO_VALUES("bridge", subnet->bridge, "output", strerror(errno)));
		jaco_timer_arm(timer, RETRY_MS);
	}
}

static bool bridges_may_be_new_gateway(const struct nlmsghdr *msg)
{
	const struct ifaddrmsg *address = nlmsg_data(msg);

	return msg->nlmsg_type == RTM_NEWADDR && msg->nlmsg_len >= NLMSG_LENGTH(sizeof(*address)) &&
	       address->ifa_family == AF_INET && address->ifa_prefixlen < 32;
}

/* The link of a new container is down at first, so a bridge that was unused is checked then. */
static int bridges_on_message(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	const struct ifinfomsg *link = nlmsg_data(msg);
	bool is_link =
		msg->nlmsg_type == RTM_NEWLINK && msg->nlmsg_len >= NLMSG_LENGTH(sizeof(*link));
	struct bridges *bridges = ctx;

	if (msg->nlmsg_type == RTM_DELADDR || (is_link && !(link->ifi_flags & IFF_UP)))
		jaco_timer_arm_if_idle(&bridges->timer, DELAY_MS);
	/* Only what is created: our own changes must not cause a loop. */
	if ((is_link && link->ifi_change == ~0U) || bridges_may_be_new_gateway(msg))
		bridges->on_link(bridges->ctx);
	if (msg->nlmsg_type == RTM_DELRULE)
		bridges->on_rule(bridges->ctx);
	return 0;
}

static void bridges_on_news(struct jaco_io *io, unsigned events, void *ctx)
{
	struct jaco_err lost = JACO_ERR_INIT;
	struct bridges *bridges = ctx;

	if (jaco_netlink_drain(&bridges->nl, bridges_on_message, bridges, &lost) >= 0)
		return;
	jaco_timer_arm_if_idle(&bridges->timer, DELAY_MS);
	bridges->on_link(bridges->ctx);
	bridges->on_rule(bridges->ctx);
}

int bridges_open(struct bridges *bridges, struct jaco_daemon *daemon, void (*on_link)(void *ctx),
		 void (*on_rule)(void *ctx), void *ctx, struct jaco_err *err)
{
	*bridges = (struct bridges){.daemon = daemon,
				    .nl = JACO_NETLINK_INIT,
				    .on_link = on_link,
				    .on_rule = on_rule,
				    .ctx = ctx};
	jaco_timer_init(&daemon->loop, &bridges->timer, bridges_on_due, bridges);
	if (jaco_netlink_open(&bridges->nl, NETLINK_ROUTE, err) < 0 ||
	    jaco_netlink_subscribe(&bridges->nl, RTNLGRP_LINK, err) < 0 ||
	    jaco_netlink_subscribe(&bridges->nl, RTNLGRP_IPV4_RULE, err) < 0 ||
	    jaco_netlink_subscribe(&bridges->nl, RTNLGRP_IPV6_RULE, err) < 0 ||
	    jaco_netlink_subscribe(&bridges->nl, RTNLGRP_IPV4_IFADDR, err) < 0 ||
	    jaco_netlink_subscribe(&bridges->nl, RTNLGRP_IPV6_IFADDR, err) < 0)
		return jaco_err_wrap(err, "watching the bridges");
	jaco_io_start(&daemon->loop, &bridges->io, bridges->nl.fd, JACO_IO_READ, bridges_on_news,
		      bridges);
	jaco_timer_arm(&bridges->timer, DELAY_MS);
	return 0;
}

void bridges_close(struct bridges *bridges)
{
	if (!bridges->daemon)
		return;
	jaco_io_stop(&bridges->io);
	jaco_timer_fini(&bridges->timer);
	jaco_netlink_close(&bridges->nl);
	bridges->daemon = NULL;
}
