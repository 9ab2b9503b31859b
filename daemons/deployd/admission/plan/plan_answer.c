/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_answer.c - differences and findings as messages, within the bound of one. */
#include "daemons/deployd/admission/plan/plan_answer.h"

#include <string.h>

#include "daemons/deployd/admission/data/colocate.h"
#include "daemons/deployd/admission/data/protection.h"
#include "daemons/deployd/admission/data/together.h"
#include "daemons/deployd/admission/images.h"
#include "daemons/deployd/admission/plan/plan_mounts.h"
#include "daemons/deployd/admission/routes/exposure.h"
#include "libjaco/base/limits.h"
#include "libjaco/base/str.h"
#include "libjaco/model/cron.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/standby_kind.h"
#include "libjaco/rules/liveness.h"
#include "libjaco/rules/schedules.h"
#include "libjaco/wire/finding.h"
#include "libjaco/wire/records.h"

/* Of an answer to an apply (def/raftd.def). */
#define CHANGES_MAX        2048
#define CHANGE_FIELDS_MAX  64
#define CHANGE_FIELD_BYTES 256                 /* a longer one tells people nothing */
#define ROW_BYTES          24                  /* names and lengths around a text */
#define LEFT_BYTES         (10 * JACO_PATH_MAX) /* one left_data, and its question */
#define ANSWER_RESERVE     65536               /* for everything else in it */

#define MOVES_TO "it moves to %s to share data there"

struct plan {
	const struct jaco_manifest *old; /* NULL: none */
	const struct jaco_manifest *manifest;
	const struct wire_deployment *record; /* of @manifest */
	struct jaco_arena *arena;
	const struct wire_dict *moves;
	const struct jaco_view *view;
	const struct jaco_copies *copies;
	const struct jaco_ways *ways;
	struct plan_rows mounts, others;
};

static const char *object_name(const struct jaco_change_item *item, struct jaco_arena *arena)
{
	static const char *const words[] = {
		[JACO_CHANGE_SERVICE] = "service", [JACO_CHANGE_JOB] = "job",
		[JACO_CHANGE_ROUTE] = "route",     [JACO_CHANGE_PORT] = "port",
		[JACO_CHANGE_NETWORK] = "network", [JACO_CHANGE_VOLUME] = "volume",
		[JACO_CHANGE_PAGE] = "error page", [JACO_CHANGE_DIRECTORY] = "directory"};

	return jaco_arena_printf(arena, "%s %.200s", words[item->kind], item->name);
}

/* What the object of @row is, for programs. */
static void plan_add_values(struct wire_change *row, const struct jaco_change_item *item,
			    struct jaco_arena *arena)
{
	static const enum jaco_subject subjects[] = {[JACO_CHANGE_SERVICE] = JACO_SUBJECT_SERVICE,
						     [JACO_CHANGE_JOB] = JACO_SUBJECT_JOB,
						     [JACO_CHANGE_ROUTE] = JACO_SUBJECT_ROUTE,
						     [JACO_CHANGE_PORT] = JACO_SUBJECT_PORT,
						     [JACO_CHANGE_NETWORK] = JACO_SUBJECT_NETWORK,
						     [JACO_CHANGE_VOLUME] = JACO_SUBJECT_OTHER,
						     [JACO_CHANGE_PAGE] = JACO_SUBJECT_PAGE,
						     [JACO_CHANGE_DIRECTORY] = JACO_SUBJECT_OTHER};
	const struct jaco_port *port = item->port;

	row->subject = subjects[item->kind];
	row->name = jaco_arena_printf(arena, "%.200s", item->name);
	if (!port)
		return;
	row->ports = jaco_arena_alloc(arena, sizeof(*row->ports));
	*row->ports = (struct wire_change_ports){
		.first = port->published,
		.last = (uint32_t)port->published + port->more,
		.protocol = port->proto == JACO_PROTO_UDP ? JACO_PROTOCOL_UDP : JACO_PROTOCOL_TCP,
		.local = port->mode == JACO_PORT_HOST,
		.address = port->mode == JACO_PORT_HOST ? port->host_ip : NULL};
}

/* @name is the domain and path of a route. */
static bool plan_has_password(const struct jaco_manifest *manifest, const char *name)
{
	for (size_t i = 0; i < manifest->n_routes; i++) {
		const struct jaco_route *route = &manifest->routes[i];

		if (route->n_basic_auth > 0 && jaco_str_starts(name, route->domain) &&
		    jaco_str_eq(name + strlen(route->domain), route->path))
			return true;
	}
	return false;
}

