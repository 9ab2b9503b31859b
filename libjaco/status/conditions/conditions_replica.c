/* SPDX-License-Identifier: Apache-2.0
 *
 * conditions_replica.c - detects problems of running containers: repeated crashes, OOM-killed
 * worker processes, a slow start, failed requests, or an old image or file that could not be
 * replaced. */
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/copies.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/status/conditions/conditions.h"
#include "libjaco/status/explain/explain_chain.h"
#include "libjaco/status/report/report.h"
#include "libjaco/status/report/report_rollback.h"
#include "libjaco/wire/pins.h"
#include "libjaco/wire/records.h"

#define RECENT_MS (60 * 60 * 1000) /* how long an OOM kill is reported */
#define SLOW_MS   (60 * 1000)      /* a start that takes longer is reported */

static void replica_add_pull_error(struct jaco_conditions *list, const struct wire_replica *replica,
				   const char *image, const char *error)
{
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_NOT_FOLLOWED, NULL, replica->id, error, 0);

	one->deployment = replica->deployment;
	one->remedy = jaco_conditions_item_remedy(
		list,
		"JACO retries automatically; if the registry needs a login, run `jaco registry "
		"login {registry}`",
		JACO_VALUES("registry", jaco_remedy_registry(image, list->arena)));
}

static void replica_add_kept(struct jaco_conditions *list, const struct wire_replica *replica,
			     const char *path)
{
	struct jaco_conditions_item *one = jaco_conditions_item_add(list, JACO_CONDITIONS_FILE_KEPT,
								    NULL, replica->id, path, 0);

	one->deployment = replica->deployment;
	one->remedy = jaco_conditions_item_remedy(
		list,
		"to replace it, run `jaco cp FILE {replica}:{path}` and `jaco restart "
		"{deployment}/{service}`",
		JACO_VALUES("replica", replica->id, "path", path, "deployment", replica->deployment,
			    "service", replica->service));
}

static void replica_add_unsaved(struct jaco_conditions *list, const struct wire_replica *replica,
				const char *path)
{
	struct jaco_conditions_item *one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_FILE_UNSAVED, NULL, replica->id, path, 0);

	one->deployment = replica->deployment;
	one->remedy = jaco_conditions_item_remedy(
		list, "save it with `jaco cp {replica}:{path} .`, and mount its directory instead",
		JACO_VALUES("replica", replica->id, "path", path));
}

/* A fault that the program itself may have caused. */
static void replica_add_fault(struct jaco_conditions *list, enum jaco_conditions_id id,
			      const struct wire_replica *replica, const char *cause, uint64_t since)
{
	struct jaco_conditions_item *one =
		jaco_conditions_item_add(list, id, NULL, replica->id, cause, since);

	one->deployment = replica->deployment;
	chain_add_rollback(&one->remedy, list->view,
			   jaco_keys_find_deployment(list->view, replica->deployment),
			   replica->service, list->arena);
}

static void replica_check_generation(struct jaco_conditions *list,
				     const struct wire_replica *replica, const char *image,
				     const struct wire_obs_gen *seen)
{
	if (seen->crashes)
		replica_add_fault(
			list, JACO_CONDITIONS_CRASHES, replica,
			jaco_arena_printf(
				list->arena,
				"it exited or became unhealthy %u times, and was restarted",
				seen->crashes),
			0);
	if (seen->oom_killed && jaco_time_wall_ms() - (int64_t)seen->oom_killed < RECENT_MS)
		replica_add_fault(list, JACO_CONDITIONS_OUT_OF_MEMORY, replica,
				  jaco_arena_printf(list->arena, "out of memory %u time%s",
						    seen->oom_kills, JACO_PLURAL(seen->oom_kills)),
				  seen->oom_killed);
	if (seen->kept)
		replica_add_kept(list, replica, seen->kept);
	if (seen->unsaved)
		replica_add_unsaved(list, replica, seen->unsaved);
	if (seen->not_followed)
		replica_add_pull_error(list, replica, image, seen->not_followed);
}

