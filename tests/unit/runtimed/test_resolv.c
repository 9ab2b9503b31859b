/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/create/resolv.h"

#include "tests/lib/test.h"

#define WORDS(...)                                                                                 \
	{.items = (const char *[]){__VA_ARGS__},                                                   \
	 .n = sizeof((const char *[]){__VA_ARGS__}) / sizeof(char *)}

static const uint32_t gateways[] = {0x0acb0001, 0x0acb0101, 0x0acb0201, 0x0acb0301};

static void expect(const struct jaco_service *service, size_t n, const char *search,
		   const char *text)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	resolv_render(&out, gateways, n, service, search);
	JT_STR(jaco_buf_str(&out), text);
}

JT_CASE(default_options_set_ndots_to_zero)
{
	struct jaco_service plain = {.name = "web"};

	expect(&plain, 1, "", "nameserver 10.203.0.1\noptions ndots:0\n");
	expect(&plain, 1, "corp.test lab.test",
	       "nameserver 10.203.0.1\nsearch corp.test lab.test\noptions ndots:0\n");
	expect(&plain, 4, "",
	       "nameserver 10.203.0.1\nnameserver 10.203.1.1\nnameserver 10.203.2.1\n"
	       "options ndots:0\n");
}

JT_CASE(compose_dns_options_override_defaults)
{
	struct jaco_service own = {.dns_search = WORDS("a.test", "b.test"),
				   .dns_opt = WORDS("timeout:1", "ndots:5")};
	struct jaco_service none = {.dns_search = WORDS("."), .dns_opt = WORDS("use-vc")};
	struct jaco_service odd = {.dns_search = WORDS("x\nnameserver 6.6.6.6", "", "c.test")};

	expect(&own, 1, "corp.test",
	       "nameserver 10.203.0.1\nsearch a.test b.test\noptions timeout:1 ndots:5\n");
	expect(&none, 1, "corp.test", "nameserver 10.203.0.1\noptions ndots:0\noptions use-vc\n");
	expect(&odd, 1, "", "nameserver 10.203.0.1\nsearch c.test\noptions ndots:0\n");
}

JT_CASE(last_search_line_of_the_host_is_used)
{
	char search[RESOLV_SEARCH_BYTES];

	resolv_host_search(
		"# search x\nnameserver 1.1.1.1\ndomain old.test\nsearch \t a.test b.test\n"
		"options ndots:5\nsearching z",
		search);
	JT_STR(search, "a.test b.test");
	resolv_host_search("nameserver 1.1.1.1", search);
	JT_STR(search, "");
}

JT_MAIN(JT_RUN(default_options_set_ndots_to_zero), JT_RUN(compose_dns_options_override_defaults),
	JT_RUN(last_search_line_of_the_host_is_used))