static enum jaco_difference to_difference(enum jaco_change change)
{
	switch (change) {
	case JACO_CHANGE_ADDED:
		return JACO_DIFF_ADDED;
	case JACO_CHANGE_REMOVED:
		return JACO_DIFF_REMOVED;
	case JACO_CHANGE_CHANGED:
		break;
	}
	return JACO_DIFF_CHANGED;
}

static bool reloads(const struct jaco_service *service, const struct jaco_change_item *item)
{
	for (size_t i = 0; service && service->reload_signal && i < item->n_fields; i++)
		if (jaco_str_starts(item->fields[i].key, "files."))
			return true;
	return false;
}

static bool plan_changes_nodes(const struct jaco_change_item *item)
{
	for (size_t i = 0; i < item->n_fields; i++)
		if (jaco_str_starts(item->fields[i].key, "hosts") ||
		    jaco_str_starts(item->fields[i].key, "constraints"))
			return true;
	return false;
}

static const struct jaco_network *find_shared(const struct jaco_manifest *manifest,
					      const char *name)
{
	const struct jaco_network *network =
		manifest ? jaco_manifest_network(manifest, name) : NULL;

	return network && network->is_shared ? network : NULL;
}

static const char *effect_on_network(const struct plan *plan, const char *name)
{
	const struct jaco_network *before = find_shared(plan->old, name);
	const struct jaco_network *after = find_shared(plan->manifest, name);
	const char *verb = after && after->is_external ? "joins" : "declares";

	if (before && after && jaco_str_eq(before->public_name, after->public_name))
		return NULL;
	if (before && after)
		return jaco_arena_printf(plan->arena, "leaves the shared network %s, and %s %s",
					 before->public_name, verb, after->public_name);
	if (before)
		return jaco_arena_printf(plan->arena, "leaves the shared network %s",
					 before->public_name);
	if (after && jaco_records_network(plan->record, name)->copy)
		return jaco_arena_printf(plan->arena,
					 "%s the shared network %s as a copy: its members reach it "
					 "only as SERVICE.%s",
					 verb, after->public_name, plan->manifest->deployment);
	return after ? jaco_arena_printf(plan->arena,
					 "%s the shared network %s: its members can reach each "
					 "other",
					 verb, after->public_name)
		     : NULL;
}

static bool plan_stops_first(const struct plan *plan, const struct jaco_service *service)
{
	const struct wire_service *record =
		service ? jaco_records_service(plan->record, service->name) : NULL;

	return record && record->rollout->order == JACO_ORDER_STOP_FIRST;
}

/* For a site of the user's own code, which stops first only because it has a volume. */
static const char *plan_suggest_order(const struct plan *plan, const struct jaco_change_item *item)
{
	const struct jaco_service *service = jaco_manifest_service(plan->manifest, item->name);

	if (item->kind != JACO_CHANGE_SERVICE || !item->recreates ||
	    !plan_stops_first(plan, service) || !service->is_routed || !service->image ||
	    !jaco_str_starts(service->image, JACO_BUILT) || service->rollout.order_is_set ||
	    !jaco_protect_may_share(service) || !jaco_service_may_overlap(service))
		return NULL;
	return jaco_arena_printf(
		plan->arena,
		"visitors wait while %s starts. If two releases can share its files, such as "
		"uploads but no database, nobody has to wait, and a bad release stops nothing. "
		"For that, add to jaco.yaml: services: [{name: %s, rollout: {order: start-first}}]",
		service->name, service->name);
}

