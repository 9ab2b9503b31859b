/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/pause.h"

#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/reconcile/outcome.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/standby/driver.h"
#include "daemons/runtimed/volume/writers.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/takeover.h"

#define UNASKED_MS 9000 /* without a request of the standby; a pass begins every 7 to 8 s */

void pause_check(struct slot *slot)
{
	if (slot->is_listed)
		return;
	if (slot->fence.is_paused && !slot_may_run(slot))
		watchdog_clear_pause(slot);
	else if (!slot->fence.is_paused && slot->has_container && slot->c.state == ENGINE_PAUSED)
		watchdog_recall_pause(slot);
}

static bool pause_is_covered(const struct slot *slot, const struct wire_standby *record)
{
	return jaco_str_eq(record->deployment, slot->deployment)
		       ? jaco_str_eq(record->service, slot->service->standby_of)
		       : writers_includes(slot, record->deployment, record->volumes.v,
					  record->volumes.n);
}

/* If a takeover would lose the next writes of @slot: its standby that has asked last; else NULL. */
static const struct standby *pause_find_standby(const struct slot *slot)
{
	const struct standby *standby, *last = NULL;
	bool may_lose = false;

	TAILQ_FOREACH(standby, &slot->rt->standbys.list, entry) {
		const struct wire_standby *record = standby->record;

		if ((record->retired && !record->outgrown) || !pause_is_covered(slot, record) ||
		    !jaco_str_eq(record->from_node, slot->rt->daemon->host))
			continue;
		may_lose |= record->complete && !record->synchronous;
		if (!last || standby->asked_ms > last->asked_ms)
			last = standby;
	}
	return may_lose ? last : NULL;
}

static bool pause_is_guest(const struct slot *slot)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	return record && jaco_group_find_protector(slot->rt->view, &record, slot->service_name);
}

int64_t pause_due_ms(const struct slot *slot)
{
	const struct standby *standby;

	if (!slot->fence.ms || !slot->service)
		return INT64_MAX;
	standby = pause_find_standby(slot);
	if (!standby && !slot->service->standby_of && !pause_is_guest(slot))
		return INT64_MAX;
	if (slot->intent != PLAN_RUN) /* its record no longer confirms it */
		return standby && slot->service->shares && slot->fence.answered_ms
			       ? JACO_MAX(slot->fence.answered_ms + JACO_TAKEOVER_PAUSE_MS,
					  standby->asked_ms + UNASKED_MS)
			       : INT64_MAX;
	if (!standby)
		return fence_expiry_ms(slot);
	return JACO_MIN(fence_expiry_ms(slot),
			JACO_MAX(slot->fence.confirmed_ms + JACO_TAKEOVER_PAUSE_MS,
				 standby->asked_ms + UNASKED_MS));
}

static void pause_on_paused(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot_inspect(slot);
	if (err) {
		outcome_bad(slot, err);
		return;
	}
	if (slot->c.state == ENGINE_RUNNING)
		slot->c.state = ENGINE_PAUSED;
	jaco_log_warning("container paused, since this node is cut off", KV_STR(replica, slot->id));
	outcome_good(slot);
}

void pause_begin(struct slot *slot)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (watchdog_note_pause(slot, &err) < 0) {
		outcome_bad(slot, &err);
		return;
	}
	probe_cancel(slot);
	slot->call =
		engine_container_pause(slot->rt->engine, slot->c.id, true, pause_on_paused, slot);
}

/* The engine refuses for a container that runs: its pause has failed, or a person has ended it. */
static void pause_on_resumed(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot_inspect(slot);
	if (err && (err->code == JACO_TIMEOUT || slot->c.state == ENGINE_PAUSED)) {
		outcome_bad(slot, err);
		return;
	}
	if (slot->c.state == ENGINE_PAUSED)
		slot->c.state = ENGINE_RUNNING;
	watchdog_clear_pause(slot);
	health_resume(&slot->r.health, &slot->rule, runtimed_now(slot->rt));
	slot->r.engine = BACKOFF_INIT;
	jaco_log_notice("container continues", KV_STR(replica, slot->id));
	outcome_good(slot);
}

void pause_end(struct slot *slot)
{
	watchdog_set_starting(slot, true);
	slot->call =
		engine_container_pause(slot->rt->engine, slot->c.id, false, pause_on_resumed, slot);
}
