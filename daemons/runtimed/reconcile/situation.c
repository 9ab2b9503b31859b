/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/reconcile/situation.h"

#include "daemons/runtimed/decide/world.h"
#include "daemons/runtimed/fence/data.h"
#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/fence/stale.h"
#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/operation/operation.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/prepare/gate.h"
#include "daemons/runtimed/prepare/namespace.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/reconcile/checkup.h"
#include "daemons/runtimed/reconcile/expected.h"
#include "daemons/runtimed/reconcile/pause.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/slot/attended.h"
#include "daemons/runtimed/slot/cgroup.h"
#include "daemons/runtimed/slot/stopped.h"
#include "daemons/runtimed/volume/seed.h"
#include "daemons/runtimed/volume/transfer.h"
#include "daemons/runtimed/volume/unpack.h"
#include "daemons/runtimed/volume/volume_users.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/cron.h"
#include "libjaco/rules/depends.h"
#include "libjaco/rules/older_data.h"

#define DRAIN_DEFAULT_MS 10000

bool situation_is_sure(const struct runtimed *rt)
{
	return rt->view->is_current &&
	       (rt->is_evicted || jaco_keys_find_node(rt->view, rt->daemon->host));
}

static int64_t situation_drain_deadline(const struct slot *slot, int64_t now)
{
	int64_t drain = slot->service ? slot->service->rollout.drain_ms : DRAIN_DEFAULT_MS;

	if (slot->drain_until_wall_ms > 0)
		return now + ((int64_t)slot->drain_until_wall_ms - jaco_time_wall_ms());
	return slot->drain_since_ms + drain;
}

/* An image is wanted from the moment its replica is; it is looked for while addresses are
 * leased. */
static void situation_add_image(struct slot *slot, int64_t now, struct plan_facts *f)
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
	f->disk_full =
		disk_full(slot->rt) && image->lacks_room ? image->error : disk_full(slot->rt);
	f->is_room_made = image->lacks_room && image_is_making_room(slot->rt);
	f->lacks_imaged = !image_is_imaged_up(slot->rt);
	f->pull_progress = image->progress[0] ? image->progress : NULL;
	slot->r.pull = image->backoff;
	if (!slot->fetched_wall_ms && f->image == PLAN_IMAGE_PRESENT &&
	    (f->pull_policy != JACO_PULL_ALWAYS || f->is_pulled))
		slot->fetched_wall_ms = jaco_time_wall_ms();
}

static void situation_add_files(struct slot *slot, struct plan_facts *f)
{
	struct sent_wait wait = {.error = NULL};

	if (slot->has_container || slot->intent != PLAN_RUN)
		return;
	f->needs_files = !unpack_is_ready(slot, false, &wait) || !seed_is_ready(slot, false, &wait);
	f->files_error = wait.error;
	f->files_progress = wait.progress;
	f->files_retry_ms = wait.retry_ms;
}

static bool situation_is_half_made(const struct slot *slot)
{
	return slot->c.state == ENGINE_CREATED && !slot->is_made_here;
}

static void situation_add_container(const struct slot *slot, struct plan_facts *f)
{
	f->has_container = slot->has_container;
	if (!slot->has_container)
		return;
	/* What another life of ours created and never started may lack networks or files. */
	f->is_spec_different = !jaco_str_eq(slot->c.labels.spec_hash, slot->spec_hash) ||
			       situation_is_half_made(slot) || slot->is_misplaced;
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
static void situation_add_turn(const struct slot *slot, int64_t now, struct plan_facts *f)
{
	int64_t wall = jaco_time_wall_ms();
	bool is_told = slot->r.state == JACO_REPLICA_DEGRADED;
	struct turn turn = world_turn(slot->rt->view, slot->deployment, slot->service, slot->id,
				      is_told ? slot->r.since_wall_ms : wall, wall);

	f->no_turn = turn.why;
	f->turn_ms = turn.next_ms == INT64_MAX ? 0 : now + turn.next_ms - wall;
}

static void situation_add_namespace(const struct slot *slot, struct plan_facts *f)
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
static bool situation_must_wait(struct slot *slot, const struct plan_facts *f, char *unmet,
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
static void situation_add_older_data(const struct slot *slot, struct plan_facts *f, char *unmet,
				     size_t bytes)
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

void situation_gather(struct slot *slot, const struct gate_state *gate, int64_t now, char *unmet,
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
		.may_engine_end = rt->parts.reconcile->may_engine_end,
		.view_is_current = situation_is_sure(rt),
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
	situation_add_container(slot, f);
	if (slot->intent != PLAN_RUN) {
		f->is_drained = rt->is_evicted || /* nobody sends it anything any more */
				(slot->drain_since_ms > 0 &&
				 world_is_drained(rt->view, slot->id, slot->generation));
		f->drain_deadline_ms = situation_drain_deadline(slot, now);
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
	situation_add_image(slot, now, f);
	situation_add_files(slot, f);
	expected_add_facts(slot, f);
	if (slot->intent == PLAN_RUN)
		situation_add_namespace(slot, f);
	f->spared_ms = checkup_spared_ms(slot);
	f->is_attended = attended_until_ms(slot) == INT64_MAX;
	f->is_slowed = checkup_is_slowed(slot, now);
	if (slot->r.health.verdict == HEALTH_BAD && now >= f->spared_ms)
		situation_add_turn(slot, now, f);
	if (slot->intent == PLAN_RUN && situation_must_wait(slot, f, unmet, unmet_bytes))
		f->unmet = unmet;
	if (slot->intent == PLAN_RUN && !slot->is_once)
		situation_add_older_data(slot, f, unmet, unmet_bytes);
}
