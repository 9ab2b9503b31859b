/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/ip6.h"

#include "tests/lib/test.h"

#define CLUSTER "6d0d2a4e-8c0f-4a55-9d4e-3f1f6e0b7a10"

static struct jaco_netmatch net_of(const char *cluster_id, const char *text)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_cidr cidr = {.bits = 0};

	JT_EQ(jaco_cidr_parse(text, &cidr, &err), 0);
	return jaco_ip6_net(cluster_id, cidr);
}

JT_CASE(container_ipv6_address_embeds_its_ipv4_address)
{
	struct jaco_netmatch pool = net_of(CLUSTER, "10.244.0.0/16");
	struct jaco_netmatch subnet = net_of(CLUSTER, "10.244.3.0/24");
	struct jaco_netmatch_ip ip = jaco_ip6_of(&subnet, 0x0af40307);
	char text[JACO_NETMATCH_TEXT_BYTES];

	jaco_netmatch_render(text, &subnet);
	JT_STR(text, "fda2:52ef:9705::af4:300/120");
	(void)jaco_netmatch_ip_render(text, &ip);
	JT_STR(text, "fda2:52ef:9705::af4:307");
	JT_EQ(pool.bits, 112);
	JT_TRUE(jaco_netmatch_contains(&pool, &ip) && jaco_netmatch_contains(&subnet, &ip));
}

JT_CASE(each_cluster_has_its_own_ula_prefix)
{
	struct jaco_netmatch ours = net_of(CLUSTER, "10.244.0.0/16");
	struct jaco_netmatch theirs = net_of("another", "10.244.0.0/16");

	JT_EQ(ours.ip.b[0], 0xfd); /* unique local */
	JT_FALSE(jaco_netmatch_contains(&ours, &theirs.ip));
}

JT_CASE(node_addresses_do_not_overlap_container_addresses)
{
	struct jaco_netmatch all = net_of(CLUSTER, "0.0.0.0/0"), nodes = jaco_ip6_nodes(CLUSTER);
	struct jaco_netmatch node = jaco_ip6_node(CLUSTER, 257);
	char text[JACO_NETMATCH_TEXT_BYTES];

	jaco_netmatch_render(text, &node);
	JT_STR(text, "fda2:52ef:9705:1::101/128");
	JT_TRUE(jaco_netmatch_contains(&nodes, &node.ip));
	JT_FALSE(jaco_netmatch_overlaps(&nodes, &all));
}

JT_MAIN(JT_RUN(container_ipv6_address_embeds_its_ipv4_address),
	JT_RUN(node_addresses_do_not_overlap_container_addresses),
	JT_RUN(each_cluster_has_its_own_ula_prefix))
