/* SPDX-License-Identifier: Apache-2.0
 *
 * steps.c - implements the steps of a slot.  Each ends with an outcome (outcome.h). */
#include "daemons/runtimed/reconcile/steps.h"

#include "daemons/runtimed/backup/archive.h"
#include "daemons/runtimed/change/change.h"
#include "daemons/runtimed/fence/fence.h"
#include "daemons/runtimed/fence/watchdog.h"
#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/oneoff/once.h"
#include "daemons/runtimed/outside/carry.h"
#include "daemons/runtimed/outside/keep.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/prepare/files.h"
#include "daemons/runtimed/prepare/net.h"
#include "daemons/runtimed/prepare/old_proxy.h"
#include "daemons/runtimed/reconcile/container.h"
#include "daemons/runtimed/reconcile/expected.h"
#include "daemons/runtimed/reconcile/outcome.h"
#include "daemons/runtimed/reconcile/pause.h"
#include "daemons/runtimed/reconcile/publish.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/slot/hooks.h"
#include "daemons/runtimed/slot/memory.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/run.h"
#include "daemons/runtimed/telemetry/log_archive.h"
#include "daemons/runtimed/volume/seed.h"
#include "daemons/runtimed/volume/unpack.h"
#include "libjaco/base/fault.h"
#include "libjaco/base/str.h"

#define LEASE_DEADLINE_MS 5000
#define SWEEPS            2 /* the first one still finds the marks of a slot that has ended */

/* --- addresses --- */

static int step_parse_lease(struct slot_lease *out, const struct wire_lease *in,
			    struct jaco_err *err)
{
	*out = (struct slot_lease){.revision = in->revision};
	if (!jaco_str_copy(out->network, sizeof(out->network), in->network) ||
	    !jaco_ipv4_parse(in->address, &out->address) ||
	    !jaco_ipv4_parse(in->gateway, &out->gateway))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "lease of network %.63s: not an address", in->network);
	jaco_str_copy(out->bridge, sizeof(out->bridge), in->bridge);
	/* the message descriptors bound their length */
	if (in->address6 && in->gateway6 && in->cidr6) {
		jaco_str_copy(out->address6, sizeof(out->address6), in->address6);
		jaco_str_copy(out->gateway6, sizeof(out->gateway6), in->gateway6);
		jaco_str_copy(out->subnet6, sizeof(out->subnet6), in->cidr6);
	}
	return jaco_cidr_parse(in->cidr, &out->subnet, err);
}

static void step_on_leases(void *ctx, const void *reply, const struct jaco_err *why)
{
	struct slot *slot = ctx;
	const struct wire_leases *leases = reply;
	struct jaco_err err = JACO_ERR_INIT;

	slot->rpc = NULL;
	if (why) {
		outcome_bad(slot, why);
		return;
	}
	slot->n_leases = 0;
	for (size_t i = 0; i < leases->items.n && i < JACO_NETWORKS_PER_SERVICE; i++) {
		if (step_parse_lease(&slot->leases[slot->n_leases], &leases->items.v[i], &err) <
		    0) {
			outcome_bad(slot, &err);
			return;
		}
		slot->n_leases++;
	}
	if (!slot->service || slot->n_leases != slot->service->n_attachments) {
		jaco_err_set(&err, JACO_UNAVAILABLE, "ipamd leased %zu addresses", slot->n_leases);
		outcome_bad(slot, &err);
		return;
	}
	slot->has_leases = true;
	slot->at = 0;
	outcome_good(slot);
}

static bool step_is_internal_network(const struct slot *slot, const char *network)
{
	const struct jaco_network *net = jaco_manifest_network(slot->spec->manifest, network);

	return net && net->is_internal;
}

