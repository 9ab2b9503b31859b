/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/forecast/actors.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/depends.h"
#include "libjaco/rules/group.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"
#include "libjaco/wire/records.h"

static bool actors_is_working(const struct future *future, const char *host)
{
	const struct wire_obs_engine *engine =
		host ? jaco_liveness_topic(&future->view, host, "engine") : NULL;

	return engine && !jaco_str_eq(engine->state, "engine_unavailable");
}

/* --- containers --- */

/* Sets the state, code and waits_for that the container of @gen reaches next. */
static void actors_advance(const struct future *future, const struct wire_replica *replica,
			   const struct wire_replica_gen *gen, struct wire_obs_gen *seen)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(&future->view, replica->deployment);
	const struct wire_service *service = jaco_records_service(deployment, replica->service);
	bool has_run = jaco_copies_has_run(seen);

	if (gen->intent == JACO_INTENT_DRAIN && !gen->suspended) {
		seen->state = JACO_REPLICA_STOPPED;
		return;
	}
	if (!service || !jaco_depends_is_unhindered(seen) ||
	    (has_run && seen->state != JACO_REPLICA_STARTING &&
	     seen->state != JACO_REPLICA_RUNNING))
		return;
	seen->waits_for =
		has_run ? NULL : jaco_depends_find_awaited(&future->view, deployment, service, gen);
	seen->code = seen->waits_for                      ? "depends_on_unmet"
		     : gen->intent == JACO_INTENT_PREPARE ? JACO_REPLICA_PREPARED
							  : NULL;
	if (seen->code)
		seen->state = JACO_REPLICA_PENDING;
	else if (service->job || jaco_records_is_migration(deployment, service->name))
		seen->state = JACO_REPLICA_COMPLETED;
	else
		seen->state = JACO_REPLICA_RUNNING;
}

/* Replace the report on the generation of @seen. */
static struct wire_obs_replica *actors_report(struct future *future, const char *key,
					      const struct wire_obs_gen *seen)
{
	struct wire_obs_replica *report = future_edit(future, key);
	struct wire_obs_gen *all =
		jaco_arena_alloc_n(future->arena, report->generations.n + 1, sizeof(*all));
	size_t n = 0;

	for (size_t i = 0; i < report->generations.n; i++)
		if (report->generations.v[i].generation != seen->generation)
			all[n++] = report->generations.v[i];
	all[n] = *seen;
	report->generations.v = all;
	report->generations.n = n + 1;
	return report;
}

static void actors_run_container(struct future *future, const struct wire_replica *replica,
				 const struct wire_replica_gen *gen)
{
	const struct wire_obs_gen *before = jaco_view_seen(&future->view, replica->id, gen);
	struct wire_obs_gen seen = {.generation = gen->generation, .state = JACO_REPLICA_PENDING};
	struct wire_obs_replica *report;
	const char *name;

	if (before)
		seen = *before;
	actors_advance(future, replica, gen, &seen);
	if (before && seen.state == before->state && jaco_str_eq(seen.code, before->code) &&
	    jaco_str_eq(seen.waits_for, before->waits_for))
		return;
	seen.container_id = seen.container_id ? seen.container_id : replica->id;
	seen.healthy = seen.state == JACO_REPLICA_RUNNING;
	seen.since = (uint64_t)future->now_ms;
	seen.fence_ms = gen->fence_ms;
	name = jaco_arena_printf(future->arena, "%s@%s", replica->id, gen->host);
	report = actors_report(future, jaco_keys_obs_replica(future->arena, name), &seen);
	report->id = replica->id;
	report->deployment = replica->deployment;
	report->service = replica->service;
	report->host = gen->host;
}

/* Reports sort before replicas, so a new one moves those within the view. */
void actors_run_containers(struct future *future)
{
	const char *prefix = jaco_keys_replica(future->arena, "");
	const struct jaco_view *view = &future->view;
	size_t n = jaco_view_count(view, prefix);

	for (size_t i = 0; i < n; i++) {
		const struct wire_replica *replica =
			view->v[jaco_view_lower(view, prefix) + i]->msg;

		for (size_t k = 0; k < replica->generations.n; k++)
			if (actors_is_working(future, replica->generations.v[k].host))
				actors_run_container(future, replica, &replica->generations.v[k]);
	}
}

/* --- data --- */

/* @host reports files at @place.  Both lists of a report are sorted. */
static void actors_report_data(struct future *future, const char *host, const char *place)
{
	struct jaco_arena *arena = future->arena;
	void *report = future_edit(future, jaco_arena_printf(arena, "/obs/node/%s/%s", host,
							     *place == '/' ? "places" : "volumes"));
	struct wire_obs_volumes *volumes = report;
	struct wire_obs_places *places = report;
	struct wire_obs_place *seen;
	struct jaco_strings names = {.n = 0};

	if (*place == '/') {
		FUTURE_OWN(future, places->places);
		seen = JACO_FIND(places->places.v, places->places.n, .place, place);
		if (seen)
			seen->content = JACO_CONTENT_FILLED;
		return;
	}
	for (size_t i = 0; i <= volumes->named.n; i++)
		jaco_strings_add(arena, &names, i < volumes->named.n ? volumes->named.v[i] : place);
	jaco_strings_sort(&names, true);
	volumes->named = (struct wire_strs){names.items, names.n};
}

