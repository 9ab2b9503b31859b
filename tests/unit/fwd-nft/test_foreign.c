/* SPDX-License-Identifier: Apache-2.0
 *
 * test_foreign.c - when what an engine or the host does in a chain of its own concerns us. */
#include "daemons/fwd-nft/host/foreign.h"

#include <linux/netfilter.h>

#include "tests/unit/fwd-nft/cluster.h"

/* "ip daddr <address>[/mask] drop" as Docker 28 writes it. */
static struct ruleset_rule drop_to(uint8_t a, uint8_t b, uint8_t c, uint8_t d, uint32_t verdict)
{
	return (struct ruleset_rule){
		.n_exprs = 4,
		.exprs =
			{
				{.op = RULESET_PAYLOAD, .key = 16, .len = 4},
				{.op = RULESET_CMP, .len = 4, .data = {a, b, c, d}},
				{.op = RULESET_COUNTER},
				{.op = RULESET_VERDICT, .key = verdict},
			},
	};
}

static bool concerns(struct ruleset_rule rule)
{
	struct ruleset_chain chain = {.rules = &rule, .n_rules = 1};
	struct jaco_netmatch pool = jaco_netmatch_of_cidr(NET(10, 210, 0, 0, 16));

	return foreign_drops_ours(&chain, &pool);
}

/* "ip6 daddr <address> drop", and "ip6 daddr <address>/64 drop" when @bytes is 8. */
static bool concerns6(const char *text, uint8_t bytes)
{
	struct ruleset_rule rule = {
		.n_exprs = 3,
		.exprs =
			{
				{.op = RULESET_PAYLOAD, .key = 24, .len = bytes},
				{.op = RULESET_CMP, .len = bytes},
				{.op = RULESET_VERDICT, .key = NF_DROP},
			},
	};
	struct ruleset_chain chain = {.rules = &rule, .n_rules = 1};
	struct jaco_netmatch pool = jaco_ip6_net(CLUSTER_ID, NET(10, 210, 0, 0, 16));
	struct jaco_netmatch_ip ip;

	JT_TRUE(jaco_netmatch_ip_parse(text, &ip));
	memcpy(rule.exprs[1].data, ip.b, bytes);
	return foreign_drops_ours(&chain, &pool);
}

JT_CASE(drop_of_a_cluster_ipv6_address_is_detected)
{
	char ours[JACO_NETMATCH_TEXT_BYTES];
	struct jaco_netmatch_ip ip =
		cluster_ip6(NET(10, 210, 0, 0, 16), 10u << 24 | 210u << 16 | 7);

	jaco_netmatch_ip_render(ours, &ip);
	JT_TRUE(concerns6(ours, 16));
	JT_FALSE(concerns6(ours, 8)); /* of the whole /64: nothing that an engine writes */
	JT_FALSE(concerns6("2001:db8::7", 16));
}

JT_CASE(drop_of_a_cluster_address_is_detected)
{
	JT_TRUE(concerns(drop_to(10, 210, 3, 2, NF_DROP)));
	JT_FALSE(concerns(drop_to(172, 17, 0, 2, NF_DROP)));
	JT_FALSE(concerns(drop_to(10, 210, 3, 2, NF_ACCEPT)));
}

JT_CASE(drop_by_source_or_by_our_own_rule_is_ignored)
{
	struct ruleset_rule rule = drop_to(10, 210, 3, 2, NF_DROP);

	rule.exprs[0].key = 12;
	JT_FALSE(concerns(rule));
	rule.exprs[0].key = 16;
	rule.exprs[1].invert = true;
	JT_FALSE(concerns(rule));
	rule.exprs[1].invert = false;
	strcpy(rule.comment, FOREIGN_MESH);
	JT_FALSE(concerns(rule));
}

/* "ip saddr 10.210.3.0/24 <end>" in as many bytes as the prefix has, as netavark's rules are read
 * back. */
static bool translates(uint8_t b, struct ruleset_expr end)
{
	struct ruleset_rule rule = {
		.n_exprs = 4,
		.exprs =
			{
				{.op = RULESET_PAYLOAD, .key = 12, .len = 3},
				{.op = RULESET_CMP, .len = 3, .data = {10, b, 3}},
				{.op = RULESET_COUNTER},
				end,
			},
	};
	struct ruleset_chain chain = {.rules = &rule, .n_rules = 1};
	struct jaco_netmatch pool = jaco_netmatch_of_cidr(NET(10, 210, 0, 0, 16));

	return foreign_translates_ours(&chain, &pool);
}

JT_CASE(jump_or_masquerade_for_cluster_sources_counts_as_nat)
{
	JT_TRUE(translates(210, (struct ruleset_expr){.op = RULESET_OTHER, .set = "immediate"}));
	JT_TRUE(translates(210, (struct ruleset_expr){.op = RULESET_MASQUERADE}));
	JT_FALSE(translates(88, (struct ruleset_expr){.op = RULESET_MASQUERADE}));
	JT_FALSE(translates(210, (struct ruleset_expr){.op = RULESET_VERDICT, .key = NF_ACCEPT}));
}

static bool may_drop(uint32_t policy, struct ruleset_expr end, const char *comment)
{
	struct ruleset_rule rule = {.n_exprs = 2, .exprs = {{.op = RULESET_COUNTER}, end}};
	struct ruleset_chain chain = {.policy = policy, .rules = &rule, .n_rules = 1};

	strcpy(rule.comment, comment);
	return foreign_may_drop(&chain);
}

JT_CASE(a_host_that_only_accepts_needs_no_rule_of_ours)
{
	const struct ruleset_expr accept = {.op = RULESET_VERDICT, .key = NF_ACCEPT},
				  drop = {.op = RULESET_VERDICT, .key = NF_DROP},
				  jump = {.op = RULESET_OTHER, .set = "immediate"};

	JT_FALSE(may_drop(NF_ACCEPT, accept, ""));
	JT_TRUE(may_drop(NF_DROP, accept, ""));
	JT_TRUE(may_drop(NF_ACCEPT, drop, ""));
	JT_TRUE(may_drop(NF_ACCEPT, jump, ""));
	JT_FALSE(may_drop(NF_ACCEPT, jump, FOREIGN_NAMES));
}

JT_MAIN(JT_RUN(drop_of_a_cluster_address_is_detected),
	JT_RUN(drop_of_a_cluster_ipv6_address_is_detected),
	JT_RUN(drop_by_source_or_by_our_own_rule_is_ignored),
	JT_RUN(jump_or_masquerade_for_cluster_sources_counts_as_nat),
	JT_RUN(a_host_that_only_accepts_needs_no_rule_of_ours))
