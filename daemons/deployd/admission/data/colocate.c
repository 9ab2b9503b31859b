/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/colocate.h"

#include <string.h>

#include "daemons/deployd/admission/guard.h"
#include "daemons/deployd/data/move.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/needs.h"
#include "libjaco/rules/sites.h"
#include "libjaco/wire/records.h"

#define ADOPTED_MAX 64 /* apply.volumes in raftd.def */

void colocate_read(struct apply *apply)
{
	struct jaco_arena *arena = apply->arena;
	struct wire_deployment *record = jaco_arena_alloc(arena, sizeof(*record));

	record->name = apply->manifest->deployment;
	if (apply->old_manifest) {
		jaco_records_set_pieces(&apply->old, apply->old_manifest, arena);
		record = &apply->old;
	}
	apply->copies = api_facts_get_copies(apply->facts, record);
	if (apply->old_manifest)
		jaco_copies_update(&apply->copies);
}

/* --- anonymous volumes --- */

/* The engine's name of the anonymous volume at @target that the cluster has named; or NULL. */
static const char *colocate_find_covered(const struct apply *apply, const char *service,
					 const char *target)
{
	const struct jaco_manifest *old = apply->old_manifest;
	const char *at = jaco_arena_printf(apply->arena, "%s:%s", service, target);
	const struct jaco_volume *volume =
		old ? JACO_FIND(old->volumes, old->n_volumes, .anonymous_at, at) : NULL;

	return volume ? volume->engine_name : NULL;
}

/* A service that is stopped has no replica, but the record knows its volume. */
struct wire_copy colocate_find_anonymous(const struct apply *apply, const char *service,
					 const char *target)
{
	const struct jaco_copies *copies = &apply->copies;
	const struct wire_service *record = jaco_records_service(&apply->old, service);
	char name[JACO_REPLICA_VOLUME_BYTES];
	const char *prefix;

	if (!apply->old_manifest || !record || record->job || record->replicas > 1 ||
	    jaco_records_has_copies(record))
		return (struct wire_copy){.place = NULL};
	jaco_replica_volume_render(name, apply->old.name, "", target);
	for (size_t i = 0; i < copies->n; i++)
		if (wire_strs_has(&copies->v[i].users, service) &&
		    jaco_str_starts(copies->v[i].place, JACO_REPLICA_VOLUME_PREFIX) &&
		    !jaco_records_piece(&apply->old, copies->v[i].place) &&
		    jaco_str_ends(copies->v[i].place, name + strlen(JACO_REPLICA_VOLUME_PREFIX)))
			return copies->v[i];
	prefix = jaco_copies_replicas(copies, service);
	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		const struct wire_obs_gen *seen;
		const struct wire_replica_gen *gen =
			jaco_copies_find_container(copies->view, replica, &seen);

		jaco_replica_volume_render(name, apply->old.name, replica->id, target);
		if (seen && wire_strs_has(&seen->volumes, name) &&
		    !jaco_records_piece(&apply->old, name))
			return (struct wire_copy){.place = jaco_arena_strdup(copies->arena, name),
						  .node = gen->host};
	}
	return (struct wire_copy){.place = NULL};
}

/* Would the engine create @volume, which may be NULL, empty? */
static bool colocate_is_new(const struct apply *apply, const struct jaco_volume *volume)
{
	return volume && !volume->is_external && !volume->is_kept && volume->driver_opts.n == 0 &&
	       !wire_dict_get(&apply->req->volumes, volume->name) &&
	       !jaco_data_has_name(&apply->copies.data, apply->manifest->deployment,
				   volume->name) &&
	       !jaco_pieces_access_by_any(apply->old_manifest, volume->engine_name) &&
	       !jaco_copies_list_reporters(&apply->copies, volume->engine_name, JACO_CONTENT_FILLED,
					   false);
}

