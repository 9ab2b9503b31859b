/* SPDX-License-Identifier: Apache-2.0
 *
 * message.h - one nftables message, taken apart into the terms of ruleset.h.
 *
 * Pure.  libnftnl's own parsers are not used: they follow null pointers when an attribute is
 * missing and end the process when one is not of the kind they know, which a newer kernel may
 * send. */
#pragma once

#include <stdbool.h>

#include "daemons/fwd-nft/rules/ruleset.h"

struct nlattr;
struct nlmsghdr;

/* The last attribute of @type in an nftables message, and its text; NULL, and "", when there is
 * none.  Borrowed from @msg. */
const struct nlattr *message_attr(const struct nlmsghdr *msg, uint16_t type);
const char *message_text(const struct nlmsghdr *msg, uint16_t type);

/* The flags of table `inet jaco` and its chains, rules, sets and elements are added to @out;
 * anything else is ignored.
 * Rules and elements are kept only when their chain or set came before.
 * Errors: LIMIT_EXCEEDED - somebody filled the table beyond the bounds. */
int message_take(struct ruleset *out, const struct nlmsghdr *msg, struct jaco_err *err);

/* Is it a foreign base chain that filters @family at @hook, with names that are safe in a
 * command? */
struct readback_base;
bool message_take_base(struct readback_base *out, uint8_t family, uint32_t hook,
		       const struct nlmsghdr *msg);

/* Is it a trace notification? */
struct trace_step;
bool message_take_trace(struct trace_step *out, const struct nlmsghdr *msg);

/* A rule of @chain (by its name; "": of any) in @table is appended to it. */
int message_take_rule(struct ruleset_chain *chain, const char *table, const struct nlmsghdr *msg,
		      struct jaco_err *err);
