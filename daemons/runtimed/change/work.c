/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/change/work.h"

#include <string.h>

#include "daemons/runtimed/change/activity.h"
#include "daemons/runtimed/change/change.h"
#include "daemons/runtimed/change/vitals.h"
#include "daemons/runtimed/decide/procfs.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/conditions/requests.h"
#include "libjaco/wire/records.h"

#define START_MS    5000  /* most containers are healthy by then */
#define AFTER_MS    60000 /* beyond the timeout, for the verdict */
#define QUERY_MS    15000 /* longer than its node waits for a database */
#define SERVERS_MAX 4

enum work_role {
	WORK_SETTLED,  /* no rollout judges the container */
	WORK_REPLACES, /* another one */
	WORK_IS_ADDED, /* by the last apply, maybe to take over a route */
};

/* A database that reports its activity. */
struct work_server {
	struct work *work;
	char deployment[JACO_DEPLOYMENT_MAX + 1], service[JACO_NAME_MAX + 1];
	struct activity_database use;
	struct jaco_pending *rpc;
	int64_t asked_ms;
};

struct work {
	struct slot_watcher watcher;
	struct slot *slot;
	int64_t run_ms; /* the start of the run that it watches */
	int64_t due_ms;
	struct activity activity;
	struct activity_checks checks;
	struct wire_work report;
	bool has_data;
	bool misses_cpu, misses_files; /* in the last sample */
	struct vitals_search *search;
	bool shares_files; /* with a healthy container of another service */
	struct work_server servers[SERVERS_MAX];
	size_t n_servers;
	uint8_t ports[65536 / 8]; /* the local ones of its connections, at the last look */
};

static struct work *work_of(const struct slot *slot)
{
	return slot->watcher ? JACO_CONTAINER_OF(slot->watcher, struct work, watcher) : NULL;
}

/* --- databases --- */

/* NULL: there are too many. */
static struct work_server *work_get_server(struct work *work, const struct wire_obs_replica *seen)
{
	struct work_server *server;

	for (server = work->servers; server < work->servers + work->n_servers; server++)
		if (jaco_str_eq(server->deployment, seen->deployment) &&
		    jaco_str_eq(server->service, seen->service))
			return server;
	if (work->n_servers == SERVERS_MAX)
		return NULL;
	work->n_servers++;
	server->work = work;
	(void)jaco_str_copy(server->deployment, sizeof(server->deployment), seen->deployment);
	(void)jaco_str_copy(server->service, sizeof(server->service), seen->service);
	return server;
}

static bool work_is_server(const struct jaco_view *view, const struct wire_obs_replica *seen)
{
	const struct wire_service *service = jaco_records_service(
		jaco_keys_find_deployment(view, seen->deployment), seen->service);

	return service && service->has_schema;
}

static bool work_is_address(const char *text, const struct jaco_netmatch_ip *ip)
{
	struct jaco_netmatch_ip parsed;

	return text && jaco_netmatch_ip_parse(text, &parsed) &&
	       memcmp(&parsed, ip, sizeof(parsed)) == 0;
}

static bool work_has_address(const struct wire_obs_replica *seen, const struct jaco_netmatch_ip *ip)
{
	for (size_t i = 0; i < seen->generations.n; i++)
		for (size_t k = 0; k < seen->generations.v[i].addresses.n; k++) {
			const struct wire_replica_address *at =
				&seen->generations.v[i].addresses.v[k];

			if (work_is_address(at->address, ip) || work_is_address(at->address6, ip))
				return true;
		}
	return false;
}

/* The database at @ip, in any deployment; NULL: none that can be inspected. */
static struct work_server *work_find_server(struct work *work, const struct jaco_netmatch_ip *ip)
{
	const struct jaco_view *view = work->slot->rt->view;

	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, seen)
		if (work_has_address(seen, ip))
			return work_is_server(view, seen) ? work_get_server(work, seen) : NULL;
	return NULL;
}

/* @is_dialed: the program has just opened the connection, and not for a check. */
static void work_note_connection(struct work *work, struct work_server *server, bool is_dialed,
				 int64_t now_ms)
{
	work->has_data = true;
	if (!server) {
		activity_note(&work->activity, ACTIVITY_HIDDEN, now_ms);
		return;
	}
	server->use.connected_ms = now_ms;
	if (is_dialed)
		server->use.dialed_ms = now_ms;
}