void colocate_adopt(struct apply *apply)
{
	struct wire_apply *req = apply->req;
	const struct jaco_manifest *manifest = apply->manifest;
	struct jaco_arena *arena = apply->arena;

	for (size_t i = 0; !req->no_adopt && !manifest->preview_of && i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_service *service = &manifest->services[i];
			const struct jaco_mount *mount = &service->mounts[k];
			const char *place = mount->engine_name && !mount->subpath &&
							    req->volumes.n < ADOPTED_MAX
						    ? colocate_find_anonymous(apply, service->name,
									      mount->target)
							      .place
						    : NULL;

			if (!place && mount->engine_name && !mount->subpath &&
			    !jaco_manifest_volume(manifest, mount->source)->anonymous_at)
				place = colocate_find_covered(apply, service->name, mount->target);
			if (!place ||
			    !colocate_is_new(apply, jaco_manifest_volume(manifest, mount->source)))
				continue;
			wire_dict_add(&req->volumes, mount->source, place, arena);
			wire_dict_add(
				&apply->adopted, mount->source,
				jaco_arena_printf(arena, "%s:%s", service->name, mount->target),
				arena);
		}
}

/* --- services that change their node --- */

/* The first member in @nodes that the placement of @service allows; NULL if there is none. */
static const char *colocate_find_node(const struct jaco_copies *copies,
				      const struct wire_service *service, uint64_t nodes)
{
	for (size_t i = 0; i < copies->n_members; i++)
		if ((nodes >> i & 1) &&
		    (!service ||
		     jaco_needs_check_placement(service, copies->members[i].node, NULL) == 0))
			return copies->members[i].node->host;
	return NULL;
}

/* Is a replica of @service, which has not completed, on a node that @site excludes? */
static bool colocate_is_outside(const struct apply *apply, const char *service,
				const struct jaco_site *site)
{
	const char *prefix = jaco_copies_replicas(&apply->copies, service);

	JACO_VIEW_FOREACH_RECORD(apply->copies.view, prefix, wire_replica, replica) {
		size_t n = replica->done ? 0 : replica->generations.n;

		if (n > 0 && !jaco_sites_has(&apply->copies, site->nodes,
					     replica->generations.v[n - 1].host))
			return true;
	}
	return false;
}

static const char *colocate_name_place(const struct wire_deployment *deployment, const char *place)
{
	const struct wire_piece *piece = jaco_records_piece(deployment, place);

	if (piece && piece->name)
		return piece->name;
	return jaco_str_starts(place, JACO_REPLICA_VOLUME_PREFIX) ? "an anonymous volume" : place;
}

static const char *colocate_describe(const struct apply *apply, struct jaco_sites_tie tie)
{
	return jaco_arena_printf(apply->arena, "%.120s is on %s",
				 colocate_name_place(apply->after, tie.place),
				 colocate_find_node(&apply->copies, NULL, tie.nodes));
}

/* An imported source that @service mounts, or NULL.  *@out_can_send: it only reads all of them. */
static const struct jaco_node_path *colocate_find_imported(const struct jaco_manifest *manifest,
							   const struct jaco_service *service,
							   bool *out_can_send)
{
	const struct jaco_node_path *found = NULL;

	*out_can_send = !service->is_stateful;
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		const struct jaco_node_path *path =
			mount->source ? JACO_FIND(manifest->paths, manifest->n_paths, .path,
						  mount->source)
				      : NULL;

		if (!path || path->type != JACO_PATH_IMPORTED)
			continue;
		found = path;
		*out_can_send &= mount->read_only;
	}
	return found;
}

const char *colocate_describe_tie(const struct jaco_copies *copies,
				  const struct jaco_manifest *manifest,
				  const struct wire_service *record)
{
	const struct jaco_service *service = jaco_manifest_service(manifest, record->name);
	const struct jaco_node_path *path;
	const struct jaco_site *site;
	bool can_send, is_early;

	if (!service || record->replicas <= 1 || record->together || record->job ||
	    record->placement == JACO_PLACE_HOSTS || copies->n_members < 2)
		return NULL;
	path = colocate_find_imported(manifest, service, &can_send);
	if (path && can_send)
		return jaco_arena_printf(
			copies->arena,
			"all run on %s, which has %.120s. To spread them, rename it there and in "
			"the compose file, and apply there. Each apply then sends a copy",
			path->node, path->source);
	if (path)
		return jaco_arena_printf(copies->arena, "all run on %s, which has %.120s",
					 path->node, path->source);
	site = &jaco_sites_decide(copies, &is_early)[record - copies->deployment->services.v];
	if (!site->tie.place || __builtin_popcountll(site->nodes) != 1)
		return NULL;
	return jaco_arena_printf(copies->arena, "all run on %s, which has %.120s",
				 colocate_find_node(copies, NULL, site->nodes),
				 colocate_name_place(copies->deployment, site->tie.place));
}

