/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/fill.h"

#include <string.h>

#include "daemons/schedd/data/expected.h"
#include "daemons/schedd/release/remembered.h"
#include "daemons/schedd/world/needed.h"
#include "daemons/schedd/world/operation_record.h"
#include "daemons/schedd/world/record.h"
#include "daemons/schedd/world/requests.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/expected.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/needs.h"
#include "libjaco/rules/older_data.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/shortage.h"
#include "libjaco/rules/sites.h"
#include "libjaco/rules/standby.h"
#include "libjaco/rules/targets.h"
#include "libjaco/wire/records.h"

#define RESCHEDULE_MS 60000 /* reschedule_after: auto, which the caller passes as 0 */

const char *const fill_prefixes[] = {
	"/node/",
	"/deployment/",
	"/replica/",
	"/rollout/",
	"/counter/",
	"/restart/",
	"/cron/",
	"/operation/",
	"/standby/",
	"/sleep/",
	"/route/",
	"/tcproute/",
	JACO_DATA_PREFIXES,
	"/expected/",
	"/remembered/",
	"/obs/replica/",
	"/obs/node/*/liveness",
	"/obs/node/*/volumes",
	"/obs/node/*/places",
	"/obs/node/*/firewall",
	"/obs/node/*/engine",
	"/obs/node/*/pressure",
	"/obs/node/*/ingress",
	"/obs/node/*/requests",
	"/obs/node/*/dns",
	"/obs/node/*/daemons",
	"/obs/node/*/operations",
	"/obs/node/*/standbys",
	"/obs/node/*/archives",
	NULL,
};

/* Gossip's verdict.  Silence about another node - a leader that has just started - makes it
 * ineligible but never lost: its clock starts when gossip says so. */
static void take_liveness(struct world_node *node, const struct jaco_view *view, const char *self,
			  int64_t now_ms)
{
	const struct wire_obs_liveness *seen =
		jaco_view_getf(view, "/obs/node/%s/liveness", node->name);

	node->unreachable_since_ms = now_ms;
	if (strcmp(node->name, self) == 0) {
		node->is_reachable = true;
	} else if (seen) {
		node->is_reachable = seen->state != JACO_LIVENESS_UNREACHABLE;
		node->is_down = seen->down && !node->is_reachable;
		if (seen->since)
			node->unreachable_since_ms = record_ms(seen->since);
		node->back_ms = node->is_reachable ? record_ms(seen->since) : 0;
	}
}

static void take_volumes(struct world_node *node, const struct jaco_view *view,
			 struct jaco_arena *arena)
{
	const struct wire_obs_volumes *seen =
		jaco_view_getf(view, "/obs/node/%s/volumes", node->name);

	if (!seen)
		return;
	node->volumes =
		jaco_arena_alloc_n(arena, seen->volumes.n + seen->others.n + seen->named.n + 1,
				   sizeof(*node->volumes));
	for (size_t i = 0; i < seen->volumes.n; i++)
		node->volumes[node->n_volumes++] = seen->volumes.v[i].name;
	for (size_t i = 0; i < seen->others.n; i++)
		node->volumes[node->n_volumes++] = seen->others.v[i].name;
	for (size_t i = 0; i < seen->named.n; i++)
		node->volumes[node->n_volumes++] = seen->named.v[i];
}

