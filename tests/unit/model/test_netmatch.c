/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/netmatch.h"

#include <arpa/inet.h>

#include "tests/lib/test.h"

static bool is_in(const char *net, const char *ip)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_netmatch m;
	struct jaco_netmatch_ip a;

	JT_OK(jaco_netmatch_parse(net, &m, &err), &err);
	JT_TRUE(jaco_netmatch_ip_parse(ip, &a));
	return jaco_netmatch_contains(&m, &a);
}

JT_CASE(networks_of_both_families_match_their_addresses)
{
	JT_TRUE(is_in("10.0.0.0/8", "10.255.0.1"));
	JT_FALSE(is_in("10.0.0.0/8", "11.0.0.1"));
	JT_TRUE(is_in("192.0.2.128/25", "192.0.2.200"));
	JT_FALSE(is_in("192.0.2.128/25", "192.0.2.100"));
	JT_TRUE(is_in("10.1.2.3", "10.1.2.3"));
	JT_FALSE(is_in("10.1.2.3", "10.1.2.4"));
	JT_TRUE(is_in("0.0.0.0/0", "1.2.3.4"));
	JT_FALSE(is_in("0.0.0.0/0", "::1"));
	JT_FALSE(is_in("::/0", "1.2.3.4"));
	JT_TRUE(is_in("::ffff:0:0/96", "1.2.3.4"));
	JT_TRUE(is_in("::/0", "2001:db8::1"));
	JT_TRUE(is_in("fd00::/8", "fdff::1"));
	JT_FALSE(is_in("fd00::/9", "fdff::1"));
	JT_TRUE(is_in("10.0.0.0/8", "::ffff:10.0.0.1"));
}

JT_CASE(equal_networks_have_identical_bytes)
{
	static const struct {
		const char *text, *network;
	} rows[] = {{"10.244.3.7/24", "10.244.3.0/24"},
		    {"10.244.3.7/32", "10.244.3.7/32"},
		    {"fd5c::af4:307/123", "fd5c::af4:300/123"},
		    {"fd5c::7/128", "fd5c::7/128"},
		    {"fd5c::7/0", "::/0"}};
	struct jaco_netmatch a, b;
	struct jaco_cidr cidr;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++) {
		JT_EQ(jaco_netmatch_parse(rows[i].text, &a, NULL), 0);
		JT_EQ(jaco_netmatch_parse(rows[i].network, &b, NULL), 0);
		a = jaco_netmatch_network(a);
		JT_MEM(&a, &b, sizeof(a));
	}
	JT_EQ(jaco_cidr_parse("10.244.3.7/24", &cidr, NULL), 0);
	JT_EQ(jaco_netmatch_parse(rows[0].network, &b, NULL), 0);
	a = jaco_netmatch_of_cidr(jaco_cidr_network(cidr));
	JT_MEM(&a, &b, sizeof(a));
}

JT_CASE(invalid_networks_are_rejected)
{
	const char *bad[] = {"",
			     "10",
			     "10.0.0.0/33",
			     "fd00::/129",
			     "10.0.0.0/",
			     "10.0.0.0/-1",
			     "a/8",
			     "1111111111111111111111111111111111111111111111111111111/8"};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_netmatch m;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(bad); i++)
		JT_FAILS_WITH(jaco_netmatch_parse(bad[i], &m, &err), VALIDATION_FAILED,
			      "not a network", &err);
}

JT_CASE(addresses_survive_parsing_and_rendering)
{
	const char *texts[] = {"0.0.0.0", "255.255.255.255", "10.20.103.4", "::1", "2001:db8::5"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++) {
		char out[JACO_NETMATCH_TEXT_BYTES];
		struct jaco_netmatch_ip ip;

		JT_TRUE(jaco_netmatch_ip_parse(texts[i], &ip));
		JT_EQ(jaco_netmatch_ip_render(out, &ip), strlen(texts[i]));
		JT_STR(out, texts[i]);
	}
}

JT_CASE(networks_keep_the_text_that_released_versions_store)
{
	static const char *const texts[][2] = {
		{"10.0.0.0/8", "10.0.0.0/8"},
		{"10.0.0.1", "10.0.0.1/32"},
		{"10.0.0.1/24", "10.0.0.1/24"},
		{"2001:DB8:0::/32", "2001:db8::/32"},
		{"2001:db8::1", "2001:db8::1/128"},
		{"::/0", "::/0"},
		{"1111:2222:3333:4444:5555:6666:255.255.255.255/128",
		 "1111:2222:3333:4444:5555:6666:ffff:ffff/128"},
	};
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++) {
		char out[JACO_NETMATCH_TEXT_BYTES];
		struct jaco_netmatch net;

		JT_OK(jaco_netmatch_parse(texts[i][0], &net, &err), &err);
		jaco_netmatch_render(out, &net);
		JT_STR(out, texts[i][1]);
	}
}

JT_CASE(ipv6_is_rendered_as_by_inet_ntop)
{
	static const uint16_t groups[8] = {0xfd00, 1, 0x20, 0x300, 0x4000, 0xabcd, 0xf, 0x100};
	char out[JACO_NETMATCH_TEXT_BYTES], expected[INET6_ADDRSTRLEN];

	for (unsigned zeros = 0; zeros < 256; zeros++) {
		struct jaco_netmatch_ip ip = {{0}};

		for (size_t i = 0; i < 8; i++) {
			uint16_t group = zeros >> i & 1 ? 0 : htons(groups[i]);

			memcpy(ip.b + 2 * i, &group, sizeof(group));
		}
		inet_ntop(AF_INET6, ip.b, expected, sizeof(expected));
		if (strchr(expected, '.')) /* the obsolete form ::1.2.3.4 */
			continue;
		JT_EQ(jaco_netmatch_ip_render(out, &ip), strlen(expected));
		JT_STR(out, expected);
	}
}

JT_MAIN(JT_RUN(ipv6_is_rendered_as_by_inet_ntop),
	JT_RUN(networks_of_both_families_match_their_addresses),
	JT_RUN(equal_networks_have_identical_bytes), JT_RUN(invalid_networks_are_rejected),
	JT_RUN(addresses_survive_parsing_and_rendering),
	JT_RUN(networks_keep_the_text_that_released_versions_store))
