/* SPDX-License-Identifier: Apache-2.0
 *
 * batch.h - a plan as netlink messages: one batch is one kernel transaction.
 *
 * The message layout is nfnetlink's (linux/netfilter/nfnetlink.h, nf_tables.h), written by
 * libnftnl. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "daemons/fwd-nft/rules/plan.h"
#include "daemons/fwd-nft/rules/ruleset.h"
#include "libjaco/base/buf.h"
#include "libjaco/io/netlink.h"

struct nlmsghdr;

struct batch {
	struct jaco_buf bytes;
	uint32_t seq;     /* of the last message */
	size_t last_at;   /* offset of the last real message: it asks for the acknowledgement */
	size_t n_messages;
};

#define BATCH_INIT ((struct batch){.bytes = JACO_BUF_INIT})

/* Open a transaction that is going to be sent on @nl. */
void batch_begin(struct batch *batch, const struct jaco_netlink *nl);

/* Right after it: the kernel refuses the transaction (ERESTART) when anybody has changed anything
 * since @generation, the number of NFT_MSG_GETGEN. */
void batch_expect(struct batch *batch, uint32_t generation);

/* Delete the table if it exists and make it anew with all it should hold. */
void batch_add_replacement(struct batch *batch, const struct ruleset *desired);

/* In a transaction of its own, make table inet @name with chains and rules, without sets; it ends
 * with the socket @nl (NFT_TABLE_F_OWNER, Linux 5.12). */
int batch_load_owned(struct jaco_netlink *nl, const char *name, const struct ruleset *desired,
		     struct jaco_err *err);

/* Table inet @name anew, whose @chain of prerouting gives @mark to what comes from our bridges or
 * from @mesh for a transparent socket; @mark 0: no such table.
 * The second rule's comment is @mesh. */
#define BATCH_CLIENTS_COMMENT "answer to a client of a published port"
void batch_add_clients(struct batch *batch, const char *name, const char *chain, uint32_t mark,
		       const char *mesh);

/* The plan's element changes. */
void batch_add_changes(struct batch *batch, const struct plan *plan);

/* Delete the table; it must exist. */
void batch_add_removal(struct batch *batch);

/* One rule at the top of somebody else's chain, and its removal by handle. */
void batch_add_rule(struct batch *batch, uint8_t family, const char *table, const char *chain,
		    const struct ruleset_rule *rule);
void batch_add_rule_removal(struct batch *batch, uint8_t family, const char *table,
			    const char *chain, uint64_t handle);

/* What the kernel told, back to it as a message of @type with @flags beside NLM_F_CREATE; of its
 * attributes those whose bits @attrs has. */
void batch_add_again(struct batch *batch, uint16_t type, uint16_t flags,
		     const struct nlmsghdr *told, uint32_t attrs);

/* Close the transaction and have the kernel carry it out. */
int batch_send(struct batch *batch, struct jaco_netlink *nl, struct jaco_err *err);

void batch_fini(struct batch *batch);
#define batch_cleanup batch_fini

/* The 32-bit register of the kernel's @number; -1 for the verdict register and unknown ones. */
int batch_reg_word(uint32_t number);