/* The name of the piece of @data if it can move to @host and leave nothing behind; else NULL. */
static const char *colocate_plan_move(const struct apply *apply, struct jaco_sites_tie data,
				      const char *host)
{
	const struct wire_piece *piece = jaco_records_piece(&apply->old, data.place);
	struct wire_operation move = {.deployment = apply->old.name,
				      .part = piece ? piece->name : NULL,
				      .from_node =
					      colocate_find_node(&apply->copies, NULL, data.nodes),
				      .node = host};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct move_plan plan;

	if (!move.part || jaco_str_eq(move.from_node, move.node) ||
	    move_plan(apply->facts, &move, &apply->old, apply->old_manifest, &plan, &ignored) < 0 ||
	    plan.questions.n > 0)
		return NULL;
	return move.part;
}

static bool colocate_can_reach(const struct apply *apply, struct jaco_sites_tie data,
			       const char *host)
{
	return jaco_sites_has(&apply->copies, data.nodes, host) ||
	       colocate_plan_move(apply, data, host);
}

/* Does @host lack a device or files that @service needs, and that no move brings? */
static bool colocate_is_unfit(const struct apply *apply, const struct wire_service *service,
			      const char *host)
{
	const struct jaco_copies *copies = &apply->copies;
	uint64_t all = (UINT64_C(1) << copies->n_members) - 1;

	for (size_t i = 0; i < service->needs.n; i++) {
		const struct wire_need *need = &service->needs.v[i];
		const struct wire_piece *piece =
			need->kind == JACO_NEED_FILES && need->what
				? jaco_records_piece(apply->after, need->what)
				: NULL;
		uint64_t nodes = all & ~jaco_needs_list_lacking(copies, need);

		if (nodes && !jaco_sites_has(copies, nodes, host) &&
		    !(piece && (piece->name || piece->writers.n > 0)))
			return true;
	}
	return false;
}

/* How much written data of @service is on @host; -1: it cannot get all that it needs there. */
static int colocate_count_data(const struct apply *apply, const struct wire_service *service,
			       const char *host)
{
	const struct jaco_copies *copies = &apply->copies;
	int n = 0;

	if (colocate_is_unfit(apply, service, host))
		return -1;
	for (const struct wire_copy *copy = copies->v; copy < copies->v + copies->n; copy++) {
		const struct wire_piece *piece = jaco_records_piece(apply->after, copy->place);
		struct jaco_sites_tie data = {
			copy->place, jaco_copies_locate(copies, service->name, copy->place)};
		bool is_needed =
			piece ? jaco_records_is_user(piece, service->name) && !piece->disposable
			      : jaco_copies_is_anonymous(copies, copy) &&
					wire_strs_has(&copy->users, service->name);

		if (!is_needed || !copy->written || !data.nodes)
			continue;
		if (!colocate_can_reach(apply, data, host))
			return -1;
		n += jaco_sites_has(copies, data.nodes, host);
	}
	return n;
}

/* The same for all services that need one node with the service @own, which is an index. */
static int colocate_count_group(const struct apply *apply, const struct jaco_site *sites,
				size_t own, const char *host)
{
	int total = 0;

	for (size_t i = 0; i < apply->after->services.n; i++) {
		const struct wire_service *service = &apply->after->services.v[i];
		bool is_tied = sites[own].group && jaco_str_eq(sites[i].group, sites[own].group) &&
			       !service->job && !service->disposable &&
			       jaco_records_fits_one_node(service);
		int n = i == own || is_tied ? colocate_count_data(apply, service, host) : 0;

		if (n < 0)
			return -1;
		total += n;
	}
	return total;
}

/* The command that ends or narrows the conflict of the service @own; or NULL.  Its target suits the
 * whole group and has the most of its data, so the next hint has the same one. */