/* The newest container of @replica, unless its node is lost; or NULL. */
static const struct wire_obs_gen *replica_find_seen(const struct jaco_view *view,
						    const struct wire_replica *replica)
{
	const struct wire_obs_gen *seen;
	const struct wire_replica_gen *gen = jaco_copies_find_container(view, replica, &seen);

	return gen && !jaco_liveness_is_lost(view, gen->host) ? seen : NULL;
}

static bool replica_can_compare(const struct wire_node *a, const struct wire_node *b)
{
	return a && b && jaco_str_eq(a->arch, b->arch);
}

static void replica_compare_images(struct jaco_conditions *list, const char *deployment,
				   const struct wire_service *service)
{
	const char *name = jaco_arena_printf(list->arena, "%s/%s", deployment, service->name);
	const char *prefix =
		jaco_keys_replica(list->arena, jaco_arena_printf(list->arena, "%s/", name));
	const struct wire_node *first_node = NULL, *node;
	const char *first = NULL, *first_id = NULL;

	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen = replica_find_seen(list->view, replica);

		if (!seen || seen->state != JACO_REPLICA_RUNNING || !seen->content ||
		    replica->generations.n != 1 ||
		    !jaco_str_eq(seen->spec_hash, service->spec_hash))
			continue;
		node = jaco_keys_find_node(list->view, replica->generations.v[0].host);
		if (!first) {
			first = seen->content;
			first_id = replica->id;
			first_node = node;
		}
		if (jaco_str_eq(first, seen->content) || !replica_can_compare(first_node, node))
			continue;
		jaco_conditions_item_add(list, JACO_CONDITIONS_IMAGE_DIFFERS, NULL, name,
					 jaco_arena_printf(list->arena,
							   "%s has another %s than %s",
							   replica->id, service->image, first_id),
					 0)
			->deployment = deployment;
		return;
	}
}

/* The route on which the service of @replica is a canary, or NULL. */
static const struct wire_route *replica_find_canary_route(const struct jaco_view *view,
							  const struct wire_replica *replica)
{
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_str_eq(route->deployment, replica->deployment) &&
		    jaco_str_eq(route->canary_service, replica->service))
			return route;
	return NULL;
}

static void replica_add_withheld(struct jaco_conditions *list, const struct wire_replica *replica)
{
	const struct wire_route *route = replica_find_canary_route(list->view, replica);

	jaco_conditions_item_add(list,
				 route ? JACO_CONDITIONS_CANARY_FAILS : JACO_CONDITIONS_WITHHELD,
				 NULL, replica->id, route ? route->service : NULL, 0)
		->deployment = replica->deployment;
}

void jaco_conditions_replica_add(struct jaco_conditions *list, const char *deployment)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(list->view, deployment);
	const char *prefix =
		jaco_keys_replica(list->arena, jaco_arena_printf(list->arena, "%s/", deployment));

	list->deployment = deployment;
	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen = replica_find_seen(list->view, replica);

		if (seen && seen->generation == replica->fails)
			replica_add_withheld(list, replica);
		if (seen && (seen->state == JACO_REPLICA_RUNNING ||
			     (seen->state == JACO_REPLICA_STARTING && seen->crashes)))
			replica_check_generation(
				list, replica,
				replica->generations.v[replica->generations.n - 1].image, seen);
	}
	for (size_t i = 0; record && i < record->services.n; i++)
		if (jaco_pins_is_tag(record->services.v[i].image))
			replica_compare_images(list, deployment, &record->services.v[i]);
}

/* An apply that changes a port or a health path replaces no container, and so has no rollout. */
static bool replica_has_new_check(const struct wire_deployment *record,
				  const struct wire_obs_gen *seen)
{
	return seen->started && seen->started < record->updated &&
	       seen->since >= record->updated && seen->since - record->updated < 60000;
}

/* Has the current release added its service?  A stop would also end the services that work. */
static bool replica_is_added(const struct wire_deployment *record,
			     const struct wire_replica *replica)
{
	const struct wire_service *service = jaco_records_service(record, replica->service);

	return !record->release && !service->scaled && replica->index < service->replicas &&
	       replica->generations.v[0].generation == 1 &&
	       replica->generations.v[0].placed >= record->updated;
}