static void fill_nodes(struct world *world, const struct jaco_view *view, const char *self,
		       struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	world->nodes = jaco_arena_alloc_n(arena, jaco_view_count(view, "/node/") + 1,
					  sizeof(*world->nodes));
	JACO_VIEW_FOREACH(view, "/node/", entry) {
		struct world_node *node = &world->nodes[world->n_nodes++];
		const struct wire_obs_firewall *firewall;
		const struct wire_obs_engine *engine;
		const struct wire_obs_daemons *daemons;
		const struct wire_obs_pressure *pressure;

		*node = record_node(entry->msg, arena);
		take_liveness(node, view, self, world->now_ms);
		node->is_down &= !world->reschedule_after_ms && !node->is_absent;
		firewall = jaco_view_getf(view, "/obs/node/%s/firewall", node->name);
		engine = jaco_view_getf(view, "/obs/node/%s/engine", node->name);
		node->has_isolation = firewall && firewall->ready;
		node->is_full = engine && strcmp(engine->state, "disk_full") == 0;
		node->has_engine = node->is_full || (engine && strcmp(engine->state, "ready") == 0);
		node->no_engine_since_ms =
			engine && !node->has_engine ? record_ms(engine->since) : 0;
		daemons = jaco_view_getf(view, "/obs/node/%s/daemons", node->name);
		/* a node that is behind would not receive a new replica */
		node->is_overloaded =
			jaco_shortage_find(view, node->name) || (daemons && daemons->behind);
		pressure = jaco_view_getf(view, "/obs/node/%s/pressure", node->name);
		for (size_t k = 0; pressure && k < pressure->disks.n; k++)
			node->has_low_disk |= pressure->disks.v[k].low != NULL;
		take_volumes(node, view, arena);
	}
}

static void fill_site(struct world_service *service, const struct jaco_copies *copies,
		      const struct jaco_site *site)
{
	struct wire_strs holders = jaco_sites_list(copies, site->nodes);
	bool starts_empty =
		service->is_stateful && service->is_rescheduled && !site->moved && !site->is_bound;
	struct wire_strs spare = jaco_sites_list(copies, starts_empty ? 0 : site->spare);
	struct wire_strs preferred = jaco_sites_list(copies, site->preferred);

	service->holders = holders.v;
	service->n_holders = holders.n;
	service->spare = spare.v;
	service->n_spare = spare.n;
	service->preferred = preferred.v;
	service->n_preferred = preferred.n;
	service->is_tied = site->is_tied;
	service->is_new = site->is_new;
	service->rare_need = site->need ? jaco_needs_name(site->need, copies->arena) : NULL;
	service->is_drawn = site->is_drawn;
	service->group = site->group;
	service->shares_data = site->shares_data;
	service->has_index = site->has_index;
	service->index = site->index;
	if (site->is_bound) {
		service->is_stateful = true;
		service->is_rescheduled = false;
	}
}

static void fill_lacks(struct world_service *service, const struct jaco_copies *copies,
		       const struct wire_service *record)
{
	struct world_lack *lacks = NULL;

	for (size_t i = 0; record->needs.n > 0 && i < copies->n_members; i++) {
		const char *host = copies->members[i].node->host;
		const struct wire_need *need = jaco_needs_find_unmet(copies, record, host);

		if (need)
			*JACO_ARENA_APPEND(copies->arena, lacks, service->n_lacks) =
				(struct world_lack){host, jaco_needs_name(need, copies->arena)};
	}
	service->lacks = lacks;
}

/* Just after the restore of a cluster, its nodes have yet to report that the data is gone. */
static bool fill_lacks_copy(const struct jaco_copies *copies, const char *service)
{
	for (size_t i = 0; i < copies->n; i++) {
		enum jaco_copy_state state = wire_strs_has(&copies->v[i].users, service)
						     ? jaco_copies_check(copies, &copies->v[i])
						     : JACO_COPY_PRESENT;

		if (state == JACO_COPY_MISSING || state == JACO_COPY_UNSURE)
			return true;
	}
	return false;
}

/* An epoch is the time of its switch, but the restore of a directory begins none. */
static int64_t fill_find_restore_ms(const struct jaco_copies *copies,
				    const struct wire_service *service)
{
	uint64_t ms = jaco_data_get_epoch(copies->view, copies->deployment, service);
	struct jaco_expected one;

	for (size_t at = 0; jaco_expected_next(copies->view, copies->deployment, &at, &one);)
		if (one.record && one.record->accepted > ms &&
		    jaco_expected_is_used_by(&one, service))
			ms = one.record->accepted;
	return record_ms(ms);
}