static void step_lease(struct slot *slot)
{
	const struct jaco_service *service = slot->service;
	struct wire_service_network networks[JACO_NETWORKS_PER_SERVICE] = {0};
	char present[JACO_NETWORKS_PER_SERVICE][JACO_IPV4_TEXT_BYTES];
	struct wire_lease_request req = {.deployment = slot->deployment,
					 .replica = slot->id,
					 .generation = slot->generation};

	for (size_t i = 0; i < service->n_attachments; i++) {
		uint32_t address = slot_address_in(slot, service->attachments[i].network);

		networks[i].name = service->attachments[i].network;
		networks[i].internal =
			step_is_internal_network(slot, service->attachments[i].network);
		jaco_ipv4_render(present[i], address);
		networks[i].address = address ? present[i] : NULL;
	}
	req.networks.v = networks;
	req.networks.n = service->n_attachments;
	slot->rpc = jaco_client_call(&slot->rt->parts.reconcile->ipamd, &wire_ipamd_lease, &req,
				     LEASE_DEADLINE_MS, step_on_leases, slot);
}

/* --- networks --- */

/* No engine call here: networks are shared, and prepare/net.c triggers a pass when one is ready. */
static void step_networks(struct slot *slot)
{
	struct jaco_err err = JACO_ERR_INIT;

	for (; slot->at < slot->n_leases; slot->at++) {
		const struct slot_lease *lease = &slot->leases[slot->at];
		int rc = net_ensure(slot->rt, slot->deployment, lease,
				    step_is_internal_network(slot, lease->network), &err);

		if (rc < 0) {
			slot->busy = PLAN_NETWORKS;
			outcome_bad(slot, &err);
			return;
		}
		if (rc == 0)
			return;
	}
	slot_poke(slot);
}

/* --- mounted files --- */

/* Replicas share this work, which triggers a pass when it ends. */
static void step_unpack(struct slot *slot)
{
	struct sent_wait ignored;

	if (unpack_is_ready(slot, true, &ignored))
		(void)seed_is_ready(slot, true, &ignored);
}

/* --- start --- */

/* Recreate the container, which fixes an address conflict or a missing network.  Not after a
 * timeout: the engine is probably still starting it, and the retry finds it running. */
static void step_start_failed(struct slot *slot, const struct jaco_err *err)
{
	if (err->code != JACO_TIMEOUT) {
		slot->is_made_here = false;
		slot->at = 0;
		net_note_start_error(slot->rt, err);
	}
	JACO_LOG_FAILURE(JACO_LOG_WARNING, "start failed, trying again", err,
			 KV_STR(replica, slot->id));
	jaco_str_copy(slot->start_error, sizeof(slot->start_error), err->text);
	backoff_fail(&slot->r.start, runtimed_now(slot->rt), BACKOFF_RESTART_MAX_MS);
	if (slot->once)
		once_fail(slot->once, err);
	slot_inspect(slot);
	outcome_none(slot);
}

static void step_on_started(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;
	struct engine_container c;

	slot->call = NULL;
	if (!err || err->code != JACO_TIMEOUT)
		watchdog_set_starting(slot, false);
	if (err) {
		step_start_failed(slot, err);
		return;
	}
	if (slot->was_exited) {
		slot->rt->parts.reconcile->n_restarts++;
		slot->r.restarts++;
	}
	slot->rt->parts.reconcile->n_starts++;
	slot->r.engine = slot->r.start = BACKOFF_INIT;
	slot->start_error[0] = '\0';
	c = slot->c;
	c.state = ENGINE_RUNNING;
	c.health = ENGINE_HEALTH_STARTING;
	c.started_ms = jaco_time_wall_ms();
	c.finished_ms = 0;
	c.is_inspected = false;
	slot_observe(slot, &c);
	slot_inspect(slot);
	hooks_after_start(slot);
	outcome_good(slot);
}

static void step_send_start(struct slot *slot, const struct jaco_err *why)
{
	struct jaco_err err = JACO_ERR_INIT;

	slot->was_exited = slot->c.state == ENGINE_EXITED;
	if (why || (slot->service && files_write(slot, &err) < 0)) {
		/* Its subnet may have been released; only a new container claims another one. */
		if (!why && slot->was_exited)
			step_start_failed(slot, &err);
		else
			outcome_bad(slot, why ? why : &err);
		return;
	}
	if (fence_is_expired(slot, runtimed_now(slot->rt))) { /* while it fetched its secrets */
		outcome_none(slot);
		return;
	}
	watchdog_set_starting(slot, true);
	slot->call = engine_container_start(slot->rt->engine, slot->c.id, step_on_started, slot);
}