/* The kernel lists a closed connection for another minute, so short ones show too.  @is_check: the
 * new ones were opened during a check. */
static void work_sample_connections(struct work *work, bool is_check, int64_t now_ms)
{
	jaco_auto(jaco_ptr) char *text = diagnose_read_sockets(work->slot, false);
	jaco_auto(jaco_ptr) uint8_t *before = jaco_alloc(sizeof(work->ports));
	struct jaco_netmatch_ip last = {.b = {0}};
	struct work_server *server = NULL;
	struct procfs_connection one;

	memcpy(before, work->ports, sizeof(work->ports));
	memset(work->ports, 0, sizeof(work->ports));
	for (const char *at = text; at && procfs_next_connection(&at, &one);) {
		unsigned byte = one.local_port / 8, bit = 1u << one.local_port % 8;
		bool is_dialed = !(before[byte] & bit) && !is_check;

		work->ports[byte] |= (uint8_t)bit;
		if (!activity_is_database_port(one.port) || !(one.is_open || is_dialed))
			continue;
		if (memcmp(&last, &one.ip, sizeof(last)) != 0)
			server = work_find_server(work, &one.ip);
		last = one.ip;
		work_note_connection(work, server, is_dialed, now_ms);
	}
}

static void work_on_answer(void *ctx, const void *event)
{
	const struct wire_database_state *state = event;
	struct work_server *server = ctx;
	struct slot *slot = server->work->slot;

	activity_note_answer(&server->work->activity, &server->use,
			     &(struct activity_answer){state->writes, state->open, state->recent},
			     runtimed_now(slot->rt));
	slot_poke(slot);
}

static void work_on_asked(void *ctx, const void *out, const struct jaco_err *err)
{
	struct work_server *server = ctx;

	server->rpc = NULL;
	if (err)
		activity_note_answer(&server->work->activity, &server->use, NULL,
				     runtimed_now(server->work->slot->rt));
}

static struct wire_strs work_list_addresses(const struct slot *slot, struct jaco_arena *arena)
{
	struct wire_strs list = {.n = 0};

	for (size_t i = 0; i < slot->n_leases; i++) {
		char *address = jaco_arena_alloc(arena, JACO_IPV4_TEXT_BYTES);

		jaco_ipv4_render(address, slot->leases[i].address);
		*JACO_ARENA_APPEND(arena, list.v, list.n) = address;
	}
	for (size_t i = 0; i < slot->n_leases && list.n < JACO_NETWORKS_PER_SERVICE; i++)
		if (slot->leases[i].address6[0])
			*JACO_ARENA_APPEND(arena, list.v, list.n) = slot->leases[i].address6;
	return list;
}

static void work_ask_server(struct work_server *server, const char *node, int64_t now_ms)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct slot *slot = server->work->slot;
	struct wire_database_query query = {.node = node,
					    .deployment = server->deployment,
					    .service = server->service,
					    .clients = work_list_addresses(slot, &arena)};

	if (server->rpc && now_ms - server->asked_ms < QUERY_MS)
		return;
	if (server->rpc) {
		jaco_client_cancel(server->rpc);
		activity_note_answer(&server->work->activity, &server->use, NULL, now_ms);
	}
	server->asked_ms = now_ms;
	server->rpc = jaco_client_stream(&slot->rt->daemon->raftd, &wire_runtimed_database_check,
					 &query, work_on_answer, work_on_asked, server);
}

/* It may reach those of its own deployment through a socket file, a pooler or any port. */
static void work_sample_databases(struct work *work, int64_t now_ms)
{
	const struct slot *slot = work->slot;

	JACO_VIEW_FOREACH_RECORD(slot->rt->view, "/obs/replica/", wire_obs_replica, seen) {
		if (jaco_str_eq(seen->deployment, slot->deployment) &&
		    !jaco_str_eq(seen->service, slot->service_name) &&
		    work_is_server(slot->rt->view, seen))
			(void)work_get_server(work, seen);
		for (size_t i = 0; i < work->n_servers; i++)
			if (jaco_str_eq(work->servers[i].deployment, seen->deployment) &&
			    jaco_str_eq(work->servers[i].service, seen->service))
				work_ask_server(&work->servers[i], seen->host, now_ms);
	}
}

