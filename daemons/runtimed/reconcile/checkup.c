/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/checkup.h"

#include "daemons/runtimed/slot/attended.h"
#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/exposed.h"
#include "daemons/runtimed/slot/hooks.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/run.h"
#include "libjaco/base/str.h"

/* Has another container of the same service, made the same way, run here for as long as a rollout
 * watches a new one, and does it still?  One that was started again is vouched for by nobody. */
static bool checkup_is_vouched_for(const struct slot *slot, int64_t now)
{
	int64_t proven_ms = JACO_MAX(HEALTH_SETTLE_MS, slot->service->rollout.monitor_ms);
	const struct slot *other;

	if (slot->r.restart.count > 0)
		return false;
	TAILQ_FOREACH(other, &slot->rt->slots, entry)
		if (other != slot && other->has_health_begun &&
		    other->r.health.verdict == HEALTH_GOOD && engine_container_is_up(&other->c) &&
		    now - other->up_since_ms >= proven_ms &&
		    jaco_str_eq(other->deployment, slot->deployment) &&
		    jaco_str_eq(other->service_name, slot->service_name) &&
		    jaco_str_eq(other->spec_hash, slot->spec_hash) && other->epoch == slot->epoch &&
		    jaco_str_eq(other->c.image_id, slot->c.image_id))
			return true;
	return false;
}

static void checkup_read_rule(struct slot *slot, struct health_rule *rule)
{
	health_rule_of(slot->service, !slot_needs_addresses(slot), rule);
	health_rule_route(slot->spec->manifest, slot->service, rule);
	/* A check that came with the image counts like one of compose. */
	if (slot->c.health != ENGINE_HEALTH_NONE && slot->service->probe.kind == JACO_PROBE_NONE &&
	    rule->kind != HEALTH_ENGINE)
		health_rule_engine(slot->service, rule);
	if (slot->c.keeps_data)
		health_rule_keeps_data(slot->service, rule);
	/* What keeps failing has to last as long as it was left alone before: in a loop of crashes
	 * it would be well for a moment each time. */
	if (slot->r.restart.count > 0)
		rule->settle_ms = JACO_MAX(HEALTH_SETTLE_MS, slot->r.restart.wait_ms);
	if (slot_needs_addresses(slot) && slot->c.exposed.n > 0)
		health_rule_exposed(slot->service, &slot->c.exposed, exposed_recall(slot), rule);
}

/* A run gets its health rule as soon as the service is known, and again with each revision. */
static void checkup_begin(struct slot *slot, int64_t now)
{
	struct health *health = &slot->r.health;
	struct health_rule rule;

	if ((slot->has_health_begun && slot->rule_of == slot->revision) || !slot->service ||
	    !slot->has_container || !slot->c.is_inspected || !engine_container_is_up(&slot->c))
		return;
	checkup_read_rule(slot, &rule);
	slot->rule_of = slot->revision;
	if (slot->has_health_begun) {
		if (health_revise(health, &slot->rule, &rule, now)) {
			probe_cancel(slot);
			slot->needs_inspect = true; /* for the engine's verdict */
		}
		return;
	}
	slot->rule = rule;
	health_begin(health, &rule, health->verdict == HEALTH_GOOD, now);
	if (checkup_is_vouched_for(slot, now))
		health_skip_settle(health, &rule, now);
	slot->has_health_begun = true;
	slot_on_engine_health(slot, slot->c.health, slot->c.health_output);
}

/* A hook that failed is no check: only the next start runs it again. */
int64_t checkup_spared_ms(const struct slot *slot)
{
	int64_t due_ms = 0;

	if (slot->r.health.verdict != HEALTH_BAD)
		return 0;
	if (slot->service && !slot->hooks.is_failed)
		due_ms = health_restart_ms(&slot->r.health, &slot->rule, slot->service,
					   slot->c.keeps_data);
	return JACO_MAX(due_ms, attended_until_ms(slot));
}

bool checkup_is_slowed(const struct slot *slot, int64_t now)
{
	return !slot->hooks.is_failed && health_is_slowed(&slot->r.health, &slot->rule, now);
}

/* The engine reports only changes, so an inspection tells whether its check still times out. */
static void checkup_watch_load(struct slot *slot, int64_t now)
{
	bool is_first = slot->load.ms == 0, is_busy;

	if (!health_awaits_load(&slot->r.health)) {
		slot->load.ms = 0;
		return;
	}
	if (!is_first && now - slot->load.ms < HEALTH_LOAD_MS)
		return;
	is_busy = pressure_is_busy(&slot->load, now);
	if (is_busy || !is_first)
		health_on_load(&slot->r.health, is_busy, now);
	if (slot->rule.kind == HEALTH_ENGINE && slot->r.health.inspect_ms == INT64_MAX)
		slot->r.health.inspect_ms =
			now + JACO_MAX(slot->rule.interval_ms, HEALTH_INSPECT_MS);
}

void checkup_watch(struct slot *slot, int64_t now)
{
	struct health *health = &slot->r.health;
	bool is_up = slot->has_container && engine_container_is_up(&slot->c);

	if (hooks_block_health(slot) || slot->is_once)
		return;
	if (slot->service && !slot->has_inherited)
		exposed_inherit(slot);
	checkup_begin(slot, now);
	if (!slot->has_health_begun || !is_up || slot->fence.is_paused)
		return;
	health_on_tick(health, &slot->rule, now);
	if (health_is_probe_due(health, &slot->rule, now) && slot->intent == PLAN_RUN)
		probe_send(slot);
	if (slot->needs_inspect || health_is_inspect_due(health, &slot->rule, now)) {
		slot->needs_inspect = false;
		health->inspect_ms = now + HEALTH_INSPECT_MS; /* should this one fail */
		slot_inspect(slot);
	}
	checkup_watch_load(slot, now);
	if (health->verdict != HEALTH_BAD) {
		slot->is_bad_counted = false;
		if (health->verdict == HEALTH_GOOD &&
		    backoff_forgive(&slot->r.restart, slot->up_since_ms, now)) {
			slot->r.is_exhausted = false;
			memory_note(slot);
		}
		return;
	}
	if (slot->is_bad_counted || now < checkup_spared_ms(slot) || checkup_is_slowed(slot, now))
		return;
	slot->is_bad_counted = true;
	budget_spend(slot);
}
