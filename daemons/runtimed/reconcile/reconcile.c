/* SPDX-License-Identifier: Apache-2.0
 *
 * reconcile.c - one pass: what the cluster wants of this node becomes intents, what is seen becomes
 * facts, plan_next() says what to do, and the step is begun.  Harmless to repeat. */
#include "daemons/runtimed/reconcile/reconcile.h"

#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/prepare/gate.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/reconcile/agenda.h"
#include "daemons/runtimed/reconcile/checkup.h"
#include "daemons/runtimed/reconcile/observe.h"
#include "daemons/runtimed/reconcile/parts.h"
#include "daemons/runtimed/reconcile/pause.h"
#include "daemons/runtimed/reconcile/publish.h"
#include "daemons/runtimed/reconcile/situation.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/reconcile/steps.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/oom.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/standby/db_helper.h"
#include "daemons/runtimed/volume/survey.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/depends.h"
#include "libjaco/wire/records.h"

#define SILENCE_MS       30000 /* an engine away for that long after our start is told */
#define VISITS_PER_MS    32    /* of the pause after a pass, in which events can gather */
#define SWEEP_SLOT_MS    2     /* for each slot, before a full pass that only cleans up */

static void want(struct runtimed *rt, const struct wire_replica *replica,
		 const struct wire_replica_gen *gen)
{
	struct slot *slot = slot_find(rt, replica->id, gen->generation);
	const struct jaco_view_entry *deployment;
	const struct wire_deployment *record;
	const struct wire_service *service;
	char key[JACO_KEY_MAX];
	uint64_t asked_at, applied;
	bool is_kept;

	(void)jaco_str_format(key, sizeof(key), "/deployment/%s", replica->deployment);
	deployment = jaco_view_entry(rt->view, key);
	asked_at = deployment ? deployment->revision : 0;
	record = deployment ? deployment->msg : NULL;
	service = record ? jaco_records_service(record, replica->service) : NULL;
	applied = record ? record->asked : 0;
	if (gen->image && (!slot || asked_at > slot->asked_at))
		image_retry_now(rt, gen->image);
	if (!slot)
		slot = slot_new(rt, replica->id, gen->generation);
	slot_wake(slot);
	if (applied != slot->asked) /* the cause may have been fixed outside the container */
		slot->r.crashes = (struct jaco_repeat){.count = 0};
	content_set_apply(slot, applied);
	is_kept = service && jaco_str_eq(service->spec_hash, gen->spec_hash) &&
		  !jaco_data_is_replaced(rt->view, record, service, gen);
	slot->is_asked_by_user = record && record->by_user;
	slot->may_retry = is_kept && !replica->done && !service->job &&
			  (record->by_user || !service->one_shot);
	slot->is_behind = is_kept && (gen->revision != record->revision ||
				      (slot->r.state == JACO_REPLICA_FAILED && slot->may_retry &&
				       jaco_depends_is_changing(rt->view, record, service)));
	slot->asked_at = asked_at;
	slot->intent = gen->intent == JACO_INTENT_DRAIN && !gen->suspended ? PLAN_DRAIN : PLAN_RUN;
	slot->is_held = gen->intent == JACO_INTENT_PREPARE;
	slot->is_done =
		replica->done && gen == &replica->generations.v[replica->generations.n - 1];
	slot->ran_before = gen->ran_before;
	slot->revision = gen->revision;
	slot->epoch = gen->epoch;
	/* a deadline from a clock that was ahead would keep the container for as long */
	slot->drain_until_wall_ms = gen->drain_until;
	if (jaco_skew_is_future((int64_t)replica->since, jaco_time_wall_ms()))
		slot->drain_until_wall_ms = 0;
	fence_set(slot, (int64_t)JACO_MIN(gen->fence_ms, (uint64_t)FENCE_MAX_MS));
	slot->has_index = JACO_HAS(replica, replica, index);
	slot->index = replica->index;
	jaco_str_copy(slot->deployment, sizeof(slot->deployment), replica->deployment);
	jaco_str_copy(slot->service_name, sizeof(slot->service_name), replica->service);
	jaco_str_copy(slot->spec_hash, sizeof(slot->spec_hash), gen->spec_hash);
	jaco_str_copy(slot->image, sizeof(slot->image), gen->image ? gen->image : "");
	jaco_str_copy(slot->content, sizeof(slot->content), gen->content ? gen->content : "");
}

