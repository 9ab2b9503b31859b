/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/outcome.h"

#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/slot/run.h"

void outcome_none(struct slot *slot)
{
	slot_step_over(slot);
	slot->call = NULL;
	slot->rpc = NULL;
	slot_poke(slot);
}

void outcome_good(struct slot *slot)
{
	jaco_err_clear(&slot->step_error);
	outcome_none(slot);
}

void outcome_bad(struct slot *slot, const struct jaco_err *err)
{
	const char *step = plan_step_name(slot->busy);

	JACO_LOG_FAILURE(JACO_LOG_WARNING, "step failed, trying again", err,
			 KV_STR(replica, slot->id), KV_STR(reason, step));
	slot->step_error = *err;
	backoff_fail(&slot->r.engine, runtimed_now(slot->rt), OUTCOME_PAUSE_MAX_MS);
	if (slot->once)
		once_fail(slot->once, err);
	outcome_none(slot);
}
