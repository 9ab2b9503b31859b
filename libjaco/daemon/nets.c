/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/nets.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

uint32_t jaco_nets_ipv4_of(const struct sockaddr *sa)
{
	struct sockaddr_in in4;

	memcpy(&in4, sa, sizeof(in4));
	return ntohl(in4.sin_addr.s_addr);
}

/* The caller frees *@out_all, even after a failure.  A full buffer may be truncated, so retry. */
static int nets_query(int fd, struct ifreq **out_all, size_t *out_n)
{
	struct ifconf conf;
	size_t cap = 0;

	do {
		*out_all = jaco_grow(*out_all, &cap, cap + 1, sizeof(struct ifreq));
		conf.ifc_len = (int)(cap * sizeof(struct ifreq));
		conf.ifc_req = *out_all;
		if (ioctl(fd, SIOCGIFCONF, &conf) < 0)
			return -1;
		*out_n = (size_t)conf.ifc_len / sizeof(struct ifreq);
	} while (*out_n == cap);
	return 0;
}

bool jaco_nets_find_interface(const struct sockaddr *addr, char *out_name)
{
	jaco_auto(jaco_fd) int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	jaco_auto(jaco_ptr) struct ifreq *all = NULL;
	size_t n;

	if (addr->sa_family != AF_INET || nets_query(fd, &all, &n) < 0)
		return false;
	for (size_t i = 0; i < n; i++)
		if (jaco_nets_ipv4_of(&all[i].ifr_addr) == jaco_nets_ipv4_of(addr))
			return jaco_str_copy(out_name, IF_NAMESIZE, all[i].ifr_name);
	return false;
}

/* Docker names a network's bridge after the first twelve digits of its id. */
static bool nets_is_docker_bridge(const char *name)
{
	return jaco_str_eq(name, "docker0") ||
	       (jaco_str_starts(name, "br-") && strspn(name + 3, "0123456789abcdef") == 12);
}

/* With @mesh, skip loopback and JACO's interfaces. */
static int nets_read(const char *mesh, bool only_docker, struct jaco_arena *arena,
		     struct jaco_cidrs *out, struct jaco_err *err)
{
	jaco_auto(jaco_fd) int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	jaco_auto(jaco_ptr) struct ifreq *all = NULL;
	size_t n;

	*out = (struct jaco_cidrs){.n = 0};
	if (fd < 0 || nets_query(fd, &all, &n) < 0)
		return jaco_err_errno(err, "SIOCGIFCONF");
	out->v = jaco_arena_alloc_n(arena, n + 1, sizeof(*out->v));
	for (size_t i = 0; i < n; i++) {
		struct jaco_cidr net = {.addr = jaco_nets_ipv4_of(&all[i].ifr_addr), .bits = 32};

		if (mesh && (jaco_str_starts(all[i].ifr_name, "jaco-") ||
			     jaco_str_eq(all[i].ifr_name, mesh) || net.addr >> 24 == 127))
			continue;
		if (only_docker && !nets_is_docker_bridge(all[i].ifr_name))
			continue;
		if (ioctl(fd, SIOCGIFNETMASK, &all[i]) == 0)
			net.bits =
				(uint8_t)__builtin_popcount(jaco_nets_ipv4_of(&all[i].ifr_netmask));
		out->v[out->n++] = net;
	}
	return 0;
}

int jaco_nets_list(struct jaco_arena *arena, struct jaco_cidrs *out, struct jaco_err *err)
{
	return nets_read(NULL, false, arena, out, err);
}

struct jaco_cidrs jaco_nets_of_others(const char *mesh, struct jaco_arena *arena)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidrs out;

	if (nets_read(mesh, false, arena, &out, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot read the networks of this host", &err);
	return out;
}

struct jaco_cidrs jaco_nets_of_docker(struct jaco_arena *arena)
{
	struct jaco_cidrs out;

	(void)nets_read(NULL, true, arena, &out, NULL);
	return out;
}

bool jaco_nets_conflict(struct jaco_cidrs theirs, struct jaco_cidr subnet, struct jaco_cidr pool)
{
	for (size_t i = 0; i < theirs.n && !jaco_cidr_covers(pool, subnet); i++)
		if (jaco_cidr_overlaps(theirs.v[i], subnet))
			return true;
	return false;
}

/* @destination is how a default route begins in the routing table at @path. */
static bool nets_has_default_route(const char *path, const char *destination)
{
	FILE *table = fopen(path, "re");
	bool is_found = false;
	char line[256];

	while (table && !is_found && fgets(line, sizeof(line), table))
		is_found = jaco_str_starts(line + strcspn(line, "\t"), destination) ||
			   (jaco_str_starts(line, destination) && !jaco_str_ends(line, " lo\n"));
	if (table)
		fclose(table);
	return is_found;
}

bool jaco_nets_are_ipv6_only(void)
{
	return !nets_has_default_route("/proc/self/net/route", "\t00000000\t") &&
	       nets_has_default_route("/proc/self/net/ipv6_route",
				      "00000000000000000000000000000000 00 ");
}
