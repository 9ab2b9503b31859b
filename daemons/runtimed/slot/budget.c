/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/slot/budget.h"

#include "daemons/runtimed/slot/memory.h"

static const struct jaco_repeat_rule crash_rule = {.times = 3, .gap_ms = 15 * 60 * 1000};

uint32_t budget_count_crashes(const struct slot *slot)
{
	return jaco_repeat_count(&slot->r.crashes, crash_rule, runtimed_now(slot->rt));
}

void budget_spend(struct slot *slot)
{
	uint32_t budget =
		slot->service ? jaco_service_restart_budget(slot->service) : JACO_RESTART_FOREVER;

	/* A container that never becomes healthy is a fault all the time. */
	if (slot->r.state == JACO_REPLICA_RUNNING)
		jaco_repeat_add(&slot->r.crashes, crash_rule, runtimed_now(slot->rt));
	backoff_restart(&slot->r.restart, runtimed_now(slot->rt));
	slot->r.is_exhausted = !slot->is_early && backoff_is_exhausted(&slot->r.restart, budget);
	memory_note(slot);
}

void budget_renew(struct slot *slot)
{
	struct replica *r = &slot->r;

	if (r->state == JACO_REPLICA_FAILED)
		(void)replica_enter(r, JACO_REPLICA_DEGRADED, &r->reason, jaco_time_wall_ms());
	if (r->is_exhausted)
		r->restart = BACKOFF_INIT;
	r->is_exhausted = false;
	r->restart.next_ms = r->start.next_ms = r->engine.next_ms = 0;
	memory_note(slot);
}

void budget_recycle(struct slot *slot)
{
	struct jaco_repeat crashes = slot->r.crashes;

	slot->r.restart = BACKOFF_INIT;
	budget_spend(slot);
	slot->r.crashes = crashes;
	memory_note(slot);
}
