/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/io/route.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <netlink/route/route.h>
#include <netlink/route/rule.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/auto.h"
#include "libjaco/io/nl.h"

struct listing {
	struct jaco_routes routes;
	uint8_t family;
	uint32_t table;
};

static struct jaco_netmatch_ip route_ip_of(const struct nl_addr *addr)
{
	struct jaco_netmatch net = {.bits = 0};

	(void)jaco_nl_read_addr(addr, &net); /* all zeros then */
	return net.ip;
}

/* NULL for the address that is all zeros. */
static struct nl_addr *route_addr_of(const struct jaco_netmatch_ip *ip)
{
	static const struct jaco_netmatch_ip none;

	return memcmp(ip, &none, sizeof(none)) ? jaco_nl_addr(&(struct jaco_netmatch){*ip, 128})
					       : NULL;
}

static bool route_take_one(struct nlmsghdr *answer, void *ctx)
{
	struct rtnl_route *parsed = NULL;
	struct jaco_route *route = ctx;
	bool is_valid;

	if (rtnl_route_parse(answer, &parsed) < 0)
		return false;
	*route = (struct jaco_route){.source = route_ip_of(rtnl_route_get_pref_src(parsed)),
				     .table = rtnl_route_get_table(parsed),
				     .is_local = rtnl_route_get_type(parsed) == RTN_LOCAL ||
						 rtnl_route_get_type(parsed) == RTN_BROADCAST};
	is_valid = jaco_nl_read_addr(rtnl_route_get_dst(parsed), &route->to);
	(void)rtnl_route_get_metric(parsed, RTAX_MTU, &route->mtu); /* it may have none */
	if (rtnl_route_get_nnexthops(parsed) > 0) {
		struct rtnl_nexthop *hop = rtnl_route_nexthop_n(parsed, 0);

		route->iface = (unsigned)rtnl_route_nh_get_ifindex(hop);
		route->gateway = route_ip_of(rtnl_route_nh_get_gateway(hop));
	}
	rtnl_route_put(parsed);
	return is_valid;
}

/* Skips a route that libnl cannot parse, such as one with an unknown encapsulation. */
static bool route_take_listed(struct nlmsghdr *answer, void *ctx)
{
	const struct rtmsg *head = nlmsg_data(answer);
	struct listing *listing = ctx;
	struct jaco_routes *routes = &listing->routes;
	struct jaco_route route;

	if (!nlmsg_valid_hdr(answer, sizeof(*head)))
		return false;
	if (head->rtm_family != listing->family || routes->n >= JACO_ROUTES_MAX ||
	    (listing->table && head->rtm_protocol != JACO_ROUTE_PROTOCOL) ||
	    !route_take_one(answer, &route) || (listing->table && route.table != listing->table))
		return true;
	*JACO_ARENA_APPEND(routes->arena, routes->v, routes->n) = route;
	return true;
}

int jaco_route_list(struct jaco_routes *routes, uint8_t family, uint32_t table)
{
	struct rtmsg head = {.rtm_family = family, .rtm_protocol = table ? JACO_ROUTE_PROTOCOL : 0};
	struct nl_msg *request = jaco_nl_request(RTM_GETROUTE, 0, &head, sizeof(head));
	struct listing listing = {.routes = *routes, .family = family, .table = table};

	JACO_ASSERT(!table || nla_put_u32(request, RTA_TABLE, table) == 0);
	if (jaco_nl_dump(NETLINK_ROUTE, request, route_take_listed, &listing, sizeof(listing)) < 0)
		return errno == ENOENT ? 0 : -1; /* a table exists while it has a route */
	*routes = listing.routes;
	return 0;
}

int jaco_route_find(const struct jaco_netmatch_ip *to, struct jaco_route *out)
{
	jaco_auto(jaco_nl_addr) struct nl_addr *addr =
		jaco_nl_addr(&(struct jaco_netmatch){*to, 128});
	struct rtmsg head = {.rtm_family = (uint8_t)nl_addr_get_family(addr),
			     .rtm_dst_len = (uint8_t)nl_addr_get_prefixlen(addr)};
	struct nl_msg *request = jaco_nl_request(RTM_GETROUTE, 0, &head, sizeof(head));

	*out = (struct jaco_route){.iface = 0};
	JACO_ASSERT(nla_put_addr(request, RTA_DST, addr) == 0);
	return jaco_nl_ask(NETLINK_ROUTE, request, route_take_one, out);
}