static const char *effect_of(const struct plan *plan, const struct jaco_change_item *item)
{
	const struct jaco_service *service = jaco_manifest_service(plan->manifest, item->name);

	if (item->kind == JACO_CHANGE_JOB && service &&
	    jaco_str_eq(service->job->schedule, JACO_CRON_OLDER_DATA))
		return jaco_arena_printf(plan->arena, "runs before %s serves older data",
					 service->copy_of);
	if (item->kind == JACO_CHANGE_JOB && service &&
	    jaco_schedules_is_off(plan->record, jaco_records_service(plan->record, item->name)))
		return jaco_arena_printf(plan->arena,
					 "its schedule is off, so that it repeats no work of "
					 "production. To turn it on: jaco job enable %s",
					 plan->record->name);
	if (item->kind == JACO_CHANGE_JOB)
		return service ? jaco_arena_printf(plan->arena, "runs at %s, %s",
						   service->job->schedule, service->job->timezone)
			       : "it no longer runs";
	if (item->kind == JACO_CHANGE_VOLUME) {
		const struct wire_change *row =
			plan_rows_find(&plan->mounts, object_name(item, plan->arena));

		return row ? row->effect : NULL;
	}
	if (item->kind == JACO_CHANGE_DIRECTORY)
		return "updated on its node, except files that have changed there";
	if (item->kind == JACO_CHANGE_NETWORK)
		return effect_on_network(plan, item->name);
	if (item->kind == JACO_CHANGE_ROUTE && item->change == JACO_CHANGE_CHANGED &&
	    plan_has_password(plan->old, item->name) &&
	    !plan_has_password(plan->manifest, item->name))
		return "its password is removed";
	if (item->kind == JACO_CHANGE_PORT && item->change != JACO_CHANGE_REMOVED &&
	    exposure_is_closed(plan->ways, item->name, plan->arena))
		return "stays closed while its routes have a password or are in maintenance";
	if (item->kind == JACO_CHANGE_PORT && item->change == JACO_CHANGE_ADDED)
		return strstr(item->name, " at ") ? NULL : "opens on every node";
	if (item->kind != JACO_CHANGE_SERVICE)
		return NULL;
	if (item->change == JACO_CHANGE_REMOVED)
		return "its replicas are drained and removed";
	if (item->change == JACO_CHANGE_ADDED && service && service->placement == JACO_PLACE_GLOBAL)
		return "one replica starts on every node";
	if (item->change == JACO_CHANGE_ADDED)
		return jaco_arena_printf(plan->arena, "%u %s", service ? service->replicas : 0,
					 service && service->replicas == 1 ? "replica starts"
									   : "replicas start");
	if (!item->recreates && reloads(service, item))
		return jaco_arena_printf(plan->arena,
					 "running containers get the new secrets and %s",
					 service->reload_signal);
	if (!item->recreates && plan_changes_nodes(item))
		return "replicas without data leave the nodes that are no longer allowed";
	if (!item->recreates)
		return "containers are not changed";
	/* a server with restart: no is a one-shot too */
	if (service && service->is_one_shot && !service->is_routed && service->n_ports == 0)
		return "it runs again, until it completes";
	return plan_stops_first(plan, service)
		       ? "containers are replaced, the old one stops first: expect a short "
			 "interruption"
		       : "containers are replaced, the new one starts first";
}

static bool plan_changes_sharing(const struct jaco_change_item *item)
{
	for (size_t i = 0; i < item->n_fields; i++)
		if (jaco_str_eq(item->fields[i].key, "replicas") ||
		    jaco_str_eq(item->fields[i].key, "placement") ||
		    jaco_str_starts(item->fields[i].key, "volumes"))
			return true;
	return item->change == JACO_CHANGE_ADDED;
}

/* @effect, and whether several replicas share their data or are tied to one node. */
static const char *plan_add_sharing(const struct plan *plan, const struct jaco_change_item *item,
				    const char *effect)
{
	const struct wire_service *record = item->kind == JACO_CHANGE_SERVICE
						    ? jaco_records_service(plan->record, item->name)
						    : NULL;
	const char *data =
		record && record->replicas > 1 && plan_changes_sharing(item)
			? together_find_data(plan->manifest,
					     jaco_manifest_service(plan->manifest, item->name))
			: NULL;
	const char *tie =
		record && plan_changes_sharing(item) && plan->copies->deployment == plan->record
			? colocate_describe_tie(plan->copies, plan->manifest, record)
			: NULL;

	if (record && wire_dict_get(plan->moves, item->name))
		effect = jaco_arena_printf(plan->arena, "%s; " MOVES_TO, effect,
					   wire_dict_get(plan->moves, item->name));
	if (tie)
		return jaco_arena_printf(plan->arena, "%s; %s", effect, tie);
	if (!data)
		return effect;
	return jaco_arena_printf(plan->arena,
				 record->together ? "%s; all run on the node of %.200s and share it"
						  : "%s; each node has its own copy of %.200s",
				 effect, data);
}

/* After a takeover, any node may have the original. */
static const char *plan_describe_slow_copy(const struct plan *plan)
{
	JACO_VIEW_FOREACH_RECORD(plan->view, "/node/", wire_node, node) {
		const struct wire_obs_engine *engine =
			jaco_liveness_topic(plan->view, node->host, "engine");

		if (engine && engine->unwatched)
			return jaco_arena_printf(plan->arena,
						 "a copy of its files; on %s (%s), each freeze "
						 "takes 0.2 s or more per 100,000 files",
						 node->host, engine->unwatched);
	}
	return NULL;
}

