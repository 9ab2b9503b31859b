/* SPDX-License-Identifier: Apache-2.0
 *
 * zone_table.h - the internal layout of the zone snapshot, shared by zone_build.c and zone.c. */
#pragma once

#include "daemons/dnsd/zone/names.h"
#include "daemons/dnsd/zone/sources.h"
#include "daemons/dnsd/zone/zone.h"
#include "libjaco/base/arena.h"

struct zone {
	struct names names;
	struct zone_table *table;
	const char *deployment;
	const char *network;
	bool is_internal;
	struct jaco_netmatch *neighbours; /* subnets of the other members of its shared network */
	size_t n_neighbours;
};

struct zone_table {
	struct jaco_arena arena;
	const struct zone_directory *directory;
	struct zone *zones;
	size_t n_zones;
	struct names foreign; /* <service>.<deployment> of every scope */
	struct jaco_netmatch *ranges;
	size_t n_ranges;
	struct sources sources;
	struct resolvers resolvers;
	uint32_t serial;
	uint8_t domain[PACKET_NAME_MAX + PACKET_SLACK];
	size_t domain_n;
	uint8_t alias_zone[PACKET_NAME_MAX + PACKET_SLACK];
	size_t alias_zone_n; /* 0: none */
};