/* @services are in dependency order, so those before @at are complete. */
static void fill_needed_data(struct world_service *services, size_t at,
			     const struct jaco_copies *copies)
{
	struct world_service *service = &services[at];

	service->awaits_restore = fill_lacks_copy(copies, service->name);
	service->restored_ms =
		copies->n ? fill_find_restore_ms(copies, &copies->deployment->services.v[at]) : 0;
	for (size_t i = 0; i < service->n_depends; i++) {
		const struct world_service *need =
			JACO_FIND(services, at, .name, service->depends[i].service);

		if (!need)
			continue;
		service->awaits_restore |= need->awaits_restore;
		service->restored_ms = JACO_MAX(service->restored_ms, need->restored_ms);
	}
}

static void fill_sites(struct world_service *services, const struct jaco_view *view,
		       const struct wire_deployment *deployment, struct jaco_arena *arena)
{
	struct jaco_copies copies = jaco_copies_read(view, deployment, arena);
	const struct jaco_site *sites;
	bool is_early;

	for (size_t i = 0; i < deployment->services.n; i++) /* older versions stored no pieces */
		if (services[i].is_stateful || services[i].n_volumes > 0)
			jaco_copies_read_members(&copies);
	jaco_copies_update(&copies);
	sites = jaco_sites_decide(&copies, &is_early);
	for (size_t i = 0; i < deployment->services.n; i++) {
		fill_site(&services[i], &copies, &sites[i]);
		fill_lacks(&services[i], &copies, &deployment->services.v[i]);
		fill_needed_data(services, i, &copies);
		if (is_early)
			services[i].surveyed_ms = record_ms(deployment->updated) + WORLD_SURVEY_MS;
	}
}

/* The last request over all nodes; 0: one may have some now, or has yet to tell. */
static int64_t find_use(const struct world *world, const struct jaco_view *view,
			const struct world_service *service)
{
	int64_t used_ms = 0;

	for (size_t i = 0; i < world->n_nodes; i++) {
		const struct wire_obs_ingress *ingress =
			jaco_view_getf(view, "/obs/node/%s/ingress", world->nodes[i].name);
		const struct wire_quiet *quiet = NULL;

		if (!ingress || !world->nodes[i].is_reachable)
			continue;
		for (size_t k = 0; k < ingress->quiet.n && !quiet; k++)
			if (strcmp(ingress->quiet.v[k].deployment, service->deployment) == 0 &&
			    strcmp(ingress->quiet.v[k].service, service->name) == 0)
				quiet = &ingress->quiet.v[k];
		if (!quiet)
			return 0;
		used_ms = JACO_MAX(used_ms, record_ms(quiet->since));
	}
	return used_ms;
}

/* Is @service in a shared network with another deployment? */
static bool has_neighbours(const struct jaco_view *view, const struct wire_deployment *deployment,
			   const struct wire_service *service)
{
	for (size_t i = 0; i < service->networks.n; i++) {
		const struct wire_network *own =
			jaco_records_membership(deployment, service->networks.v[i].name);

		if (!own)
			continue;
		JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, other)
			if (other != deployment &&
			    JACO_FIND(other->networks.v, other->networks.n, .shared, own->shared))
				return true;
	}
	return false;
}

/* `jaco run` changes the record of the deployment, but neither of these times.  Earlier versions
 * stored the record's revision. */
static void take_sleep(const struct world *world, const struct jaco_view *view,
		       struct world_service *service, const struct jaco_view_entry *entry,
		       const struct wire_service *record)
{
	const struct wire_deployment *deployment = entry->msg;
	const struct wire_sleep *sleep;

	if (record->sleeps_with_dependents && has_neighbours(view, deployment, record))
		service->sleep_ms = 0; /* they could not wake it */
	if (!service->sleep_ms)
		return;
	sleep = jaco_view_getf(view, "/sleep/%s/%s", service->deployment, service->name);
	service->written_at = deployment->updated + deployment->asked;
	service->is_asleep = sleep && sleep->since &&
			     (sleep->of == service->written_at || sleep->of == entry->revision);
	service->is_stopped |= service->is_asleep;
	service->used_ms = record->sleeps_with_dependents ? 1 : find_use(world, view, service);
}

