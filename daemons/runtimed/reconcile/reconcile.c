/* SPDX-License-Identifier: Apache-2.0
 *
 * reconcile.c - one pass: what the cluster wants of this node becomes intents, what is seen becomes
 * facts, plan_next() says what to do, and the step is begun.  Harmless to repeat. */
#include "daemons/runtimed/backup/feed.h"
#include "daemons/runtimed/backup/feed_images.h"
#include "daemons/runtimed/backup/grant.h"
#include "daemons/runtimed/backup/questions.h"
#include "daemons/runtimed/change/work.h"
#include "daemons/runtimed/image/update.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/reconcile/reconcile.h"
#include "daemons/runtimed/slot/port_watch.h"
#include "daemons/runtimed/telemetry/log_export.h"
#include "daemons/runtimed/telemetry/logs.h"

#include "daemons/runtimed/backup/archive.h"
#include "daemons/runtimed/change/change.h"
#include "daemons/runtimed/decide/world.h"
#include "daemons/runtimed/fence/data.h"
#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/fence/resume.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/follow.h"
#include "daemons/runtimed/image/prune.h"
#include "daemons/runtimed/image/pull.h"
#include "daemons/runtimed/loss/loss.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/operation/move_send.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/outside/kept.h"
#include "daemons/runtimed/outside/look.h"
#include "daemons/runtimed/prepare/edits.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/prepare/gate.h"
#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/prepare/old_proxy.h"
#include "daemons/runtimed/reconcile/agenda.h"
#include "daemons/runtimed/reconcile/expected.h"
#include "daemons/runtimed/reconcile/observe.h"
#include "daemons/runtimed/reconcile/pause.h"
#include "daemons/runtimed/reconcile/publish.h"
#include "daemons/runtimed/reconcile/steps.h"
#include "daemons/runtimed/slot/attended.h"
#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/cgroup.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "daemons/runtimed/slot/exposed.h"
#include "daemons/runtimed/slot/hooks.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/oom.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/quote.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/slot/stopped.h"
#include "daemons/runtimed/slot/stray.h"
#include "daemons/runtimed/standby/pg_cleanup.h"
#include "daemons/runtimed/standby/pg_helper.h"
#include "daemons/runtimed/standby/standby.h"
#include "daemons/runtimed/volume/seed.h"
#include "daemons/runtimed/volume/survey.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/volume/unpack.h"
#include "daemons/runtimed/volume/volume_users.h"
#include "daemons/runtimed/volume/volumes.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/skew.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/cron.h"
#include "libjaco/rules/data.h"
#include "libjaco/rules/depends.h"
#include "libjaco/rules/older_data.h"
#include "libjaco/wire/records.h"

#define DRAIN_DEFAULT_MS 10000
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

