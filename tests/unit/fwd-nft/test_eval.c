/* SPDX-License-Identifier: Apache-2.0
 *
 * test_eval.c - the rules' meaning, packet by packet, without a kernel.  The same claims are made
 * with real packets in tests/integration/fwd-nft/test_isolation.py. */
#include "daemons/fwd-nft/rules/eval.h"

#include <linux/netfilter.h>

#include "tests/unit/fwd-nft/cluster.h"

#define IP(a, b, c, d) ((uint32_t)(a) << 24 | (b) << 16 | (c) << 8 | (d))

/* In the cluster of cluster.h: */
#define SHOP_HERE    IP(10, 210, 0, 7)
#define SHOP_THERE   IP(10, 210, 1, 7)
#define BLOG_HERE    IP(10, 210, 2, 7) /* internal */
#define BLOG_GATEWAY IP(10, 210, 2, 1)
#define SHOP_GATEWAY IP(10, 210, 0, 1)
#define ZOO_THERE    IP(10, 210, 3, 7)
#define UNCLAIMED    IP(10, 210, 99, 7)
#define WORLD        IP(192, 0, 2, 1)

struct route {
	const char *in;
	uint32_t source;
	uint32_t destination;
	bool is_local;
	enum eval_result result;
	const char *comment; /* of the deciding rule, NULL: the policy */
};

static const struct jaco_cidr pool = NET(10, 210, 0, 0, 16);

static struct eval_packet packet_of(uint32_t source, uint32_t destination, bool is_ipv6)
{
	if (is_ipv6)
		return (struct eval_packet){.source = cluster_ip6(pool, source),
					    .destination = cluster_ip6(pool, destination)};
	return (struct eval_packet){.source = jaco_netmatch_ip_of_v4(source),
				    .destination = jaco_netmatch_ip_of_v4(destination)};
}

static void expect_one(const struct ruleset *ruleset, const struct route *route, bool is_ipv6)
{
	struct eval_packet packet = packet_of(route->source, route->destination, is_ipv6);
	struct eval_verdict verdict;

	strcpy(packet.in, route->in);
	verdict = eval_path(ruleset, &packet, route->is_local);
	JT_EQ(verdict.result, route->result);
	JT_EQ(verdict.rule != NULL, route->comment != NULL);
	if (route->comment)
		JT_STR(verdict.rule->comment, route->comment);
}

/* The same in both families. */
static void expect(const struct ruleset *ruleset, const struct route *route)
{
	expect_one(ruleset, route, false);
	expect_one(ruleset, route, true);
}

/* What @input asks for, and the same in IPv6. */
static void build(struct ruleset *ruleset, struct ruleset_input input)
{
	struct ruleset_subnet room[CLUSTER_SUBNETS];
	struct jaco_err err = JACO_ERR_INIT;

	cluster_add_ipv6(&input, room);
	input.mesh = "wg-jaco";
	JT_OK(build_ruleset(ruleset, &input, NULL, &err), &err);
}

JT_CASE(scopes_are_judged_by_both_addresses)
{
	static const struct route routes[] = {
		{"jaco-aaaa-0001", SHOP_HERE, SHOP_THERE, false, EVAL_ACCEPTED, "same scope"},
		{"wg-jaco", SHOP_THERE, SHOP_HERE, false, EVAL_ACCEPTED, "same scope"},
		{"jaco-aaaa-0001", SHOP_HERE, BLOG_HERE, false, EVAL_DROPPED, "another scope"},
		{"jaco-aaaa-0001", SHOP_HERE, ZOO_THERE, false, EVAL_DROPPED, "another scope"},
		{"wg-jaco", ZOO_THERE, SHOP_HERE, false, EVAL_DROPPED, "another scope"},
		/* a subnet this host has not heard of yet is not the world */
		{"wg-jaco", UNCLAIMED, SHOP_HERE, false, EVAL_DROPPED, "another scope"},
		{"jaco-aaaa-0001", SHOP_HERE, WORLD, false, EVAL_ACCEPTED, NULL},
		{"eth0", WORLD, SHOP_HERE, false, EVAL_DROPPED, "from outside the cluster"},
		{"eth0", WORLD, SHOP_THERE, false, EVAL_DROPPED, "from outside the cluster"},
		{"eth0", SHOP_THERE, SHOP_HERE, false, EVAL_DROPPED, "from outside the cluster"},
		{"eth0", WORLD, WORLD + 1, false, EVAL_ACCEPTED, NULL},
	};
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	build(&ruleset, cluster_input(4));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(routes); i++)
		expect(&ruleset, &routes[i]);
}

