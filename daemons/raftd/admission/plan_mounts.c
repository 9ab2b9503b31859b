/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_mounts.c - says in the plan what each new or changed mount is, on which node, and whether it
 * starts empty.  Also finds the data that a mount would replace, hide or shift. */
#include <string.h>

#include "daemons/raftd/data/directory.h"
#include "daemons/raftd/admission/colocate.h"
#include "daemons/raftd/admission/plan_rows.h"
#include "libjaco/base/path.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/sources.h"
#include "libjaco/rules/sites.h"
#include "libjaco/wire/records.h"

#define KEPT_MAX 64

struct mount_plan {
	const struct apply *apply;
	const struct jaco_manifest *old, *now; /* @old may be NULL */
	struct jaco_arena *arena;
	const struct jaco_copies *copies;
	struct plan_rows *rows;
};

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

static const struct wire_mount_source *mounts_find_source(const struct mount_plan *plan,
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
static const char *mounts_find_place(struct mount_plan *plan, const char *place)
{
	const char *node = jaco_copies_recall(plan->copies, place);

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
static struct jaco_use mounts_get_use(const struct mount_plan *plan,
				      const struct jaco_manifest *manifest, const char *service,
				      const char *target)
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
	       !jaco_copies_recall(plan->copies, use->place);
}

static const char *mounts_describe_data(struct mount_plan *plan, const struct jaco_use *use)
{
	const struct jaco_volume *volume = mounts_find_declared(plan, use);
	const struct jaco_service *user = jaco_sources_find_user(plan->now, use->place);
	const char *server = volume ? jaco_mounts_find_server(volume) : NULL;
	const char *node = mounts_find_data(plan, use);
	struct jaco_use alias = jaco_sources_find_alias(plan->now, use);
	const char *state = "starts empty";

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
	else if (mounts_is_given(volume) ||
		 (*use->name == '/' && !mounts_is_nowhere(plan, use->place)))
		state = "used as it is";
	else if (use->mount->directory && use->mount->directory->seed)
		state = "starts with its files from Git";
	if (!node)
		node = mounts_describe_node(plan, user ? user : use->service);
	return jaco_arena_printf(plan->arena, "data, %s %s", state,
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
	bool had_name = mounts_has_name(plan->old, use);

	if (plan_rows_find(plan->rows, object) ||
	    (had_name && jaco_sources_find_user(plan->old, use->place) && *use->name != '.'))
		return;
	plan_rows_add(plan->rows, plan->arena, had_name ? JACO_DIFF_CHANGED : JACO_DIFF_ADDED,
		      object, mounts_describe_data(plan, use));
}

/* A copy or a path.  Services that mount the same share a row. */
static void mounts_add_source(struct mount_plan *plan, const struct wire_mount_source *source)
{
	struct jaco_use old = mounts_get_use(plan, plan->old, source->service, source->target);
	struct jaco_use now = mounts_get_use(plan, plan->now, source->service, source->target);
	const char *object = jaco_arena_printf(plan->arena, "mount %.200s", source->source);
	const char *effect = "copy, sent to every node that needs it";

	if (!now.kind || now.kind == JACO_USE_DATA ||
	    jaco_sources_are_same(&old, &now, source->target))
		return;
	if (now.kind == JACO_USE_PATH)
		effect = mounts_describe_path(plan, &now);
	for (size_t i = 0; i < plan->rows->n; i++)
		if (jaco_str_eq(plan->rows->v[i].object, object) &&
		    jaco_str_eq(plan->rows->v[i].effect, effect))
			return;
	plan_rows_add(plan->rows, plan->arena, old.kind ? JACO_DIFF_CHANGED : JACO_DIFF_ADDED,
		      object, effect);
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
	    wire_dict_get(kept, object))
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

/* --- data that is left behind --- */

/* The files that a client sees on another node than that of the old data are only its checkout. */
static bool mounts_starts_empty(struct mount_plan *plan, const struct jaco_use *use,
				const char *old_node)
{
	const struct wire_mount_source *source =
		mounts_find_source(plan, use->service->name, use->mount->target);

	if (use->mount->type == JACO_MOUNT_VOLUME)
		return !mounts_is_given(mounts_find_declared(plan, use)) &&
		       !mounts_find_data(plan, use);
	return mounts_get_use(plan, plan->now, use->service->name, use->mount->target).kind ==
		       JACO_USE_DATA &&
	       !jaco_copies_recall(plan->copies, use->mount->source) &&
	       !jaco_sites_has(plan->copies, mounts_list_filled(plan, use->mount->source),
			       old_node) &&
	       !(source && jaco_str_eq(source->node, old_node));
}

static void mounts_list_left(struct mount_plan *plan, struct wire_applied *out)
{
	size_t n;
	const struct jaco_replacement *list =
		jaco_sources_list_replaced(plan->old, plan->now, plan->arena, &n);

	out->left.v = jaco_arena_alloc_n(plan->arena, JACO_SOURCES_LEFT_MAX, sizeof(*out->left.v));
	for (size_t i = 0; i < n && out->left.n < JACO_SOURCES_LEFT_MAX; i++) {
		const struct jaco_use *old = &list[i].before, *now = &list[i].after;
		const char *node = mounts_find_home(plan, old->service);
		const char *place =
			old->mount->type == JACO_MOUNT_VOLUME ? old->place : old->mount->source;
		const struct wire_mount_source *source =
			mounts_find_source(plan, now->service->name, now->mount->target);
		/* committed files make a pushed directory a path, but it still lacks the data */
		bool is_renamed = *now->name == '/' && *old->name != '/' && source &&
				  *source->source != '/' && !jaco_str_eq(source->source, old->name);

		if (!node && old->mount->type == JACO_MOUNT_VOLUME)
			node = mounts_find_place(plan, place);
		if (!node || !(is_renamed || mounts_starts_empty(plan, now, node)) ||
		    strlen(place) > JACO_PATH_MAX || strlen(old->name) > JACO_PATH_MAX ||
		    strlen(now->mount->target) > JACO_PATH_MAX)
			continue;
		out->left.v[out->left.n++] = (struct wire_left_data){
			.service = now->service->name,
			.target = now->mount->target,
			.name = old->name,
			.place = place,
			.node = node,
			.shifted = !jaco_str_eq(old->mount->target, now->mount->target)};
	}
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

/* The files do not show the volumes of an image, so they are compared here. */
static void mounts_add_hidden(struct mount_plan *plan, const struct jaco_service *service,
			      const struct jaco_mount *mount, struct wire_applied *out)
{
	struct jaco_use now = jaco_sources_get(plan->now, service, mount->target);
	struct wire_copy old = colocate_find_anonymous(plan->apply, service->name, mount->target);
	const struct jaco_copies_member *member = jaco_copies_member(plan->copies, old.node);
	const struct wire_obs_place *files =
		member ? jaco_copies_find_place(member, old.place) : NULL;

	if (!member || now.kind != JACO_USE_DATA || out->left.n == JACO_SOURCES_LEFT_MAX ||
	    jaco_mounts_is_scratch(mount->target) ||
	    (files && files->content == JACO_CONTENT_EMPTY) ||
	    jaco_sources_get_data(plan->old, jaco_manifest_service(plan->old, service->name),
				  mount->target)
		    .kind ||
	    !mounts_starts_empty(plan, &now, old.node))
		return;
	out->left.v[out->left.n++] = (struct wire_left_data){.service = service->name,
							     .target = mount->target,
							     .name = JACO_SOURCES_ANONYMOUS,
							     .place = JACO_SOURCES_ANONYMOUS,
							     .node = old.node};
}

static void mounts_add_others(struct mount_plan *plan, const struct jaco_service *service,
			      struct wire_applied *out)
{
	for (size_t i = 0; !service->backup && i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		const struct wire_mount_source *source =
			mounts_find_source(plan, service->name, mount->target);

		if (mount->type == JACO_MOUNT_BIND && !(source && *source->source != '/'))
			mounts_add_path(plan, mount);
		if (!mount->read_only && strlen(mount->target) <= JACO_PATH_MAX)
			mounts_add_hidden(plan, service, mount, out);
	}
}

/* --- paths that would show other files --- */

/* Data that the user has prepared is meant to replace the old files.  Data that services have used
 * is not, since it has the files of another path or time. */
static bool mounts_is_prepared(struct mount_plan *plan, const struct jaco_use *use,
			       const char *node)
{
	bool is_volume = use->mount->type == JACO_MOUNT_VOLUME;

	if (is_volume && wire_dict_get(&plan->apply->req->volumes, use->name))
		return true;
	return !jaco_sources_is_known(plan->old, use) &&
	       !(is_volume && jaco_copies_is_recorded(plan->copies, use->place, true)) &&
	       !mounts_starts_empty(plan, use, node);
}

/* Fill @out if @now hides files of the volume @copy, which was at @path. */
static bool mounts_covers_anonymous(struct mount_plan *plan, const struct jaco_use *now,
				    struct wire_copy copy, const char *path,
				    struct wire_left_data *out)
{
	const struct jaco_copies_member *member = jaco_copies_member(plan->copies, copy.node);
	const struct wire_obs_place *files =
		member ? jaco_copies_find_place(member, copy.place) : NULL;

	*out = (struct wire_left_data){.name = JACO_SOURCES_ANONYMOUS,
				       .place = JACO_SOURCES_ANONYMOUS,
				       .node = copy.node,
				       .from = path};
	return member && !(files && files->content == JACO_CONTENT_EMPTY) &&
	       !jaco_str_eq(copy.place, now->place) && !mounts_is_prepared(plan, now, copy.node);
}

static struct wire_left_data mounts_describe_left(struct mount_plan *plan,
						  const struct jaco_use *old)
{
	return (struct wire_left_data){.name = old->name,
				       .place = jaco_pieces_place(old->mount),
				       .node = mounts_find_home(plan, old->service),
				       .from = old->mount->target};
}

/* The same for a volume or directory of the files.  Unused data may return to the place of @old. */
static bool mounts_covers_named(struct mount_plan *plan, const struct jaco_use *now,
				const struct jaco_use *old, struct wire_left_data *out)
{
	if (!jaco_sources_covers(plan->now, now, old) ||
	    (jaco_str_eq(old->mount->target, now->mount->target) &&
	     !jaco_sources_is_known(plan->old, now)))
		return false;
	*out = mounts_describe_left(plan, old);
	return out->node && !mounts_is_prepared(plan, now, out->node);
}

/* The nearest mount at or above the target of @now had the files of that path.  Nodes report the
 * volumes of an image only by a hash of their path, so each parent is tried. */
static bool mounts_covers_outer(struct mount_plan *plan, const struct jaco_service *before,
				const struct jaco_use *now, struct wire_left_data *out)
{
	char *path = jaco_arena_strdup(plan->arena, now->mount->target);

	for (char *slash; (slash = strrchr(path, '/')); *slash = '\0') {
		struct jaco_use old = jaco_sources_get(plan->old, before, path);
		struct wire_copy copy;

		if (old.mount)
			return mounts_covers_named(plan, now, &old, out);
		copy = colocate_find_anonymous(plan->apply, before->name, path);
		if (copy.place)
			return mounts_covers_anonymous(plan, now, copy, path, out);
	}
	return false;
}

/* A mount below the target of @now keeps its files, unless it is removed too. */
static bool mounts_covers_inner(struct mount_plan *plan, const struct jaco_service *before,
				const struct jaco_use *now, struct wire_left_data *out)
{
	for (size_t i = 0; i < before->n_mounts; i++) {
		const char *path = before->mounts[i].target;
		struct wire_copy copy;
		struct jaco_use old;

		if (!jaco_path_is_below(path, now->mount->target) ||
		    JACO_FIND(now->service->mounts, now->service->n_mounts, .target, path))
			continue;
		old = jaco_sources_get(plan->old, before, path);
		copy = colocate_find_anonymous(plan->apply, before->name, path);
		if (old.mount ? mounts_covers_named(plan, now, &old, out)
			      : mounts_covers_anonymous(plan, now, copy, path, out))
			return true;
	}
	return false;
}

static void mounts_add_left(const struct jaco_use *now, struct wire_left_data left,
			    struct wire_applied *out)
{
	left.service = now->service->name;
	left.target = now->mount->target;
	left.shifted = true; /* an older client must not offer --adopt either */
	for (size_t i = 0; i < out->left.n; i++)
		if (jaco_str_eq(out->left.v[i].service, left.service) &&
		    jaco_str_eq(out->left.v[i].target, left.target))
			return;
	if (left.node && out->left.n < JACO_SOURCES_LEFT_MAX &&
	    strlen(left.name) <= JACO_PATH_MAX && strlen(left.place) <= JACO_PATH_MAX &&
	    strlen(left.from) <= JACO_PATH_MAX)
		out->left.v[out->left.n++] = left;
}

/* Data with a row is not listed as unchanged. */
static void mounts_add_changed(struct mount_plan *plan, const struct jaco_use *use,
			       const char *effect)
{
	const char *object = mounts_name_object(plan, use);

	if (!plan_rows_find(plan->rows, object))
		plan_rows_add(plan->rows, plan->arena, JACO_DIFF_CHANGED, object, effect);
}

static void mounts_add_covering(struct mount_plan *plan, const struct jaco_use *now,
				struct wire_left_data left, struct wire_applied *out)
{
	struct jaco_use outer = jaco_sources_get(plan->now, now->service, left.from);
	const char *effect =
		jaco_arena_printf(plan->arena, "%s no longer sees any earlier files in %.200s",
				  now->service->name, now->mount->target);

	mounts_add_changed(plan, now, effect);
	if (outer.kind == JACO_USE_DATA)
		mounts_add_changed(plan, &outer, effect);
	mounts_add_left(now, left, out);
}

/* A major upgrade of a database writes its files anew, wherever they are mounted. */
static void mounts_on_target(struct mount_plan *plan, const struct jaco_use *now,
			     struct wire_applied *out)
{
	const struct jaco_service *before = jaco_manifest_service(plan->old, now->service->name);
	struct wire_left_data left;
	struct jaco_use old;

	if (!jaco_sources_is_new_at_target(plan->old, now) ||
	    strlen(now->mount->target) > JACO_PATH_MAX ||
	    jaco_str_eq(plan->apply->upgrade.plan.service, now->service->name))
		return;
	if (mounts_covers_outer(plan, before, now, &left) ||
	    mounts_covers_inner(plan, before, now, &left)) {
		mounts_add_covering(plan, now, left, out);
		return;
	}
	old = jaco_sources_find_shifted(plan->old, now);
	if (old.kind != JACO_USE_DATA)
		return;
	mounts_add_changed(plan, now,
			   jaco_arena_printf(plan->arena,
					     "%s finds its files in %.200s, not %.200s",
					     before->name, now->mount->target, old.mount->target));
	mounts_add_left(now, mounts_describe_left(plan, &old), out);
}

void plan_mounts_list(const struct apply *apply, struct plan_rows *rows, struct wire_applied *out)
{
	const struct wire_apply *req = apply->req;
	struct mount_plan plan = {.apply = apply,
				  .old = apply->old_manifest,
				  .now = apply->manifest,
				  .arena = apply->arena,
				  .copies = &apply->copies,
				  .rows = rows};

	if (!jaco_sources_are_few(plan.old) || !jaco_sources_are_few(plan.now))
		return;
	mounts_visit_data(&plan, plan.now, mounts_on_new, out);
	mounts_visit_data(&plan, plan.old, mounts_on_old, out);
	for (size_t i = 0; i < req->sources.n; i++)
		if (*req->sources.v[i].source != '/')
			mounts_add_source(&plan, &req->sources.v[i]);
	mounts_list_left(&plan, out);
	for (size_t i = 0; i < plan.now->n_services; i++)
		mounts_add_others(&plan, &plan.now->services[i], out);
	if (plan.old && !plan.now->preview_of)
		mounts_visit_data(&plan, plan.now, mounts_on_target, out);
	out->kept_data.v = jaco_arena_alloc_n(plan.arena, KEPT_MAX, sizeof(*out->kept_data.v));
	if (apply->diff.n > 0)
		mounts_visit_data(&plan, plan.now, mounts_on_kept, out);
}
