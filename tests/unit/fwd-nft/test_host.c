/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/fwd-nft/host/host.h"

#include <string.h>

#include "tests/lib/test.h"

static const char *judge(struct host_facts facts, bool was_full)
{
	static struct jaco_err fault;
	bool is_full;

	host_diagnose(&facts, was_full, &fault, &is_full);
	return fault.text;
}

JT_CASE(disabled_forwarding_and_full_conntrack_are_reported_with_a_remedy)
{
	JT_STR(judge((struct host_facts){true, 10, 1000}, false), "");
	JT_STR(judge((struct host_facts){true, 10, 0}, false), "");
	JT_NOT_NULL(strstr(judge((struct host_facts){false, 10, 1000}, false),
			   "run `sysctl -w net.ipv4.ip_forward=1"));
	JT_NOT_NULL(strstr(judge((struct host_facts){true, 10, 1000, .stops_ipv6 = true}, false),
			   "over IPv6, and other nodes cannot reach them: "
			   "net.ipv6.conf.all.forwarding is 0; run `sysctl -w "
			   "net.ipv6.conf.all.forwarding=1"));
	JT_NOT_NULL(strstr(judge((struct host_facts){true, 950, 1000}, false),
			   "run `sysctl -w net.netfilter.nf_conntrack_max=4000"));
}

JT_CASE(conntrack_alarm_clears_with_hysteresis)
{
	JT_STR(judge((struct host_facts){true, 900, 1000}, false), "");
	JT_NOT_NULL(strstr(judge((struct host_facts){true, 900, 1000}, true), "conntrack"));
	JT_STR(judge((struct host_facts){true, 800, 1000}, true), "");
}

JT_CASE(conntrack_usage_is_read_from_the_kernel)
{
	struct host_facts facts = {.room = 0};
	struct jaco_err err = JACO_ERR_INIT;

	if (host_query(&facts, true, &err) < 0)
		skip(); /* conntrack wants CAP_NET_ADMIN */
	JT_TRUE(facts.room > facts.connections);
}

JT_MAIN(JT_RUN(disabled_forwarding_and_full_conntrack_are_reported_with_a_remedy),
	JT_RUN(conntrack_alarm_clears_with_hysteresis),
	JT_RUN(conntrack_usage_is_read_from_the_kernel))
