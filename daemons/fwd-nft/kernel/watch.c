/* SPDX-License-Identifier: Apache-2.0
 *
 * watch.c - see watch.h.  Only the family and the table's name of a notification are read: what
 * exactly changed is found out by reading the table back. */
#include "daemons/fwd-nft/kernel/watch.h"

#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "daemons/fwd-nft/kernel/message.h"
#include "daemons/fwd-nft/rules/ruleset.h"
#include "libjaco/base/str.h"

#define ROOM (4 * 1024 * 1024) /* another program's load of some 10,000 elements */

int watch_open(struct jaco_netlink *nl, uint32_t own_port, struct jaco_err *err)
{
	if (jaco_netlink_open(nl, NETLINK_NETFILTER, err) < 0)
		return -(int)err->code;
	jaco_netlink_set_room(nl, ROOM);
	if (jaco_netlink_ignore_port(nl, own_port, err) < 0 ||
	    jaco_netlink_subscribe(nl, NFNLGRP_NFTABLES, err) < 0) {
		jaco_netlink_close(nl);
		return jaco_err_wrap(err, "nftables monitor");
	}
	return 0;
}

void watch_take(struct watch_news *news, const struct nlmsghdr *msg)
{
	const struct nfgenmsg *head = mnl_nlmsg_get_payload(msg);
	const char *table;

	if (NFNL_SUBSYS_ID(msg->nlmsg_type) != NFNL_SUBSYS_NFTABLES ||
	    mnl_nlmsg_get_payload_len(msg) < sizeof(*head) ||
	    NFNL_MSG_TYPE(msg->nlmsg_type) == NFT_MSG_NEWGEN)
		return;
	/* all objects have the name of their table in the attribute of that number */
	table = message_text(msg, NFTA_TABLE_NAME);
	if (!*table)
		return;
	if (head->nfgen_family == NFPROTO_INET && jaco_str_eq(table, RULESET_TABLE))
		news->ours = true;
	else if (!jaco_str_starts(table, RULESET_TABLE)) /* the counters of our own tests */
		news->foreign = true;
}

static int on_notification(const struct nlmsghdr *msg, void *ctx, struct jaco_err *err)
{
	watch_take(ctx, msg);
	return 0;
}

int watch_drain(struct jaco_netlink *nl, struct watch_news *news, struct jaco_err *err)
{
	for (;;) {
		int rc = jaco_netlink_drain(nl, on_notification, news, err);

		if (rc == 0 || err->code != JACO_LIMIT_EXCEEDED)
			return rc;
		news->lost = true; /* and read on: what came after is still there */
		jaco_err_clear(err);
	}
}
