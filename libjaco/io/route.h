/* SPDX-License-Identifier: Apache-2.0
 *
 * route.h - reads and changes the host's routes and routing rules: ip-route(8), ip-rule(8).
 *
 * The functions return -1 with the kernel's errno.  What they add has JACO's protocol number, and
 * they remove nothing else. */
#pragma once

#include <linux/rtnetlink.h>
#include <stdbool.h>

#include "libjaco/base/arena.h"
#include "libjaco/model/netmatch.h"

#define JACO_ROUTE_PROTOCOL 74 /* 'J'; numbers above RTPROT_STATIC are the administrator's */
#define JACO_ROUTES_MAX     65536

struct jaco_route {
	struct jaco_netmatch to;
	struct jaco_netmatch_ip source, gateway; /* all zeros: none */
	unsigned iface;
	uint32_t table;
	uint32_t mtu;  /* 0: that of the interface */
	bool is_local; /* delivers to this host, or is a broadcast route */
};

struct jaco_routes {
	struct jaco_arena *arena; /* where @v grows */
	struct jaco_route *v;
	size_t n; /* any beyond JACO_ROUTES_MAX are left out */
};

/* Append JACO's routes of @family in @table.  With RT_TABLE_UNSPEC, append everyone's, of all
 * tables. */
int jaco_route_list(struct jaco_routes *routes, uint8_t family, uint32_t table);

/* The route that a packet to @to would take. */
int jaco_route_find(const struct jaco_netmatch_ip *to, struct jaco_route *out);

/* Add or replace @route, or remove it.  Removing a missing route succeeds. */
int jaco_route_change(const struct jaco_route *route, bool is_add);

/* Selects a table by a firewall mark, or else for UDP from a port. */
struct jaco_route_rule {
	uint8_t family;
	uint32_t table, priority;
	uint32_t mark;
	uint16_t udp_port; /* 0 removes a rule for any port */
};

/* Add or remove @rule.  It succeeds if there is nothing to do. */
int jaco_route_change_rule(const struct jaco_route_rule *rule, bool is_add);

struct jaco_route_ports {
	uint32_t table;
	size_t n;
	uint16_t v[8]; /* 0: a rule that does not select a single port */
};

/* Fill in the source ports of the first rules of @family that lead to @ports->table. */
int jaco_route_list_ports(struct jaco_route_ports *ports, uint8_t family);
