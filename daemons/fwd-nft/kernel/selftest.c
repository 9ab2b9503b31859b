/* SPDX-License-Identifier: Apache-2.0
 *
 * selftest.c - see selftest.h. */
#include "daemons/fwd-nft/kernel/selftest.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "daemons/fwd-nft/kernel/batch.h"
#include "daemons/fwd-nft/kernel/readback.h"
#include "daemons/fwd-nft/kernel/tun.h"
#include "daemons/fwd-nft/rules/rules.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/netlink.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/ip6.h"

#define WAIT_MS    1000
#define STEP_MS    5
#define PORT       9  /* discard, RFC 863 */

/* The first SELFTEST_ENDS have a subnet.  A packet is named after its end that is not SENDER. */
enum end { SENDER, SAME, OTHER, OUTSIDE, N_ENDS };

/* --- which subnets --- */

static bool is_free(const struct ruleset_input *input, struct jaco_cidr block)
{
	for (size_t i = 0; i < input->n_subnets; i++)
		if (jaco_cidr_overlaps(input->subnets[i].cidr, block))
			return false;
	for (size_t i = 0; i < input->n_nodes; i++)
		if (jaco_cidr_contains(block, input->nodes[i]))
			return false;
	return true;
}

bool selftest_plan(struct selftest *test, const struct ruleset_input *input,
		   struct jaco_arena *arena)
{
	static const char *const networks[SELFTEST_ENDS] = {"one", "one", "two"};
	static const char *const devices[SELFTEST_ENDS] = {"jaco-selftest0", "jaco-selftest1",
							   "jaco-selftest2"};
	struct ruleset_subnet *subnets =
		jaco_arena_alloc_n(arena, input->n_subnets + SELFTEST_ENDS, sizeof(*subnets));
	uint32_t size = 1u << (32 - input->prefix);
	uint32_t first = jaco_cidr_network(input->pool).addr;
	uint32_t at = first + (1u << (32 - input->pool.bits));
	size_t n = 0;

	*test = (struct selftest){.input = *input};
	while (n < SELFTEST_ENDS && at - first >= size) {
		struct jaco_cidr block = {.addr = at - size, .bits = input->prefix};

		at -= size;
		if (!is_free(input, block))
			continue;
		test->ends[n] = (struct ruleset_subnet){.cidr = block, .deployment = "self-test",
							.network = networks[n], .host = "self-test",
							.bridge = devices[n]};
		if (input->pool6.bits)
			test->ends[n].cidr6 = (struct jaco_netmatch){
				jaco_ip6_of(&input->pool6, block.addr),
				(uint8_t)(JACO_IP6_PREFIX_BITS + block.bits)};
		n++;
	}
	if (n < SELFTEST_ENDS)
		return false;
	if (input->n_subnets)
		memcpy(subnets, input->subnets, input->n_subnets * sizeof(*subnets));
	memcpy(subnets + input->n_subnets, test->ends, sizeof(test->ends));
	test->input.subnets = subnets;
	test->input.n_subnets += SELFTEST_ENDS;
	return true;
}

/* --- one family --- */

struct trip {
	const struct selftest *test;
	const struct rules_family *family;
};

/* The address of the test in the subnet of @end, as it is in a packet. */
static void put_address(uint8_t out[static 16], const struct trip *trip, enum end end)
{
	bool is_v4 = trip->family == &rules_ipv4;
	struct jaco_netmatch_ip ip = end == OUTSIDE ? tun_stranger(is_v4, TUN_STRANGER_SELFTEST)
						    : ruleset_net(&trip->test->ends[end], is_v4).ip;
	size_t n = trip->family->bytes;

	memcpy(out, ip.b + sizeof(ip.b) - n, n);
	if (end != OUTSIDE)
		out[n - 1] |= 2; /* the first is the gateway's */
}

static int family_of(const struct trip *trip)
{
	return trip->family == &rules_ipv4 ? AF_INET : AF_INET6;
}

/* --- counters --- */

static const struct witness {
	const char *chain;
	int32_t priority; /* ours is filter - 5 (rules.c) */
} witnesses[] = {{"before", -6}, {"after", -4}};

enum witness_at { BEFORE, AFTER };

static void add_address(struct ruleset_rule *rule, const struct trip *trip, uint8_t offset,
			enum end end)
{
	uint8_t n = trip->family->bytes;

	ruleset_add_expr(rule, RULESET_PAYLOAD, offset, n);
	put_address(ruleset_add_expr(rule, RULESET_CMP, 0, n)->data, trip, end);
}

/* "ip saddr <source> ip daddr <target> counter" for each packet, in the order of their ends. */
static void add_counters(struct ruleset_chain *chain, const struct trip *trip)
{
	const struct rules_family *family = trip->family;

	for (enum end end = SAME; end <= OUTSIDE; end++) {
		struct ruleset_rule *rule = ruleset_add_rule(chain);

		ruleset_add_match(rule, RULESET_META, NFT_META_NFPROTO, &family->protocol, 1);
		add_address(rule, trip, family->source, end == OUTSIDE ? OUTSIDE : SENDER);
		add_address(rule, trip, family->destination, end == OUTSIDE ? SENDER : end);
		ruleset_add_expr(rule, RULESET_COUNTER, 0, 0);
	}
}