static void step_fetch_and_start(struct slot *slot)
{
	if (files_need_secrets(slot, false) || files_have_new_secrets(slot))
		files_fetch_secrets(slot, step_send_start);
	else
		step_send_start(slot, NULL);
}

/* Only the engine knows where the volumes are.  Without its answer, they count as migrated. */
static void step_on_inspected(void *ctx, const struct engine_container *c,
			      const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	if (c)
		change_before_start(slot, c);
	if (slot->intent == PLAN_RUN && slot->has_container && slot->service)
		step_fetch_and_start(slot);
	else
		outcome_none(slot);
}

static void step_on_carried(struct slot *slot)
{
	if (slot->intent != PLAN_RUN || !slot->has_container || !slot->service)
		outcome_none(slot);
	else if (change_is_first_start(slot))
		slot->call = engine_container_inspect(slot->rt->engine, slot->c.id,
						      step_on_inspected, slot);
	else
		step_fetch_and_start(slot);
}

static void step_on_connected(struct slot *slot, const struct jaco_err *unused)
{
	if (slot->intent == PLAN_RUN && slot->has_container && slot->service)
		carry_begin(slot, step_on_carried);
	else
		outcome_none(slot);
}

static void step_start(struct slot *slot)
{
	CHAOS(container_start);
	old_proxy_before_start(slot, step_on_connected);
}

/* --- new secrets --- */

static void step_on_signalled(void *ctx, const struct jaco_err *why)
{
	struct slot *slot = ctx;
	struct jaco_err err = JACO_ERR_INIT;

	slot->call = NULL;
	if (why || files_save_digest(slot, &err) < 0) {
		outcome_bad(slot, why ? why : &err);
		return;
	}
	jaco_log_notice("secrets replaced", KV_STR(replica, slot->id));
	outcome_good(slot);
}

static void step_send_signal(struct slot *slot, const struct jaco_err *why)
{
	if (why)
		outcome_bad(slot, why);
	else if (!slot->service || !slot->service->reload_signal)
		outcome_none(slot);
	else
		slot->call = engine_container_signal(slot->rt->engine, slot->c.id,
						     slot->service->reload_signal,
						     step_on_signalled, slot);
}

/* --- stop and removal --- */

static void step_on_stopped(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	if (err) {
		outcome_bad(slot, err);
		return;
	}
	slot->c.state = ENGINE_EXITED;
	slot->c.is_inspected = false;
	slot_inspect(slot);
	outcome_good(slot);
}

static void step_send_stop(struct slot *slot)
{
	/* Its stop_signal and stop_grace_period were set when it was created. */
	slot->call = engine_container_stop(slot->rt->engine, slot->c.id, fence_grace_s(slot),
					   step_on_stopped, slot);
}

static void step_save_log(struct slot *slot)
{
	archive_before_stop(slot, step_send_stop);
}

static void step_stop(struct slot *slot)
{
	slot->is_exit_expected = true;
	slot->is_cut_short = slot->intent == PLAN_RUN;
	memory_note(slot);
	probe_cancel(slot);
	hooks_before_stop(slot, step_save_log);
}

static void step_on_deleted(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->call = NULL;
	if (err) {
		outcome_bad(slot, err);
		return;
	}
	slot->is_exit_expected = true;
	files_remove(slot);
	slot_lost(slot);
	slot->at = 0;
	slot->is_exit_expected = false;
	outcome_good(slot);
}

static void step_on_retained(void *ctx, const struct jaco_err *err)
{
	struct slot *slot = ctx;

	slot->rt->needs_relisting = true;
	step_on_deleted(slot, err);
}

