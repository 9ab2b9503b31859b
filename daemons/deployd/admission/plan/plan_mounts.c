/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_mounts.c - says in the plan what each new or changed mount is, on which node, and whether it
 * starts empty. */
#include "daemons/deployd/admission/plan/plan_mounts.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/rules/sites.h"
#include "libjaco/wire/records.h"

#define KEPT_MAX 64

/* --- where data is --- */

static uint64_t mounts_list_filled(const struct mount_plan *plan, const char *place)
{
	return jaco_copies_list_reporters(plan->copies, place, JACO_CONTENT_FILLED, false);
}

/* Has every node looked at @place, and found no files? */
static bool mounts_is_nowhere(const struct mount_plan *plan, const char *place)
{
	return !mounts_list_filled(plan, place) &&
	       !jaco_copies_list_reporters(plan->copies, place, JACO_CONTENT_UNKNOWN, false);
}

/* Where @service, which may be NULL, runs or last ran; NULL if nowhere. */
static const char *mounts_find_home(struct mount_plan *plan, const struct jaco_service *service)
{
	return service ? jaco_copies_find_last(plan->copies, service->name) : NULL;
}

const struct wire_mount_source *mounts_find_source(const struct mount_plan *plan,
						   const char *service, const char *target)
{
	const struct wire_apply *req = plan->apply->req;

	for (size_t i = 0; i < req->sources.n; i++)
		if (jaco_str_eq(req->sources.v[i].service, service) &&
		    jaco_str_eq(req->sources.v[i].target, target))
			return &req->sources.v[i];
	return NULL;
}

/* A node that is down reports nothing, so the last user of the data counts too. */
const char *mounts_find_place(struct mount_plan *plan, const char *place)
{
	const char *node =
		jaco_copies_name_first(plan->copies, jaco_copies_locate(plan->copies, NULL, place));

	if (!node && *place != '/')
		node = jaco_copies_name_first(plan->copies, mounts_list_filled(plan, place));
	return node ? node : mounts_find_home(plan, jaco_sources_find_user(plan->old, place));
}

/* The node that has the data of @use already; NULL if none is known to. */
static const char *mounts_find_data(struct mount_plan *plan, const struct jaco_use *use)
{
	const struct wire_apply *req = plan->apply->req;
	const struct wire_mount_source *source;
	const char *node;

	if (use->mount->type == JACO_MOUNT_VOLUME)
		return req->volumes_at && jaco_str_eq(wire_dict_get(&req->volumes, use->name),
						      use->place)
			       ? req->volumes_at
			       : mounts_find_place(plan, use->place);
	node = mounts_find_place(plan, use->place);
	source = mounts_find_source(plan, use->service->name, use->mount->target);
	if (!node && source)
		node = source->node;
	return node ? node
		    : jaco_copies_name_first(plan->copies, mounts_list_filled(plan, use->place));
}

/* "n1", or words for it while the scheduler has not chosen. */
static const char *mounts_describe_node(struct mount_plan *plan, const struct jaco_service *service)
{
	const struct wire_service *record = jaco_records_service(plan->apply->after, service->name);
	const struct wire_service *old =
		jaco_records_service(plan->apply->sharing.old, service->name);
	const char *home;

	if (wire_dict_get(&plan->apply->moves, service->name))
		return wire_dict_get(&plan->apply->moves, service->name);
	if (plan->copies->n_members == 1)
		return plan->copies->members->node->host;
	if (service->hosts.n == 1)
		return service->hosts.items[0];
	for (size_t i = 0; i < service->n_constraints; i++)
		if (service->constraints[i].subject == JACO_CONSTRAINT_HOSTNAME &&
		    !service->constraints[i].is_negated)
			return service->constraints[i].value;
	if (jaco_records_has_copies(record))
		return jaco_arena_printf(plan->arena, "each node of %s", service->name);
	home = old && old->stateful ? mounts_find_home(plan, service) : NULL;
	return home ? home : jaco_arena_printf(plan->arena, "the node of %s", service->name);
}

/* --- rows --- */

