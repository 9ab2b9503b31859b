/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/fwd-nft/kernel/segment.h"

#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <string.h>

static struct jaco_netmatch_ip segment_address(const void *data, size_t bytes)
{
	struct jaco_netmatch_ip ip = jaco_netmatch_ip_of_v4(0);

	memcpy(ip.b + sizeof(ip.b) - bytes, data, bytes);
	return ip;
}

/* Returns the offset of the TCP header, or 0. */
static size_t segment_parse_ip(struct segment_flow *out, const uint8_t *packet, size_t n)
{
	struct ip6_hdr ip6;
	struct iphdr ip;

	if (n < sizeof(ip6)) /* as long as the headers of IPv4 and TCP together */
		return 0;
	memcpy(&ip, packet, sizeof(ip));
	memcpy(&ip6, packet, sizeof(ip6));
	if (ip.version == 6 && ip6.ip6_nxt == IPPROTO_TCP) {
		out->source = segment_address(&ip6.ip6_src, 16);
		out->target = segment_address(&ip6.ip6_dst, 16);
		return sizeof(ip6);
	}
	if (ip.version != 4 || ip.ihl < 5 || ip.protocol != IPPROTO_TCP ||
	    (ntohs(ip.frag_off) & IP_OFFMASK))
		return 0;
	out->source = segment_address(&ip.saddr, 4);
	out->target = segment_address(&ip.daddr, 4);
	return (size_t)ip.ihl * 4;
}

bool segment_parse(struct segment *out, const uint8_t *packet, size_t n)
{
	size_t offset = segment_parse_ip(&out->flow, packet, n);
	struct tcphdr tcp;

	if (offset == 0 || n < offset + sizeof(tcp))
		return false;
	memcpy(&tcp, packet + offset, sizeof(tcp));
	out->flow.source_port = tcp.th_sport;
	out->flow.target_port = tcp.th_dport;
	out->ack = tcp.th_ack;
	out->flags = tcp.th_flags;
	return true;
}
