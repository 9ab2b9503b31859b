/* SPDX-License-Identifier: Apache-2.0
 *
 * readback.h - the table as the kernel has it, in the terms of ruleset.h. */
#pragma once

#include <stdbool.h>

#include "daemons/fwd-nft/rules/plan.h"
#include "daemons/fwd-nft/rules/ruleset.h"
#include "libjaco/io/netlink.h"

#define READBACK_NAME_BYTES 64 /* a longer table's or chain's name is passed over */

/* Fill empty @out with table `inet jaco`; *@out_exists false when there is none.  Read again, a few
 * times, when somebody changes it meanwhile.
 * Errors: CONFLICT - it never stood still. */
int readback_table(struct jaco_netlink *nl, struct ruleset *out, bool *out_exists,
		   struct jaco_err *err);

/* The chains of our table with their rules, without any set: for counters. */
int readback_rules(struct jaco_netlink *nl, struct ruleset *out, struct jaco_err *err);

/* Append the rules of any chain to @out; a chain that does not exist has none.  *@out_exists says
 * which (may be NULL). */
int readback_chain(struct jaco_netlink *nl, uint8_t family, const char *table,
		   struct ruleset_chain *out, bool *out_exists, struct jaco_err *err);

/* The rules that a packet may meet in @chain of any table and in the chains it leads to, into
 * nameless @out.
 * Errors: LIMIT_EXCEEDED - there are too many. */
int readback_way(struct jaco_netlink *nl, uint8_t family, const char *table, const char *chain,
		 struct ruleset_chain *out, struct jaco_err *err);

/* A base chain of somebody else. */
struct readback_base {
	uint8_t family;
	char table[READBACK_NAME_BYTES];
	char chain[READBACK_NAME_BYTES];
	int32_t priority;
	uint32_t policy; /* NF_ACCEPT or NF_DROP */
};

/* All foreign base chains that filter @family (NFPROTO_IPV4, NFPROTO_IPV6, or NFPROTO_UNSPEC for
 * both) at @hook (NF_INET_*), by priority; at most @cap. */
int readback_bases(struct jaco_netlink *nl, uint8_t family, uint32_t hook,
		   struct readback_base *out, size_t cap, size_t *out_n, struct jaco_err *err);

/* Ask for each element of an applied plan singly: additions are there, removals are not.  Costs the
 * size of the change, not of the sets.  *@out_ok false when one is not as meant. */
int readback_changes(struct jaco_netlink *nl, const struct plan *plan, bool *out_ok,
		     struct jaco_err *err);
