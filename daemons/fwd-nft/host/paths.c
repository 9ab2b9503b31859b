/* SPDX-License-Identifier: Apache-2.0
 *
 * paths.c - sends the test packets, and turns their traces into faults. */
#include "daemons/fwd-nft/host/paths.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <net/ethernet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "daemons/fwd-nft/host/host.h"
#include "daemons/fwd-nft/kernel/tun.h"
#include "libjaco/base/str.h"
#include "libjaco/io/route.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/faults.h"

#define WAIT_MS 200 /* for a packet that was steered to another processor */
#define STEP_MS 5

/* No name begins with "jaco-", which the rules for our bridges match. */
#define OUTSIDE_DEVICE "jaco.outside"
#define SENDER_DEVICE  "jaco.sender"
#define PEER_DEVICE    "jaco.peer"

static const uint8_t sender_mac[ETH_ALEN] = {0x02, 'j', 'a', 'c', 'o', 1};
static const uint8_t peer_mac[ETH_ALEN] = {0x02, 'j', 'a', 'c', 'o', 2};

/* The test of one address family. */
struct paths_run {
	bool is_v4;
	const struct ruleset_subnet *subnet;
	struct jaco_netmatch_ip container;
	uint8_t gateway_mac[ETH_ALEN];
	struct jaco_netlink trace;
	int outside, sender, peer; /* devices */
};

/* --- the verdict --- */

static const char *paths_family_name(uint8_t family)
{
	return family == NFPROTO_IPV4     ? "ip"
	       : family == NFPROTO_IPV6   ? "ip6"
	       : family == NFPROTO_BRIDGE ? "bridge"
					  : "inet";
}

/* The command that lets our bridges pass a chain whose policy is to drop.  Docker leaves such a
 * policy behind when it switches to its nftables backend. */
static void paths_format_remedy(char *out, size_t size, const struct trace_path *path)
{
	const struct trace_step *by = &path->last;
	bool is_iptables = by->family == NFPROTO_IPV4 || by->family == NFPROTO_IPV6;

	if (path->has_ufw && jaco_str_eq(by->chain, "FORWARD"))
		(void)jaco_str_copy(out, size, "ufw route allow in on jaco-+");
	else if (is_iptables && jaco_str_eq(by->table, "filter") &&
		 jaco_str_eq(by->chain, "FORWARD"))
		(void)jaco_str_format(out, size, "%s -P FORWARD ACCEPT",
				      by->family == NFPROTO_IPV6 ? "ip6tables" : "iptables");
	else
		(void)jaco_str_format(out, size,
				      "for way in iifname oifname; do "
				      "nft add rule %s %s %s $way 'jaco-*' accept; done",
				      paths_family_name(by->family), by->table, by->chain);
}

void paths_diagnose(struct paths_result *result, enum paths_way way, bool is_v4,
		    const struct trace_path *path)
{
	const struct trace_step *by = &path->last;
	const char *whom = way == PATHS_BETWEEN ? "each other" : "other machines";
	const char *over = is_v4 ? "" : " over IPv6";
	char script[sizeof(result->fault.details[0].value)];

	if ((path->end == TRACE_PASSED) != (way == PATHS_INWARDS))
		return;
	result->may_be_intended = way == PATHS_OUTWARDS && (path->end == TRACE_LOST || by->handle);
	if (way == PATHS_INWARDS) {
		(void)jaco_faults_set(&result->fault, JACO_FAULTS_CONTAINERS_OPEN,
				      JACO_VALUES("over", over));
	} else if (path->end == TRACE_LOST) {
		(void)jaco_faults_set(&result->fault, JACO_FAULTS_FORWARD_LOST,
				      JACO_VALUES("whom", whom, "over", over));
	} else if (by->handle) {
		(void)jaco_faults_set(&result->fault, JACO_FAULTS_FORWARD_RULE,
				      JACO_VALUES("whom", whom, "over", over, "family",
						  paths_family_name(by->family), "table", by->table,
						  "chain", by->chain, "handle",
						  JACO_FAULTS_NUMBER(by->handle)));
	} else {
		paths_format_remedy(script, sizeof(script), path);
		(void)jaco_faults_set(&result->fault, JACO_FAULTS_FORWARD_POLICY,
				      JACO_VALUES("whom", whom, "over", over, "table", by->table,
						  "chain", by->chain, "script", script));
	}
}