static void step_send_delete(struct slot *slot)
{
	slot->call = keep_needs_container(slot)
			     ? retained_begin(slot, step_on_retained, slot)
			     : engine_container_remove(slot->rt->engine, slot->c.id,
						       step_on_deleted, slot);
}

static void step_on_kept(struct slot *slot, bool is_done)
{
	if (is_done)
		log_archive_save(slot, step_send_delete);
	else
		outcome_none(slot);
}

static void step_on_released(void *ctx, const void *reply, const struct jaco_err *err)
{
	/* If the release is lost, ipamd's own sweep frees the leases of removed replicas. */
	if (err)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot release addresses", err);
}

static void step_forget(struct slot *slot)
{
	struct runtimed *rt = slot->rt;
	struct wire_lease_ref ref = {.replica = slot->id, .generation = slot->generation};

	jaco_client_call(&rt->parts.reconcile->ipamd, &wire_ipamd_release, &ref, LEASE_DEADLINE_MS,
			 step_on_released, NULL);
	files_remove(slot);
	watchdog_forget(slot);
	memory_forget(rt, slot->id, slot->generation);
	jaco_log_info("replica removed", KV_STR(replica, slot->id),
		      KV_INT(generation, slot->generation));
	slot_end(slot);
	publish_replica(rt, slot->id);
	rt->parts.reconcile->n_sweeps_due = SWEEPS;
}

bool steps_begin(struct slot *slot, enum plan_step step)
{
	struct runtimed *rt = slot->rt;

	if ((step == PLAN_CREATE || step == PLAN_START) && disk_is_info_pending(rt))
		return false;
	if (step == PLAN_START && !watchdog_allows_start(slot))
		return false;
	if (step == PLAN_DELETE && carry_needs(slot))
		return false;
	if (!slot_step_begins(slot, step))
		return false;
	jaco_log_debug("step", KV_STR(replica, slot->id), KV_STR(reason, plan_step_name(step)));
	switch (step) {
	case PLAN_FIND_DATA:
		expected_find(slot);
		break;
	case PLAN_LEASE:
		step_lease(slot);
		break;
	case PLAN_NETWORKS:
		slot->busy = PLAN_NOTHING;
		step_networks(slot);
		break;
	case PLAN_LOOK:
		slot->busy = PLAN_NOTHING;
		image_inspect(content_next_needed(slot));
		break;
	case PLAN_PULL:
		slot->busy = PLAN_NOTHING;
		image_pull(content_next_needed(slot), content_get_policy(slot));
		break;
	case PLAN_UNPACK:
		slot->busy = PLAN_NOTHING;
		step_unpack(slot);
		break;
	case PLAN_CREATE:
		container_create(slot);
		break;
	case PLAN_START:
		step_start(slot);
		break;
	case PLAN_JOIN:
		container_reconnect(slot);
		break;
	case PLAN_RELOAD:
		files_fetch_secrets(slot, step_send_signal);
		break;
	case PLAN_PAUSE:
		pause_begin(slot);
		break;
	case PLAN_RESUME:
		pause_end(slot);
		break;
	case PLAN_RESTART:
	case PLAN_STOP:
		step_stop(slot);
		break;
	case PLAN_DELETE:
		keep_begin(slot, step_on_kept);
		break;
	case PLAN_FORGET:
		slot->busy = PLAN_NOTHING;
		step_forget(slot);
		return true;
	case PLAN_NOTHING:
	case PLAN_STEP_END:
		slot->busy = PLAN_NOTHING;
		break;
	}
	return false;
}

static void steps_open(struct runtimed *rt)
{
	char path[108];

	rt->parts.reconcile->sweep_ms = INT64_MAX;
	jaco_daemon_peer_path(rt->daemon, "ipamd", path);
	jaco_client_open(&rt->parts.reconcile->ipamd, rt->loop, path, NULL, NULL);
}

static void steps_close(struct runtimed *rt)
{
	jaco_client_close(&rt->parts.reconcile->ipamd);
}

const struct part reconcile_part = {
	.size = sizeof(struct reconcile), .open = steps_open, .close = steps_close};