/* A push mounts its committed files by a path that changes with them, so they are no data. */
struct jaco_use mounts_get_use(const struct mount_plan *plan, const struct jaco_manifest *manifest,
			       const char *service, const char *target)
{
	const struct wire_mount_source *source = mounts_find_source(plan, service, target);
	struct jaco_use use = jaco_sources_get(
		manifest, manifest ? jaco_manifest_service(manifest, service) : NULL, target);

	if (use.kind == JACO_USE_DATA && *use.name == '/' && source && *source->source != '/')
		use.kind = JACO_USE_PATH;
	return use;
}

static const char *mounts_name_object(const struct mount_plan *plan, const struct jaco_use *use)
{
	const char *kind = use->mount->type == JACO_MOUNT_VOLUME ? "volume"
			   : use->path && !use->mount->directory ? "file"
								 : "directory";

	return jaco_arena_printf(plan->arena, "%s %.200s", kind, use->name);
}

/* "on n1", or "in /srv/shop/data on n1" */
static const char *mounts_describe_place(const struct mount_plan *plan, const struct jaco_use *use,
					 const char *node)
{
	return *use->place == '/' && *use->name != '/'
		       ? jaco_arena_printf(plan->arena, "in %.300s on %s", use->place, node)
		       : jaco_arena_printf(plan->arena, "on %s", node);
}

static bool mounts_is_given(const struct jaco_volume *volume)
{
	return volume && (volume->is_external || volume->is_kept || volume->driver_opts.n > 0);
}

static const struct jaco_volume *mounts_find_declared(const struct mount_plan *plan,
						      const struct jaco_use *use)
{
	return use->mount->type == JACO_MOUNT_VOLUME ? jaco_manifest_volume(plan->now, use->name)
						     : NULL;
}

/* From ./data to ./data/db: only the directory above is known to exist. */
static bool mounts_is_unseen_part(const struct mount_plan *plan, const struct jaco_use *use)
{
	const struct wire_mount_source *source =
		mounts_find_source(plan, use->service->name, use->mount->target);

	return use->mount->type == JACO_MOUNT_BIND && !(source && source->node) &&
	       jaco_sources_find_user(plan->old, use->place) &&
	       !jaco_sources_is_known(plan->old, use) &&
	       !jaco_manifest_directory(plan->old, use->name) &&
	       !jaco_copies_locate(plan->copies, NULL, use->place);
}

/* Has a node reported files of the running service where it gets the volume? */
static bool mounts_takes_files(const struct mount_plan *plan, const struct jaco_use *use)
{
	const char *name = plan->now->deployment, *service = use->service->name;
	const char *prefix = jaco_keys_obs_replica(
		plan->arena, jaco_arena_printf(plan->arena, "%s-%s-", name, service));

	JACO_VIEW_FOREACH_RECORD(plan->apply->facts->view, prefix, wire_obs_replica, seen) {
		const struct wire_obs_gen *gen =
			seen->generations.n ? &seen->generations.v[seen->generations.n - 1] : NULL;

		for (size_t i = 0; gen && i < gen->outside.n; i++)
			if (jaco_str_eq(seen->deployment, name) &&
			    jaco_str_eq(seen->service, service) &&
			    jaco_path_is_below(gen->outside.v[i].path, use->mount->target))
				return plan->now->is_protected;
	}
	return false;
}

