/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/forecast/actors.h"

#include <inttypes.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/rules/depends.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/operation.h"
#include "libjaco/rules/standby.h"
#include "libjaco/rules/switch.h"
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

/* The id of the record of @place, which @owner may have had before. */
static const char *actors_put_data(struct future *future, const struct wire_deployment *owner,
				   const char *place, const struct wire_operation *operation)
{
	struct jaco_data data = jaco_data_read(&future->view, owner, future->arena);
	const struct wire_data *old = jaco_data_find(&data, place);
	const char *id = old && old->id ? old->id
					: jaco_arena_printf(future->arena, "%" PRIu64,
							    future->view.revision);
	struct wire_data *record = future_edit(future, jaco_keys_data(future->arena, id));

	record->id = id;
	record->place = place;
	if (record->epoch < operation->epoch) /* it may be mounted twice */
		jaco_data_switch(record, place, operation->node, operation->epoch, future->arena);
	return id;
}

/* Switch the deployment @name, and return its services that follow.  @ids: of each place. */
static struct wire_strs actors_put_deployment(struct future *future, const char *name,
					      const struct jaco_switch *change,
					      const struct wire_dict *ids, uint64_t epoch)
{
	struct jaco_arena *arena = future->arena;
	struct wire_deployment *deployment = future_edit(future, jaco_keys_deployment(arena, name));
	struct wire_strs users, stored = deployment->data;
	struct jaco_copies copies;

	deployment->data = (struct wire_strs){.n = 0};
	for (size_t i = 0; i < change->places.n; i++)
		wire_strs_add(&deployment->data, wire_dict_get(ids, change->places.v[i].key),
			      arena);
	for (size_t i = 0; i < stored.n; i++)
		wire_strs_add(&deployment->data, stored.v[i], arena);
	deployment->epoch = epoch;
	FUTURE_OWN(future, deployment->services);
	users = jaco_switch_services(deployment, NULL, change, epoch, arena);
	copies = jaco_copies_read(&future->view, deployment, arena);
	jaco_copies_read_members(&copies);
	(void)jaco_switch_copies(&copies, change);
	*(struct wire_expected *)future_edit(
		future,
		jaco_keys_expected(arena, jaco_arena_printf(arena, "%s/" JACO_COPIES_PART, name))) =
		jaco_copies_record(&copies);
	for (size_t i = 0; i < deployment->pieces.n; i++)
		for (size_t k = 0; k < change->places.n; k++)
			if (jaco_path_is_below(deployment->pieces.v[i].place,
					       change->places.v[k].key))
				actors_report_data(future, change->node,
						   deployment->pieces.v[i].place);
	return users;
}

/* What deployd stores for a switch.  Without the files, a volume cannot get its new name, on which
 * no decision depends. */
static void actors_switch(struct future *future, struct wire_operation *operation)
{
	const struct jaco_view *view = &future->view;
	struct jaco_arena *arena = future->arena;
	const struct wire_deployment *owner =
		jaco_keys_find_deployment(view, operation->deployment);
	struct jaco_switch change = jaco_switch_read(operation, arena);
	struct jaco_switch *shared =
		jaco_arena_alloc_n(arena, owner->sharers.n + 1, sizeof(*shared));
	struct wire_dict ids = {.n = 0};

	operation->switched = owner->revision;
	operation->epoch = jaco_switch_make_epoch(view, (uint64_t)future->now_ms);
	operation->guests = (struct wire_strs){.n = 0};
	for (struct wire_pair *one = change.places.v; one < change.places.v + change.places.n;
	     one++)
		one->value = one->key;
	for (size_t i = 0; i < owner->sharers.n; i++) /* while all are still on the old node */
		shared[i] = jaco_switch_share(view, owner,
					      jaco_keys_find_deployment(view, owner->sharers.v[i]),
					      &change, arena);
	for (size_t i = 0; i < change.places.n; i++) {
		const char *place = change.places.v[i].key;

		wire_dict_add(&ids, place, actors_put_data(future, owner, place, operation), arena);
	}
	for (size_t i = 0; i < owner->sharers.n; i++) {
		const char *name = owner->sharers.v[i];
		struct wire_strs users = {.n = 0};

		if (shared[i].places.n > 0)
			users = actors_put_deployment(future, name, &shared[i], &ids,
						      operation->epoch);
		for (size_t k = 0; k < users.n; k++)
			wire_strs_add(&operation->guests,
				      jaco_arena_printf(arena, "%s/%s", name, users.v[k]), arena);
	}
	(void)actors_put_deployment(future, owner->name, &change, &ids, operation->epoch);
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