/* A node that was put out of the cluster wants nothing: what
 * it knows of the desired state is history, and others have its replicas. */
static bool is_evicted(const struct runtimed *rt)
{
	return rt->view->is_current &&
	       jaco_view_getf(rt->view, "/obs/node/%s/membership", rt->daemon->host);
}

static void read_replicas(struct runtimed *rt, const char *prefix)
{
	JACO_VIEW_FOREACH_RECORD(rt->view, prefix, wire_replica, replica)
		for (size_t i = 0; i < replica->generations.n; i++)
			if (jaco_str_eq(replica->generations.v[i].host, rt->daemon->host))
				want(rt, replica, &replica->generations.v[i]);
}

/* The slots of the deployments in @changes are awake, and so are one-off containers. */
static void read_wanted(struct runtimed *rt, const struct jaco_changes *changes)
{
	char prefix[JACO_KEY_MAX];
	struct slot *slot;

	TAILQ_FOREACH(slot, &rt->awake, awake) {
		if (slot->is_once || jaco_changes_has(changes, slot->deployment))
			slot->intent = slot->once ? PLAN_RUN : PLAN_REMOVE;
		if (slot->once)
			slot->is_held = !once_is_ready(slot->once);
	}
	rt->is_evicted = is_evicted(rt);
	if (rt->is_evicted)
		return;
	if (changes->is_all)
		read_replicas(rt, "/replica/");
	for (size_t i = 0; i < changes->n; i++) {
		(void)jaco_str_format(prefix, sizeof(prefix), "/replica/%s/", changes->v[i]);
		read_replicas(rt, prefix);
	}
}

static void read_spec(struct slot *slot)
{
	slot->spec = spec_refresh(&slot->rt->specs, slot->rt->view, slot->spec, slot->deployment,
				  slot->revision, slot->epoch);
	slot->service = slot->spec && slot->spec->manifest
				? jaco_manifest_service(slot->spec->manifest, slot->service_name)
				: NULL;
	if (slot->once)
		slot->service = once_service(slot->once, slot->service);
}

static void note_drain(struct slot *slot, int64_t now)
{
	bool drains = slot->intent != PLAN_RUN && slot->has_container &&
		      engine_container_is_up(&slot->c);

	if (!drains)
		slot->drain_since_ms = 0;
	else if (slot->drain_since_ms == 0)
		slot->drain_since_ms = now;
}

/* Others are being stopped, and not by us: the engine may be about to end.  What it starts now it
 * leaves behind, with nobody to look after it. */
static bool may_engine_end(const struct runtimed *rt, int64_t now)
{
	const struct slot *slot;

	if (!rt->killed_ms || now - rt->killed_ms >= ENGINE_END_MS)
		return false;
	TAILQ_FOREACH(slot, &rt->slots, entry)
		if (slot->killed_ms && now - slot->killed_ms < ENGINE_END_MS &&
		    !slot->is_exit_expected && slot->has_container &&
		    engine_container_is_up(&slot->c))
			return true;
	return false;
}

static void use_networks(struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	bool is_over = slot->r.state == JACO_REPLICA_STOPPED &&
		       (slot->is_done || slot->intent != PLAN_RUN);

	for (size_t i = 0; i < slot->n_leases; i++)
		net_use(rt, slot->deployment, slot->leases[i].network, is_over);
	for (size_t i = 0; slot->service && i < slot->service->n_attachments; i++)
		if (slot->has_container || slot->intent == PLAN_RUN)
			net_use(rt, slot->deployment, slot->service->attachments[i].network,
				is_over);
}

