/* SPDX-License-Identifier: Apache-2.0
 *
 * publish.c - observed records of this node: one per replica, one for the engine.  The skeleton
 * sends equal content only once and everything again when raftd comes back. */
#include "daemons/runtimed/reconcile/publish.h"

#include <unistd.h>

#include "daemons/runtimed/backup/unsaved.h"
#include "daemons/runtimed/change/change.h"
#include "daemons/runtimed/change/work.h"
#include "daemons/runtimed/image/content.h"
#include "daemons/runtimed/image/disk.h"
#include "daemons/runtimed/image/follow.h"
#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/outside/kept.h"
#include "daemons/runtimed/outside/look.h"
#include "daemons/runtimed/outside/retained.h"
#include "daemons/runtimed/prepare/edits.h"
#include "daemons/runtimed/prepare/old_proxy.h"
#include "daemons/runtimed/reconcile/state.h"
#include "daemons/runtimed/slot/attended.h"
#include "daemons/runtimed/slot/budget.h"
#include "daemons/runtimed/slot/cgroup.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "daemons/runtimed/slot/port_watch.h"
#include "daemons/runtimed/standby/copy_watch.h"
#include "daemons/runtimed/telemetry/log_export.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/faults.h"

#define GENERATIONS_MAX 4

struct addresses {
	struct wire_replica_address v[JACO_NETWORKS_PER_SERVICE];
	char text[JACO_NETWORKS_PER_SERVICE][JACO_IPV4_TEXT_BYTES];
	struct wire_fault fault;
	struct wire_pair network; /* its only value */
	const char *volumes[ENGINE_ANONYMOUS_MAX], *targets[ENGINE_ANONYMOUS_MAX];
	char names[ENGINE_ANONYMOUS_MAX][JACO_REPLICA_VOLUME_BYTES];
};

/* Has a container that waits for its turn no anonymous volume?  It is not inspected before its
 * start, so its files and its image tell. */
static bool publish_lacks_anonymous(const struct slot *slot)
{
	if (!slot->is_held || !slot->is_made_here || !slot->service || slot->c.keeps_data)
		return false;
	for (size_t i = 0; i < slot->service->n_mounts; i++) {
		const struct jaco_mount *mount = &slot->service->mounts[i];

		if (mount->type == JACO_MOUNT_VOLUME &&
		    (!mount->source ||
		     jaco_str_starts(mount->engine_name, JACO_REPLICA_VOLUME_PREFIX)))
			return false;
	}
	return content_choose(slot)->info.n_volumes == 0;
}

/* The IPv6 address is the one that the engine gave: networks of earlier versions have none. */
static void add_address(const struct slot *slot, struct addresses *a, struct wire_obs_gen *gen,
			const char *network, uint32_t address)
{
	size_t i = gen->addresses.n++;

	jaco_ipv4_render(a->text[i], address);
	a->v[i] = (struct wire_replica_address){.network = network,
						.address = a->text[i],
						.address6 = slot_address6_in(slot, network)};
	for (size_t k = 0; slot->service && k < slot->service->n_attachments; k++)
		if (jaco_str_eq(slot->service->attachments[k].network, network))
			a->v[i].gw_priority = slot->service->attachments[k].gw_priority;
}

/* Leased addresses; of an adopted container whose leases were not asked for, the engine's. */
static void fill_addresses(const struct slot *slot, struct addresses *a, struct wire_obs_gen *gen)
{
	gen->addresses.v = a->v;
	gen->addresses.n = 0;
	if (slot->has_leases) {
		for (size_t i = 0; i < slot->n_leases; i++)
			add_address(slot, a, gen, slot->leases[i].network, slot->leases[i].address);
		return;
	}
	if (!slot->has_container)
		return;
	for (size_t i = 0; i < slot->c.n_networks; i++) {
		const char *network = slot_network(slot, slot->c.networks[i].network);

		if (network && slot->c.networks[i].address)
			add_address(slot, a, gen, network, slot->c.networks[i].address);
	}
}

static struct wire_fault *publish_fault(const struct slot *slot, struct addresses *a)
{
	const struct replica_reason *reason = &slot->r.reason;
	bool has_network = reason->fault == jaco_faults_of(&slot->step_error);

	a->network =
		(struct wire_pair){"network", jaco_err_get_detail(&slot->step_error, "network")};
	a->fault = (struct wire_fault){
		.code = jaco_faults_rows[reason->fault].code,
		.values = {&a->network, has_network && a->network.value},
		.output = reason->output_at ? reason->message + reason->output_at : NULL};
	return reason->fault ? &a->fault : NULL;
}

