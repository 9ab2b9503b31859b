/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/ipamd/pool.h"

#include <stdio.h>

#include "libjaco/base/str.h"
#include "libjaco/model/meshaddr.h"
#include "tests/lib/test.h"

static struct jaco_cidr cidr(const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidr out = {0};

	JT_OK(jaco_cidr_parse(text, &out, &err), &err);
	return out;
}

static void claim(struct pool *pool, const char *deployment, const char *network, const char *host,
		  const char *subnet, uint32_t scope)
{
	struct pool_claim claim = {.cidr = cidr(subnet), .scope = scope};

	jaco_str_copy(claim.deployment, sizeof(claim.deployment), deployment);
	jaco_str_copy(claim.network, sizeof(claim.network), network);
	jaco_str_copy(claim.host, sizeof(claim.host), host);
	pool_add(pool, &claim);
}

static void picks(struct pool *pool, const char *network, unsigned bits, const char *want)
{
	struct jaco_err err = JACO_ERR_INIT;
	char text[JACO_CIDR_TEXT_BYTES];
	struct jaco_cidr net;

	JT_OK(pool_pick(pool, "shop", network, "n1", bits, &net, &err), &err);
	jaco_cidr_render(text, net);
	JT_STR(text, want);
}

JT_CASE(the_first_claim_is_the_first_block)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	picks(&pool, "front", 24, "10.244.0.0/24");
}

JT_CASE(pick_takes_the_lowest_gap_whatever_the_order_of_claims)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	claim(&pool, "a", "x", "n1", "10.244.3.0/24", 1);
	claim(&pool, "a", "x", "n2", "10.244.0.0/24", 1);
	claim(&pool, "a", "x", "n3", "10.244.1.0/24", 1);
	picks(&pool, "front", 24, "10.244.2.0/24");
}

JT_CASE(networks_of_others_are_left_out_while_there_is_other_room)
{
	const struct pool_route engines[] = {{cidr("10.244.0.0/23"), "docker0"},
					     {cidr("10.244.3.128/25"), "br-1"}};
	const struct pool_route all = {cidr("10.244.0.0/17"), "tun0"};
	const struct pool_route more[] = {all, {cidr("10.244.128.0/17"), "tun1"}};
	const struct pool_route *route;
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	pool.foreign = engines;
	pool.n_foreign = 2;
	picks(&pool, "front", 24, "10.244.2.0/24");
	claim(&pool, "a", "x", "n1", "10.244.2.0/24", 1);
	JT_NULL(pool_find_clash(&pool, &route));
	picks(&pool, "front", 24, "10.244.4.0/24");
	pool.foreign = more;
	picks(&pool, "front", 24, "10.244.0.0/24"); /* rather than none */
	JT_STR(pool_find_clash(&pool, &route)->network, "x");
	JT_STR(route->iface, "tun0");
	JT_TRUE(pool_is_cut_off(&pool, &pool.claims[0], route, "n1"));
	JT_FALSE(pool_is_cut_off(&pool, &pool.claims[0], route,
				 "n2")); /* that way is the longer prefix */
	JT_TRUE(pool_is_cut_off(&pool, &pool.claims[0], &engines[1], "n2"));
}

JT_CASE(a_written_subnet_gives_way_to_networks_of_a_node_that_joined_later)
{
	const struct pool_route theirs = {cidr("172.18.0.0/16"), "br-1"};
	const struct pool_route *route;
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	claim(&pool, "shop", "front", "n1", "172.18.3.0/24", 1);
	JT_NULL(pool_find_clash(&pool, &route));
	pool.routes = &theirs;
	pool.n_routes = 1;
	JT_STR(pool_find_clash(&pool, &route)->network, "front");
	JT_TRUE(pool_is_cut_off(&pool, &pool.claims[0], route, "n2"));
}

JT_CASE(pick_is_stable_for_an_owner_even_with_another_prefix)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	claim(&pool, "shop", "front", "n1", "10.244.7.0/24", 3);
	picks(&pool, "front", 24, "10.244.7.0/24");
	picks(&pool, "front", 26, "10.244.7.0/24");
}

