/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/fwd-nft/host/host.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netconf.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>
#include <stdalign.h>

#include "libjaco/base/fault.h"
#include "libjaco/io/netlink.h"
#include "libjaco/model/faults.h"

#define REQUEST_BYTES 128
#define FULL_PERCENT  95
#define FREE_PERCENT  85 /* a full table counts as full until it drops below this */

static int host_on_netconf(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	const struct nlattr *attr;
	bool *is_on = ctx;

	if (msg->nlmsg_type != RTM_NEWNETCONF)
		return 0;
	mnl_attr_for_each(attr, msg, sizeof(struct netconfmsg)) {
		if (mnl_attr_get_type(attr) == NETCONFA_FORWARDING &&
		    mnl_attr_get_payload_len(attr) == 4)
			*is_on = mnl_attr_get_u32(attr) != 0;
	}
	return 0;
}

int host_query_forwarding(uint8_t family, bool *out_is_on, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char room[REQUEST_BYTES] = {0};
	struct nlmsghdr *request = mnl_nlmsg_put_header(room);
	struct netconfmsg *head = mnl_nlmsg_put_extra_header(request, sizeof(*head));
	jaco_auto(jaco_netlink) struct jaco_netlink nl = JACO_NETLINK_INIT;

	request->nlmsg_type = RTM_GETNETCONF;
	head->ncm_family = family;
	mnl_attr_put_u32(request, NETCONFA_IFINDEX, (uint32_t)NETCONFA_IFINDEX_ALL);
	if (jaco_netlink_open(&nl, NETLINK_ROUTE, err) < 0)
		return -(int)err->code;
	return jaco_netlink_ask(&nl, request, host_on_netconf, out_is_on, err);
}

static int host_on_conntrack_stats(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	struct host_facts *facts = ctx;
	const struct nlattr *attr;

	if (msg->nlmsg_type != (NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET_STATS))
		return 0;
	mnl_attr_for_each(attr, msg, sizeof(struct nfgenmsg)) {
		if (mnl_attr_get_payload_len(attr) != 4)
			continue;
		if (mnl_attr_get_type(attr) == CTA_STATS_GLOBAL_ENTRIES)
			facts->connections = ntohl(mnl_attr_get_u32(attr));
		else if (mnl_attr_get_type(attr) == CTA_STATS_GLOBAL_MAX_ENTRIES)
			facts->room = ntohl(mnl_attr_get_u32(attr));
	}
	return 0;
}

static int host_query_conntrack(struct host_facts *facts, struct jaco_err *err)
{
	alignas(NLMSG_ALIGNTO) char room[REQUEST_BYTES] = {0};
	struct nlmsghdr *request = mnl_nlmsg_put_header(room);
	struct nfgenmsg *head = mnl_nlmsg_put_extra_header(request, sizeof(*head));
	jaco_auto(jaco_netlink) struct jaco_netlink nl = JACO_NETLINK_INIT;

	request->nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET_STATS;
	head->nfgen_family = AF_UNSPEC;
	head->version = NFNETLINK_V0;
	if (jaco_netlink_open(&nl, NETLINK_NETFILTER, err) < 0 ||
	    jaco_netlink_ask(&nl, request, host_on_conntrack_stats, facts, err) < 0)
		return -(int)err->code;
	facts->room = (uint32_t)CHAOS_NUMBER(conntrack_room, facts->room);
	return 0;
}

int host_query(struct host_facts *out, bool has_ipv6, struct jaco_err *err)
{
	struct host_facts facts = {.is_forwarding = true};
	bool is_forwarding6 = true;

	if (host_query_forwarding(AF_INET, &facts.is_forwarding, err) < 0 ||
	    (has_ipv6 && host_query_forwarding(AF_INET6, &is_forwarding6, err) < 0))
		return jaco_err_wrap(err, "forwarding");
	facts.stops_ipv6 = !is_forwarding6;
	if (host_query_conntrack(&facts, err) < 0)
		return jaco_err_wrap(err, "conntrack");
	*out = facts;
	return 0;
}

void host_diagnose(const struct host_facts *facts, bool was_full, struct jaco_err *out,
		   bool *out_is_full)
{
	uint64_t limit = was_full ? FREE_PERCENT : FULL_PERCENT;

	const char *key =
		facts->is_forwarding ? "net.ipv6.conf.all.forwarding" : "net.ipv4.ip_forward";

	*out_is_full = facts->room && facts->connections * 100ull >= facts->room * limit;
	jaco_err_clear(out);
	if (!facts->is_forwarding || facts->stops_ipv6)
		(void)jaco_faults_set(out, JACO_FAULTS_NO_FORWARDING,
				      JACO_VALUES("over", facts->is_forwarding ? " over IPv6" : "",
						  "sysctl", key));
	else if (*out_is_full)
		(void)jaco_faults_set(out, JACO_FAULTS_CONNTRACK_FULL,
				      JACO_VALUES("entries", JACO_FAULTS_NUMBER(facts->room),
						  "enough",
						  JACO_FAULTS_NUMBER(facts->room * 4ull)));
}