/* A cluster that neither lists this node nor has removed it says nothing about its containers. */
static bool reconcile_is_sure(const struct runtimed *rt)
{
	return rt->view->is_current &&
	       (rt->is_evicted || jaco_keys_find_node(rt->view, rt->daemon->host));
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

/* Has another container of the same service, made the same way, run here for as long as a rollout
 * watches a new one, and does it still?  One that was started again is vouched for by nobody. */
static bool is_vouched_for(const struct slot *slot, int64_t now)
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

static void reconcile_read_rule(struct slot *slot, struct health_rule *rule)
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
static void begin_health(struct slot *slot, int64_t now)
{
	struct health *health = &slot->r.health;
	struct health_rule rule;

	if ((slot->has_health_begun && slot->rule_of == slot->revision) || !slot->service ||
	    !slot->has_container || !slot->c.is_inspected || !engine_container_is_up(&slot->c))
		return;
	reconcile_read_rule(slot, &rule);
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
	if (is_vouched_for(slot, now))
		health_skip_settle(health, &rule, now);
	slot->has_health_begun = true;
	slot_on_engine_health(slot, slot->c.health, slot->c.health_output);
}

/* A hook that failed is no check: only the next start runs it again. */
static int64_t reconcile_spared_ms(const struct slot *slot)
{
	int64_t due_ms = 0;

	if (slot->r.health.verdict != HEALTH_BAD)
		return 0;
	if (slot->service && !slot->hooks.is_failed)
		due_ms = health_restart_ms(&slot->r.health, &slot->rule, slot->service,
					   slot->c.keeps_data);
	return JACO_MAX(due_ms, attended_until_ms(slot));
}

static bool reconcile_is_slowed(const struct slot *slot, int64_t now)
{
	return !slot->hooks.is_failed && health_is_slowed(&slot->r.health, &slot->rule, now);
}

/* The engine reports only changes, so an inspection tells whether its check still times out. */
static void reconcile_watch_load(struct slot *slot, int64_t now)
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

static void watch_health(struct slot *slot, int64_t now)
{
	struct health *health = &slot->r.health;
	bool is_up = slot->has_container && engine_container_is_up(&slot->c);

	if (hooks_block_health(slot) || slot->is_once)
		return;
	if (slot->service && !slot->has_inherited)
		exposed_inherit(slot);
	begin_health(slot, now);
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
	reconcile_watch_load(slot, now);
	if (health->verdict != HEALTH_BAD) {
		slot->is_bad_counted = false;
		if (health->verdict == HEALTH_GOOD &&
		    backoff_forgive(&slot->r.restart, slot->up_since_ms, now)) {
			slot->r.is_exhausted = false;
			memory_note(slot);
		}
		return;
	}
	if (slot->is_bad_counted || now < reconcile_spared_ms(slot) ||
	    reconcile_is_slowed(slot, now))
		return;
	slot->is_bad_counted = true;
	budget_spend(slot);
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

static int64_t drain_deadline(const struct slot *slot, int64_t now)
{
	int64_t drain = slot->service ? slot->service->rollout.drain_ms : DRAIN_DEFAULT_MS;

	if (slot->drain_until_wall_ms > 0)
		return now + ((int64_t)slot->drain_until_wall_ms - jaco_time_wall_ms());
	return slot->drain_since_ms + drain;
}

/* An image is wanted from the moment its replica is; it is looked for while addresses are
 * leased. */
static void add_image_facts(struct slot *slot, int64_t now, struct plan_facts *f)
{
	struct image *image = content_next_needed(slot);

	if (slot->image_wanted_ms == 0)
		slot->image_wanted_ms = now;
	f->image = image->presence;
	f->image_foreign = image->foreign[0] ? image->foreign : NULL;
	f->pull_policy = content_get_policy(slot);
	f->is_pulled = image->pulled_ms > 0 && image->pulled_ms >= slot->image_wanted_ms;
	f->pull_error = image->error[0] ? image->error : NULL;
	f->pull_code = image->error[0] ? image->error_code : JACO_OK;
	f->pull_fault = image->error[0] ? image->error_fault : JACO_FAULTS_NONE;
	if (image->error[0] && !image->lacks_room && content_needs_recorded(slot))
		f->pull_fault = JACO_FAULTS_IMAGE_RECORDED;
	f->disk_full = disk_full(slot->rt) && image->lacks_room ? image->error
								: disk_full(slot->rt);
	f->is_room_made = image->lacks_room && prune_is_running(slot->rt);
	f->pull_progress = image->progress[0] ? image->progress : NULL;
	slot->r.pull = image->backoff;
	if (!slot->fetched_wall_ms && f->image == PLAN_IMAGE_PRESENT &&
	    (f->pull_policy != JACO_PULL_ALWAYS || f->is_pulled))
		slot->fetched_wall_ms = jaco_time_wall_ms();
}

static void reconcile_add_file_facts(struct slot *slot, struct plan_facts *f)
{
	struct sent_wait wait = {.error = NULL};

	if (slot->has_container || slot->intent != PLAN_RUN)
		return;
	f->needs_files = !unpack_is_ready(slot, false, &wait) || !seed_is_ready(slot, false, &wait);
	f->files_error = wait.error;
	f->files_progress = wait.progress;
	f->files_retry_ms = wait.retry_ms;
}

static bool is_half_made(const struct slot *slot)
{
	return slot->c.state == ENGINE_CREATED && !slot->is_made_here;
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

static void add_container_facts(const struct slot *slot, struct plan_facts *f)
{
	f->has_container = slot->has_container;
	if (!slot->has_container)
		return;
	/* What another life of ours created and never started may lack networks or files. */
	f->is_spec_different = !jaco_str_eq(slot->c.labels.spec_hash, slot->spec_hash) ||
			       is_half_made(slot) || slot->is_misplaced;
	f->container = slot->c.state;
	f->is_inspected = slot->c.is_inspected;
	f->exit_code = slot->c.exit_code;
	f->was_stopped = slot->is_exit_expected && slot->r.restart.count == 0;
	f->is_left_stopped = stopped_blocks(slot);
	f->oom_killed = slot->c.oom_killed;
	f->has_lost_engine = slot->has_lost_engine && !slot->is_watched;
	f->container_error = slot->c.error;
	f->last_words = slot->output.words;
	if (slot->output_call)
		f->words_ms = slot->ended_ms + LAST_OUTPUT_MS;
}

/* Others that fail as well may come first. */
static void add_turn(const struct slot *slot, int64_t now, struct plan_facts *f)
{
	int64_t wall = jaco_time_wall_ms();
	bool is_told = slot->r.state == JACO_REPLICA_DEGRADED;
	struct turn turn = world_turn(slot->rt->view, slot->deployment, slot->service, slot->id,
				      is_told ? slot->r.since_wall_ms : wall, wall);

	f->no_turn = turn.why;
	f->turn_ms = turn.next_ms == INT64_MAX ? 0 : now + turn.next_ms - wall;
}

static void add_namespace_facts(const struct slot *slot, struct plan_facts *f)
{
	const char *owner = NULL;

	switch (namespace_check(slot, &owner)) {
	case NAMESPACE_OK:
		break;
	case NAMESPACE_NO_OWNER:
		f->owner = owner;
		break;
	case NAMESPACE_STALE:
		f->is_left = true;
		break;
	case NAMESPACE_WRONG_OWNER:
		f->is_spec_different = true;
		break;
	}
}

/* Dependencies order a start.  A replica that ran before starts without those that are down.  If
 * that uses up its restart budget, it waits for them and then gets a new one. */
static bool reconcile_must_wait(struct slot *slot, const struct plan_facts *f, char *unmet,
				size_t bytes)
{
	const struct jaco_view *view = slot->rt->view;
	const struct jaco_manifest *manifest = slot->spec->manifest;
	bool is_new = !f->has_container || f->container == ENGINE_CREATED;
	bool is_unmet = (is_new || slot->is_early) &&
			jaco_depends_unmet(view, manifest, slot->revision, slot->service, false,
					   unmet, bytes);

	if (slot->is_early && !is_unmet)
		slot->r.restart = BACKOFF_INIT;
	slot->is_early = is_unmet && slot->ran_before;
	if (!slot->is_early || backoff_is_exhausted(&slot->r.restart, f->restart_budget))
		return is_unmet;
	return is_new && jaco_depends_unmet(view, manifest, slot->revision, slot->service, true,
					    unmet, bytes);
}

/* A job with the schedule @older-data runs in the place of its service, so it needs the same. */
static void reconcile_add_older_data_facts(const struct slot *slot, struct plan_facts *f,
					   char *unmet, size_t bytes)
{
	const struct jaco_manifest *manifest = slot->spec->manifest;
	const struct jaco_service *own = slot->service;
	const struct wire_deployment *record =
		jaco_keys_find_deployment(slot->rt->view, slot->deployment);

	if (!own->job)
		f->awaited_job = jaco_older_data_read(slot->rt->view, record, own->name).job;
	else if (jaco_str_eq(own->job->schedule, JACO_CRON_OLDER_DATA) &&
		 jaco_depends_unmet(slot->rt->view, manifest, slot->revision,
				    jaco_manifest_service(manifest, own->copy_of), false, unmet,
				    bytes))
		f->unmet = unmet;
}

static void gather(struct slot *slot, const struct gate_state *gate, int64_t now, char *unmet,
		   size_t unmet_bytes, struct plan_facts *f)
{
	struct runtimed *rt = slot->rt;
	const struct jaco_service *service = slot->service;

	*f = (struct plan_facts){
		.intent = slot->intent,
		.is_held = slot->is_held,
		.is_once = slot->is_once,
		.is_done = slot->is_done,
		.is_cut_off = !slot->is_held && fence_is_expired(slot, now),
		.must_pause = now >= pause_due_ms(slot),
		.is_paused = slot->fence.is_paused,
		.is_confirming = !slot->fence.has_failed,
		.is_fenced_out = slot->fence.was_killed,
		.may_engine_end = rt->may_engine_end,
		.view_is_current = reconcile_is_sure(rt),
		.engine_is_up = rt->is_engine_up,
		.is_gone = cgroup_proves_stopped(slot),
		.engine_error = rt->engine_error[0] ? rt->engine_error : NULL,
		.has_spec = service != NULL,
		.firewall_revision = gate->firewall_revision,
		.firewall_is_ready = gate->firewall_is_ready,
		.dns_revision = gate->dns_revision,
		.step_error = slot->step_error.code ? slot->step_error.text : NULL,
		.step_code = slot->step_error.code ? jaco_code_name(slot->step_error.code) : NULL,
		.step_fault = jaco_faults_of(&slot->step_error),
		.start_error = slot->start_error[0] ? slot->start_error : NULL,
		.restart_budget = JACO_RESTART_FOREVER};
	if (slot->spec && !slot->service)
		f->spec_error = slot->spec->manifest ? "the revision has no such service"
						     : slot->spec->error;
	add_container_facts(slot, f);
	if (slot->intent != PLAN_RUN) {
		f->is_drained = rt->is_evicted || /* nobody sends it anything any more */
				(slot->drain_since_ms > 0 &&
				 world_is_drained(rt->view, slot->id, slot->generation));
		f->drain_deadline_ms = drain_deadline(slot, now);
	}
	if (!service)
		return;
	f->needs_addresses = slot_needs_addresses(slot);
	f->has_addresses = slot->has_leases;
	f->has_networks = slot->has_leases && slot->at >= slot->n_leases;
	/* Docker looks for the network when it starts the container; Podman wants it before. */
	f->is_network_coming = slot->has_leases && slot->n_leases == 1 &&
			       !engine_info(rt->engine)->is_podman &&
			       net_is_coming(rt, slot->deployment, &slot->leases[0]);
	f->lost_network = slot_lost_network(slot);
	files_recall_secrets(slot);
	f->has_new_secrets = slot->intent == PLAN_RUN && files_have_new_secrets(slot);
	f->missing_certificate = slot->is_once ? NULL : files_missing_certificate(slot);
	f->is_zero_final = slot_is_zero_final(slot);
	f->restart_budget = jaco_service_restart_budget(service);
	f->gate_revision =
		world_gate_revision(rt->view, slot->deployment, service, rt->daemon->host);
	for (size_t i = 0; i < slot->n_leases; i++)
		f->gate_revision = JACO_MAX(f->gate_revision, slot->leases[i].revision);
	/* It only delays a start, and may take a look at all other slots. */
	f->is_data_in_use = slot->intent == PLAN_RUN && slot->has_container &&
			    !engine_container_is_up(&slot->c) &&
			    (data_is_in_use(slot) || stale_blocks(slot) || operation_blocks(slot));
	f->is_data_copied = transfer_blocks(slot) || operation_blocks(slot);
	f->is_data_taken = volume_users_block(slot);
	add_image_facts(slot, now, f);
	reconcile_add_file_facts(slot, f);
	expected_add_facts(slot, f);
	if (slot->intent == PLAN_RUN)
		add_namespace_facts(slot, f);
	f->spared_ms = reconcile_spared_ms(slot);
	f->is_attended = attended_until_ms(slot) == INT64_MAX;
	f->is_slowed = reconcile_is_slowed(slot, now);
	if (slot->r.health.verdict == HEALTH_BAD && now >= f->spared_ms)
		add_turn(slot, now, f);
	if (slot->intent == PLAN_RUN && reconcile_must_wait(slot, f, unmet, unmet_bytes))
		f->unmet = unmet;
	if (slot->intent == PLAN_RUN && !slot->is_once)
		reconcile_add_older_data_facts(slot, f, unmet, unmet_bytes);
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
	return rt->was_engine_up ||
	       (rt->was_engine_down && now - rt->opened_ms > CHAOS_NUMBER(silence_ms, SILENCE_MS));
}

/* A container that a saved view does not know may be of a newer record: what was told of it stands
 * until the store is heard. */
static bool is_judged(const struct slot *slot)
{
	return slot->intent != PLAN_REMOVE || reconcile_is_sure(slot->rt);
}

/* The step of one slot; true when it may have changed the list of slots. */
static bool advance(struct slot *slot, const struct gate_state *gate, int64_t now, int64_t *wake)
{
	struct plan_decision d;
	struct plan_facts facts;
	char unmet[REPLICA_WAITS_BYTES] = "";
	int64_t grace_ms;

	read_spec(slot);
	if (pg_helper_spares(slot))
		return false;
	watchdog_notice_kill(slot);
	pause_check(slot, now);
	if (is_judged(slot))
		slot_on_desired_known(slot);
	note_drain(slot, now);
	watch_health(slot, now);
	use_networks(slot);
	if (slot->service)
		(void)content_choose(slot); /* in use, whatever step is under way */
	content_check(slot);
	cgroup_locate(slot);
	feed_check(slot);
	feed_images_check(slot);
	questions_check(slot);
	pg_cleanup_check(slot);
	archive_check(slot);
	if (slot->busy != PLAN_NOTHING)
		return false;
	if (slot->is_listed)
		return false; /* about to be known */
	if (slot_has_lost_lease(slot))
		slot->has_leases = false;
	slot->is_misplaced |= slot_has_old_address(slot);
	slot->is_planned |= may_publish(slot->rt, now) && is_judged(slot);
	gather(slot, gate, now, unmet, sizeof(unmet), &facts);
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

	slot->rt->n_visits++;
	slot->is_visited = true;
	slot->is_woken = slot->is_idle = slot->is_queued = false;
	if (advance(slot, gate, now, &wake))
		return; /* @slot has ended */
	wake = JACO_MIN(wake, fence_check(slot, now));
	wake = JACO_MIN(wake, pause_probe(slot, now));
	due = pause_due_ms(slot);
	if (due > now)
		wake = JACO_MIN(wake, due);
	watchdog_check(slot, now);
	port_watch_check(slot);
	wake = JACO_MIN(wake, diagnose_check(slot, now));
	wake = JACO_MIN(wake, follow_check(slot, now));
	due = stray_check(slot, now);
	wake = JACO_MIN(wake, due);
	due = look_check(slot, now);
	wake = JACO_MIN(wake, due);
	due = change_check(slot, now);
	wake = JACO_MIN(wake, due);
	due = work_check(slot, now);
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
	uint64_t before = rt->n_visits;
	struct slot *slot, *next;

	rt->may_engine_end = may_engine_end(rt, now);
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
	rt->pause_ms = (int64_t)(rt->n_visits - before) / VISITS_PER_MS;
}

/* Release what no slot has used since the last time, which only a full pass can tell. */
static void reconcile_sweep(struct runtimed *rt, int64_t now)
{
	/* If Docker cannot record a removal, it hides the network and keeps its subnet. */
	rt->sweep_ms = net_sweep(rt, reconcile_is_sure(rt) && !disk_is_exhausted(rt), now);
	old_proxy_sweep(rt);
	image_sweep(rt);
	spec_sweep(&rt->specs);
	quote_sweep(rt);
	rt->n_sweeps_due -= rt->n_sweeps_due > 0;
}

void reconcile(struct runtimed *rt)
{
	int64_t now = runtimed_now(rt), wake, due;
	jaco_auto(jaco_changes) struct jaco_changes changes = {.n = 0};

	if (!rt->view->is_loaded || !rt->cluster_id[0])
		return;
	if (rt->is_engine_dirty) {
		publish_engine(rt);
		if (disk_full(rt))
			prune_make_room(rt);
	}
	rt->is_engine_dirty = false;
	if (rt->needs_relisting)
		observe_soon(rt);
	rt->needs_relisting = false;
	changes = agenda_begin(rt, now);
	read_wanted(rt, &changes);
	survey_follow(rt, &changes);
	image_check_uploads(rt);
	wake = oom_check(rt, now);
	reconcile_slots(rt, now);
	due = volumes_sweep(rt, now);
	wake = JACO_MIN(wake, due);
	due = sent_keep_copies(rt, !jaco_changes_is_empty(&changes));
	wake = JACO_MIN(wake, due);
	due = kept_sweep(rt, now);
	wake = JACO_MIN(wake, due);
	due = retained_sweep(rt);
	wake = JACO_MIN(wake, due);
	update_sweep(rt);
	seed_sweep(rt, false);
	unpack_sweep(rt);
	files_sweep(rt);
	edits_sweep(rt);
	feed_sweep(rt, false);
	questions_sweep(rt, false);
	grant_sweep(rt);
	change_sweep(rt, false);
	operation_sweep(rt);
	loss_sweep(rt);
	move_send_sweep(rt);
	resume_sweep(rt);
	standby_sweep(rt);
	logs_follow_slots(rt);
	archive_sweep(rt);
	if (changes.is_all || rt->log_export)
		log_export_update(rt);
	if (changes.is_all)
		reconcile_sweep(rt, now);
	if (rt->n_sweeps_due > 0)
		rt->sweep_ms = JACO_MIN(rt->sweep_ms, now + (int64_t)rt->n_slots * SWEEP_SLOT_MS);
	reconcile_arm(&rt->wake, JACO_MIN(wake, rt->sweep_ms), now);
}