static void enter(struct slot *slot, const struct plan_decision *d)
{
	enum jaco_replica_state before = slot->r.state;
	const char *code_before = slot->r.reason.code;

	if (!replica_may_enter(before, d->state)) {
		jaco_log_err("impossible transition", KV_STR(replica, slot->id),
			     KV_STR(state, jaco_enum_word(&jaco_replica_state_enum, d->state)));
		return;
	}
	(void)replica_enter(&slot->r, d->state, &d->reason, jaco_time_wall_ms());
	if (before == d->state && jaco_str_eq(code_before, d->reason.code))
		return;
	if (before == JACO_REPLICA_DEGRADED && jaco_str_eq(code_before, JACO_REPLICA_DATA_IN_USE))
		slot->copied_wall_ms = jaco_time_wall_ms();
	jaco_log_info("replica", KV_STR(replica, slot->id), KV_INT(generation, slot->generation),
		      KV_STR(state, jaco_enum_word(&jaco_replica_state_enum, d->state)),
		      KV_STR(code, d->reason.code), KV_STR(reason, d->reason.message));
}

/* Until the engine was heard once, what we told in an earlier life still stands: an adopted
 * container must not leave service because we were restarted.  An engine that stays away is told,
 * though: one that refused us, not one that has yet to answer, nor did time alone tell us anything
 * if this process was what stood still. */
static bool may_publish(const struct runtimed *rt, int64_t now)
{
	return rt->was_engine_up || (rt->parts.reconcile->was_engine_down &&
				     now - rt->opened_ms > CHAOS_NUMBER(silence_ms, SILENCE_MS));
}

/* A container that a saved view does not know may be of a newer record: what was told of it stands
 * until the store is heard. */
static bool is_judged(const struct slot *slot)
{
	return slot->intent != PLAN_REMOVE || situation_is_sure(slot->rt);
}

/* The step of one slot; true when it may have changed the list of slots. */
static bool advance(struct slot *slot, const struct gate_state *gate, int64_t now, int64_t *wake)
{
	struct plan_decision d;
	struct plan_facts facts;
	char unmet[REPLICA_WAITS_BYTES] = "";
	int64_t grace_ms;

	read_spec(slot);
	if (db_helper_spares(slot))
		return false;
	watchdog_notice_kill(slot);
	pause_check(slot, now);
	if (is_judged(slot))
		slot_on_desired_known(slot);
	note_drain(slot, now);
	checkup_watch(slot, now);
	use_networks(slot);
	parts_check(slot);
	if (slot->busy != PLAN_NOTHING)
		return false;
	if (slot->is_listed)
		return false; /* about to be known */
	if (slot_has_lost_lease(slot))
		slot->has_leases = false;
	slot->is_misplaced |= slot_has_old_address(slot);
	slot->is_planned |= may_publish(slot->rt, now) && is_judged(slot);
	situation_gather(slot, gate, now, unmet, sizeof(unmet), &facts);
	grace_ms = facts.is_data_copied ? operation_grace_ms(slot) : 0;
	if (grace_ms > 0) {
		*wake = JACO_MIN(*wake, now + grace_ms);
		slot->is_idle = false;
		return false;
	}
	plan_next(&slot->r, &facts, now, &d);
	enter(slot, &d);
	if (d.reason.retry_ms > 0)
		*wake = JACO_MIN(*wake, d.reason.retry_ms);
	slot->is_idle = d.step == PLAN_NOTHING && d.reason.retry_ms == 0;
	return d.step != PLAN_NOTHING && steps_begin(slot, d.step);
}

static void reconcile_arm(struct jaco_timer *timer, int64_t due, int64_t now)
{
	if (due != INT64_MAX)
		jaco_timer_arm(timer, JACO_MAX(due - now, 1));
	else
		jaco_timer_disarm(timer);
}