static const char *mounts_describe_data(struct mount_plan *plan, const struct jaco_use *use,
					bool *out_is_empty)
{
	const struct jaco_volume *volume = mounts_find_declared(plan, use);
	const struct jaco_service *user = jaco_sources_find_user(plan->now, use->place);
	const char *server = volume ? jaco_mounts_find_server(volume) : NULL;
	const char *node = mounts_find_data(plan, use);
	struct jaco_use alias = jaco_sources_find_alias(plan->now, use);
	const char *state = NULL;

	*out_is_empty = false;
	if (server)
		return jaco_arena_printf(plan->arena, "data, on its %s server", server);
	if (volume && wire_dict_get(&plan->apply->adopted, volume->name))
		return jaco_arena_printf(
			plan->arena, "data, taken over from the anonymous volume at %.200s on %s",
			use->mount->target, node ? node : mounts_describe_node(plan, use->service));
	if (alias.kind)
		state = jaco_arena_printf(plan->arena, "the same as %s,",
					  mounts_name_object(plan, &alias));
	else if (node)
		state = mounts_is_unseen_part(plan, use) ? "starts empty unless it exists"
							 : "exists";
	else if (volume && volume->is_external && mounts_is_nowhere(plan, use->place))
		state = "has no files yet, and must exist";
	else if (mounts_is_given(volume) ||
		 (*use->name == '/' && !mounts_is_nowhere(plan, use->place)))
		state = "used as it is";
	else if (use->mount->directory && use->mount->directory->seed)
		state = "starts with its files from Git";
	else if (volume && mounts_takes_files(plan, use))
		state = "starts with the files of the container";
	if (!node)
		node = mounts_describe_node(plan, user ? user : use->service);
	*out_is_empty = !state;
	return jaco_arena_printf(plan->arena, "data, %s %s", state ?: "starts empty",
				 mounts_describe_place(plan, use, node));
}

static const char *mounts_describe_path(struct mount_plan *plan, const struct jaco_use *use)
{
	const char *node = use->path && use->path->node ? use->path->node
							: mounts_describe_node(plan, use->service);

	return jaco_arena_printf(plan->arena, "the path %.300s on %s%s", use->place, node,
				 !use->path                              ? ", not a copy"
				 : use->path->type == JACO_PATH_IMPORTED ? ", with its updates"
									 : ", which must have it");
}

/* Does @manifest, which may be NULL, have data with the name of @use? */
static bool mounts_has_name(const struct jaco_manifest *manifest, const struct jaco_use *use)
{
	if (!manifest)
		return false;
	if (use->mount->type == JACO_MOUNT_VOLUME)
		return jaco_manifest_volume(manifest, use->name);
	return *use->name == '/' ? jaco_sources_find_user(manifest, use->place) != NULL
				 : jaco_manifest_directory(manifest, use->name) ||
					   jaco_manifest_path(manifest, use->name);
}

static void mounts_add_data(struct mount_plan *plan, const struct jaco_use *use)
{
	const char *object = mounts_name_object(plan, use);
	bool had_name = mounts_has_name(plan->old, use), is_empty;
	struct wire_change *row;

	if (plan_rows_find(plan->rows, object) ||
	    (had_name && jaco_sources_find_user(plan->old, use->place) && *use->name != '.'))
		return;
	row = plan_rows_add(plan->rows, plan->arena, had_name ? JACO_DIFF_CHANGED : JACO_DIFF_ADDED,
			    object, mounts_describe_data(plan, use, &is_empty));
	row->name = jaco_arena_printf(plan->arena, "%.200s", use->name);
	if (is_empty && !had_name && use->mount->type == JACO_MOUNT_VOLUME)
		row->routine = JACO_ROUTINE_VOLUME;
	else if (is_empty && !had_name && (!use->path || use->mount->directory))
		row->routine = JACO_ROUTINE_DIRECTORY;
}

/* A copy or a path.  Services that mount the same share a row. */
static void mounts_add_source(struct mount_plan *plan, const struct wire_mount_source *source)
{
	struct jaco_use old = mounts_get_use(plan, plan->old, source->service, source->target);
	struct jaco_use now = mounts_get_use(plan, plan->now, source->service, source->target);
	const char *object = jaco_arena_printf(plan->arena, "mount %.200s", source->source);
	const char *effect = "copy, sent to every node that needs it";
	struct wire_change *row;

	if (!now.kind || now.kind == JACO_USE_DATA ||
	    jaco_sources_are_same(&old, &now, source->target))
		return;
	if (now.kind == JACO_USE_PATH)
		effect = mounts_describe_path(plan, &now);
	for (size_t i = 0; i < plan->rows->n; i++)
		if (jaco_str_eq(plan->rows->v[i].object, object) &&
		    jaco_str_eq(plan->rows->v[i].effect, effect))
			return;
	row = plan_rows_add(plan->rows, plan->arena, old.kind ? JACO_DIFF_CHANGED : JACO_DIFF_ADDED,
			    object, effect);
	row->name = jaco_arena_printf(plan->arena, "%.200s", source->source);
	row->routine =
		old.kind || now.kind == JACO_USE_PATH ? JACO_ROUTINE_NONE : JACO_ROUTINE_COPY;
}