JT_CASE(a_gateway_answers_its_own_scope_only)
{
	static const struct route routes[] = {
		{"jaco-aaaa-0001", SHOP_HERE, SHOP_GATEWAY, true, EVAL_ACCEPTED, "same scope"},
		{"jaco-aaaa-0001", SHOP_HERE, BLOG_GATEWAY, true, EVAL_DROPPED, "another scope"},
		{"wg-jaco", SHOP_THERE, BLOG_GATEWAY, true, EVAL_DROPPED, "another scope"},
		{"eth0", WORLD, BLOG_GATEWAY, true, EVAL_DROPPED, "from outside the cluster"},
		{"eth0", WORLD, UNCLAIMED, true, EVAL_ACCEPTED, NULL},
		{"lo", WORLD, BLOG_GATEWAY, true, EVAL_ACCEPTED, NULL},
	};
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	build(&ruleset, cluster_input(4));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(routes); i++)
		expect(&ruleset, &routes[i]);
}

JT_CASE(a_bridge_emits_its_own_sources_only)
{
	static const struct route routes[] = {
		{"jaco-aaaa-0001", SHOP_THERE, SHOP_HERE, false, EVAL_DROPPED,
		 "source is not of this bridge"},
		{"jaco-aaaa-0001", WORLD, BLOG_HERE, false, EVAL_DROPPED,
		 "source is not of this bridge"},
		{"jaco-bbbb-0001", SHOP_HERE, SHOP_THERE, false, EVAL_DROPPED,
		 "source is not of this bridge"},
	};
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	build(&ruleset, cluster_input(4));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(routes); i++)
		expect(&ruleset, &routes[i]);
}

static const char *judge6(const struct ruleset *ruleset, const char *in, const char *source,
			  const char *destination)
{
	struct eval_packet packet = {.in = ""};
	struct eval_verdict verdict;

	strcpy(packet.in, in);
	JT_TRUE(jaco_netmatch_ip_parse(source, &packet.source));
	JT_TRUE(jaco_netmatch_ip_parse(destination, &packet.destination));
	verdict = eval_path(ruleset, &packet, true);
	return verdict.result == EVAL_DROPPED ? verdict.rule->comment : "";
}

JT_CASE(without_ipv6_networks_a_bridge_emits_link_local_sources_only)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	cluster_build(&ruleset, 4);
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "2001::", "2001:db8::1"),
	       "source is not of this bridge");
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "fe80::1", "ff02::1"), "");
	JT_STR(judge6(&ruleset, "eth0", "2001::", "2001:db8::1"), "");
}

/* Or it would reach, with a source that is of no scope, what its own source does not. */
JT_CASE(a_link_local_source_reaches_its_own_link_only)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	static const char other[] = "link-local source, address of another link";
	char own[JACO_NETMATCH_TEXT_BYTES], foreign[JACO_NETMATCH_TEXT_BYTES];
	struct jaco_netmatch_ip ip = cluster_ip6(pool, SHOP_GATEWAY);

	build(&ruleset, cluster_input(4));
	jaco_netmatch_ip_render(own, &ip);
	ip = cluster_ip6(pool, BLOG_GATEWAY);
	jaco_netmatch_ip_render(foreign, &ip);
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "fe80::1", own), "");
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "fe80::1", foreign), other);
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "fe80::1", "2001:db8::1"), other);
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "fe80::1", "fe80::2"), "");
	JT_STR(judge6(&ruleset, "jaco-aaaa-0001", "fe80::1", "ff02::1:ff00:1"), "");
	JT_STR(judge6(&ruleset, "eth0", "fe80::1", "2001:db8::1"), "");
}

