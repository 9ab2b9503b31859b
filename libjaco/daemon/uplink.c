/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/uplink.h"

#include <linux/ipv6_route.h>
#include <linux/route.h>
#include <stdio.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define ROUTES_BYTES_MAX (1u << 20)

/* Returns the first character of an IPv6 sysctl of @iface, or '\0' if the kernel has no IPv6. */
static char uplink_setting(const char *iface, const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	char path[64];

	(void)jaco_str_format(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/%s", iface, name);
	return jaco_fs_read(path, 16, &text, NULL) < 0 ? '\0' : jaco_buf_str(&text)[0];
}

/* "<address> <bits> <source> <bits> <gateway> <metric> <references> <uses> <flags> <name>" */
static bool uplink_read_route(const char *line, struct jaco_uplink_route *out, unsigned *flags)
{
	unsigned bits;

	for (size_t i = 0; i < sizeof(out->net.ip.b); i++)
		if (sscanf(line + i * 2, "%2hhx", &out->net.ip.b[i]) != 1)
			return false;
	if (sscanf(line + 32, " %x %*x %*x %*x %*x %*x %*x %x %15s", &bits, flags, out->iface) !=
		    3 ||
	    bits > 128)
		return false;
	out->net.bits = (uint8_t)bits;
	return !(*flags & RTF_REJECT) && strcmp(out->iface, "lo") != 0;
}

void jaco_uplink_read(struct jaco_arena *arena, struct jaco_uplink *out)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_uplink_route route;
	char *save = NULL;
	unsigned flags;

	*out = (struct jaco_uplink){.is_ipv6_off =
					    uplink_setting("default", "disable_ipv6") != '0'};
	if (jaco_fs_read("/proc/self/net/ipv6_route", ROUTES_BYTES_MAX, &text, NULL) < 0 || !text.n)
		return;
	for (char *line = strtok_r(text.data, "\n", &save); line;
	     line = strtok_r(NULL, "\n", &save)) {
		if (strlen(line) < 32 || !uplink_read_route(line, &route, &flags))
			continue;
		/* only kernel-learned routes have these flags; a network manager's routes stay */
		route.is_at_risk = !route.net.bits && flags & (RTF_DEFAULT | RTF_ADDRCONF) &&
				   uplink_setting(route.iface, "accept_ra") != '2';
		*JACO_ARENA_APPEND(arena, out->routes, out->n) = route;
	}
	for (size_t i = 0; i < out->n; i++)
		if (out->routes[i].is_at_risk)
			out->at_risk = out->routes[i].iface;
}

bool jaco_uplink_overlaps(const struct jaco_uplink *uplink, const struct jaco_netmatch *net,
			  const char *mesh)
{
	for (size_t i = 0; i < uplink->n; i++) {
		const struct jaco_uplink_route *route = &uplink->routes[i];

		if (route->net.bits && !jaco_str_starts(route->iface, "jaco-") &&
		    strcmp(route->iface, mesh) != 0 && jaco_netmatch_overlaps(net, &route->net))
			return true;
	}
	return false;
}
