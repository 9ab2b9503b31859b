/* SPDX-License-Identifier: Apache-2.0
 *
 * cluster.h - a small cluster for the firewall's tests: two deployments, two hosts, seen from
 * n1. */
#pragma once

#include "daemons/fwd-nft/rules/build.h"
#include "libjaco/model/ip6.h"
#include "tests/lib/test.h"

#define NET(a, b, c, d, len)                                                                       \
	((struct jaco_cidr){(uint32_t)(a) << 24 | (b) << 16 | (c) << 8 | (d), len})

static struct ruleset_subnet cluster_subnets[] = {
	{NET(10, 210, 2, 0, 24), "blog", "default", "n1", "jaco-bbbb-0001", .is_internal = true},
	{NET(10, 210, 0, 0, 24), "shop", "web", "n1", "jaco-aaaa-0001"},
	{NET(10, 210, 1, 0, 24), "shop", "web", "n2", NULL},
	{NET(10, 210, 3, 0, 24), "zoo", "default", "n2", NULL},
};

static inline struct ruleset_input cluster_input(size_t n_subnets)
{
	return (struct ruleset_input){.pool = NET(10, 210, 0, 0, 16), .prefix = 24,
				      .subnets = cluster_subnets, .n_subnets = n_subnets};
}

#define CLUSTER_ID      "5d9a0b53-5a52-4c0f-a3c6-2d1c5b3c1f4e"
#define CLUSTER_SUBNETS 8

/* The IPv6 address of who has @address in IPv4; what is outside the pool gets one of 2001:db8::. */
static inline struct jaco_netmatch_ip cluster_ip6(struct jaco_cidr pool, uint32_t address)
{
	struct jaco_netmatch world = {.ip.b = {0x20, 0x01, 0x0d, 0xb8}};
	struct jaco_netmatch inside = jaco_ip6_net(CLUSTER_ID, pool);

	return jaco_ip6_of(jaco_cidr_contains(pool, address) ? &inside : &world, address);
}

/* @input with IPv6 in each of its subnets, which are copied to @room. */
static inline void cluster_add_ipv6(struct ruleset_input *input,
				    struct ruleset_subnet room[static CLUSTER_SUBNETS])
{
	JT_TRUE(input->n_subnets <= CLUSTER_SUBNETS);
	for (size_t i = 0; i < input->n_subnets; i++) {
		room[i] = input->subnets[i];
		room[i].cidr6 = jaco_ip6_net(CLUSTER_ID, room[i].cidr);
	}
	input->subnets = room;
	input->pool6 = jaco_ip6_net(CLUSTER_ID, input->pool);
}

static inline void cluster_build(struct ruleset *ruleset, size_t n_subnets)
{
	struct ruleset_input input = cluster_input(n_subnets);
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(build_ruleset(ruleset, &input, NULL, &err), &err);
}
