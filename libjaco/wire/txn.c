/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/wire/txn.h"

#include <string.h>

#include "libjaco/base/assert.h"

void jaco_txn_compare(struct wire_txn *txn, struct jaco_arena *arena, const char *key,
		      uint64_t revision)
{
	if (revision == JACO_TXN_ANY)
		return;
	for (size_t i = 0; i < txn->compares.n; i++)
		if (strcmp(txn->compares.v[i].key, key) == 0)
			return;
	*JACO_ARENA_APPEND(arena, txn->compares.v, txn->compares.n) =
		(struct wire_compare){.key = jaco_arena_strdup(arena, key), .revision = revision};
}

int jaco_txn_put(struct wire_txn *txn, struct jaco_arena *arena, const char *key, uint64_t revision,
		 const struct jaco_desc *desc, const void *msg, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;

	if (jaco_pack(&buf, desc, msg, err) < 0) {
		JACO_ASSERT(err);
		return jaco_err_wrap(err, "%s", key);
	}
	jaco_txn_compare(txn, arena, key, revision);
	*JACO_ARENA_APPEND(arena, txn->puts.v, txn->puts.n) = (struct wire_put){
		.key = jaco_arena_strdup(arena, key),
		.value = {.data = jaco_arena_memdup(arena, buf.data, buf.n), .n = buf.n}};
	return 0;
}

void jaco_txn_delete(struct wire_txn *txn, struct jaco_arena *arena, const char *key,
		     uint64_t revision)
{
	jaco_txn_compare(txn, arena, key, revision);
	*JACO_ARENA_APPEND(arena, txn->deletes.v, txn->deletes.n) = jaco_arena_strdup(arena, key);
}