/* Data that the new files no longer mount.  If its name stands for other data now, it gets a row
 * under its place. */
static void mounts_add_dropped(struct mount_plan *plan, const struct jaco_use *use)
{
	struct jaco_use dropped = *use;
	const char *object = mounts_name_object(plan, use), *node;
	const struct wire_change *row = plan_rows_find(plan->rows, object);

	if (row && row->kind != JACO_DIFF_REMOVED) {
		dropped.name = use->place;
		object = mounts_name_object(plan, &dropped);
		row = plan_rows_find(plan->rows, object);
	}
	if (row)
		return;
	node = mounts_find_data(plan, use);
	plan_rows_add(plan->rows, plan->arena, JACO_DIFF_REMOVED, object,
		      node ? jaco_arena_printf(plan->arena, "its data is kept %s, unused",
					       mounts_describe_place(plan, &dropped, node))
			   : "its data is kept, unused");
}

static void mounts_on_kept(struct mount_plan *plan, const struct jaco_use *use,
			   struct wire_applied *out)
{
	struct wire_dict *kept = &out->kept_data;
	const char *object = mounts_name_object(plan, use), *node;

	if (kept->n == KEPT_MAX || plan_rows_find(plan->rows, object) ||
	    wire_dict_get(kept, object) ||
	    jaco_str_eq(use->service->name, plan->apply->upgrade.plan.service))
		return;
	node = mounts_find_data(plan, use);
	if (node &&
	    jaco_records_has_copies(jaco_records_service(plan->apply->after, use->service->name)))
		node = mounts_describe_node(plan, use->service);
	if (node)
		kept->v[kept->n++] = (struct wire_pair){object, node};
}

/* Call @visit for each mount of data in @manifest. */
static void mounts_visit_data(struct mount_plan *plan, const struct jaco_manifest *manifest,
			      void (*visit)(struct mount_plan *, const struct jaco_use *,
					    struct wire_applied *),
			      struct wire_applied *out)
{
	for (size_t i = 0; manifest && i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		for (size_t k = 0; !service->backup && k < service->n_mounts; k++) {
			struct jaco_use use = mounts_get_use(plan, manifest, service->name,
							     service->mounts[k].target);

			if (use.kind == JACO_USE_DATA)
				visit(plan, &use, out);
		}
	}
}

static void mounts_on_new(struct mount_plan *plan, const struct jaco_use *use,
			  struct wire_applied *out)
{
	const char *target = use->mount->target;
	struct jaco_use old = mounts_get_use(plan, plan->old, use->service->name, target);

	if (!jaco_sources_are_same(&old, use, target))
		mounts_add_data(plan, use);
}

static void mounts_on_old(struct mount_plan *plan, const struct jaco_use *use,
			  struct wire_applied *out)
{
	const char *object = mounts_name_object(plan, use);
	struct jaco_use heir = jaco_sources_find_alias(plan->now, use);
	const char *target = use->mount->target;
	struct jaco_use now = mounts_get_use(plan, plan->now, use->service->name, target);
	const struct wire_mount_source *source =
		mounts_find_source(plan, use->service->name, target);

	/* a push that commits files to a directory links its data into their new path */
	if (now.kind == JACO_USE_PATH && !now.mount->read_only && source &&
	    jaco_str_eq(source->source, use->name))
		return;
	if (!jaco_sources_find_user(plan->now, use->place))
		mounts_add_dropped(plan, use);
	else if (heir.kind && !mounts_has_name(plan->now, use) &&
		 !plan_rows_find(plan->rows, object))
		plan_rows_add(plan->rows, plan->arena, JACO_DIFF_REMOVED, object,
			      jaco_arena_printf(plan->arena, "its data is now %s",
						mounts_name_object(plan, &heir)));
}

