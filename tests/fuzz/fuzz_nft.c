/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_nft.c - nftables messages into the read-back and the monitor, and what came out of them into
 * everything that walks a ruleset: printing, comparing, asking. */
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <string.h>

#include "daemons/fwd-nft/host/foreign.h"
#include "daemons/fwd-nft/kernel/message.h"
#include "daemons/fwd-nft/kernel/trace.h"
#include "daemons/fwd-nft/kernel/watch.h"
#include "daemons/fwd-nft/rules/drift.h"
#include "daemons/fwd-nft/rules/eval.h"
#include "daemons/fwd-nft/rules/render.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void walk(const struct ruleset *ruleset)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_BOUND(1 << 20);
	struct eval_packet ipv4 = {.source = jaco_netmatch_ip_of_v4(10u << 24), .in = "b"};
	struct eval_packet ipv6 = {.source.b = {0xfd}, .in = "b"};

	struct jaco_netmatch pools[] = {jaco_netmatch_of_cidr((struct jaco_cidr){10u << 24, 8}),
					{.ip.b = {0xfd}, .bits = 8}};

	render_ruleset(&text, ruleset);
	(void)drift_describe(&text, ruleset, ruleset);
	for (size_t i = 0; i < ruleset->n_chains; i++) {
		(void)eval_chain(ruleset, &ruleset->chains[i], &ipv4);
		(void)eval_chain(ruleset, &ruleset->chains[i], &ipv6);
		(void)foreign_drops_ours(&ruleset->chains[i], &pools[0]);
		(void)foreign_drops_ours(&ruleset->chains[i], &pools[1]);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;
	static alignas(8) char room[1 << 16];
	const struct nlmsghdr *msg = (const struct nlmsghdr *)room;
	struct watch_news news = {0};
	struct trace_path path = {.end = TRACE_LOST};
	struct trace_step step;
	struct jaco_err err = JACO_ERR_INIT;
	int left = (int)size;

	if (size > sizeof(room))
		return 0;
	memcpy(room, data, size);
	for (; jaco_netlink_fits(msg, left); msg = mnl_nlmsg_next(msg, &left)) {
		if (message_take(&ruleset, msg, &err) < 0)
			jaco_err_clear(&err);
		watch_take(&news, msg);
		if (message_take_trace(&step, msg))
			trace_add_step(&path, &step);
	}
	for (size_t i = 0; i < ruleset.n_sets; i++)
		ruleset_sort_elems(&ruleset.sets[i]);
	walk(&ruleset);
	return 0;
}
