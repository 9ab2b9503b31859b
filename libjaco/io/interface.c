/* SPDX-License-Identifier: Apache-2.0
 *
 * interface.c - finds a private address among the network interfaces of this machine. */
#include "libjaco/io/interface.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

#include "libjaco/base/str.h"

/* RFC 1918, RFC 6598, RFC 3927. */
static bool interface_is_private(uint32_t ip)
{
	return ip >> 24 == 10 || ip >> 20 == 0xac1 || ip >> 16 == 0xc0a8 ||
	       ip >> 22 == (100u << 24 | 64u << 16) >> 22 ||
	       ip >> 16 == 0xa9fe;
}

bool jaco_interface_is_for_guests(const char *name)
{
	static const char *const prefixes[] = {"docker",  "br-",     "jaco",   "podman",  "cni",
					       "virbr",   "lxcbr",   "lxdbr",  "incusbr", "vmnet",
					       "vboxnet", "flannel", "cilium", "cali",    "kube-"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++)
		if (jaco_str_starts(name, prefixes[i]))
			return true;
	return false;
}

/* In the subnet of that interface? */
static bool interface_is_near(const struct ifaddrs *at, const struct jaco_addr *other)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)(void *)at->ifa_addr;
	const struct sockaddr_in *mask = (const struct sockaddr_in *)(void *)at->ifa_netmask;
	const struct sockaddr_in *to = (const struct sockaddr_in *)(const void *)&other->storage;

	return mask && other->sa.sa_family == AF_INET &&
	       ((in->sin_addr.s_addr ^ to->sin_addr.s_addr) & mask->sin_addr.s_addr) == 0;
}

bool jaco_interface_find_private(const char *only, const struct jaco_addr *near, const char *mesh,
				 struct jaco_addr *addr)
{
	struct ifaddrs *list, *at;
	uint16_t port = jaco_addr_port(addr);
	bool is_found = false;

	if (getifaddrs(&list) < 0)
		return false;
	for (at = list; at && !is_found; at = at->ifa_next) {
		const struct sockaddr_in *in = (const struct sockaddr_in *)(void *)at->ifa_addr;

		if (!in || in->sin_family != AF_INET || !(at->ifa_flags & IFF_UP) ||
		    (at->ifa_flags & IFF_LOOPBACK) || jaco_interface_is_for_guests(at->ifa_name) ||
		    (only && strcmp(at->ifa_name, only) != 0) || strcmp(at->ifa_name, mesh) == 0)
			continue;
		if (!interface_is_private(ntohl(in->sin_addr.s_addr)) ||
		    (near && !interface_is_near(at, near)))
			continue;
		*addr = jaco_addr_ipv4(ntohl(in->sin_addr.s_addr), port);
		is_found = true;
	}
	freeifaddrs(list);
	return is_found;
}

bool jaco_interface_can_bind(const struct jaco_addr *addr)
{
	jaco_auto(jaco_fd) int fd = socket(addr->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct jaco_addr any_port = *addr;

	jaco_addr_set_port(&any_port, 0);
	return fd < 0 || bind(fd, &any_port.sa, any_port.n) == 0 || errno != EADDRNOTAVAIL;
}
