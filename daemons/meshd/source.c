/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/meshd/source.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "libjaco/io/route.h"
#include "libjaco/io/sock.h"

static bool is_same(const struct jaco_netmatch_ip *a, const struct jaco_netmatch_ip *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

static uint8_t family_of(const struct jaco_netmatch_ip *ip)
{
	return jaco_netmatch_ip_is_v4(ip) ? AF_INET : AF_INET6;
}

/* ip(7): only an address of this host can be bound. */
bool source_is_local(const struct jaco_addr *address)
{
	jaco_auto(jaco_fd) int fd = socket(address->sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct jaco_addr at = *address;

	jaco_addr_set_port(&at, 0);
	return fd >= 0 && bind(fd, &at.sa, at.n) == 0;
}

static const struct jaco_route *find(const struct jaco_routes *ways,
				     const struct jaco_netmatch_ip *to)
{
	for (size_t i = 0; i < ways->n; i++)
		if (is_same(&ways->v[i].to.ip, to))
			return &ways->v[i];
	return NULL;
}

static int sync_table(const struct jaco_routes *wanted, uint8_t family, struct jaco_err *err)
{
	struct jaco_routes have = {.arena = wanted->arena};

	if (jaco_route_list(&have, family, SOURCE_TABLE) < 0)
		return jaco_err_errno(err, "routes of the tunnel");
	for (size_t i = 0; i < have.n; i++)
		if (!find(wanted, &have.v[i].to.ip) && jaco_route_change(&have.v[i], false) < 0)
			return jaco_err_errno(err, "route of the tunnel");
	for (size_t i = 0; i < wanted->n; i++) {
		const struct jaco_route *way = &wanted->v[i], *old = find(&have, &way->to.ip);

		if (old && old->iface == way->iface && is_same(&old->source, &way->source) &&
		    is_same(&old->gateway, &way->gateway))
			continue;
		if (jaco_route_change(way, true) < 0)
			return jaco_err_errno(err, "route of the tunnel");
	}
	return 0;
}

static int sync_rule(uint8_t family, uint16_t port, bool is_wanted, struct jaco_err *err)
{
	struct jaco_route_rule rule = {family, SOURCE_TABLE, SOURCE_PRIORITY};
	struct jaco_route_ports have = {.table = SOURCE_TABLE};
	bool is_there = false;

	if (jaco_route_list_ports(&have, family) < 0) {
		if ((errno == EOPNOTSUPP || errno == EAFNOSUPPORT) && !is_wanted)
			return 0; /* without policy routing or IPv6 there is no rule of ours */
		return jaco_err_errno(err, "rules of the tunnel");
	}
	for (size_t i = 0; i < have.n; i++) {
		rule.udp_port = have.v[i];
		if (is_wanted && rule.udp_port == port)
			is_there = true;
		else if (jaco_route_change_rule(&rule, false) < 0)
			return jaco_err_errno(err, "rule of the tunnel");
	}
	rule.udp_port = port;
	if (is_wanted && !is_there && jaco_route_change_rule(&rule, true) < 0)
		return jaco_err_errno(err, "rule of the tunnel");
	return 0;
}

int source_sync(uint8_t family, const struct jaco_netmatch_ip *address, uint16_t port,
		const struct jaco_netmatch_ip *peers, size_t n, struct jaco_arena *arena,
		struct jaco_err *err)
{
	struct jaco_routes wanted = {.arena = arena};
	struct jaco_route way;

	for (size_t i = 0; address && i < n; i++) {
		if (family_of(&peers[i]) != family || find(&wanted, &peers[i]) ||
		    jaco_route_find(&peers[i], &way) < 0 || !way.iface ||
		    is_same(&way.source, address))
			continue;
		wanted.v = jaco_arena_append(arena, wanted.v, wanted.n, sizeof(way));
		wanted.v[wanted.n++] = (struct jaco_route){.to = {peers[i], 128},
							   .source = *address,
							   .gateway = way.gateway,
							   .iface = way.iface,
							   .table = SOURCE_TABLE};
	}
	if (sync_table(&wanted, family, err) < 0)
		return -(int)err->code;
	return sync_rule(family, port, wanted.n > 0, err);
}
