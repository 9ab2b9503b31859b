/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/watchdog/permit.h"

#include <string.h>

#include "daemons/helpers/copy/process.h"
#include "libjaco/base/str.h"

/* Outlasts a leader that stalls for 20 s, with the interval of the reads and an election. */
#define PATIENCE_MS 25000

bool permit_is_valid(const struct permit *permit, ssize_t n)
{
	return n == (ssize_t)sizeof(*permit) && permit->container[PROCESS_ID_BYTES] == '\0' &&
	       strspn(permit->container, "0123456789abcdef") == PROCESS_ID_BYTES &&
	       memchr(permit->host, 0, sizeof(permit->host)) &&
	       memchr(permit->key, 0, sizeof(permit->key));
}

static int64_t permit_kill_ms(int64_t fence_ms)
{
	return fence_ms * 15 / 16;
}

int64_t permit_stop_ms(int64_t fence_ms)
{
	return fence_ms * 5 / 6 >= PATIENCE_MS ? JACO_MAX(fence_ms / 2, PATIENCE_MS) : fence_ms / 2;
}

int64_t permit_grace_ms(int64_t fence_ms)
{
	return JACO_MIN(fence_ms / 4, permit_kill_ms(fence_ms) - permit_stop_ms(fence_ms));
}

enum permit_state permit_judge(const struct permit *permit, int64_t now_ms)
{
	int64_t fence_ms = permit->fence_ms;

	if (permit->confirmed_ms > now_ms ||
	    permit->confirmed_ms <= now_ms - permit_kill_ms(fence_ms))
		return PERMIT_EXPIRED;
	return permit->confirmed_ms <= now_ms - fence_ms / 4 ? PERMIT_OVERDUE : PERMIT_FRESH;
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