JT_CASE(blocks_of_mixed_sizes_stay_aligned_and_apart)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	claim(&pool, "a", "x", "n1", "10.244.0.0/26", 1);
	picks(&pool, "big", 22, "10.244.4.0/22");
	picks(&pool, "small", 26, "10.244.0.64/26");
	claim(&pool, "a", "y", "n1", "10.244.0.0/20", 2); /* overlaps the first: still occupied */
	picks(&pool, "small", 26, "10.244.16.0/26");
}

JT_CASE(claims_outside_the_range_do_not_disturb)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	claim(&pool, "a", "x", "n1", "10.9.0.0/24", 1);
	claim(&pool, "a", "x", "n2", "10.250.0.0/24", 1);
	picks(&pool, "front", 24, "10.244.0.0/24");
}

JT_CASE(exhaustion_says_how_many_and_spares_the_mesh_block)
{
	jaco_auto(pool) struct pool pool;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidr net;
	char network[16], text[JACO_CIDR_TEXT_BYTES];

	pool_init(&pool, cidr("10.244.0.0/20"));
	for (int i = 0; i < 15; i++) {
		snprintf(network, sizeof(network), "net%d", i);
		JT_OK(pool_pick(&pool, "shop", network, "n1", 24, &net, &err), &err);
		jaco_cidr_render(text, net);
		claim(&pool, "shop", network, "n1", text, (uint32_t)i + 1);
		JT_FALSE(jaco_cidr_overlaps(net, jaco_meshaddr_block(pool.range)));
	}
	JT_FAILS_WITH(pool_pick(&pool, "shop", "one-more", "n1", 24, &net, &err),
		      SUBNET_POOL_EXHAUSTED, "no free /24: 15 subnets in use of 15", &err);
	JT_STR(jaco_err_get_detail(&err, "used"), "15");
}

JT_CASE(the_last_block_of_the_address_space_does_not_wrap)
{
	jaco_auto(pool) struct pool pool;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidr net;

	pool_init(&pool, cidr("255.255.240.0/20"));
	claim(&pool, "a", "x", "n1", "255.255.240.0/21", 1);
	claim(&pool, "a", "x", "n2", "255.255.248.0/21", 1);
	JT_FAILS_WITH(pool_pick(&pool, "shop", "front", "n1", 24, &net, &err),
		      SUBNET_POOL_EXHAUSTED, "255.255.240.0/20", &err);
}

JT_CASE(a_scope_id_is_one_per_network_over_all_hosts)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	claim(&pool, "shop", "front", "n2", "10.244.0.0/24", 7);
	JT_EQ(pool_scope(&pool, "shop", "front", 9), 7);
	JT_EQ(pool_scope(&pool, "shop", "back", 9), 9);
	JT_EQ(pool_scope(&pool, "blog", "front", 9), 9);
}

JT_CASE(a_foreign_route_inside_or_around_the_pool_is_refused)
{
	struct pool_route inside = {.cidr = cidr("10.244.9.0/24"), .iface = "tun0"};
	struct pool_route around = {.cidr = cidr("10.0.0.0/8"), .iface = "vpn"};
	struct pool_route fine[] = {
		{.cidr = cidr("0.0.0.0/0"), .iface = "eth0"},
		{.cidr = cidr("192.168.1.0/24"), .iface = "eth0"},
		{.cidr = cidr("10.244.9.0/24"), .iface = "jaco-ab12-cd34"},
		{.cidr = cidr("10.244.1.0/24"), .iface = "wg-jaco"},
	};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidr range = cidr("10.244.0.0/16");

	JT_OK(pool_check_routes(range, fine, JACO_ARRAY_SIZE(fine), "wg-jaco", &err), &err);
	JT_FAILS_WITH(pool_check_routes(range, &inside, 1, "wg-jaco", &err), VALIDATION_FAILED,
		      "overlaps 10.244.9.0/24, which this host routes to tun0", &err);
	JT_FAILS_WITH(pool_check_routes(range, &around, 1, "wg-jaco", &err), VALIDATION_FAILED,
		      "10.0.0.0/8", &err);
}