static void fill_standby(struct world_service *service, const struct jaco_view *view,
			 const struct wire_deployment *deployment)
{
	const struct wire_service *protector =
		service->has_standby ? NULL
				     : jaco_group_find_protector(view, &deployment, service->name);
	struct jaco_standby_seen seen;

	if (protector) /* that of another deployment, so it needs the same fence */
		service->has_standby = service->is_single = true;
	if (!service->has_standby)
		return;
	seen = jaco_standby_find(view, deployment, protector ? protector->name : service->name);
	service->is_promotable =
		seen.takeover.serves_drain || (seen.record && seen.record->operation);
	service->needs_takeover = seen.takeover.cause && !seen.takeover.refusal;
	service->fails_over = seen.facts.may_lose && seen.takeover.loses &&
			      !seen.takeover.refusal && !seen.gap.service;
}

static void fill_services(struct world *world, const struct jaco_view *view,
			  struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/deployment/", wire_deployment, record)
		n += record->services.n + record->retired.n;
	world->services = jaco_arena_alloc_n(arena, n + 1, sizeof(*world->services));
	world->previews = jaco_arena_alloc_n(arena, jaco_view_count(view, "/deployment/") + 1,
					     sizeof(*world->previews));
	world->deleted = jaco_arena_alloc_n(arena, jaco_view_count(view, "/deployment/") + 1,
					    sizeof(*world->deleted));
	JACO_VIEW_FOREACH(view, "/deployment/", entry) {
		const struct wire_deployment *deployment = entry->msg;
		struct jaco_older_data older = jaco_older_data_read(view, deployment, NULL);
		bool is_held = jaco_operation_stops(view, deployment->name);

		if (deployment->deleting)
			world->deleted[world->n_deleted++] = deployment->name;
		else if (deployment->expires)
			world->previews[world->n_previews++] = (struct world_preview){
				deployment->name, record_ms(deployment->asked),
				record_ms(deployment->expires)};
		for (size_t i = 0; i < deployment->services.n; i++) {
			struct world_service *service = &world->services[world->n_services++];

			*service = record_service(deployment, &deployment->services.v[i], arena);
			service->epoch =
				jaco_data_get_epoch(view, deployment, &deployment->services.v[i]);
			fill_standby(service, view, deployment);
			service->lacks_data =
				expected_is_missing(view, deployment->name, service->name);
			service->offers_backup =
				expected_is_offered(view, deployment->name, service->name);
			service->is_stopped |= is_held;
			service->awaits_job = older.job != NULL;
			service->prepared_ms = record_ms(older.passed);
			take_sleep(world, view, service, entry, &deployment->services.v[i]);
		}
		if (!deployment->deleting)
			fill_sites(&world->services[world->n_services - deployment->services.n],
				   view, deployment, arena);
		for (size_t i = 0; i < deployment->retired.n; i++) {
			world->services[world->n_services] =
				record_service(deployment, &deployment->retired.v[i], arena);
			world->services[world->n_services++].is_retired = true;
		}
	}
}

static bool is_routed(const struct jaco_view *view, const struct world_replica *replica)
{
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route) {
		if (jaco_str_eq(route->deployment, replica->deployment) &&
		    (jaco_str_eq(route->service, replica->service) ||
		     jaco_str_eq(route->canary_service, replica->service)))
			return true;
		if (route->forward_auth &&
		    jaco_str_eq(route->forward_auth->deployment, replica->deployment) &&
		    jaco_str_eq(route->forward_auth->service, replica->service))
			return true;
	}
	JACO_VIEW_FOREACH_RECORD(view, "/tcproute/", wire_tcproute, route)
		if (jaco_str_eq(route->deployment, replica->deployment) &&
		    jaco_str_eq(route->service, replica->service))
			return true;
	return false;
}