static int load_witnesses(struct jaco_netlink *nl, const struct trip *trip, struct jaco_err *err)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(witnesses); i++)
		add_counters(ruleset_add_base(&ruleset, witnesses[i].chain, "filter",
					      NF_INET_FORWARD, witnesses[i].priority),
			     trip);
	return batch_load_owned(nl, SELFTEST_TABLE, &ruleset, err);
}

struct seen {
	uint64_t packets[JACO_ARRAY_SIZE(witnesses)][N_ENDS];
};

static int look(struct jaco_netlink *nl, struct seen *out, struct jaco_err *err)
{
	*out = (struct seen){0};
	for (size_t i = 0; i < JACO_ARRAY_SIZE(witnesses); i++) {
		struct ruleset_chain chain = {.rules = NULL};
		int rc;

		(void)jaco_str_copy(chain.name, sizeof(chain.name), witnesses[i].chain);
		rc = readback_chain(nl, NFPROTO_INET, SELFTEST_TABLE, &chain, NULL, err);
		for (size_t k = 0; rc == 0 && k < chain.n_rules && SAME + k <= OUTSIDE; k++)
			out->packets[i][SAME + k] = ruleset_packets(&chain.rules[k]);
		jaco_free(chain.rules);
		if (rc < 0)
			return rc;
	}
	return 0;
}

/* --- packets --- */

static int send_probe(const int *fds, const struct trip *trip, enum end from, enum end to,
		      struct jaco_err *err)
{
	struct udphdr udp = {.source = htons(PORT), .dest = htons(PORT), .len = htons(sizeof(udp))};
	uint8_t source[16], target[16];
	struct tun_addrs way = {.family = family_of(trip), .source = source, .target = target};

	put_address(source, trip, from);
	put_address(target, trip, to);
	return tun_send(fds[from], &way, IPPROTO_UDP, &udp, sizeof(udp), &udp.check, err);
}

static int judge(const struct seen *seen, struct jaco_err *err)
{
	if (seen->packets[AFTER][OTHER])
		return jaco_err_set(err, JACO_ISOLATION_SELF_TEST_FAILED,
				    "a packet between two scopes passed table inet " RULESET_TABLE);
	if (seen->packets[AFTER][OUTSIDE])
		return jaco_err_set(err, JACO_ISOLATION_SELF_TEST_FAILED,
				    "a packet from outside passed table inet " RULESET_TABLE);
	if (!seen->packets[BEFORE][SAME] || !seen->packets[BEFORE][OTHER])
		return jaco_err_set(
			err, JACO_ISOLATION_SELF_TEST_FAILED,
			"a packet between containers never reached table inet " RULESET_TABLE
			": another rule or hook of this host handles it first");
	if (!seen->packets[AFTER][SAME])
		return jaco_err_set(
			err, JACO_ISOLATION_SELF_TEST_FAILED,
			"a packet within one scope did not pass table inet " RULESET_TABLE);
	return 0;
}

/* The forbidden ones first: they have been judged when the other has passed. */
static int exchange(struct jaco_netlink *nl, const int *fds, const struct trip *trip,
		    struct jaco_err *err)
{
	struct seen seen;

	if (send_probe(fds, trip, OUTSIDE, SENDER, err) < 0 ||
	    send_probe(fds, trip, SENDER, OTHER, err) < 0 ||
	    send_probe(fds, trip, SENDER, SAME, err) < 0)
		return -(int)err->code;
	for (int waited = 0;; waited += STEP_MS) {
		if (look(nl, &seen, err) < 0)
			return -(int)err->code;
		if (seen.packets[AFTER][SAME] || waited >= WAIT_MS)
			return judge(&seen, err);
		(void)poll(NULL, 0,
			   STEP_MS); /* steered to another processor (RPS) it takes a moment */
	}
}

static int run(const struct trip *trip, int fds[static N_ENDS], struct jaco_err *err)
{
	jaco_auto(jaco_netlink) struct jaco_netlink nl = JACO_NETLINK_INIT;

	for (size_t i = 0; i < N_ENDS; i++) {
		const char *device = i == OUTSIDE ? "jaco-selftest3" : trip->test->ends[i].bridge;
		uint8_t address[16];

		put_address(address, trip, i);
		fds[i] = tun_open(device, family_of(trip), address, err);
		if (fds[i] < 0)
			return fds[i];
	}
	if (jaco_netlink_open(&nl, NETLINK_NETFILTER, err) < 0 ||
	    load_witnesses(&nl, trip, err) < 0)
		return -(int)err->code;
	return exchange(&nl, fds, trip, err);
}

int selftest_run(const struct selftest *test, bool is_v4, struct jaco_err *err)
{
	struct trip trip = {.test = test, .family = is_v4 ? &rules_ipv4 : &rules_ipv6};
	int fds[N_ENDS] = {-1, -1, -1, -1};
	int rc = run(&trip, fds, err);

	for (size_t i = 0; i < N_ENDS; i++)
		jaco_fd_close(&fds[i]);
	if (rc >= 0)
		return rc;
	if (err->code != JACO_ISOLATION_SELF_TEST_FAILED)
		jaco_err_wrap(err, "the self-test failed to run");
	if (!is_v4)
		jaco_err_wrap(err, "IPv6");
	err->code = JACO_ISOLATION_SELF_TEST_FAILED;
	return -JACO_ISOLATION_SELF_TEST_FAILED;
}