/* @effect, and the kind of the service's standby if that has changed. */
static const char *plan_add_standby(const struct plan *plan, const struct jaco_change_item *item,
				    const char *effect)
{
	const struct jaco_service *service = jaco_manifest_service(plan->manifest, item->name);
	bool is_new = item->change == JACO_CHANGE_ADDED;

	for (size_t i = 0; i < item->n_fields; i++)
		is_new |= jaco_str_eq(item->fields[i].key, "standby") ||
			  jaco_str_eq(item->fields[i].key, "standby.log");
	if (item->kind != JACO_CHANGE_SERVICE || !service || !is_new)
		return effect;
	if (!service->standby)
		return item->change == JACO_CHANGE_ADDED || service->standby_of
			       ? effect
			       : jaco_arena_printf(plan->arena, "%s; its standby is removed",
						   effect);
	return jaco_arena_printf(plan->arena, "%s; standby by %s", effect,
				 !JACO_STANDBY_COPIES_FILES(service->standby) ? "replication"
 : service->standby->tail ? "a copy of its files and its log"
					 : plan_describe_slow_copy(plan) ?: "a copy of its files");
}

/* A new service with one replica, or a new standby for one that keeps its containers. */
static enum jaco_routine plan_classify_service(const struct plan *plan,
					       const struct jaco_change_item *item)
{
	const struct jaco_service *service = jaco_manifest_service(plan->manifest, item->name);
	bool has_new_standby = false;

	if (!service || (service->standby && JACO_STANDBY_COPIES_FILES(service->standby) &&
			 plan_describe_slow_copy(plan)))
		return JACO_ROUTINE_NONE;
	if (item->change == JACO_CHANGE_ADDED)
		return service->replicas == 1 && service->placement != JACO_PLACE_GLOBAL
			       ? JACO_ROUTINE_SERVICE
			       : JACO_ROUTINE_NONE;
	for (size_t i = 0; i < item->n_fields; i++) {
		if (!jaco_str_starts(item->fields[i].key, "standby") &&
		    !jaco_str_eq(item->fields[i].key, "failover"))
			return JACO_ROUTINE_NONE;
		has_new_standby |= jaco_str_eq(item->fields[i].key, "standby");
	}
	return has_new_standby && service->standby && !item->recreates ? JACO_ROUTINE_STANDBY
								       : JACO_ROUTINE_NONE;
}

/* @effect: that of effect_of(). */
static enum jaco_routine plan_classify(const struct plan *plan, const struct jaco_change_item *item,
				       const char *effect)
{
	const struct jaco_service *job = jaco_manifest_service(plan->manifest, item->name);
	const struct wire_change *mount;

	if (item->kind == JACO_CHANGE_SERVICE)
		return plan_classify_service(plan, item);
	if (item->change != JACO_CHANGE_ADDED)
		return JACO_ROUTINE_NONE;
	if (item->kind == JACO_CHANGE_JOB && job && job->backup)
		return JACO_ROUTINE_JOB;
	if (item->kind == JACO_CHANGE_NETWORK && !effect)
		return JACO_ROUTINE_NETWORK;
	if (item->kind == JACO_CHANGE_PORT && effect &&
	    !exposure_is_closed(plan->ways, item->name, plan->arena))
		return JACO_ROUTINE_PORT;
	mount = item->kind == JACO_CHANGE_VOLUME
			? plan_rows_find(&plan->mounts, object_name(item, plan->arena))
			: NULL;
	return mount ? mount->routine : JACO_ROUTINE_NONE;
}

/* Bytes @n of the answer's message, if there is still room. */
static bool take_room(size_t *room, size_t n)
{
	if (n > *room)
		return false;
	*room -= n;
	return true;
}

static size_t bytes_of(const char *text)
{
	return text ? strlen(text) + ROW_BYTES : 0;
}

/* Without its fields. */
static size_t plan_measure_row(const struct wire_change *row)
{
	return 3 * ROW_BYTES + bytes_of(row->object) + bytes_of(row->name) + bytes_of(row->effect) +
	       bytes_of(row->hint) +
	       (row->ports ? 3 * ROW_BYTES + bytes_of(row->ports->address) : 0);
}

static bool add_change(const struct plan *plan, const struct jaco_change_item *item, size_t *room,
		       struct wire_applied *out)
{
	struct jaco_arena *arena = plan->arena;
	const char *own = effect_of(plan, item), *effect = plan_add_sharing(plan, item, own);
	struct wire_change change = {.kind = to_difference(item->change),
				     .object = object_name(item, arena),
				     .effect = plan_add_standby(plan, item, effect),
				     .hint = plan_suggest_order(plan, item)};

