/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/fwd-nft/kernel/raw.h"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <string.h>

#include "daemons/fwd-nft/kernel/tun.h"
#include "libjaco/io/sock.h"

#define FILTER_MAX   1024 /* instructions; the kernel limits their memory */
#define HEADER_BYTES 80   /* of IP and TCP, at most */

/* The filter compares the last four bytes of the destination. */
static const struct sock_filter raw_load_destination[] = {
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 0),
	BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 6 << 4, 0, 2),
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct ip6_hdr, ip6_dst) + 12),
	BPF_STMT(BPF_JMP | BPF_JA, 1),
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct iphdr, daddr)),
};

/* Returns the number of instructions.  With too many addresses, every packet passes. */
static size_t raw_build_filter(struct sock_filter out[static FILTER_MAX],
			       const struct jaco_netmatch_ip *targets, size_t n)
{
	const size_t first = JACO_ARRAY_SIZE(raw_load_destination);
	size_t length = first, i;

	memcpy(out, raw_load_destination, sizeof(raw_load_destination));
	for (i = 0; i < n && length + 3 <= FILTER_MAX; i++) {
		size_t at = first;
		uint32_t tail;

		memcpy(&tail, targets[i].b + 12, sizeof(tail));
		while (at < length && out[at].k != ntohl(tail))
			at += 2;
		if (at < length)
			continue;
		out[length++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ, ntohl(tail), 0, 1);
		out[length++] = (struct sock_filter)BPF_STMT(BPF_RET, HEADER_BYTES);
	}
	out[length++] = (struct sock_filter)BPF_STMT(BPF_RET, i < n ? HEADER_BYTES : 0);
	return length;
}

int raw_open_capture(const struct jaco_netmatch_ip *targets, size_t n, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct sockaddr_ll all = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL)};
	struct sock_filter code[FILTER_MAX];
	struct sock_fprog filter = {(unsigned short)raw_build_filter(code, targets, n), code};

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) < 0 ||
	    bind(fd, (struct sockaddr *)&all, sizeof(all)) < 0)
		return jaco_err_errno(err, "cannot capture packets");
	return jaco_fd_take(&fd);
}

int raw_answer(const struct segment_flow *flow, uint8_t flags, uint32_t seq, struct jaco_err *err)
{
	bool is_v4 = jaco_netmatch_ip_is_v4(&flow->source);
	size_t skip = is_v4 ? 12 : 0;
	struct tun_addrs addrs = {is_v4 ? AF_INET : AF_INET6, flow->target.b + skip,
				  flow->source.b + skip};
	struct tcphdr tcp = {.th_sport = flow->target_port,
			     .th_dport = flow->source_port,
			     .th_seq = seq,
			     .th_off = sizeof(tcp) / 4,
			     .th_flags = flags};
	struct sockaddr_in6 to6 = {.sin6_family = AF_INET6};
	struct sockaddr_in to = {.sin_family = AF_INET};
	uint8_t packet[TUN_PACKET_MAX];
	size_t n = tun_build(packet, &addrs, IPPROTO_TCP, &tcp, sizeof(tcp), &tcp.th_sum);
	jaco_auto(jaco_fd) int fd =
		socket(addrs.family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW);

	memcpy(is_v4 ? (void *)&to.sin_addr : &to6.sin6_addr, addrs.target, 16 - skip);
	if (fd < 0 ||
	    sendto(fd, packet, n, 0, is_v4 ? (struct sockaddr *)&to : (struct sockaddr *)&to6,
		   is_v4 ? sizeof(to) : sizeof(to6)) < 0)
		return jaco_err_errno(err, "cannot send a TCP segment");
	return 0;
}