/* --- files --- */

/* Files do not tell who wrote them. */
static void work_collect_files(struct work *work, int64_t now_ms)
{
	int64_t offset_ms = now_ms - jaco_time_wall_ms();
	struct vitals_files files;

	if (!work->search || !vitals_read_search(work->search, &files))
		return;
	vitals_end_search(work->search);
	work->search = NULL;
	work->misses_files = !files.is_known;
	if (files.written_ms)
		activity_note(&work->activity,
			      work->shares_files ? ACTIVITY_HIDDEN : ACTIVITY_WRITES,
			      JACO_MIN(files.written_ms + offset_ms, now_ms));
	if (files.created_ms && !work->shares_files)
		activity_note(&work->activity, ACTIVITY_CREATES,
			      JACO_MIN(files.created_ms + offset_ms, now_ms));
}

/* Its predecessor wrote to the same files until it started. */
static void work_sample_files(struct work *work)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const struct slot *slot = work->slot;
	struct jaco_pairs places = change_list_files(slot, &work->shares_files, &arena);

	work->misses_files |= work->search != NULL;
	if (!work->search && places.n > 0)
		work->search = vitals_begin_search(
			slot, &places,
			JACO_MAX(jaco_time_wall_ms() - ACTIVITY_WINDOW_MS, slot->c.started_ms),
			&work->checks);
}

/* --- the watch --- */

static void work_sample(struct work *work, int64_t now_ms)
{
	uint64_t cpu_ms;

	work->due_ms = now_ms + ACTIVITY_SAMPLE_MS;
	work->misses_cpu = !vitals_read_cpu(work->slot, &cpu_ms);
	if (!work->misses_cpu)
		activity_note_cpu(&work->activity, cpu_ms, now_ms);
	if (!work->slot->probe)
		work_sample_connections(work, false, now_ms);
	work_sample_files(work);
	work_sample_databases(work, now_ms);
}

static void work_update_report(struct work *work, int64_t now_ms)
{
	const struct activity *activity = &work->activity;

	work->report = (struct wire_work){
		.young = now_ms - activity->began_ms < ACTIVITY_WINDOW_MS,
		.cpu_ms = activity_cpu_ms(activity, now_ms) / 100 * 100, /* changes less often */
		.busy = activity_has(activity, ACTIVITY_TRANSACTION, now_ms),
		.creates = activity_has(activity, ACTIVITY_CREATES, now_ms),
		.writes = activity_has(activity, ACTIVITY_WRITES, now_ms),
		.talks = activity_has(activity, ACTIVITY_TALKS, now_ms),
		.unsure = activity_has(activity, ACTIVITY_HIDDEN, now_ms) || work->misses_files ||
			  (work->misses_cpu && work->has_data)};
}

static bool work_may_write(const struct wire_work *report)
{
	return report->busy || report->creates || report->writes || report->talks || report->unsure;
}

static void work_before_check(struct slot *slot)
{
	work_sample_connections(work_of(slot), false, runtimed_now(slot->rt));
	activity_begin_check(&work_of(slot)->checks, jaco_time_wall_ms());
}

static void work_after_check(struct slot *slot, int64_t took_ms, bool is_late)
{
	struct work *work = work_of(slot);

	activity_end_check(&work->checks, jaco_time_wall_ms());
	if (!is_late)
		activity_note_check(&work->activity, took_ms);
	work_sample_connections(work, took_ms <= ACTIVITY_CHECK_MS, runtimed_now(slot->rt));
}

static void work_end(struct slot *slot)
{
	struct work *work = work_of(slot);

	if (!work)
		return;
	for (size_t i = 0; i < work->n_servers; i++)
		jaco_client_cancel(work->servers[i].rpc);
	vitals_end_search(work->search);
	jaco_free(work);
	slot->watcher = NULL;
}

