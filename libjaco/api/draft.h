/* SPDX-License-Identifier: Apache-2.0
 *
 * draft.h - builds a transaction, packing records and copying everything to the arena. */
#pragma once

#include "libjaco/api/txn.h"
#include "libjaco/base/arena.h"
#include "libjaco/wire/wire.h"

struct raftd;

struct draft {
	struct raftd *raftd; /* that commits it; NULL in deployd */
	struct jaco_arena *arena;
	const char *login; /* that the caller claims, for the audit record; or NULL */
	struct txn txn;
	struct jaco_err err; /* sticky: the first error while building */
};

/* Add conditions and changes.  The first failure is kept in @txn->err. */
void draft_compare(struct draft *txn, const char *key, uint64_t revision);
void draft_compare_empty(struct draft *txn, const char *prefix);
void draft_put(struct draft *txn, const char *key, const struct jaco_desc *desc, const void *msg);
/* Like draft_put(), but only if @key is still at @revision (0: it must not exist). */
void draft_replace(struct draft *txn, const char *key, uint64_t revision,
		   const struct jaco_desc *desc, const void *msg);
void draft_put_raw(struct draft *txn, const char *key, struct kv_bytes value);
void draft_delete(struct draft *txn, const char *key);
void draft_delete_prefix(struct draft *txn, const char *prefix);

/* Set the audit record of the transaction.  @pairs is key, value, key, value ..., NULL. */
void draft_audit(struct draft *txn, enum jaco_audit_type type, const char *identity,
		 const char *const *pairs);
/* The same for the wall time @time_ms. */
void draft_audit_at(struct draft *txn, uint64_t time_ms, enum jaco_audit_type type,
		    const char *identity, const char *const *pairs);
void draft_audit_raw(struct draft *txn, const struct wire_audit *audit);