static void replica_add_slow(struct jaco_conditions *list, const struct wire_deployment *record,
			     const struct wire_replica *replica, const struct wire_obs_gen *seen)
{
	const struct wire_service *service = jaco_records_service(record, replica->service);
	const struct wire_rollout *rollout = jaco_keys_find_rollout(
		list->view,
		jaco_arena_printf(list->arena, "%s/%s", record->name, replica->service));
	const char *remedy = "`jaco logs {replica}` shows what it is doing";
	const char *rollback = jaco_report_rollback(list->view, record, list->arena);
	char limit[JACO_DURATION_TEXT_BYTES] = "";
	struct jaco_conditions_item *one;
	bool is_new;

	if (!service || service->job || (rollout && rollout->overdue) ||
	    (seen->spec_hash && !jaco_str_eq(seen->spec_hash, service->spec_hash)))
		return;
	if (seen->state == JACO_REPLICA_RUNNING &&
	    !(service->one_shot && rollout && rollout->state == JACO_ROLLOUT_IN_PROGRESS))
		return;
	if (service->rollout && rollout && rollout->state == JACO_ROLLOUT_IN_PROGRESS) {
		jaco_duration_render(limit, service->rollout->timeout_ms);
		remedy = jaco_arena_printf(
			list->arena, "%s; it has %s (rollout.timeout in jaco.yaml)", remedy, limit);
	}
	is_new = *limit ? rollout->from_revision != 0 : replica_has_new_check(record, seen);
	is_new |= !rollout && replica_is_added(record, replica);
	remedy = jaco_arena_printf(list->arena, "%s; to end the wait, run `%s`", remedy,
				   rollback && is_new ? rollback : "jaco stop {deployment}");
	one = jaco_conditions_item_add(list, JACO_CONDITIONS_SLOW_START, NULL, replica->id,
				       seen->message       ? seen->message
				       : service->one_shot ? "it has not completed yet"
							   : "its health check has not passed yet",
				       seen->since);
	one->deployment = record->name;
	one->remedy = jaco_conditions_item_remedy(
		list, remedy, JACO_VALUES("replica", replica->id, "deployment", record->name));
}

static void replica_add_suspect(struct jaco_conditions *list, const struct wire_rollout *rollout)
{
	const char *rollback = jaco_report_rollback(
		list->view, jaco_keys_find_deployment(list->view, rollout->deployment),
		list->arena);
	struct jaco_conditions_item *one;

	if (rollout->state != JACO_ROLLOUT_IN_PROGRESS || !rollout->reason ||
	    !jaco_str_eq(rollout->code, "release_doubted"))
		return;
	one = jaco_conditions_item_add(
		list, JACO_CONDITIONS_RELEASE_DOUBTED, NULL,
		jaco_arena_printf(list->arena, "%s/%s", rollout->deployment, rollout->service),
		rollout->reason, rollout->started);
	one->deployment = rollout->deployment;
	if (rollback)
		one->remedy = jaco_conditions_item_remedy(
			list, jaco_arena_printf(list->arena, "to end the wait, run `%s`", rollback),
			NULL);
}

void jaco_conditions_slow_add(struct jaco_conditions *list, const char *deployment)
{
	const struct wire_deployment *record = jaco_keys_find_deployment(list->view, deployment);
	const char *prefix =
		jaco_keys_replica(list->arena, jaco_arena_printf(list->arena, "%s/", deployment));

	list->deployment = deployment;
	for (size_t i = 0; record && i < record->services.n; i++) {
		const struct wire_rollout *rollout = jaco_keys_find_rollout(
			list->view, jaco_arena_printf(list->arena, "%s/%s", deployment,
						      record->services.v[i].name));

		if (rollout)
			replica_add_suspect(list, rollout);
	}
	JACO_VIEW_FOREACH_RECORD(list->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen = replica_find_seen(list->view, replica);

		if (record && seen && !seen->code &&
		    (seen->state == JACO_REPLICA_STARTING ||
		     (seen->state == JACO_REPLICA_RUNNING && !replica->done &&
		      jaco_str_eq(replica->phase, "gating"))) &&
		    seen->started && jaco_time_wall_ms() - (int64_t)seen->since >= SLOW_MS)
			replica_add_slow(list, record, replica, seen);
	}
}
