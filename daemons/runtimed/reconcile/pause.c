/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/pause.h"

#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/fence/resume.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/reconcile/outcome.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/standby/driver.h"
#include "daemons/runtimed/volume/writers.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/standby.h"
#include "libjaco/rules/takeover.h"

#define UNASKED_MS 9000 /* without a request of the standby; a pass begins every 7 to 8 s */
#define LATE_MS    3000 /* without a confirmation, until raftd is probed */
#define PROBE_MS   1000
#define MARGIN_MS  1000 /* for the engine to pause a container */

static bool pause_is_covered(const struct slot *slot, const struct wire_standby *record)
{
	return jaco_str_eq(record->deployment, slot->deployment)
		       ? jaco_str_eq(record->service, slot->service->standby_of)
		       : writers_includes(slot, record->deployment, record->volumes.v,
					  record->volumes.n);
}

/* Could a takeover by @standby lose the next writes of @slot? */
static bool pause_may_lose(const struct slot *slot, const struct standby *standby)
{
	const struct wire_standby *record = standby->record;

	return record->complete && !record->synchronous && (!record->retired || record->outgrown) &&
	       pause_is_covered(slot, record) &&
	       jaco_str_eq(record->from_node, slot->rt->daemon->host);
}

/* If a takeover would lose the next writes of @slot: its standby that has asked last; else NULL. */
static const struct standby *pause_find_standby(const struct slot *slot)
{
	const struct standby *standby, *last = NULL;
	bool may_lose = false;

	TAILQ_FOREACH(standby, &slot->rt->parts.standby->list, entry) {
		const struct wire_standby *record = standby->record;

		if ((record->retired && !record->outgrown) || !pause_is_covered(slot, record) ||
		    !jaco_str_eq(record->from_node, slot->rt->daemon->host))
			continue;
		may_lose |= pause_may_lose(slot, standby);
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

/* Is it certain that no other node has its data?  A standby that the view lacks has none, since
 * this node fills it; but the view is known to be complete only after an answer. */
static bool pause_has_only_copy(const struct slot *slot)
{
	char prefix[JACO_KEY_MAX];

	if (!slot->fence.answered_ms || !slot->service->standby_of ||
	    !slot->service->failover_stay || pause_is_guest(slot))
		return false;
	(void)jaco_str_format(prefix, sizeof(prefix), "/standby/%s/", slot->deployment);
	JACO_VIEW_FOREACH_RECORD(slot->rt->view, prefix, wire_standby, record) {
		const struct standby *standby =
			standby_find(slot->rt, slot->deployment, record->id);

		if (pause_is_covered(slot, record) &&
		    (!standby || !standby->is_unfilled || record->complete || record->original ||
		     !jaco_str_eq(record->from_node, slot->rt->daemon->host)))
			return false;
	}
	return true;
}

void pause_check(struct slot *slot, int64_t now_ms)
{
	bool is_late = slot->fence.has_failed || now_ms - slot->fence.answered_ms >= LATE_MS;

	if (slot->fence.ms && is_late && slot->service && !slot->service->job &&
	    (resume_is_in_force(slot->rt) || pause_has_only_copy(slot)))
		fence_waive(slot, now_ms);
	if (slot->is_listed)
		return;
	if (slot->fence.is_paused && !slot_may_run(slot))
		watchdog_clear_pause(slot);
	else if (!slot->fence.is_paused && slot->has_container && slot->c.state == ENGINE_PAUSED)
		watchdog_recall_pause(slot);
}

static void pause_on_probed(void *ctx, const void *out, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->fence.probe = NULL;
	if (err && (err->code == JACO_TIMEOUT || err->code == JACO_UNAVAILABLE))
		slot->fence.silent_ms = runtimed_now(slot->rt);
	else
		slot->fence.alive_ms = runtimed_now(slot->rt);
	slot_poke(slot);
}

int64_t pause_probe(struct slot *slot, int64_t now_ms)
{
	const struct wire_get req = {.key = "/cluster/meta"};
	struct slot_fence *fence = &slot->fence;
	int64_t due_ms = JACO_MAX(fence->answered_ms + LATE_MS, fence->probed_ms + PROBE_MS);

	if (!fence->ms || !slot->service || fence->probe || fence->is_paused ||
	    !slot_may_run(slot) || !pause_find_standby(slot))
		return INT64_MAX;
	if (now_ms < due_ms)
		return due_ms;
	fence->probed_ms = now_ms;
	fence->probe = jaco_client_call(&slot->rt->daemon->raftd, &wire_raftd_kv_get, &req,
					PROBE_MS, pause_on_probed, slot);
	return INT64_MAX;
}

/* When a takeover would begin to lose more than max_loss.  @heard_ms: the last answer. */
static int64_t pause_limit_ms(const struct slot *slot, int64_t heard_ms)
{
	int64_t offset_ms = runtimed_now(slot->rt) - jaco_time_wall_ms(), limit_ms = INT64_MAX;
	const struct standby *standby;

	TAILQ_FOREACH(standby, &slot->rt->parts.standby->list, entry) {
		struct jaco_standby_seen seen;
		int64_t copied_ms;

		if (!pause_may_lose(slot, standby))
			continue;
		seen = jaco_standby_see(slot->rt->view, standby->record);
		copied_ms = (int64_t)JACO_MIN(seen.copy.copied, (uint64_t)INT64_MAX / 8) -
			    seen.skew_ms + offset_ms;
		if (seen.copy.streaming || copied_ms > heard_ms)
			copied_ms = heard_ms;
		limit_ms = JACO_MIN(limit_ms, copied_ms + seen.max_loss_ms - MARGIN_MS);
	}
	return limit_ms;
}

/* A raftd that has just woken up gets the same time to find the others. */
static int64_t pause_early_ms(const struct slot *slot, const struct standby *standby,
			      int64_t heard_ms)
{
	const struct slot_fence *fence = &slot->fence;
	int64_t due_ms =
		JACO_MAX(heard_ms + JACO_TAKEOVER_PAUSE_MS, standby->asked_ms + UNASKED_MS);
	int64_t cut_off_ms = fence->alive_ms > JACO_MAX(heard_ms, fence->silent_ms)
				     ? fence->silent_ms + JACO_TAKEOVER_PAUSE_MS
				     : INT64_MAX;

	if (due_ms > runtimed_now(slot->rt) || cut_off_ms <= due_ms)
		return due_ms;
	return JACO_MAX(due_ms, JACO_MIN(cut_off_ms, pause_limit_ms(slot, heard_ms)));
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
			       ? pause_early_ms(slot, standby, slot->fence.answered_ms)
			       : INT64_MAX;
	if (!standby)
		return fence_expiry_ms(slot);
	return JACO_MIN(fence_expiry_ms(slot),
			pause_early_ms(slot, standby, slot->fence.confirmed_ms));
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
	slot->call =
		engine_container_pause(slot->rt->engine, slot->c.id, false, pause_on_resumed, slot);
}

static int64_t pause_visit(struct slot *slot, int64_t now_ms)
{
	int64_t probe_ms = pause_probe(slot, now_ms), due_ms = pause_due_ms(slot);

	return due_ms > now_ms ? JACO_MIN(probe_ms, due_ms) : probe_ms;
}

const struct part pause_part = {.visit = pause_visit};
