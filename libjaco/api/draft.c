/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/draft.h"

#include <string.h>

#include "libjaco/base/time.h"

static struct kv_bytes draft_copy_key(struct draft *txn, const char *key)
{
	return KV_TEXT(jaco_arena_strdup(txn->arena, key));
}

static void draft_add_compare(struct draft *txn, const struct txn_compare *compare)
{
	txn->txn.compares = jaco_arena_append(txn->arena, txn->txn.compares, txn->txn.n_compares,
					      sizeof(*compare));
	txn->txn.compares[txn->txn.n_compares++] = *compare;
}

void draft_compare(struct draft *txn, const char *key, uint64_t revision)
{
	draft_add_compare(txn, &(struct txn_compare){.kind = TXN_AT_REVISION,
						     .key = draft_copy_key(txn, key),
						     .revision = revision});
}

void draft_compare_empty(struct draft *txn, const char *prefix)
{
	draft_add_compare(txn, &(struct txn_compare){.kind = TXN_PREFIX_EMPTY,
						     .key = draft_copy_key(txn, prefix)});
}

static void draft_add_op(struct draft *txn, const struct txn_op *op)
{
	txn->txn.ops = jaco_arena_append(txn->arena, txn->txn.ops, txn->txn.n_ops, sizeof(*op));
	txn->txn.ops[txn->txn.n_ops++] = *op;
}

static struct kv_bytes draft_pack(struct draft *txn, const struct jaco_desc *desc, const void *msg)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_BOUND(JACO_VALUE_MAX);
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_pack(&buf, desc, msg, &err) < 0) {
		if (txn->err.code == JACO_OK)
			txn->err = err;
		return (struct kv_bytes){.data = "", .n = 0};
	}
	return (struct kv_bytes){jaco_arena_memdup(txn->arena, buf.data, buf.n), buf.n};
}

void draft_put(struct draft *txn, const char *key, const struct jaco_desc *desc, const void *msg)
{
	draft_add_op(txn, &(struct txn_op){.kind = TXN_PUT,
					   .key = draft_copy_key(txn, key),
					   .value = draft_pack(txn, desc, msg)});
}

void draft_replace(struct draft *txn, const char *key, uint64_t revision,
		   const struct jaco_desc *desc, const void *msg)
{
	draft_compare(txn, key, revision);
	draft_put(txn, key, desc, msg);
}

void draft_put_raw(struct draft *txn, const char *key, struct kv_bytes value)
{
	draft_add_op(
		txn,
		&(struct txn_op){.kind = TXN_PUT, .key = draft_copy_key(txn, key), .value = value});
}

void draft_delete(struct draft *txn, const char *key)
{
	draft_add_op(txn, &(struct txn_op){.kind = TXN_DELETE, .key = draft_copy_key(txn, key)});
}

void draft_delete_prefix(struct draft *txn, const char *prefix)
{
	draft_add_op(txn, &(struct txn_op){.kind = TXN_DELETE_PREFIX,
					   .key = draft_copy_key(txn, prefix)});
}

void draft_audit(struct draft *txn, enum jaco_audit_type type, const char *identity,
		 const char *const *pairs)
{
	draft_audit_at(txn, (uint64_t)jaco_time_wall_ms(), type, identity, pairs);
}

void draft_audit_at(struct draft *txn, uint64_t time_ms, enum jaco_audit_type type,
		    const char *identity, const char *const *pairs)
{
	struct wire_audit audit = {.type = type, .identity = identity, .time = time_ms};
	size_t n = 0;

	while (pairs && pairs[2 * n])
		n++;
	audit.payload.v = jaco_arena_alloc_n(txn->arena, n + 1, sizeof(*audit.payload.v));
	for (size_t i = 0; i < n; i++)
		audit.payload.v[audit.payload.n++] = (struct wire_pair){
			.key = pairs[2 * i], .value = pairs[2 * i + 1] ? pairs[2 * i + 1] : ""};
	if (txn->login && !wire_dict_get(&audit.payload, "claimed_login"))
		audit.payload.v[audit.payload.n++] =
			(struct wire_pair){.key = "claimed_login", .value = txn->login};
	txn->txn.audit = draft_pack(txn, &wire_audit_desc, &audit);
}

void draft_audit_raw(struct draft *txn, const struct wire_audit *audit)
{
	txn->txn.audit = draft_pack(txn, &wire_audit_desc, audit);
}