/* It asks with its own address who has the gateway's. */
JT_CASE(an_internal_network_has_neighbour_discovery)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	struct jaco_netmatch_ip ip = cluster_ip6(pool, BLOG_HERE);
	char source[JACO_NETMATCH_TEXT_BYTES];

	build(&ruleset, cluster_input(4));
	jaco_netmatch_ip_render(source, &ip);
	JT_STR(judge6(&ruleset, "jaco-bbbb-0001", source, "ff02::1:ff00:1"), "");
	JT_STR(judge6(&ruleset, "jaco-bbbb-0001", source, "fe80::1"), "");
	JT_STR(judge6(&ruleset, "jaco-bbbb-0001", source, "ff05::1"),
	       "internal network, outside its scope");
}

JT_CASE(an_internal_network_answers_but_does_not_ask)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	build(&ruleset, cluster_input(4));
	for (int is_ipv6 = 0; is_ipv6 < 2; is_ipv6++) {
		struct eval_packet packet = packet_of(BLOG_HERE, WORLD, is_ipv6);

		strcpy(packet.in, "jaco-bbbb-0001");
		JT_EQ(eval_path(&ruleset, &packet, false).result, EVAL_DROPPED);
		JT_EQ(eval_path(&ruleset, &packet, true).result, EVAL_DROPPED);
		packet.is_known = true;
		JT_EQ(eval_path(&ruleset, &packet, false).result, EVAL_ACCEPTED);
	}
}

JT_CASE(only_what_leaves_the_pool_is_masqueraded)
{
	static const struct {
		uint32_t source, destination;
		enum eval_result result;
	} ways[] = {
		{SHOP_HERE, WORLD, EVAL_MASQUERADED},
		{SHOP_HERE, SHOP_THERE, EVAL_ACCEPTED},
		{BLOG_HERE, WORLD, EVAL_ACCEPTED},
		{WORLD + 1, WORLD, EVAL_ACCEPTED},
	};
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	const struct ruleset_chain *chain;

	build(&ruleset, cluster_input(4));
	chain = ruleset_find_chain(&ruleset, "postrouting");
	for (size_t i = 0; i < 2 * JACO_ARRAY_SIZE(ways); i++) {
		struct eval_packet packet =
			packet_of(ways[i / 2].source, ways[i / 2].destination, i % 2);

		strcpy(packet.out, "eth0");
		JT_EQ(eval_chain(&ruleset, chain, &packet).result, ways[i / 2].result);
	}
}

JT_CASE(members_inside_the_pool_reach_containers)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	struct ruleset_input input = cluster_input(4);
	uint32_t node = IP(10, 210, 255, 2);
	struct jaco_err err = JACO_ERR_INIT;

	input.mesh = "wg-jaco";
	input.nodes = &node;
	input.n_nodes = 1;
	JT_OK(build_ruleset(&ruleset, &input, NULL, &err), &err);
	expect_one(&ruleset,
		   &(struct route){"wg-jaco", node, SHOP_HERE, false, EVAL_ACCEPTED, NULL}, false);
	expect_one(&ruleset,
		   &(struct route){"jaco-aaaa-0001", SHOP_HERE, node, false, EVAL_ACCEPTED, NULL},
		   false);
}

JT_CASE(a_masked_address_of_another_length_opens_nothing)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	struct ruleset_subnet subnets[] = {
		{NET(10, 210, 0, 0, 24), "a", "x", "n1", "b1"},
		{NET(10, 210, 1, 0, 24), "b", "x", "n1", "b2"},
		{NET(10, 210, 4, 0, 22), "a", "x", "n2", NULL},
	};
	struct ruleset_input input = {
		.pool = NET(10, 210, 0, 0, 16), .prefix = 22, .subnets = subnets, .n_subnets = 3};

	build(&ruleset, input);
	/* 10.210.1.7 masked to /22 is 10.210.0.0, which is a's key */
	expect(&ruleset, &(struct route){"b2", IP(10, 210, 1, 7), IP(10, 210, 4, 7), false,
					 EVAL_DROPPED, "another scope"});
	expect(&ruleset, &(struct route){"b1", IP(10, 210, 1, 7), IP(10, 210, 4, 7), false,
					 EVAL_DROPPED, "source is not of this bridge"});
	expect(&ruleset, &(struct route){"b1", IP(10, 210, 0, 7), IP(10, 210, 7, 7), false,
					 EVAL_ACCEPTED, "same scope"});
}

