/* SPDX-License-Identifier: Apache-2.0
 *
 * netmatch.c - see netmatch.h. */
#include "libjaco/model/netmatch.h"

#include <arpa/inet.h>
#include <string.h>

#include "libjaco/base/str.h"

#define MAPPED_BITS 96 /* prefix length of IPv4-mapped addresses */

static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

bool jaco_netmatch_ip_parse(const char *text, struct jaco_netmatch_ip *out)
{
	struct jaco_netmatch_ip ip;

	memcpy(ip.b, mapped, sizeof(mapped));
	if (inet_pton(AF_INET, text, ip.b + 12) != 1 && inet_pton(AF_INET6, text, ip.b) != 1)
		return false;
	*out = ip;
	return true;
}

bool jaco_netmatch_ip_is_v4(const struct jaco_netmatch_ip *ip)
{
	return memcmp(ip->b, mapped, sizeof(mapped)) == 0;
}

static bool netmatch_is_v4_net(const struct jaco_netmatch *net)
{
	return net->bits >= MAPPED_BITS && jaco_netmatch_ip_is_v4(&net->ip);
}

static size_t netmatch_render_octet(char *out, unsigned value)
{
	size_t n = 0;

	if (value >= 100)
		out[n++] = (char)('0' + value / 100);
	if (value >= 10)
		out[n++] = (char)('0' + value / 10 % 10);
	out[n++] = (char)('0' + value % 10);
	return n;
}

struct jaco_netmatch_ip jaco_netmatch_ip_of_v4(uint32_t address)
{
	struct jaco_netmatch_ip ip;

	address = htonl(address);
	memcpy(ip.b, mapped, sizeof(mapped));
	memcpy(ip.b + sizeof(mapped), &address, sizeof(address));
	return ip;
}

struct jaco_netmatch_ip jaco_netmatch_ip_of(const struct sockaddr *address)
{
	struct jaco_netmatch_ip ip;
	struct sockaddr_in6 in6;
	struct sockaddr_in in4;

	if (address->sa_family == AF_INET) {
		memcpy(&in4, address, sizeof(in4));
		memcpy(ip.b, mapped, sizeof(mapped));
		memcpy(ip.b + 12, &in4.sin_addr, 4);
	} else {
		memcpy(&in6, address, sizeof(in6));
		memcpy(ip.b, &in6.sin6_addr, 16);
	}
	return ip;
}

/* RFC 5952 section 4: no leading zeros, and "::" for the first longest run of two or more zeros. */
static size_t netmatch_render_ipv6(char *out, const struct jaco_netmatch_ip *ip)
{
	unsigned groups[8];
	size_t gap = 8, n_gap = 1, n_zeros = 0, n = 0;

	for (size_t i = 0; i < 8; i++) {
		groups[i] = (unsigned)ip->b[2 * i] << 8 | ip->b[2 * i + 1];
		n_zeros = groups[i] ? 0 : n_zeros + 1;
		if (n_zeros > n_gap) {
			n_gap = n_zeros;
			gap = i + 1 - n_gap;
		}
	}
	for (size_t i = 0; i < 8; i++) {
		if (i > 0 || gap == 0)
			out[n++] = ':';
		if (i == gap) {
			i += n_gap - 1;
			if (i == 7)
				out[n++] = ':';
			continue;
		}
		for (int shift = 12; shift >= 0; shift -= 4)
			if (groups[i] >> shift || shift == 0)
				out[n++] = "0123456789abcdef"[groups[i] >> shift & 15];
	}
	out[n] = '\0';
	return n;
}

/* Runs for each request, where inet_ntop() took 2 % of the time. */
size_t jaco_netmatch_ip_render(char out[static JACO_NETMATCH_TEXT_BYTES],
			       const struct jaco_netmatch_ip *ip)
{
	size_t n = 0;

	if (!jaco_netmatch_ip_is_v4(ip))
		return netmatch_render_ipv6(out, ip);
	for (int i = 12; i < 16; i++) {
		n += netmatch_render_octet(out + n, ip->b[i]);
		out[n++] = i < 15 ? '.' : '\0';
	}
	return n - 1;
}