/* The data at @place is on @host now.  It keeps its name, which no decision depends on. */
static void actors_move_copies(struct future *future, const char *deployment, const char *place,
			       const char *host)
{
	const struct wire_node *node = jaco_keys_find_node(&future->view, host);
	const char *key = jaco_keys_expected(
		future->arena,
		jaco_arena_printf(future->arena, "%s/" JACO_COPIES_PART, deployment));
	struct wire_expected *record;

	actors_report_data(future, host, place);
	if (!node || !jaco_view_get(&future->view, key))
		return;
	record = future_edit(future, key);
	FUTURE_OWN(future, record->copies);
	for (size_t i = 0; i < record->copies.n; i++) {
		struct wire_copy *copy = &record->copies.v[i];

		if (!jaco_path_is_below(copy->place, place))
			continue;
		copy->node = host;
		copy->node_id = node->raft_id;
		copy->id = 0;
		actors_report_data(future, host, copy->place);
	}
}

/* The users that the deployment @name has at @place follow @operation. */
static void actors_switch_users(struct future *future, struct wire_operation *operation,
				const char *name, const char *place)
{
	struct jaco_arena *arena = future->arena;
	struct wire_deployment *deployment = future_edit(future, jaco_keys_deployment(arena, name));
	struct wire_strs users = jaco_group_list_users(deployment, place, arena), ids = {.n = 0};
	const char *id =
		jaco_arena_printf(arena, "%llu", (unsigned long long)future->view.revision);

	*(struct wire_data *)future_edit(future, jaco_keys_data(arena, id)) = (struct wire_data){
		.id = id, .place = place, .node = operation->node, .epoch = operation->epoch};
	wire_strs_add(&ids, id, arena);
	for (size_t i = 0; i < deployment->data.n; i++)
		wire_strs_add(&ids, deployment->data.v[i], arena);
	deployment->data = ids;
	deployment->epoch = operation->epoch;
	FUTURE_OWN(future, deployment->services);
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		if (!wire_strs_has(&users, service->name))
			continue;
		service->epoch = operation->epoch;
		wire_strs_add(&operation->guests,
			      jaco_arena_printf(arena, "%s/%s", name, service->name), arena);
	}
	actors_move_copies(future, name, place, operation->node);
}

/* What raftd stores for a switch. */
static void actors_switch(struct future *future, struct wire_operation *operation)
{
	const struct jaco_view *view = &future->view;
	const struct wire_deployment *owner =
		jaco_keys_find_deployment(view, operation->deployment);

	operation->switched = owner->revision;
	operation->epoch = JACO_MAX((uint64_t)future->now_ms, owner->epoch + 1);
	operation->guests = (struct wire_strs){.n = 0};
	for (size_t i = 0; i < operation->volumes.n; i++) {
		const char *place = operation->volumes.v[i].from;

		for (size_t k = 0; k < owner->sharers.n; k++)
			if (jaco_group_shares(view, owner,
					      jaco_keys_find_deployment(view, owner->sharers.v[k]),
					      place))
				actors_switch_users(future, operation, owner->sharers.v[k], place);
		actors_switch_users(future, operation, owner->name, place);
	}
}

void actors_submit(struct future *future, const struct wire_operation_submit *request)
{
	const struct wire_deployment *deployment =
		jaco_keys_find_deployment(&future->view, request->deployment);
	struct jaco_standby_seen seen = jaco_standby_find(&future->view, deployment, request->part);
	uint64_t id = future->view.revision + 1;
	bool abandons = request->abandon || seen.takeover.cause;

	if (!seen.record)
		return;
	*(struct wire_operation *)future_edit(
		future,
		jaco_operation_key(deployment->name, id, future->arena)) = (struct wire_operation){
		.deployment = deployment->name,
		.id = id,
		.kind = JACO_OPERATION_PROMOTE,
		.source = JACO_SOURCE_STANDBY,
		.phase = JACO_PHASE_SWITCH,
		.part = request->part,
		.standby = seen.record->id,
		.node = seen.record->node,
		.from_node = seen.record->from_node,
		.volumes = {seen.record->volumes.v, seen.record->volumes.n},
		.services = jaco_records_service(deployment, request->part)->standby->services,
		.abandons = abandons,
		.lossless = abandons && !seen.takeover.loses,
		.copied = seen.takeover.copied,
		.created = deployment->created,
		.started = (uint64_t)future->now_ms};
}

static bool actors_can_switch(const struct future *future, const struct wire_operation *operation)
{
	bool needs_source = !operation->abandons && operation->phase != JACO_PHASE_SWITCH;

	return jaco_operation_is_pending(operation) &&
	       (operation->standby || operation->kind == JACO_OPERATION_MOVE) &&
	       jaco_keys_find_deployment(&future->view, operation->deployment) &&
	       actors_is_working(future, operation->node) &&
	       (!needs_source || actors_is_working(future, operation->from_node));
}

void actors_run_operations(struct future *future)
{
	const char *prefix = jaco_keys_operation(future->arena, "");
	const struct jaco_view *view = &future->view;
	size_t n = jaco_view_count(view, prefix);

	for (size_t i = 0; i < n; i++) {
		const struct jaco_view_entry *entry = view->v[jaco_view_lower(view, prefix) + i];
		struct wire_operation *operation;

		if (!actors_can_switch(future, entry->msg))
			continue;
		operation = future_edit(future, entry->key);
		operation->phase = JACO_PHASE_WATCH;
		operation->since = (uint64_t)future->now_ms;
		actors_switch(future, operation);
		future_remove(future, jaco_standby_key(operation->deployment, operation->standby,
						       future->arena));
	}
}