/* shop-api is on front (0) and back (1) here; store is on back of n2 (4), web on front of n2
 * (2). */
JT_CASE(a_container_of_two_networks_reaches_both_elsewhere)
{
	struct ruleset_subnet subnets[] = {
		{NET(10, 210, 0, 0, 24), "shop", "front", "n1", "f1"},
		{NET(10, 210, 1, 0, 24), "shop", "back", "n1", "k1"},
		{NET(10, 210, 2, 0, 24), "shop", "front", "n2", NULL},
		{NET(10, 210, 4, 0, 24), "shop", "back", "n2", NULL},
	};
	const uint32_t front = IP(10, 210, 0, 5), back = IP(10, 210, 1, 5);
	const struct ruleset_home home = {{jaco_netmatch_ip_of_v4(front), cluster_ip6(pool, front),
					   jaco_netmatch_ip_of_v4(back), cluster_ip6(pool, back)},
					  4};
	struct ruleset_input input = {.pool = NET(10, 210, 0, 0, 16),
				      .prefix = 24,
				      .subnets = subnets,
				      .n_subnets = 4,
				      .homes = &home,
				      .n_homes = 1};
	static const struct route routes[] = {
		/* its question; a new connection to its first address is not an answer */
		{"f1", IP(10, 210, 0, 5), IP(10, 210, 4, 7), false, EVAL_ACCEPTED,
		 "container of two networks"},
		{"wg-jaco", IP(10, 210, 4, 7), IP(10, 210, 0, 5), false, EVAL_DROPPED,
		 "another scope"},
		/* its answer comes in by the bridge of its default route */
		{"f1", IP(10, 210, 1, 5), IP(10, 210, 4, 7), false, EVAL_ACCEPTED, "same scope"},
		{"wg-jaco", IP(10, 210, 4, 7), IP(10, 210, 1, 5), false, EVAL_ACCEPTED,
		 "same scope"},
		/* its neighbours on one network have none of that, and it relays for nobody */
		{"f1", IP(10, 210, 0, 6), IP(10, 210, 4, 7), false, EVAL_DROPPED, "another scope"},
		{"f1", IP(10, 210, 1, 6), IP(10, 210, 4, 7), false, EVAL_DROPPED,
		 "source is not of this bridge"},
		{"f1", IP(10, 210, 2, 7), IP(10, 210, 4, 7), false, EVAL_DROPPED,
		 "source is not of this bridge"},
		{"wg-jaco", IP(10, 210, 4, 7), IP(10, 210, 0, 6), false, EVAL_DROPPED,
		 "another scope"},
	};
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	const struct ruleset_chain *postrouting;

	build(&ruleset, input);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(routes); i++)
		expect(&ruleset, &routes[i]);
	postrouting = ruleset_find_chain(&ruleset, "postrouting");
	for (int is_ipv6 = 0; is_ipv6 < 2; is_ipv6++) {
		struct eval_packet packet = packet_of(front, IP(10, 210, 4, 7), is_ipv6);

		strcpy(packet.out, "wg-jaco");
		JT_STR(eval_chain(&ruleset, postrouting, &packet).rule->comment,
		       "container of two networks");
		packet = packet_of(back, IP(10, 210, 4, 7), is_ipv6); /* right already */
		strcpy(packet.out, "wg-jaco");
		JT_EQ(eval_chain(&ruleset, postrouting, &packet).result, EVAL_ACCEPTED);
		/* the answer, after conntrack has put the first address back */
		packet = packet_of(IP(10, 210, 4, 7), front, is_ipv6);
		strcpy(packet.in, "wg-jaco");
		packet.is_known = true;
		JT_STR(eval_path(&ruleset, &packet, false).rule->comment,
		       "answer to a container of two networks");
	}
}