/* --- the packets --- */

/* Write a SYN to @fd: as a frame from the sender to @mac, or without @mac as an IP packet. */
static int paths_send(const struct paths_run *run, int fd, const uint8_t *mac,
		      const struct jaco_netmatch_ip *from, const struct jaco_netmatch_ip *to,
		      struct jaco_err *err)
{
	size_t skip = run->is_v4 ? 12 : 0, head = mac ? ETH_HLEN : 0, n;
	struct tun_addrs addrs = {run->is_v4 ? AF_INET : AF_INET6, from->b + skip, to->b + skip};
	struct ether_header ether = {.ether_type = htons(run->is_v4 ? ETH_P_IP : ETH_P_IPV6)};
	struct tcphdr tcp = {.th_sport = htons(TRACE_SOURCE_PORT),
			     .th_dport = htons(TRACE_PORT),
			     .th_off = sizeof(tcp) / 4,
			     .th_flags = TH_SYN,
			     .th_win = htons(1024)};
	uint8_t frame[ETH_HLEN + TUN_PACKET_MAX];

	if (mac) {
		memcpy(ether.ether_dhost, mac, ETH_ALEN);
		memcpy(ether.ether_shost, sender_mac, ETH_ALEN);
		memcpy(frame, &ether, ETH_HLEN);
	}
	n = head + tun_build(frame + head, &addrs, IPPROTO_TCP, &tcp, sizeof(tcp), &tcp.th_sum);
	return write(fd, frame, n) == (ssize_t)n ? 0 : jaco_err_errno(err, "sending a test packet");
}

/* A bridge may switch frames without any hook of the table that traces them. */
static bool paths_has_peer_received(const struct paths_run *run)
{
	struct ether_header ether;

	while (read(run->peer, &ether, sizeof(ether)) >= (ssize_t)sizeof(ether))
		if (memcmp(ether.ether_dhost, peer_mac, ETH_ALEN) == 0)
			return true;
	return false;
}

static int paths_follow(struct paths_run *run, enum paths_way way, struct paths_result *result,
			struct jaco_err *err)
{
	struct trace_path path = {.end = TRACE_LOST};

	for (int waited = 0; path.end == TRACE_LOST && waited <= WAIT_MS; waited += STEP_MS) {
		(void)poll(NULL, 0, waited ? STEP_MS : 0);
		if (trace_read(&run->trace, &path, err) < 0)
			return jaco_err_pass(err);
		if (way == PATHS_BETWEEN && paths_has_peer_received(run))
			path.end = TRACE_PASSED;
	}
	paths_diagnose(result, way, run->is_v4, &path);
	return 0;
}

/* A frame of the peer to itself goes nowhere, and teaches the bridge the peer's port. */
static int paths_announce_peer(const struct paths_run *run, struct jaco_err *err)
{
	struct ether_header ether = {.ether_type = htons(ETH_P_802_EX1)};

	memcpy(ether.ether_dhost, peer_mac, ETH_ALEN);
	memcpy(ether.ether_shost, peer_mac, ETH_ALEN);
	return write(run->peer, &ether, sizeof(ether)) < 0 ? jaco_err_errno(err, PEER_DEVICE) : 0;
}