static void picks_written(const struct pool *pool, const char *subnet, const char *const *addresses,
			  const char *want)
{
	struct pool_wish wish = {.subnet = subnet ? cidr(subnet) : (struct jaco_cidr){.bits = 0}};
	char text[JACO_CIDR_TEXT_BYTES] = "";
	struct jaco_cidr net;
	uint32_t addrs[8];

	for (; addresses && addresses[wish.n]; wish.n++)
		JT_TRUE(jaco_ipv4_parse(addresses[wish.n], &addrs[wish.n]));
	wish.addresses = addrs;
	if (pool_pick_written(pool, &wish, 24, &net))
		jaco_cidr_render(text, net);
	JT_STR(text, want);
}

JT_CASE(a_written_subnet_is_taken_as_far_as_one_may_be_large)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	picks_written(&pool, NULL, NULL, "");
	picks_written(&pool, "172.22.1.0/24", (const char *[]){"172.22.1.254", NULL},
		      "172.22.1.0/24");
	picks_written(&pool, "172.18.0.0/16", (const char *[]){"172.18.0.42", NULL},
		      "172.18.0.0/24");
	picks_written(&pool, "172.18.0.0/16", (const char *[]){"172.18.3.1", "172.18.9.2", NULL},
		      "172.18.0.0/20");
	picks_written(&pool, "172.18.0.0/16", NULL, "172.18.0.0/24");
	picks_written(&pool, "172.30.9.8/29", (const char *[]){"172.30.9.10", NULL},
		      "172.30.9.0/28");
	picks_written(&pool, NULL, (const char *[]){"10.5.0.2", "10.5.0.3", NULL}, "10.5.0.0/24");
}

JT_CASE(a_written_subnet_takes_nothing_from_anybody)
{
	struct pool_route lan = {.cidr = cidr("192.168.1.0/24"), .iface = "eth0"};
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	pool.routes = &lan;
	pool.n_routes = 1;
	claim(&pool, "a", "x", "n1", "172.20.0.0/24", 1);
	picks_written(&pool, "192.168.0.0/20", NULL, "");
	picks_written(&pool, "172.20.0.0/24", NULL, "");
	picks_written(&pool, "10.244.255.0/24", NULL, ""); /* addresses of the nodes */
	picks_written(&pool, "127.0.0.0/24", NULL, "");
	picks_written(&pool, "224.0.1.0/24", NULL, "");
}

JT_CASE(impossible_sizes_are_refused)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(pool_check(cidr("10.244.0.0/16"), 24, &err), &err);
	JT_FAILS_WITH(pool_check(cidr("10.244.0.0/24"), 26, &err), VALIDATION_FAILED, "/8 to /20",
		      &err);
	JT_FAILS_WITH(pool_check(cidr("10.244.1.0/16"), 24, &err), VALIDATION_FAILED, "beyond",
		      &err);
	JT_FAILS_WITH(pool_check(cidr("10.244.0.0/16"), 29, &err), VALIDATION_FAILED, "20 to 28",
		      &err);
	JT_FAILS_WITH(pool_check(cidr("10.244.0.0/20"), 20, &err), VALIDATION_FAILED, "longer",
		      &err);
}

JT_CASE(a_freed_subnet_with_a_remembered_address_is_claimed_last)
{
	struct lease_avoid remembered = {.addr = cidr("10.244.0.0/24").addr + 2};
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/19"));
	pool.avoided = (struct lease_avoided){&remembered, 1};
	picks(&pool, "front", 24, "10.244.1.0/24");
	picks(&pool, "front", 20, "10.244.0.0/20"); /* the other half has the mesh */
}

/* Claim as ipamd does; returns the prefix length, or 0 if the pool is exhausted. */
static unsigned claim_for(struct pool *pool, size_t containers, size_t n_members)
{
	struct pool_need need = {.bits = 24, .containers = containers, .n_members = n_members};
	struct pool_claim new = {.deployment = "other"};
	struct jaco_err err = JACO_ERR_INIT;

	if (pool_pick(pool, "shop", "front", "n1", pool_choose_bits(pool, &need), &new.cidr, &err) <
	    0)
		return 0;
	pool_add(pool, &new);
	pool->is_sorted = pool->n < 2 || pool->claims[pool->n - 2].cidr.addr < new.cidr.addr;
	return new.cidr.bits;
}