/* shop-web is in its own network (0) and in the shared one (1). */
JT_CASE(members_of_a_shared_network_are_one_scope)
{
	struct ruleset_subnet subnets[] = {
		{NET(10, 210, 0, 0, 24), "shop", "front", "n1", "f1"},
		{NET(10, 210, 1, 0, 24), "shop", "data", "n1", "s1", .shared = "databases"},
		{NET(10, 210, 2, 0, 24), "db", "net", "n1", "d1", .shared = "databases"},
		{NET(10, 210, 3, 0, 24), "wiki", "data", "n2", NULL, .shared = "databases"},
		{NET(10, 210, 4, 0, 24), "zoo", "databases", "n1", "z1"},
		{NET(10, 210, 5, 0, 24), "blog", "data", "n1", "b1", .shared = "other"},
	};
	const uint32_t front = IP(10, 210, 0, 5), data = IP(10, 210, 1, 5);
	const struct ruleset_home home = {{jaco_netmatch_ip_of_v4(front), cluster_ip6(pool, front),
					   jaco_netmatch_ip_of_v4(data), cluster_ip6(pool, data)},
					  4};
	struct ruleset_input input = {.pool = NET(10, 210, 0, 0, 16),
				      .prefix = 24,
				      .subnets = subnets,
				      .n_subnets = JACO_ARRAY_SIZE(subnets),
				      .homes = &home,
				      .n_homes = 1};
	static const struct route routes[] = {
		{"d1", IP(10, 210, 2, 7), IP(10, 210, 1, 5), false, EVAL_ACCEPTED, "same scope"},
		{"wg-jaco", IP(10, 210, 3, 7), IP(10, 210, 2, 7), false, EVAL_ACCEPTED,
		 "same scope"},
		{"f1", IP(10, 210, 0, 5), IP(10, 210, 2, 7), false, EVAL_ACCEPTED,
		 "container of two networks"},
		{"f1", IP(10, 210, 0, 6), IP(10, 210, 2, 7), false, EVAL_DROPPED, "another scope"},
		{"d1", IP(10, 210, 2, 7), IP(10, 210, 0, 5), false, EVAL_DROPPED, "another scope"},
		{"z1", IP(10, 210, 4, 7), IP(10, 210, 2, 7), false, EVAL_DROPPED, "another scope"},
		{"b1", IP(10, 210, 5, 7), IP(10, 210, 2, 7), false, EVAL_DROPPED, "another scope"},
		{"d1", IP(10, 210, 1, 5), IP(10, 210, 3, 7), false, EVAL_DROPPED,
		 "source is not of this bridge"},
	};
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	build(&ruleset, input);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(routes); i++)
		expect(&ruleset, &routes[i]);
}

JT_CASE(a_rule_nobody_of_us_wrote_is_unknown)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	struct ruleset_chain *chain;
	struct eval_packet packet = packet_of(SHOP_HERE, SHOP_THERE, false);

	cluster_build(&ruleset, 4);
	strcpy(packet.in, "jaco-aaaa-0001");
	chain = ruleset_find_chain(&ruleset, "forward");
	chain->rules[0] = (struct ruleset_rule){.n_exprs = 1, .exprs = {{.op = RULESET_OTHER}}};
	JT_EQ(eval_path(&ruleset, &packet, false).result, EVAL_UNKNOWN);
}

JT_MAIN(JT_RUN(scopes_are_judged_by_both_addresses), JT_RUN(a_gateway_answers_its_own_scope_only),
	JT_RUN(a_bridge_emits_its_own_sources_only),
	JT_RUN(without_ipv6_networks_a_bridge_emits_link_local_sources_only),
	JT_RUN(a_link_local_source_reaches_its_own_link_only),
	JT_RUN(an_internal_network_has_neighbour_discovery),
	JT_RUN(an_internal_network_answers_but_does_not_ask),
	JT_RUN(only_what_leaves_the_pool_is_masqueraded),
	JT_RUN(members_inside_the_pool_reach_containers),
	JT_RUN(a_masked_address_of_another_length_opens_nothing),
	JT_RUN(a_container_of_two_networks_reaches_both_elsewhere),
	JT_RUN(members_of_a_shared_network_are_one_scope),
	JT_RUN(a_rule_nobody_of_us_wrote_is_unknown))