static const struct wire_drain_ack *find_ack(const struct wire_drain_ack *acks, size_t n,
					     const char *id, uint64_t generation)
{
	for (size_t i = 0; i < n; i++)
		if (acks[i].generation == generation && strcmp(acks[i].replica, id) == 0)
			return &acks[i];
	return NULL;
}

/* Confirmed: listed as draining, or the table is newer than the record and does not use it. */
static void count_ack(struct world_replica *replica, const struct wire_obs_ingress *ingress,
		      const struct wire_obs_dns *dns, uint64_t generation)
{
	const struct wire_drain_ack *ack;

	if (ingress) {
		ack = find_ack(ingress->draining.v, ingress->draining.n, replica->id, generation);
		if (ack)
			replica->in_flight += ack->in_flight;
		else if (ingress->generation < replica->mod ||
			 find_ack(ingress->serving.v, ingress->serving.n, replica->id, generation))
			replica->acks_missing++;
	}
	if (dns && dns->generation < replica->mod &&
	    !find_ack(dns->draining.v, dns->draining.n, replica->id, generation))
		replica->acks_missing++;
}

static void count_acks(struct world_replica *replica, const struct world *world,
		       const struct jaco_view *view)
{
	uint64_t draining[2];
	size_t n = record_draining(replica, draining);
	bool must_serve = replica->phase == WORLD_STARTING && is_routed(view, replica);

	if (n == 0 && !must_serve)
		return;
	for (size_t i = 0; i < world->n_nodes; i++) {
		const char *host = world->nodes[i].name;
		const struct wire_obs_ingress *ingress;
		const struct wire_obs_dns *dns;

		if (!world->nodes[i].is_reachable)
			continue;
		ingress = jaco_view_getf(view, "/obs/node/%s/ingress", host);
		dns = jaco_view_getf(view, "/obs/node/%s/dns", host);
		for (size_t j = 0; j < n; j++)
			count_ack(replica, ingress, dns, draining[j]);
		if (n > 0 &&
		    remembered_is_pending(view, host, replica->deployment, replica->service))
			replica->acks_missing++;
		if (must_serve && ingress &&
		    !find_ack(ingress->serving.v, ingress->serving.n, replica->id,
			      replica->now.generation))
			replica->uses_missing++;
	}
}

static void fill_replicas(struct world *world, const struct jaco_view *view,
			  struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	world->replicas = jaco_arena_alloc_n(arena, jaco_view_count(view, "/replica/") + 1,
					     sizeof(*world->replicas));
	JACO_VIEW_FOREACH(view, "/replica/", entry) {
		struct world_replica *replica = &world->replicas[world->n_replicas++];

		*replica = record_replica(entry->msg, entry->revision);
		count_acks(replica, world, view);
	}
}

static void fill_routes(struct world *world, const struct jaco_view *view, struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(view, "/route/", entry) {
		const struct wire_route *route = entry->msg;
		const char *serving = jaco_targets_get_service(route);
		const struct world_service *found =
			route->pending && route->service
				? world_service(world, route->deployment, route->service)
				: NULL;
		const struct world_service *canary =
			route->canary_service
				? world_service(world, route->deployment, route->canary_service)
				: NULL;
		struct world_service *service;

		if (canary)
			world->services[canary - world->services].canary_of = route->service;
		if (!found)
			continue;
		service = &world->services[found - world->services];
		*JACO_ARENA_APPEND(arena, service->routes, service->n_routes) =
			(struct world_route){entry->key, route->deployment, route->port,
					     jaco_str_eq(serving, route->service) ? NULL : serving};
	}
}

static void fill_observed(struct world *world, const struct jaco_view *view,
			  struct jaco_arena *arena)
{
	size_t n = 0;

	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, seen)
		n += seen->generations.n;
	world->observed = jaco_arena_alloc_n(arena, n + 1, sizeof(*world->observed));
	JACO_VIEW_FOREACH_RECORD(view, "/obs/replica/", wire_obs_replica, replica)
		for (size_t i = 0; i < replica->generations.n; i++)
			world->observed[world->n_observed++] =
				record_observed(replica, &replica->generations.v[i]);
}