JT_CASE(the_default_pool_holds_what_the_manual_says)
{
	static const size_t table[][3] = {{1, 240, 240}, {3, 208, 752}, {50, 32, 3568}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(table); i++) {
		jaco_auto(pool) struct pool pool;
		size_t n[POOL_BITS_MAX + 1] = {0};
		unsigned bits;

		pool_init(&pool, cidr("10.244.0.0/16"));
		while ((bits = claim_for(&pool, 4, table[i][0])))
			n[bits]++;
		JT_EQ(n[24], table[i][1]);
		JT_EQ(n[28], table[i][2]);
		JT_EQ(pool.n, n[24] + n[28]);
	}
}

/* Each has two networks on 6 nodes.  Every 10th is crowded, and every 20th runs on all nodes. */
JT_CASE(fifty_nodes_with_200_deployments_fit_the_default_pool)
{
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/16"));
	for (size_t deployment = 0; deployment < 200; deployment++) {
		size_t containers = deployment % 10 == 5 ? 9 : 1 + deployment % 4;

		for (size_t i = 0; i < (deployment % 20 ? 12 : 56); i++) {
			unsigned bits = claim_for(&pool, containers, 50);

			JT_EQ(bits > 0 && (1u << (32 - bits)) - 3 >= 3 * containers, true);
		}
	}
	for (size_t i = 0; i < pool.n; i++)
		for (size_t k = 0; k < i; k++)
			if (jaco_cidr_overlaps(pool.claims[i].cidr, pool.claims[k].cidr))
				fail();
}

JT_CASE(a_small_subnet_is_outgrown_only_if_a_larger_one_is_free)
{
	struct pool_need need = {.bits = 24, .containers = 4, .n_members = 50};
	struct jaco_cidr small = cidr("10.244.8.0/28");
	jaco_auto(pool) struct pool pool;

	pool_init(&pool, cidr("10.244.0.0/20"));
	claim(&pool, "blog", "front", "n1", "10.244.0.0/21", 1);
	claim(&pool, "shop", "back", "n1", "10.244.8.0/28", 2);
	JT_EQ(pool_is_outgrown(&pool, small, &need), false);
	need.containers = 20;
	JT_EQ(pool_is_outgrown(&pool, small, &need), true);
	JT_EQ(pool_choose_bits(&pool, &need), 26);
	while (claim_for(&pool, 500, 50))
		;
	JT_EQ(pool_is_outgrown(&pool, small, &need), false);
}

JT_MAIN(JT_RUN(the_default_pool_holds_what_the_manual_says),
	JT_RUN(fifty_nodes_with_200_deployments_fit_the_default_pool),
	JT_RUN(a_small_subnet_is_outgrown_only_if_a_larger_one_is_free),
	JT_RUN(the_first_claim_is_the_first_block),
	JT_RUN(a_freed_subnet_with_a_remembered_address_is_claimed_last),
	JT_RUN(pick_takes_the_lowest_gap_whatever_the_order_of_claims),
	JT_RUN(pick_is_stable_for_an_owner_even_with_another_prefix),
	JT_RUN(blocks_of_mixed_sizes_stay_aligned_and_apart),
	JT_RUN(claims_outside_the_range_do_not_disturb),
	JT_RUN(exhaustion_says_how_many_and_spares_the_mesh_block),
	JT_RUN(the_last_block_of_the_address_space_does_not_wrap),
	JT_RUN(a_scope_id_is_one_per_network_over_all_hosts),
	JT_RUN(a_foreign_route_inside_or_around_the_pool_is_refused),
	JT_RUN(networks_of_others_are_left_out_while_there_is_other_room),
	JT_RUN(a_written_subnet_gives_way_to_networks_of_a_node_that_joined_later),
	JT_RUN(impossible_sizes_are_refused),
	JT_RUN(a_written_subnet_is_taken_as_far_as_one_may_be_large),
	JT_RUN(a_written_subnet_takes_nothing_from_anybody))