static void reconcile_visit(struct slot *slot, const struct gate_state *gate, int64_t now)
{
	int64_t wake = INT64_MAX, due;

	slot->rt->parts.reconcile->n_visits++;
	slot->is_visited = true;
	slot->is_woken = slot->is_idle = slot->is_queued = false;
	if (advance(slot, gate, now, &wake))
		return; /* @slot has ended */
	due = parts_visit(slot, now);
	wake = JACO_MIN(wake, due);
	if (slot->has_health_begun && !slot->probe && slot->r.health.next_ms > now)
		probe_schedule(slot);
	due = health_wake_ms(&slot->r.health, slot->probe || slot->probe_timer.is_armed);
	if (slot->has_health_begun && due > now)
		wake = JACO_MIN(wake, due);
	due = slot->load.ms + HEALTH_LOAD_MS;
	if (health_awaits_load(&slot->r.health) && due > now)
		wake = JACO_MIN(wake, due);
	if (slot->attended_ms > now)
		wake = JACO_MIN(wake, slot->attended_ms);
	reconcile_arm(&slot->timer, wake, now);
}

/* Records are published after all visits, since each covers all generations of a replica. */
static void reconcile_slots(struct runtimed *rt, int64_t now)
{
	struct gate_state gate = gate_read(rt);
	uint64_t before = rt->parts.reconcile->n_visits;
	struct slot *slot, *next;

	rt->parts.reconcile->may_engine_end = may_engine_end(rt, now);
	for (slot = TAILQ_FIRST(&rt->awake); slot; slot = next) {
		next = TAILQ_NEXT(slot, awake);
		if (slot->is_woken || !slot->is_queued || slot_may_begin_start(rt))
			reconcile_visit(slot, &gate, now);
	}
	for (slot = TAILQ_FIRST(&rt->awake); slot; slot = next) {
		next = TAILQ_NEXT(slot, awake);
		if (!slot->is_visited)
			continue;
		slot->is_visited = false;
		memory_note(slot);
		survey_watch(slot);
		if (may_publish(rt, now))
			publish_replica(rt, slot->id);
		if (slot->is_idle)
			agenda_try_rest(slot);
	}
	if (may_publish(rt, now))
		publish_status(rt);
	rt->pause_ms = (int64_t)(rt->parts.reconcile->n_visits - before) / VISITS_PER_MS;
}

/* Release what no slot has used since the last time, which only a full pass can tell. */
static void reconcile_sweep(struct runtimed *rt, int64_t now)
{
	/* If Docker cannot record a removal, it hides the network and keeps its subnet. */
	rt->parts.reconcile->sweep_ms =
		net_sweep(rt, situation_is_sure(rt) && !disk_is_exhausted(rt), now);
	spec_sweep(&rt->specs);
	parts_release(rt);
	rt->parts.reconcile->n_sweeps_due -= rt->parts.reconcile->n_sweeps_due > 0;
}

void reconcile(struct runtimed *rt)
{
	jaco_auto(jaco_changes) struct jaco_changes changes = {.n = 0};
	struct reconcile *state = rt->parts.reconcile;
	int64_t now = runtimed_now(rt);
	struct pass pass = {.now_ms = now, .changes = &changes};

	if (!rt->view->is_loaded || !rt->cluster_id[0])
		return;
	image_check_uploads(rt);
	if (rt->is_engine_dirty) {
		publish_engine(rt);
		if (disk_full(rt))
			image_make_room(rt);
	}
	rt->is_engine_dirty = false;
	if (rt->needs_relisting)
		observe_soon(rt);
	rt->needs_relisting = false;
	changes = agenda_begin(rt, now);
	read_wanted(rt, &changes);
	survey_follow(rt, &changes);
	pass.wake_ms = oom_check(rt, now);
	reconcile_slots(rt, now);
	parts_sweep(rt, &pass);
	if (changes.is_all)
		reconcile_sweep(rt, now);
	if (state->n_sweeps_due > 0)
		state->sweep_ms =
			JACO_MIN(state->sweep_ms, now + (int64_t)rt->n_slots * SWEEP_SLOT_MS);
	reconcile_arm(&state->wake, JACO_MIN(pass.wake_ms, state->sweep_ms), now);
}