static void fill_gen(const struct slot *slot, struct addresses *a, struct wire_obs_gen *gen)
{
	const struct replica *r = &slot->r;
	bool is_up = slot->has_container && engine_container_is_up(&slot->c);
	int64_t now = runtimed_now(slot->rt);

	*gen = (struct wire_obs_gen){
		.generation = slot->generation,
		.state = r->state,
		.healthy = r->state == JACO_REPLICA_RUNNING && is_up &&
			   r->health.verdict == HEALTH_GOOD,
		.code = *r->reason.code ? r->reason.code : NULL,
		.message = *r->reason.message ? r->reason.message : NULL,
		.waits_for = *r->reason.waits_for ? r->reason.waits_for : NULL,
		.since = (uint64_t)r->since_wall_ms,
		.image = *slot->image ? slot->image : NULL,
		.spec_hash = *slot->spec_hash ? slot->spec_hash : NULL,
		.revision = slot->revision,
		.restarts = r->restarts,
		.failures = r->restart.count,
		.crashes = budget_count_crashes(slot),
		.oom_kills = slot->oom.kills,
		.oom_killed = (uint64_t)slot->oom.wall_ms,
		.paused = is_up && slot->c.state == ENGINE_PAUSED,
		.fence_ms = (uint64_t)slot->fence.ms,
		.gone = cgroup_proves_stopped(slot),
		.unhealthy = r->state == JACO_REPLICA_STARTING && is_up &&
			     slot->rule.kind == HEALTH_ENGINE &&
			     slot->c.health == ENGINE_HEALTH_BAD && slot->service &&
			     diagnose_is_listening(slot, slot->service->default_probe_port),
		.erring = r->state == JACO_REPLICA_STARTING && is_up &&
			  slot->rule.kind == HEALTH_HTTP && r->health.is_erring,
		.unchecked =
			slot->has_health_begun && health_is_unchecked(&r->health, &slot->rule)};
	if (slot->image_port.is_known)
		JACO_SET(gen, obs_gen, image_port, slot->image_port.port);
	if (!slot->service || slot->service->is_one_shot)
		gen->gone = false; /* it may have done its work: its engine will tell */
	/* To the second: the offset between the two clocks must not make every pass a change. */
	if (r->reason.retry_ms > now)
		gen->retry_at = (uint64_t)(jaco_time_wall_ms() + r->reason.retry_ms - now + 500) /
				1000 * 1000;
	fill_addresses(slot, a, gen);
	port_watch_fill(slot, gen);
	gen->fault = publish_fault(slot, a);
	if (!slot->has_container)
		return;
	gen->container_id = slot->c.id;
	gen->kept = slot->kept[0] ? slot->kept : NULL;
	if (slot->created_wall_ms) {
		gen->fetched = (uint64_t)slot->fetched_wall_ms;
		gen->created = (uint64_t)slot->created_wall_ms;
	}
	gen->keeps_data = slot->c.keeps_data;
	if (publish_lacks_anonymous(slot)) /* absent would mean that it is not known yet */
		JACO_SET(gen, obs_gen, keeps_data, false);
	gen->postgres = slot->c.postgres.major;
	gen->volumes = (struct wire_strs){a->volumes, slot->c.anonymous.n};
	gen->targets = (struct wire_strs){a->targets, slot->c.anonymous.n};
	for (size_t i = 0; i < slot->c.anonymous.n; i++) {
		slot_name_anonymous(slot, i, a->names[i]);
		a->volumes[i] = a->names[i];
		a->targets[i] =
			slot->c.anonymous.v[i].is_scratch ? "" : slot->c.anonymous.v[i].target;
	}
	gen->diagnosis = diagnose_findings(slot);
	gen->look = change_find_look(slot);
	gen->work = work_find_report(slot);
	gen->unsaved = edits_find_unsaved(slot);
	gen->attended = is_up && attended_until_ms(slot) > now;
	gen->revived = is_up && slot->was_stopped_outside;
	gen->copied = (uint64_t)slot->copied_wall_ms;
	gen->stray = is_up && slot->stray.is_found;
	content_fill(slot, gen);
	follow_fill(slot, gen);
	look_fill(slot, gen);
	if (is_up && slot->c.is_inspected)
		gen->started = (uint64_t)slot->c.started_ms;
	if (!is_up && slot->c.is_inspected && slot->c.finished_ms > 0) {
		JACO_SET(gen, obs_gen, exit_code, slot->c.exit_code);
		gen->ended = (uint64_t)slot->c.finished_ms;
	}
}