struct jaco_netmatch jaco_netmatch_of_cidr(struct jaco_cidr cidr)
{
	return (struct jaco_netmatch){jaco_netmatch_ip_of_v4(cidr.addr),
				      (uint8_t)(MAPPED_BITS + cidr.bits)};
}

int jaco_netmatch_parse(const char *text, struct jaco_netmatch *out, struct jaco_err *err)
{
	char host[JACO_NETMATCH_TEXT_BYTES];
	const char *slash = strchr(text, '/');
	size_t n = slash ? (size_t)(slash - text) : strlen(text);
	struct jaco_netmatch net;
	bool is_v4;
	uint64_t bits;

	if (n >= sizeof(host))
		goto wrong;
	memcpy(host, text, n);
	host[n] = '\0';
	if (!jaco_netmatch_ip_parse(host, &net.ip))
		goto wrong;
	is_v4 = !strchr(host, ':');
	bits = is_v4 ? 32 : 128;
	if (slash && !jaco_str_to_u64(slash + 1, bits, &bits))
		goto wrong;
	net.bits = (uint8_t)(is_v4 ? bits + MAPPED_BITS : bits);
	*out = net;
	return 0;
wrong:
	return jaco_err_set(err, JACO_VALIDATION_FAILED,
			    "\"%.60s\" is not a network such as 10.0.0.0/8 or 2001:db8::/32", text);
}

void jaco_netmatch_render(char out[static JACO_NETMATCH_TEXT_BYTES],
			  const struct jaco_netmatch *net)
{
	bool is_v4 = netmatch_is_v4_net(net);
	size_t n = is_v4 ? jaco_netmatch_ip_render(out, &net->ip) : 0;

	if (!is_v4) {
		inet_ntop(AF_INET6, net->ip.b, out, JACO_NETMATCH_TEXT_BYTES);
		n = strlen(out);
	}
	(void)jaco_str_format(out + n, JACO_NETMATCH_TEXT_BYTES - n, "/%u",
			      is_v4 ? net->bits - MAPPED_BITS : net->bits);
}

struct jaco_netmatch jaco_netmatch_network(struct jaco_netmatch net)
{
	for (unsigned i = net.bits; i < 128; i++)
		net.ip.b[i / 8] &= (uint8_t)~(0x80u >> i % 8);
	return net;
}

bool jaco_netmatch_contains(const struct jaco_netmatch *net, const struct jaco_netmatch_ip *ip)
{
	unsigned bytes = net->bits / 8;
	unsigned rest = net->bits % 8;

	if (net->bits < MAPPED_BITS && jaco_netmatch_ip_is_v4(ip))
		return false;
	if (memcmp(net->ip.b, ip->b, bytes) != 0)
		return false;
	return rest == 0 || (net->ip.b[bytes] ^ ip->b[bytes]) >> (8 - rest) == 0;
}

bool jaco_netmatch_overlaps(const struct jaco_netmatch *a, const struct jaco_netmatch *b)
{
	return jaco_netmatch_contains(a, &b->ip) || jaco_netmatch_contains(b, &a->ip);
}

bool jaco_netmatch_any(const struct jaco_netmatch *nets, size_t n,
		       const struct jaco_netmatch_ip *ip)
{
	for (size_t i = 0; i < n; i++)
		if (jaco_netmatch_contains(&nets[i], ip))
			return true;
	return false;
}

bool jaco_netmatch_ip_is_private(const struct jaco_netmatch_ip *ip)
{
	static const struct jaco_netmatch nets[] = {
		{{{[10] = 0xff, 0xff, 10}}, MAPPED_BITS + 8},
		{{{[10] = 0xff, 0xff, 100, 64}}, MAPPED_BITS + 10},
		{{{[10] = 0xff, 0xff, 127}}, MAPPED_BITS + 8},
		{{{[10] = 0xff, 0xff, 169, 254}}, MAPPED_BITS + 16},
		{{{[10] = 0xff, 0xff, 172, 16}}, MAPPED_BITS + 12},
		{{{[10] = 0xff, 0xff, 192, 168}}, MAPPED_BITS + 16},
		{{{[15] = 1}}, 128},
		{{{0xfc}}, 7},
		{{{0xfe, 0x80}}, 10},
	};

	return jaco_netmatch_any(nets, JACO_ARRAY_SIZE(nets), ip);
}