/* "/counter/<d>/<s>" -> d, s. */
static bool split_key(const char *key, const char *prefix, struct jaco_arena *arena,
		      const char **out_deployment, const char **out_service)
{
	const char *rest = key + strlen(prefix), *slash = strchr(rest, '/');

	if (!slash)
		return false;
	*out_deployment = jaco_arena_strndup(arena, rest, (size_t)(slash - rest));
	*out_service = slash + 1;
	return true;
}

static void fill_books(struct world *world, const struct jaco_view *view, struct jaco_arena *arena)
{
	const struct jaco_view_entry *entry;

	world->rollouts = jaco_arena_alloc_n(arena, jaco_view_count(view, "/rollout/") + 1,
					     sizeof(*world->rollouts));
	world->counters = jaco_arena_alloc_n(arena, jaco_view_count(view, "/counter/") + 1,
					     sizeof(*world->counters));
	world->restarts = jaco_arena_alloc_n(arena, jaco_view_count(view, "/restart/") + 1,
					     sizeof(*world->restarts));
	world->crons = jaco_arena_alloc_n(arena, jaco_view_count(view, "/cron/") + 1,
					  sizeof(*world->crons));
	world->sleeps = jaco_arena_alloc_n(arena, jaco_view_count(view, "/sleep/") + 1,
					   sizeof(*world->sleeps));
	JACO_VIEW_FOREACH(view, "/sleep/", entry) {
		struct world_sleep *sleep = &world->sleeps[world->n_sleeps];

		*sleep = record_sleep(entry->msg, entry->revision);
		world->n_sleeps += split_key(entry->key, "/sleep/", arena, &sleep->deployment,
					     &sleep->service);
	}
	JACO_VIEW_FOREACH(view, "/cron/", entry)
		world->crons[world->n_crons++] = record_cron(entry->msg, entry->revision, arena);
	JACO_VIEW_FOREACH(view, "/rollout/", entry)
		world->rollouts[world->n_rollouts++] = record_rollout(entry->msg, entry->revision);
	JACO_VIEW_FOREACH(view, "/counter/", entry) {
		struct world_counter *counter = &world->counters[world->n_counters];

		*counter = record_counter(entry->msg, entry->revision);
		world->n_counters += split_key(entry->key, "/counter/", arena, &counter->deployment,
					       &counter->service);
	}
	JACO_VIEW_FOREACH(view, "/restart/", entry) {
		const struct wire_restart *restart = entry->msg;

		world->restarts[world->n_restarts++] =
			(struct world_restart){.replica = entry->key + strlen("/restart/"),
					       .generation = restart->generation,
					       .count = restart->count,
					       .since_ms = record_ms(restart->since),
					       .reason = restart->reason ? restart->reason : "",
					       .mod = entry->revision};
	}
}

bool fill_has_storage(const struct jaco_view *view)
{
	const struct wire_deployment *record =
		jaco_keys_find_deployment(view, JACO_BACKUP_DEPLOYMENT);

	return record && jaco_records_service(record, JACO_BACKUP_JOB "state");
}

void fill_world(struct world *world, const struct jaco_view *view, const char *self, int64_t now_ms,
		int64_t reschedule_after_ms, struct jaco_arena *arena)
{
	*world = (struct world){.now_ms = now_ms,
				.reschedule_after_ms = reschedule_after_ms,
				.has_storage = fill_has_storage(view)};
	fill_nodes(world, view, self, arena);
	if (!reschedule_after_ms)
		world->reschedule_after_ms = RESCHEDULE_MS;
	fill_services(world, view, arena);
	fill_replicas(world, view, arena);
	fill_observed(world, view, arena);
	fill_books(world, view, arena);
	operation_record_fill(world, view, arena);
	world_sort(world, arena);
	fill_routes(world, view, arena);
	requests_fill(world, view, arena);
	needed_fill(world, view, arena);
}