	if (effect == own && !change.hint)
		change.routine = plan_classify(plan, item, own);
	plan_add_values(&change, item, arena);
	if (!take_room(room, plan_measure_row(&change)))
		return false;
	change.fields.v = jaco_arena_alloc_n(arena, item->n_fields + 1, sizeof(*change.fields.v));
	for (size_t k = 0; k < item->n_fields && change.fields.n < CHANGE_FIELDS_MAX; k++)
		if (strlen(item->fields[k].key) <= CHANGE_FIELD_BYTES &&
		    take_room(room, bytes_of(item->fields[k].key)))
			change.fields.v[change.fields.n++] = item->fields[k].key;
	out->changes.v[out->changes.n++] = change;
	return true;
}

static bool add_finding(const struct plan *plan, const struct jaco_finding *finding, size_t *room,
			struct wire_applied *out)
{
	struct wire_finding msg = jaco_finding_to_wire(finding, plan->arena);

	if (!take_room(room, 2 * ROW_BYTES + bytes_of(msg.message) + bytes_of(msg.file) +
				     bytes_of(msg.field) + bytes_of(msg.remedy)))
		return false;
	out->findings.v[out->findings.n++] = msg;
	return true;
}

/* A volume that the manifests show as changed has its row already. */
static void plan_add_rows(const struct plan_rows *rows, size_t n_compared, size_t *room,
			  struct wire_applied *out)
{
	const struct plan_rows compared = {out->changes.v, n_compared};

	for (size_t i = 0; i < rows->n; i++) {
		const struct wire_change *row = &rows->v[i];

		if (plan_rows_find(&compared, row->object))
			continue;
		if (out->changes.n < CHANGES_MAX && take_room(room, plan_measure_row(row)))
			out->changes.v[out->changes.n++] = *row;
		else
			out->omitted++;
	}
}

static void plan_add_mounts(const struct apply *apply, struct plan_rows *rows,
			    struct wire_applied *out)
{
	struct mount_plan plan = {.apply = apply,
				  .old = apply->old_manifest,
				  .now = apply->manifest,
				  .arena = apply->arena,
				  .copies = &apply->copies,
				  .rows = rows};

	if (!mounts_list_changes(&plan))
		return;
	plan_left_list(&plan, out);
	mounts_list_kept(&plan, out);
}

void plan_answer_fill(const struct apply *apply, struct wire_applied *out)
{
	const struct jaco_findings *findings = &apply->findings;
	const struct jaco_diff *diff = &apply->diff;
	struct jaco_arena *arena = apply->arena;
	struct plan plan = {apply->old_manifest, apply->manifest,    apply->after,   arena,
			    &apply->moves,       apply->facts->view, &apply->copies, &apply->ways};
	size_t room = JACO_MESSAGE_MAX - ANSWER_RESERVE, n_compared;

	plan_add_mounts(apply, &plan.mounts, out);
	images_list_changes(apply, &plan.others);
	plan_neighbours_list(apply, &plan.others);
	exposure_list_changes(apply, &plan.others);
	for (size_t i = 0; i < apply->moves.n; i++) {
		struct jaco_change_item item = {JACO_CHANGE_SERVICE, .name = apply->moves.v[i].key};

		plan_add_values(
			plan_rows_add(&plan.mounts, arena, JACO_DIFF_CHANGED,
				      object_name(&item, arena),
				      jaco_arena_printf(arena, MOVES_TO, apply->moves.v[i].value)),
			&item, arena);
	}
	room -= out->protection.n ? PROTECTION_BYTES : 0;
	room -= JACO_MIN(room, out->left.n * LEFT_BYTES + out->derived.n);
	out->deployment = apply->manifest->deployment;
	out->findings.v = jaco_arena_alloc_n(arena, findings->n + 1, sizeof(*out->findings.v));
	for (size_t i = 0; i < findings->n; i++)
		out->omitted += !add_finding(&plan, &findings->items[i], &room, out);
	out->changes.v = jaco_arena_alloc_n(arena, diff->n + plan.mounts.n + plan.others.n + 1,
					    sizeof(*out->changes.v));
	for (size_t i = 0; i < diff->n; i++)
		out->omitted += out->changes.n >= CHANGES_MAX ||
				!add_change(&plan, &diff->items[i], &room, out);
	n_compared = out->changes.n;
	plan_add_rows(&plan.mounts, n_compared, &room, out);
	plan_add_rows(&plan.others, n_compared, &room, out);
}