static struct rtnl_route *route_build(const struct jaco_route *route, bool is_add)
{
	jaco_auto(jaco_nl_addr) struct nl_addr *to = jaco_nl_addr(&route->to);
	jaco_auto(jaco_nl_addr) struct nl_addr *source = route_addr_of(&route->source);
	jaco_auto(jaco_nl_addr) struct nl_addr *gateway = route_addr_of(&route->gateway);
	struct rtnl_nexthop *hop = rtnl_route_nh_alloc();
	struct rtnl_route *built = rtnl_route_alloc();

	JACO_ASSERT(hop && built && rtnl_route_set_dst(built, to) == 0);
	rtnl_route_set_table(built, route->table);
	rtnl_route_set_protocol(built, JACO_ROUTE_PROTOCOL);
	(void)rtnl_route_set_type(built, route->is_local ? RTN_LOCAL : RTN_UNICAST);
	rtnl_route_nh_set_ifindex(hop, (int)route->iface);
	rtnl_route_nh_set_gateway(hop, gateway);
	rtnl_route_add_nexthop(built, hop); /* libnl derives the scope from type and gateway */
	if (is_add && source)
		(void)rtnl_route_set_pref_src(built, source); /* refused for another family */
	if (is_add && route->mtu) { /* older kernels apply it to forwarding only if it is locked */
		(void)rtnl_route_set_metric(built, RTAX_LOCK, 1u << RTAX_MTU);
		(void)rtnl_route_set_metric(built, RTAX_MTU, route->mtu);
	}
	return built;
}

int jaco_route_change(const struct jaco_route *route, bool is_add)
{
	struct rtnl_route *built = route_build(route, is_add);
	struct nl_msg *request = NULL;
	int rc = is_add ? rtnl_route_build_add_request(built, NLM_F_REPLACE, &request)
			: rtnl_route_build_del_request(built, 0, &request);

	rtnl_route_put(built);
	JACO_ASSERT(rc == 0);
	rc = jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL);
	return !is_add && errno == ESRCH ? 0 : rc;
}

int jaco_route_change_rule(const struct jaco_route_rule *rule, bool is_add)
{
	struct rtnl_rule *built = rtnl_rule_alloc();
	struct nl_msg *request = NULL;
	int rc;

	JACO_ASSERT(built);
	rtnl_rule_set_family(built, rule->family);
	rtnl_rule_set_action(built, FR_ACT_TO_TBL);
	rtnl_rule_set_table(built, rule->table);
	rtnl_rule_set_prio(built, rule->priority);
	(void)rtnl_rule_set_protocol(built, JACO_ROUTE_PROTOCOL);
	if (rule->mark)
		rtnl_rule_set_mark(built, rule->mark);
	else
		(void)rtnl_rule_set_ipproto(built, IPPROTO_UDP);
	if (rule->udp_port)
		(void)rtnl_rule_set_sport(built, rule->udp_port);
	rc = is_add ? rtnl_rule_build_add_request(built, NLM_F_EXCL, &request)
		    : rtnl_rule_build_delete_request(built, 0, &request);
	rtnl_rule_put(built);
	JACO_ASSERT(rc == 0);
	rc = jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL);
	return errno == (is_add ? EEXIST : ENOENT) ? 0 : rc;
}

static bool route_take_rule(struct nlmsghdr *answer, void *ctx)
{
	struct rtnl_rule *rule = jaco_nl_parse(answer);
	struct jaco_route_ports *ports = ctx;
	uint16_t first = 0, last = 0;

	if (!rule)
		return true; /* not a rule of ours */
	if (rtnl_rule_get_table(rule) == ports->table && ports->n < JACO_ARRAY_SIZE(ports->v)) {
		(void)rtnl_rule_get_sport(rule, &first, &last); /* it may have none */
		ports->v[ports->n++] = first == last ? first : 0;
	}
	rtnl_rule_put(rule);
	return true;
}

int jaco_route_list_ports(struct jaco_route_ports *ports, uint8_t family)
{
	struct fib_rule_hdr head = {.family = family};

	return jaco_nl_dump(NETLINK_ROUTE, jaco_nl_request(RTM_GETRULE, 0, &head, sizeof(head)),
			    route_take_rule, ports, sizeof(*ports));
}