/* The files that a client sees on another node than that of the old data are only its checkout. */
bool mounts_starts_empty(struct mount_plan *plan, const struct jaco_use *use, const char *old_node)
{
	const struct wire_mount_source *source =
		mounts_find_source(plan, use->service->name, use->mount->target);

	if (use->mount->type == JACO_MOUNT_VOLUME)
		return !mounts_is_given(mounts_find_declared(plan, use)) &&
		       !mounts_find_data(plan, use);
	return mounts_get_use(plan, plan->now, use->service->name, use->mount->target).kind ==
		       JACO_USE_DATA &&
	       !jaco_copies_locate(plan->copies, NULL, use->mount->source) &&
	       !jaco_sites_has(plan->copies, mounts_list_filled(plan, use->mount->source),
			       old_node) &&
	       !(source && jaco_str_eq(source->node, old_node));
}

/* An absolute path that services only read, once the nodes have looked at it. */
static void mounts_add_path(struct mount_plan *plan, const struct jaco_mount *mount)
{
	const struct wire_piece *piece = jaco_records_piece(plan->apply->after, mount->source);
	const char *object = jaco_arena_printf(plan->arena, "directory %.200s", mount->source);
	struct wire_strs nodes =
		jaco_sites_list(plan->copies, mounts_list_filled(plan, mount->source));
	const char *effect = "no node has files there, so it starts empty";

	if (!piece || piece->name || piece->writers.n > 0 || plan_rows_find(plan->rows, object) ||
	    jaco_pieces_access_by_any(plan->old, mount->source) ||
	    (nodes.n == 0 && !mounts_is_nowhere(plan, mount->source)) ||
	    nodes.n == plan->copies->n_members)
		return;
	if (nodes.n > 0)
		effect = jaco_arena_printf(plan->arena, "exists on %s%s, so its services run there",
					   nodes.v[0], nodes.n > 1 ? " and others" : "");
	plan_rows_add(plan->rows, plan->arena, JACO_DIFF_ADDED, object, effect);
}

static void mounts_add_paths(struct mount_plan *plan, const struct jaco_service *service)
{
	for (size_t i = 0; !service->backup && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		const struct wire_mount_source *source =
			mounts_find_source(plan, service->name, mount->target);

		if (mount->type == JACO_MOUNT_BIND && !(source && *source->source != '/'))
			mounts_add_path(plan, mount);
	}
}

/* Data with a row is not listed as unchanged. */
void mounts_add_changed(struct mount_plan *plan, const struct jaco_use *use, const char *effect)
{
	const char *object = mounts_name_object(plan, use);

	if (!plan_rows_find(plan->rows, object))
		plan_rows_add(plan->rows, plan->arena, JACO_DIFF_CHANGED, object, effect);
}

bool mounts_list_changes(struct mount_plan *plan)
{
	const struct wire_apply *req = plan->apply->req;

	if (!jaco_sources_are_few(plan->old) || !jaco_sources_are_few(plan->now))
		return false;
	mounts_visit_data(plan, plan->now, mounts_on_new, NULL);
	mounts_visit_data(plan, plan->old, mounts_on_old, NULL);
	for (size_t i = 0; i < req->sources.n; i++)
		if (*req->sources.v[i].source != '/')
			mounts_add_source(plan, &req->sources.v[i]);
	for (size_t i = 0; i < plan->now->n_services; i++)
		mounts_add_paths(plan, &plan->now->services[i]);
	return true;
}

void mounts_list_kept(struct mount_plan *plan, struct wire_applied *out)
{
	out->kept_data.v = jaco_arena_alloc_n(plan->arena, KEPT_MAX, sizeof(*out->kept_data.v));
	if (plan->apply->diff.n > 0)
		mounts_visit_data(plan, plan->now, mounts_on_kept, out);
}