void publish_status(struct runtimed *rt)
{
	const struct engine_info *info = engine_info(rt->engine);

	if (rt->is_engine_up)
		jaco_daemon_set_status(rt->daemon, "ready", "%s %s, %zu replicas",
				       info->is_podman ? "podman" : "docker", info->server_version,
				       rt->n_slots);
	else
		jaco_daemon_set_status(rt->daemon, "waiting", "waiting for the engine at %.150s",
				       engine_socket(rt->engine));
}

void publish_replica(struct runtimed *rt, const char *id)
{
	struct wire_obs_gen gens[GENERATIONS_MAX];
	struct addresses addresses[GENERATIONS_MAX];
	struct wire_obs_replica record = {.id = id, .host = rt->daemon->host};
	struct jaco_err err = JACO_ERR_INIT;
	char key[JACO_KEY_MAX];

	record.generations.v = gens;
	for (const struct slot *slot = slot_first(rt, id); slot; slot = slot->sibling) {
		size_t n = record.generations.n;

		if (n == GENERATIONS_MAX)
			break;
		if (slot->is_once || !slot->is_planned)
			return; /* its container is being inspected: what was told still stands */
		record.deployment = slot->deployment;
		record.service = slot->service_name;
		if (slot->has_index)
			JACO_SET(&record, obs_replica, index, slot->index);
		fill_gen(slot, &addresses[n], &gens[n]);
		record.generations.n++;
	}
	for (size_t i = 1; i < record.generations.n; i++) /* oldest first: at most four */
		for (size_t j = i; j > 0 && gens[j].generation < gens[j - 1].generation; j--) {
			struct wire_obs_gen swap = gens[j];

			gens[j] = gens[j - 1];
			gens[j - 1] = swap;
		}
	jaco_str_format(key, sizeof(key), "/obs/replica/%s@%s", id, rt->daemon->host);
	if (record.generations.n == 0)
		jaco_daemon_withdraw(rt->daemon, key);
	else if (jaco_daemon_publish(rt->daemon, key, &wire_obs_replica_desc, &record, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot publish record", &err, KV_STR(replica, id));
}

void publish_engine(struct runtimed *rt)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct engine_info *info = engine_info(rt->engine);
	struct jaco_err err = JACO_ERR_INIT, hung = JACO_ERR_INIT;
	char api[16];
	const char *full = disk_any_full(rt);
	struct wire_obs_engine record = {.state = !rt->is_engine_up ? "engine_unavailable"
						  : full            ? "disk_full"
								    : "ready"};

	record.message = rt->is_engine_up
				 ? jaco_faults_export(disk_fault(rt), &record.fault, &arena)
				 : rt->engine_error;
	if (!record.message)
		record.message = full;
	if (rt->parts.reconcile->is_engine_hung && !full) {
		(void)jaco_faults_set(&hung, JACO_FAULTS_ENGINE_HANGS,
				      JACO_VALUES("node", rt->daemon->host));
		record.message = jaco_faults_export(&hung, &record.fault, &arena);
	}
	record.logs = jaco_faults_export(log_export_problem(rt), &record.logs_fault, &arena);
	unsaved_fill(rt, &record, &arena);
	retained_fill(rt, &record, &arena);
	kept_fill(rt, &record, &arena);
	old_proxy_fill(rt, &record, &arena);
	record.image_came = image_get_upload_time(rt);
	record.since = rt->is_engine_up ? 0 : (uint64_t)rt->parts.reconcile->engine_lost_wall_ms;
	if (record.message && !record.message[0])
		record.message = NULL;
	if (rt->is_engine_up) {
		jaco_str_format(api, sizeof(api), "%u.%u", info->api_major, info->api_minor);
		record.kind = info->is_podman ? "podman" : "docker";
		record.version = info->server_version;
		record.api_version = api;
		record.cpus = (uint32_t)sysconf(_SC_NPROCESSORS_ONLN);
		record.api_offered = info->api_offered;
		record.unwatched = copy_watch_find_obstacle(rt);
	}
	if (jaco_daemon_publish_topic(rt->daemon, "engine", &wire_obs_engine_desc, &record, &err) <
	    0)
		JACO_LOG_FAILURE(JACO_LOG_ERR, "cannot publish record", &err);
	publish_status(rt);
}

/* Records of replicas that went while we were away. */
void publish_sweep(struct runtimed *rt)
{
	const struct jaco_view_entry *seen;

	JACO_VIEW_FOREACH(rt->view, "/obs/replica/", seen) {
		const struct wire_obs_replica *record = seen->msg;

		if (jaco_str_eq(record->host, rt->daemon->host) && !slot_first(rt, record->id))
			jaco_daemon_withdraw(rt->daemon, seen->key);
	}
}