static void work_begin(struct slot *slot, const struct wire_deployment *record, int64_t now_ms)
{
	struct work *work = jaco_alloc(sizeof(*work));

	work->watcher = (struct slot_watcher){work_before_check, work_after_check, work_end};
	work->slot = slot;
	work->run_ms = slot->r.health.started_ms;
	work->activity.began_ms = now_ms;
	work->has_data = slot->c.keeps_data;
	for (size_t i = 0; i < record->services.n; i++)
		work->has_data |= record->services.v[i].stateful;
	slot->watcher = &work->watcher;
}

static enum work_role work_find_role(const struct slot *slot, const struct wire_deployment *record)
{
	char key[JACO_KEY_MAX];
	const struct wire_replica *replica;
	const struct wire_replica_gen *newest;

	slot_format_key(slot, key);
	replica = jaco_view_get(slot->rt->view, key);
	if (!replica || replica->generations.n == 0 || record->revision < 2)
		return WORK_SETTLED;
	newest = &replica->generations.v[replica->generations.n - 1];
	if (newest->generation != slot->generation)
		return WORK_SETTLED;
	if (replica->generations.n > 1 || replica->previous ||
	    jaco_str_eq(replica->phase, "gating") || jaco_str_eq(replica->phase, "monitoring"))
		return WORK_REPLACES;
	return slot->generation == 1 && newest->placed >= record->updated ? WORK_IS_ADDED
									  : WORK_SETTLED;
}

/* A check that the user wrote says that the start is over.  An inferred one does not. */
static bool work_may_be_starting(const struct slot *slot, int64_t now_ms)
{
	if (!slot->service || slot->is_once || slot->service->job || slot->intent != PLAN_RUN ||
	    !slot->has_container || !engine_container_is_up(&slot->c) || !slot->has_health_begun ||
	    now_ms - slot->r.health.started_ms > 2 * slot->service->rollout.timeout_ms + AFTER_MS)
		return false;
	return slot->r.state == JACO_REPLICA_STARTING ||
	       (slot->r.state == JACO_REPLICA_RUNNING && slot->rule.is_inferred);
}

static bool work_is_suspect(const struct slot *slot, enum work_role role)
{
	const struct jaco_view *view = slot->rt->view;
	struct jaco_requests_replica seen =
		jaco_requests_of_replica(view, slot->id, slot->generation);

	if (role == WORK_IS_ADDED) /* no rollout judges its responses */
		return seen.closed_port != 0;
	return seen.has_failed || seen.closed_port || seen.hung ||
	       (!slot->service->is_routed && jaco_requests_suspect(view, slot->deployment, NULL));
}

static int64_t work_check(struct slot *slot, int64_t now_ms)
{
	const struct wire_deployment *record =
		work_may_be_starting(slot, now_ms)
			? jaco_keys_find_deployment(slot->rt->view, slot->deployment)
			: NULL;
	enum work_role role = record ? work_find_role(slot, record) : WORK_SETTLED;
	struct work *work = work_of(slot);

	if (work && (role == WORK_SETTLED || work->run_ms != slot->r.health.started_ms))
		work_end(slot);
	if (role == WORK_SETTLED)
		return INT64_MAX;
	if (!slot->watcher && slot->r.state == JACO_REPLICA_STARTING &&
	    now_ms < slot->r.health.started_ms + START_MS)
		return slot->r.health.started_ms + START_MS;
	if (!slot->watcher && slot->r.state == JACO_REPLICA_RUNNING && !work_is_suspect(slot, role))
		return INT64_MAX; /* a report of failed requests wakes it */
	if (!slot->watcher)
		work_begin(slot, record, now_ms);
	work = work_of(slot);
	work_collect_files(work, now_ms);
	if (now_ms >= work->due_ms)
		work_sample(work, now_ms);
	work_update_report(work, now_ms);
	slot->r.health.is_at_work = role == WORK_REPLACES && work_may_write(&work->report);
	return work->search ? JACO_MIN(work->due_ms, now_ms + 500) : work->due_ms;
}

/* Without data, failed requests need not wait for 30 seconds of evidence. */
struct wire_work *work_find_report(const struct slot *slot)
{
	struct work *work = work_of(slot);

	return work && (work->has_data || slot->r.state == JACO_REPLICA_STARTING) ? &work->report
										  : NULL;
}

const struct part work_part = {.visit = work_check};
