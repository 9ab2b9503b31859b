/* SPDX-License-Identifier: Apache-2.0
 *
 * tun.c - creates the TUN device and builds the IP packets. */
#include "daemons/fwd-nft/kernel/tun.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/ip.h>
#include <net/if.h>
#include <netinet/ip6.h>
#include <netlink/route/link.h>
#include <netlink/route/link/inet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/io/nl.h"
#include "libjaco/io/route.h"
#include "libjaco/io/sock.h"

struct jaco_netmatch_ip tun_stranger(bool is_v4, uint8_t number)
{
	struct jaco_netmatch_ip ip = {{0x20, 0x01, 0x0d, 0xb8, 0xff, 0xff, 0xff, 0xff}};

	if (is_v4)
		ip = jaco_netmatch_ip_of_v4(0xc0000200);
	ip.b[15] = number;
	return ip;
}

static int tun_create_device(const char *name, short kind, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
	struct ifreq request = {.ifr_flags = (short)(kind | IFF_NO_PI)};

	if (fd < 0)
		return jaco_err_errno(err, "/dev/net/tun");
	(void)jaco_str_copy(request.ifr_name, sizeof(request.ifr_name), name); /* always fits */
	if (ioctl(fd, TUNSETIFF, &request) < 0)
		return jaco_err_errno(err, "device %s", name);
	return jaco_fd_take(&fd);
}

/* Bring the device up and enable forwarding on it, whatever the host's setting (IFLA_INET_CONF). */
static int tun_set_up(unsigned index)
{
	struct rtnl_link *link = rtnl_link_alloc();
	struct nl_msg *request = NULL;

	JACO_ASSERT(link && rtnl_link_inet_set_conf(link, IPV4_DEVCONF_FORWARDING, 1) == 0);
	rtnl_link_set_ifindex(link, (int)index);
	rtnl_link_set_flags(link, IFF_UP);
	JACO_ASSERT(rtnl_link_build_add_request(link, 0, &request) == 0);
	rtnl_link_put(link);
	return jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL);
}

int tun_open(const char *name, int family, const void *address, struct jaco_err *err)
{
	struct jaco_route route = {.to = {jaco_netmatch_ip_of_v4(0), 128}, .table = RT_TABLE_MAIN};
	jaco_auto(jaco_fd) int fd = tun_create_device(name, IFF_TUN, err);
	size_t n = family == AF_INET ? 4 : 16;

	if (fd < 0)
		return fd;
	memcpy(route.to.ip.b + 16 - n, address, n);
	route.iface = if_nametoindex(name);
	if (tun_set_up(route.iface) < 0 || jaco_route_change(&route, true) < 0)
		return jaco_err_errno(err, "device %s", name);
	return jaco_fd_take(&fd);
}

/* A bridge adopts the lowest address and the lowest MTU of its ports. */
static int tun_join_bridge(const char *name, const char *bridge, int mtu)
{
	static const uint8_t highest[] = {0xfe, 0xff, 0xff, 0xff, 0xff, 0xff};
	const struct ifinfomsg head = {
		.ifi_index = (int)if_nametoindex(name), .ifi_flags = IFF_UP, .ifi_change = IFF_UP};
	struct nl_msg *request = jaco_nl_request(RTM_NEWLINK, 0, &head, sizeof(head));

	JACO_ASSERT(nla_put(request, IFLA_ADDRESS, sizeof(highest), highest) == 0 &&
		    nla_put_u32(request, IFLA_MTU, (uint32_t)mtu) == 0 &&
		    nla_put_u32(request, IFLA_MASTER, if_nametoindex(bridge)) == 0);
	return jaco_nl_ask(NETLINK_ROUTE, request, NULL, NULL);
}

int tun_open_port(const char *name, const char *bridge, uint8_t out_mac[static 6],
		  struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = tun_create_device(name, IFF_TAP, err);
	jaco_auto(jaco_fd) int sock = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq request = {0};

	if (fd < 0)
		return fd;
	(void)jaco_str_copy(request.ifr_name, sizeof(request.ifr_name), bridge);
	if (sock < 0 || ioctl(sock, SIOCGIFMTU, &request) < 0 ||
	    tun_join_bridge(name, bridge, request.ifr_mtu) < 0 ||
	    ioctl(sock, SIOCGIFHWADDR, &request) < 0)
		return jaco_err_errno(err, "device %s in bridge %s", name, bridge);
	memcpy(out_mac, request.ifr_hwaddr.sa_data, 6);
	return jaco_fd_take(&fd);
}

/* Add @data to the one's complement sum of RFC 1071. */
static uint32_t tun_sum_words(uint32_t sum, const void *data, size_t n)
{
	const uint8_t *at = data;

	for (size_t i = 0; i + 1 < n; i += 2)
		sum += (uint32_t)at[i] << 8 | at[i + 1];
	return sum;
}

static uint16_t tun_checksum(uint32_t sum)
{
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return htons((uint16_t)~sum);
}

/* Write the IP header and return its length. */
static size_t tun_write_header(uint8_t *out, const struct tun_addrs *addrs, uint8_t protocol,
			       size_t n)
{
	struct iphdr ip = {.version = 4, .ihl = 5, .ttl = 8, .protocol = protocol};
	struct ip6_hdr ip6 = {.ip6_hops = 8, .ip6_nxt = protocol, .ip6_plen = htons((uint16_t)n)};

	if (addrs->family == AF_INET6) {
		ip6.ip6_vfc = 6 << 4;
		memcpy(&ip6.ip6_src, addrs->source, 16);
		memcpy(&ip6.ip6_dst, addrs->target, 16);
		memcpy(out, &ip6, sizeof(ip6));
		return sizeof(ip6);
	}
	ip.tot_len = htons((uint16_t)(sizeof(ip) + n));
	memcpy(&ip.saddr, addrs->source, 4);
	memcpy(&ip.daddr, addrs->target, 4);
	ip.check = tun_checksum(tun_sum_words(0, &ip, sizeof(ip)));
	memcpy(out, &ip, sizeof(ip));
	return sizeof(ip);
}

size_t tun_build(uint8_t packet[static TUN_PACKET_MAX], const struct tun_addrs *addrs,
		 uint8_t protocol, void *body, size_t n, uint16_t *check)
{
	size_t address = addrs->family == AF_INET ? 4 : 16, head;
	uint32_t sum;

	JACO_ASSERT(n <= TUN_PACKET_MAX - sizeof(struct ip6_hdr));
	/* include the pseudo-header of RFC 9293 section 3.1 or RFC 8200 section 8.1 */
	sum = tun_sum_words(protocol + (uint32_t)n, addrs->source, address);
	sum = tun_sum_words(sum, addrs->target, address);
	*check = 0;
	*check = tun_checksum(tun_sum_words(sum, body, n));
	if (!*check) /* 0 means "no checksum" in UDP, which IPv6 forbids */
		*check = 0xffff;
	head = tun_write_header(packet, addrs, protocol, n);
	memcpy(packet + head, body, n);
	return head + n;
}

int tun_send(int fd, const struct tun_addrs *addrs, uint8_t protocol, void *body, size_t n,
	     uint16_t *check, struct jaco_err *err)
{
	uint8_t packet[TUN_PACKET_MAX];
	size_t length = tun_build(packet, addrs, protocol, body, n, check);

	return write(fd, packet, length) == (ssize_t)length
		       ? 0
		       : jaco_err_errno(err, "sending a test packet");
}