static const char *colocate_find_move(const struct apply *apply, const struct jaco_site *sites,
				      size_t own)
{
	const struct jaco_copies *copies = &apply->copies;
	const struct jaco_site *site = &sites[own];
	const uint64_t preferred[] = {site->tie.nodes, site->conflict.nodes,
				      ~(site->tie.nodes | site->conflict.nodes)};
	const char *target = NULL, *part;
	int most = -1;

	for (size_t k = 0; k < JACO_ARRAY_SIZE(preferred); k++)
		for (size_t i = 0; i < copies->n_members; i++) {
			const char *host = copies->members[i].node->host;
			int n;

			if (!(preferred[k] >> i & 1) ||
			    !colocate_can_reach(apply, site->tie, host) ||
			    !colocate_can_reach(apply, site->conflict, host))
				continue;
			n = colocate_count_group(apply, sites, own, host);
			target = n > most ? host : target;
			most = JACO_MAX(most, n);
		}
	if (!target)
		return NULL;
	part = colocate_plan_move(
		apply,
		jaco_sites_has(copies, site->conflict.nodes, target) ? site->tie : site->conflict,
		target);
	return part ? jaco_arena_printf(apply->arena, "first run: jaco volume move %s/%s %s",
					apply->old.name, part, target)
		    : NULL;
}

static void colocate_warn(struct apply *apply, const char *name, const char *text)
{
	jaco_findings_warn(&apply->findings, jaco_manifest_service(apply->manifest, name)->pos,
			   jaco_arena_printf(apply->arena, "services.%s.volumes", name), NULL,
			   "%s, so %s may get an empty copy. See MOUNTS in jaco-compose(5)", text,
			   name);
}

/* A rollback is refused only if a move can help: its files cannot be edited. */
static int colocate_report(struct apply *apply, const struct wire_service *service,
			   const struct jaco_site *sites, struct jaco_err *err)
{
	const struct deploy_cause *cause = apply->cause;
	size_t own = (size_t)(service - apply->after->services.v);
	const struct jaco_site *site = &sites[own];
	const char *text = jaco_arena_printf(apply->arena, "%s and %s",
					     colocate_describe(apply, site->conflict),
					     colocate_describe(apply, site->tie));
	const char *hint = colocate_find_move(apply, sites, own);

	if (guard_warns(apply, GUARD_SPLIT) || is_same_release(apply) || apply->req->no_adopt ||
	    service->placement == JACO_PLACE_HOSTS || (cause->restored && !hint)) {
		colocate_warn(apply, service->name, text);
		return 0;
	}
	jaco_err_set(err, JACO_CONFLICT, "%s needs its data on one node, but %s", service->name,
		     text);
	jaco_err_detail(
		err, "hint", "%s",
		hint ? hint
		     : "no command moves this data. To let the service start with an empty "
		       "copy of one of them, add --no-adopt, or give it hosts: in jaco.yaml");
	return guard_judge(apply, GUARD_SPLIT, err);
}

/* @before: its site in the revision in force, or NULL.  What was wrong then is no reason to act. */
static int colocate_check(struct apply *apply, const struct wire_service *service,
			  const struct jaco_site *sites, const struct jaco_site *before,
			  struct jaco_err *err)
{
	const struct jaco_site *site = &sites[service - apply->after->services.v];
	const char *node = colocate_find_node(&apply->copies, service, site->nodes);

	if (service->job || site->nodes == JACO_SITES_ANYWHERE)
		return 0;
	if (site->conflict.place)
		return before && before->conflict.place
			       ? 0
			       : colocate_report(apply, service, sites, err);
	if (before && before->nodes == site->nodes)
		return 0;
	if (!node)
		colocate_warn(apply, service->name,
			      jaco_arena_printf(apply->arena, "%s, which its placement excludes",
						colocate_describe(apply, site->tie)));
	else if (before && colocate_is_outside(apply, service->name, site))
		wire_dict_add(&apply->moves, service->name, node, apply->arena);
	return 0;
}

int colocate_decide(struct apply *apply, struct jaco_err *err)
{
	const struct wire_deployment *old = apply->old_manifest ? &apply->old : NULL;
	struct jaco_copies *copies = &apply->copies;
	const struct jaco_site *before = NULL, *sites;
	bool is_early;

	if (old) {
		before = jaco_sites_decide(copies, &is_early);
		copies->deployment = apply->after;
	} else {
		*copies = api_facts_get_copies(apply->facts, apply->after);
	}
	sites = jaco_sites_decide(copies, &is_early);
	for (size_t i = 0; i < apply->after->services.n; i++) {
		const struct wire_service *service = &apply->after->services.v[i];
		const struct wire_service *same = jaco_records_service(old, service->name);

		if (colocate_check(apply, service, sites,
				   old && same ? &before[same - old->services.v] : NULL, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}