static int paths_send_all(struct paths_run *run, struct paths_result *result, struct jaco_err *err)
{
	struct jaco_netmatch_ip outside = tun_stranger(run->is_v4, TUN_STRANGER_PATHS);
	struct jaco_netmatch_ip world = tun_stranger(run->is_v4, TUN_STRANGER_WORLD);
	struct jaco_netmatch_ip neighbour = run->container;
	struct jaco_route route;
	bool has_route = jaco_route_find(&world, &route) >= 0 && !route.is_local;

	if (paths_send(run, run->outside, NULL, &outside, &run->container, err) < 0 ||
	    paths_follow(run, PATHS_INWARDS, result, err) < 0)
		return jaco_err_pass(err);
	if (result->fault.code)
		return 0;
	neighbour.b[15] ^= 1;
	if (paths_announce_peer(run, err) < 0 ||
	    paths_send(run, run->sender, peer_mac, &neighbour, &run->container, err) < 0 ||
	    paths_follow(run, PATHS_BETWEEN, result, err) < 0)
		return jaco_err_pass(err);
	/* Without a default route, containers still use IPv4 for the host's own network. */
	if (result->fault.code || run->subnet->is_internal || (!has_route && !run->is_v4))
		return 0;
	if (paths_send(run, run->sender, run->gateway_mac, &run->container,
		       has_route ? &world : &outside, err) < 0)
		return jaco_err_pass(err);
	return paths_follow(run, PATHS_OUTWARDS, result, err);
}

/* --- the devices --- */

/* Choose a container whose bridge exists, in a network that is not internal if there is one. */
static void paths_choose_container(struct paths_run *run, const struct input *input)
{
	for (size_t i = 0; i < input->n_addresses; i++) {
		const struct ruleset_subnet *subnet;

		if (jaco_netmatch_ip_is_v4(&input->addresses[i]) != run->is_v4)
			continue;
		subnet = input_find(&input->ruleset, &input->addresses[i]);
		if (!subnet || !subnet->bridge || !if_nametoindex(subnet->bridge))
			continue;
		run->subnet = subnet;
		run->container = input->addresses[i];
		if (!subnet->is_internal)
			return;
	}
}

static int paths_test_family(struct paths_result *result, const struct input *input, bool is_v4,
			     struct jaco_err *err)
{
	struct jaco_netmatch_ip outside = tun_stranger(is_v4, TUN_STRANGER_PATHS);
	struct paths_run run = {is_v4, .trace = JACO_NETLINK_INIT, -1, -1, -1};
	uint8_t family = is_v4 ? AF_INET : AF_INET6;
	bool is_forwarding = false;
	int rc;

	paths_choose_container(&run, input);
	if (host_query_forwarding(family, &is_forwarding, err) < 0)
		return jaco_err_pass(err);
	if (!run.subnet || !is_forwarding) /* host.h reports that */
		return 0;
	(void)jaco_str_copy(result->bridge, sizeof(result->bridge), run.subnet->bridge);
	result->is_internal = run.subnet->is_internal;
	rc = run.outside = tun_open(OUTSIDE_DEVICE, family, outside.b + (is_v4 ? 12 : 0), err);
	if (rc >= 0)
		rc = run.sender =
			tun_open_port(SENDER_DEVICE, run.subnet->bridge, run.gateway_mac, err);
	if (rc >= 0)
		rc = run.peer =
			tun_open_port(PEER_DEVICE, run.subnet->bridge, run.gateway_mac, err);
	if (rc >= 0)
		rc = trace_open(&run.trace, err);
	if (rc >= 0)
		rc = paths_send_all(&run, result, err);
	/* the devices first: no packet may outlive the chain that drops it */
	jaco_fd_close(&run.outside);
	jaco_fd_close(&run.sender);
	jaco_fd_close(&run.peer);
	jaco_netlink_close(&run.trace);
	return rc;
}

int paths_test(struct paths_result *out, const struct input *input, struct jaco_err *err)
{
	struct paths_result ipv6 = {.fault = JACO_ERR_INIT};

	*out = ipv6;
	if (paths_test_family(out, input, true, err) < 0 ||
	    paths_test_family(&ipv6, input, false, err) < 0) {
		err->code = JACO_UNAVAILABLE;
		return jaco_err_wrap(err, "cannot send test packets");
	}
	if (ipv6.fault.code && (!out->fault.code || out->may_be_intended))
		*out = ipv6;
	return 0;
}
