/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/fence/fence.h"

#include "daemons/helpers/watchdog/permit.h"
#include "daemons/runtimed/decide/ending.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/slot/slot.h"

static void fence_on_reply(void *ctx, const void *out, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->fence.call = NULL; /* an error just means no confirmation */
	slot->fence.has_failed =
		!permit_is_confirmed(out, slot->generation, slot->rt->daemon->host);
	if (!err) {
		slot->fence.answered_ms = slot->fence.sent_ms;
		slot->fence.is_denied = slot->fence.has_failed;
	}
	if (!slot->fence.has_failed)
		slot->fence.confirmed_ms = JACO_MAX(slot->fence.confirmed_ms, slot->fence.sent_ms);
	slot_poke(slot);
}

static void fence_query(struct slot *slot, int64_t now_ms, int64_t deadline_ms)
{
	char key[JACO_KEY_MAX];
	struct wire_get req = {.key = key, .linearizable = true};

	slot_format_key(slot, key);
	slot->fence.sent_ms = now_ms;
	slot->fence.call = jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_kv_get, &req,
					    deadline_ms, fence_on_reply, slot);
}

/* A container that is not running gets no allowance, because this node's copy of the record may be
 * stale. */
int64_t fence_expiry_ms(const struct slot *slot)
{
	const struct slot_fence *fence = &slot->fence;

	if (fence->confirmed_ms)
		return fence->confirmed_ms + permit_stop_ms(fence->ms);
	return slot->has_container && engine_container_is_up(&slot->c) && !fence->is_paused
		       ? fence->allowed_ms
		       : 0;
}

void fence_set(struct slot *slot, int64_t ms)
{
	struct slot_fence *fence = &slot->fence;

	if (ms && !fence->ms) {
		int64_t now_ms = runtimed_now(slot->rt);

		fence->allowed_ms = JACO_MAX(now_ms + ms / 6, watchdog_read_expiry_ms(slot, ms));
		if (fence->was_free) /* other nodes count from when we report the fence */
			fence->confirmed_ms = now_ms;
	}
	fence->was_free = ms == 0 && slot->rt->view->is_current;
	if (ms != fence->ms)
		fence->permit_ms = 0;
	fence->ms = ms;
}

/* Send a read when one is due. */
static int64_t fence_check(struct slot *slot, int64_t now_ms)
{
	struct slot_fence *fence = &slot->fence;
	int64_t deadline_ms = fence->ms / 8, next_ms;
	int64_t pause_ms = fence->ms / (fence->is_paused ? 64 : 16);

	if (!fence->ms || (slot->intent != PLAN_RUN && !slot_may_run(slot)) || slot->is_held) {
		fence->has_failed = false;
		return INT64_MAX;
	}
	if (!fence->call && (fence->sent_ms == 0 || now_ms - fence->sent_ms >= pause_ms))
		fence_query(slot, now_ms, deadline_ms);
	next_ms = fence->sent_ms + (fence->call ? deadline_ms : pause_ms);
	return fence_expiry_ms(slot) > now_ms ? JACO_MIN(next_ms, fence_expiry_ms(slot)) : next_ms;
}

/* Not at every visit, since each confirmation writes a permit. */
void fence_waive(struct slot *slot, int64_t now_ms)
{
	struct slot_fence *fence = &slot->fence;

	if (fence->ms && slot->intent == PLAN_RUN && !fence->is_denied &&
	    (!fence->confirmed_ms || now_ms - fence->confirmed_ms >= fence->ms / 10))
		fence->confirmed_ms = now_ms;
}

bool fence_is_expired(const struct slot *slot, int64_t now_ms)
{
	return slot->fence.ms && now_ms >= fence_expiry_ms(slot);
}

int fence_grace_s(const struct slot *slot)
{
	int64_t own_ms = ending_grace_ms(slot->service);
	int64_t most_ms = permit_grace_ms(slot->fence.ms);

	if (!fence_is_expired(slot, runtimed_now(slot->rt)) || own_ms <= most_ms)
		return -1;
	return (int)(most_ms / 1000);
}

const struct part fence_part = {.visit = fence_check};
