/* SPDX-License-Identifier: Apache-2.0
 *
 * trace.c - loads the tracing table and reads the kernel's notifications. */
#include "daemons/fwd-nft/kernel/trace.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netinet/in.h>

#include "daemons/fwd-nft/kernel/batch.h"
#include "daemons/fwd-nft/kernel/message.h"
#include "libjaco/base/str.h"

#define ROOM (1024 * 1024) /* one notification for each rule that matches */

void trace_add_step(struct trace_path *path, const struct trace_step *step)
{
	bool is_ours = jaco_str_eq(step->table, TRACE_TABLE);

	/* somebody else may be tracing other packets */
	if (path->end != TRACE_LOST ||
	    (!is_ours && (!path->has_started || step->id != path->last.id)))
		return;
	path->has_started = true;
	path->last = *step;
	path->has_ufw |= jaco_str_starts(step->chain, "ufw");
	if (step->is_drop)
		path->end = is_ours ? TRACE_PASSED : TRACE_DROPPED;
}

static void trace_add_chain(struct ruleset *ruleset, const char *name, uint32_t hook, bool is_last)
{
	const uint16_t ports[] = {htons(TRACE_SOURCE_PORT), htons(TRACE_PORT)};
	const uint8_t tcp = IPPROTO_TCP;
	struct ruleset_rule *rule = ruleset_add_rule(ruleset_add_base(
		ruleset, name, "filter", hook, is_last ? INT32_MAX - 1 : INT32_MIN + 1));

	ruleset_add_match(rule, RULESET_TRANSPORT, 0, ports, sizeof(ports));
	ruleset_add_match(rule, RULESET_META, NFT_META_L4PROTO, &tcp, 1);
	if (is_last)
		ruleset_add_expr(rule, RULESET_VERDICT, NF_DROP, 0);
	else
		ruleset_add_expr(rule, RULESET_TRACE, 0, 0); /* the register has the protocol */
}

int trace_open(struct jaco_netlink *nl, struct jaco_err *err)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	if (jaco_netlink_open(nl, NETLINK_NETFILTER, err) < 0)
		return jaco_err_pass(err);
	trace_add_chain(&ruleset, "prerouting", NF_INET_PRE_ROUTING, false);
	trace_add_chain(&ruleset, "forward", NF_INET_FORWARD, false);
	trace_add_chain(&ruleset, "end", NF_INET_FORWARD, true);
	if (batch_load_owned(nl, TRACE_TABLE, &ruleset, err) < 0)
		return jaco_err_pass(err);
	jaco_netlink_set_room(nl, ROOM);
	return jaco_netlink_subscribe(nl, NFNLGRP_NFTRACE, err);
}

static int trace_on_message(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	struct trace_step step;

	if (message_take_trace(&step, msg))
		trace_add_step(ctx, &step);
	return 0;
}

int trace_read(struct jaco_netlink *nl, struct trace_path *path, struct jaco_err *err)
{
	return jaco_netlink_drain(nl, trace_on_message, path, err);
}
