/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/copy/permit.h"

#include "libjaco/base/str.h"

enum permit_state permit_judge(const struct permit *permit, int64_t now_ms)
{
	int64_t eighth_ms = permit->fence_ms / 8;

	if (permit->confirmed_ms > now_ms || permit->confirmed_ms <= now_ms - 7 * eighth_ms)
		return PERMIT_EXPIRED;
	return permit->confirmed_ms <= now_ms - 2 * eighth_ms ? PERMIT_OVERDUE : PERMIT_FRESH;
}

bool permit_is_confirmed(const struct wire_got *got, uint32_t generation, const char *host)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_replica replica;

	if (!got || !got->entry ||
	    jaco_unpack(&wire_replica_desc, got->entry->value.data, got->entry->value.n, &arena,
			&replica, &err) < 0)
		return false;
	for (size_t i = 0; i < replica.generations.n; i++)
		if (replica.generations.v[i].generation == generation &&
		    replica.generations.v[i].intent == JACO_INTENT_RUN &&
		    jaco_str_eq(replica.generations.v[i].host, host))
			return true;
	return false;
}
