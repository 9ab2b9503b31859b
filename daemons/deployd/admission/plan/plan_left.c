/* SPDX-License-Identifier: Apache-2.0
 *
 * plan_left.c - finds the data that an apply leaves behind, by comparing what each path of a
 * container shows before and after it.
 *
 * Nothing tells whether a service is renamed, so a new one is compared with all that are removed.
 * The node of the data says whether it has files, and guard.h decides what follows. */
#include <string.h>

#include "daemons/deployd/admission/data/colocate.h"
#include "daemons/deployd/admission/data/database_files.h"
#include "daemons/deployd/admission/looks.h"
#include "daemons/deployd/admission/plan/plan_mounts.h"
#include "libjaco/base/path.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/wire/records.h"

/* What a container of the revision in force has at one path. */
struct left_path {
	const char *path;    /* empty: unknown */
	struct jaco_use use; /* without a mount: a volume of the image */
	const char *place, *node;
	bool is_anonymous;
	bool is_data;   /* the service would miss it */
	bool is_doubtful; /* but only if its node finds files */
	bool is_unused; /* no service of the new revision writes to @place */
};

struct left_service {
	const struct jaco_service *service;
	const struct jaco_service *same; /* in the new revision; NULL: it is removed */
	struct left_path *v;
	size_t n;
};

/* Of several for one mount, the last one counts. */
enum left_fate {
	LEFT_NOTHING,
	LEFT_SHIFTED,  /* the same data, but each file gets another path */
	LEFT_HIDDEN,   /* by other files */
	LEFT_REPLACED, /* by new, empty data */
};

/* --- the paths before the apply --- */

static const struct jaco_mount *left_find_mount(const struct jaco_service *service,
						const char *path)
{
	const struct jaco_mount *mount =
		JACO_FIND(service->mounts, service->n_mounts, .target, path);

	return mount && !mount->is_withdrawn ? mount : NULL;
}

/* Also if an import or the cluster has named it. */
static bool left_is_anonymous(const struct jaco_manifest *manifest, const struct jaco_mount *mount)
{
	return mount->type == JACO_MOUNT_VOLUME &&
	       (!mount->source || jaco_manifest_volume(manifest, mount->source)->anonymous_at);
}

/* Without an answer from the node, its last report counts.  It may not have looked yet, which is no
 * reason to keep a service that the user removes. */
static struct left_path left_read_anonymous(const struct mount_plan *plan,
					    const struct left_service *old, const char *path,
					    struct wire_copy copy)
{
	const struct jaco_copies_member *member = jaco_copies_member(plan->copies, copy.node);
	const struct wire_obs_place *files =
		member ? jaco_copies_find_place(member, copy.place) : NULL;
	bool has_files = old->same ? !(files && files->content == JACO_CONTENT_EMPTY)
				   : wire_strs_has(&copy.users, old->service->name);

	return (struct left_path){
		.path = path,
		.use = {.service = old->service, .mount = left_find_mount(old->service, path)},
		.place = copy.place,
		.node = copy.node,
		.is_anonymous = true,
		.is_data = member && !jaco_mounts_is_scratch(path),
		.is_doubtful = !has_files,
		.is_unused = !copy.place || !jaco_sources_find_writer(plan->now, copy.place)};
}

/* A directory without a writer is no data any more, so its reader gets the client's files. */
static bool left_loses_writer(const struct mount_plan *plan, const struct left_service *old,
			      const struct left_path *one)
{
	const struct wire_mount_source *source =
		mounts_find_source(plan, old->service->name, one->path);

	return one->node && one->is_unused && one->use.mount && one->use.mount->read_only &&
	       one->use.mount->directory && source && !jaco_str_eq(source->node, one->node) &&
	       jaco_path_is_below(source->source, one->use.name) &&
	       jaco_sources_get(plan->now, old->same, one->path).kind != JACO_USE_DATA;
}

static struct left_path left_read_mount(struct mount_plan *plan, const struct left_service *old,
					const struct jaco_mount *mount)
{
	const char *name = old->service->name;
	struct left_path one = {
		.path = mount->target,
		.use = jaco_sources_get_data(plan->old, old->service, mount->target),
		.place = jaco_pieces_place(mount),
		.node = jaco_copies_find_last(plan->copies, name),
		.is_anonymous = left_is_anonymous(plan->old, mount)};

	if (one.is_anonymous && !one.place) {
		struct wire_copy copy = colocate_find_anonymous(plan->apply, name, one.path);

		if (copy.place && !old->same)
			return left_read_anonymous(plan, old, one.path, copy);
		one.place = copy.place;
	}
	/* a file with data, if the revision does not say so */
	if (one.use.kind == JACO_USE_PATH && !jaco_pieces_is_system(mount->source))
		one.use.kind = JACO_USE_DATA;
	if (!one.node && one.place && mount->type == JACO_MOUNT_VOLUME)
		one.node = mounts_find_place(plan, one.place);
	one.is_data = one.node && jaco_sources_is_precious(&one.use) && (one.place || old->same);
	one.is_unused = !one.place || !jaco_sources_find_writer(plan->now, one.place);
	one.is_data |= left_loses_writer(plan, old, &one);
	return one;
}

/* Add the volume of the image at @path, if there is one.  Returns whether @old has that path. */
static bool left_try_path(const struct mount_plan *plan, struct left_service *old, const char *path)
{
	struct wire_copy copy;

	if (JACO_FIND(old->v, old->n, .path, path))
		return true;
	copy = colocate_find_anonymous(plan->apply, old->service->name, path);
	if (copy.place)
		*JACO_ARENA_APPEND(plan->arena, old->v, old->n) =
			left_read_anonymous(plan, old, path, copy);
	return copy.place != NULL;
}

/* Only a container tells the paths of its image's volumes.  A stopped service has just their
 * hashes, so the new mounts and their parents are tried. */
static void left_read_image(const struct mount_plan *plan, struct left_service *old)
{
	const struct jaco_copies *copies = plan->copies;
	const char *prefix = jaco_copies_replicas(copies, old->service->name);
	const struct wire_obs_gen *seen;

	JACO_VIEW_FOREACH_RECORD(copies->view, prefix, wire_replica, replica) {
		(void)jaco_copies_find_container(copies->view, replica, &seen);
		for (size_t i = 0; seen && i < seen->targets.n; i++)
			(void)left_try_path(plan, old, seen->targets.v[i]);
	}
	for (size_t i = 0; old->same && i < old->same->n_mounts; i++) {
		char *path = jaco_arena_strdup(plan->arena, old->same->mounts[i].target), *slash;

		while ((slash = strrchr(path, '/')) && !left_try_path(plan, old, path))
			*slash = '\0';
	}
	for (size_t i = 0; !old->same && i < copies->n; i++)
		if (wire_strs_has(&copies->v[i].users, old->service->name) &&
		    jaco_copies_is_anonymous(copies, &copies->v[i]) &&
		    !JACO_FIND(old->v, old->n, .place, copies->v[i].place))
			*JACO_ARENA_APPEND(plan->arena, old->v, old->n) =
				left_read_anonymous(plan, old, "", copies->v[i]);
}

static struct left_service left_read_service(struct mount_plan *plan,
					     const struct jaco_service *service)
{
	struct left_service old = {service, jaco_manifest_service(plan->now, service->name)};

	for (size_t i = 0; i < service->n_mounts; i++)
		if (!service->mounts[i].is_withdrawn)
			*JACO_ARENA_APPEND(plan->arena, old.v, old.n) =
				left_read_mount(plan, &old, &service->mounts[i]);
	left_read_image(plan, &old);
	return old;
}

/* --- one old path and one new mount --- */

static bool left_is_renamed(const struct left_path *old, const struct jaco_service *now)
{
	return !jaco_str_eq(old->use.service->name, now->name);
}

/* An anonymous volume belongs to the name of its service and to its path.  @mount may be NULL. */
static bool left_is_same_data(const struct mount_plan *plan, const struct left_path *old,
			      const struct jaco_service *now, const struct jaco_mount *mount)
{
	if (!mount)
		return false;
	if (old->is_anonymous && left_is_anonymous(plan->now, mount))
		return !left_is_renamed(old, now) && jaco_str_eq(old->path, mount->target);
	return old->place && jaco_str_eq(old->place, jaco_pieces_place(mount));
}

/* Does @now still have the data of @old at the same path? */
static bool left_stays(const struct mount_plan *plan, const struct left_path *old,
		       const struct jaco_service *now)
{
	const struct jaco_mount *mount = left_find_mount(now, old->path);

	return mount || old->use.mount ? left_is_same_data(plan, old, now, mount)
				       : !left_is_renamed(old, now);
}

/* From ./data:/data to ./data/db:/data/db, the container finds the same files in the same place. */
static bool left_is_part(const struct jaco_mount *whole, const struct jaco_mount *part)
{
	return whole && part && whole->type == JACO_MOUNT_BIND && part->type == JACO_MOUNT_BIND &&
	       jaco_path_is_below(part->source, whole->source) &&
	       jaco_path_is_below(part->target, whole->target) &&
	       jaco_str_eq(part->source + strlen(whole->source),
			   part->target + strlen(whole->target));
}

/* A single file is mounted in order to replace the one at its path. */
static bool left_is_file(const struct mount_plan *plan, const struct jaco_use *now)
{
	for (size_t i = 0; now->kind == JACO_USE_PATH && i < plan->copies->n_members; i++)
		if (jaco_copies_look(plan->copies, &plan->copies->members[i], now->place).is_file)
			return true;
	return false;
}

/* Data that the user has prepared is meant to replace the old files.  Data that services have used
 * is not, since it has the files of another path or time. */
static enum left_fate left_judge_writable(struct mount_plan *plan, const struct left_path *old,
					  const struct jaco_use *now)
{
	const char *name = now->service->name, *target = now->mount->target;
	const struct wire_mount_source *source = mounts_find_source(plan, name, target);
	bool is_at_path = jaco_str_eq(old->path, target);
	bool has_name = old->use.mount && old->use.mount->source;
	bool may_replace = old->is_anonymous
				   ? is_at_path && (has_name || !left_is_renamed(old, now->service))
				   : old->is_unused;

	if (left_is_anonymous(plan->now, now->mount))
		return is_at_path && !old->is_anonymous ? LEFT_REPLACED : LEFT_HIDDEN;
	/* committed files make a pushed directory a path, but it still lacks the data */
	if (mounts_get_use(plan, plan->now, name, target).kind != JACO_USE_DATA) {
		bool is_other = source && old->use.name && *old->use.name != '/' &&
				!jaco_str_eq(source->source, old->use.name);

		return may_replace && is_other ? LEFT_REPLACED : LEFT_NOTHING;
	}
	if (wire_dict_get(&plan->apply->req->volumes, now->name))
		return LEFT_NOTHING;
	if (jaco_sources_is_known(plan->old, now) ||
	    jaco_copies_is_recorded(plan->copies, jaco_pieces_place(now->mount), true))
		return LEFT_HIDDEN;
	if (!mounts_starts_empty(plan, now, old->node))
		return LEFT_NOTHING;
	return may_replace ? LEFT_REPLACED : LEFT_HIDDEN;
}

/* @now is mounted at, above or below the path of @old.  With @is_nearest, @old had the files of
 * its target.  Data that goes to another service or path is not left behind. */
static enum left_fate left_judge(struct mount_plan *plan, const struct left_path *old,
				 const struct jaco_use *now, bool is_nearest)
{
	const struct jaco_mount *mount = now->mount;
	bool stays = left_stays(plan, old, now->service);

	if (left_is_same_data(plan, old, now->service, mount))
		return !stays && old->use.mount &&
				       jaco_str_eq(old->use.mount->subpath, mount->subpath)
			       ? LEFT_SHIFTED
			       : LEFT_NOTHING;
	if (!is_nearest && (stays || left_find_mount(now->service, old->path) ||
			    !jaco_path_is_below(old->path, mount->target)))
		return LEFT_NOTHING;
	if (!(stays || old->is_unused ||
	      (old->is_anonymous && !left_is_renamed(old, now->service))) ||
	    left_is_part(old->use.mount, mount) || left_is_part(mount, old->use.mount))
		return LEFT_NOTHING;
	if (mount->read_only || now->kind == JACO_USE_COPY)
		return left_is_file(plan, now) ? LEFT_NOTHING : LEFT_HIDDEN;
	return jaco_sources_is_precious(now) ? left_judge_writable(plan, old, now) : LEFT_NOTHING;
}

/* --- what the node has --- */

/* Has @old files at @path, which is its own or below it?  A named volume that is replaced counts
 * even while it is empty, since the user can simply keep it. */
static bool left_finds_files(const struct mount_plan *plan, const struct left_path *old,
			     const char *path, enum left_fate fate)
{
	const struct wire_service *record =
		jaco_records_service(&plan->apply->old, old->use.service->name);
	const struct jaco_mount *mount = old->use.mount;
	const char *below = path + strlen(old->path);
	const char *inner = jaco_arena_printf(plan->arena, "%s%s",
					      mount && mount->subpath ? mount->subpath : "", below);
	enum jaco_content content =
		looks_find(plan->apply, (struct looks_spot){old->node, old->place, inner});

	if (content != JACO_CONTENT_EMPTY)
		return content == JACO_CONTENT_UNKNOWN ? !old->is_doubtful
						       : content == JACO_CONTENT_FILLED;
	return fate == LEFT_REPLACED &&
	       ((!old->is_anonymous && mount && mount->type == JACO_MOUNT_VOLUME) ||
		(record && jaco_records_has_copies(record)) ||
		database_files_are_behind(plan->apply, old->use.service));
}

/* A push replaces its committed files, and a name with ${JACO_COMMIT} asks for a new volume. */
static bool left_is_for_one_push(const struct wire_apply *req, const struct left_path *old,
				 const struct jaco_use *now)
{
	return req->pushed &&
	       ((req->committed && old->place && jaco_path_is_below(old->place, req->committed)) ||
		(req->message && now->mount->engine_name &&
		 strstr(now->mount->engine_name, req->message)));
}

static bool left_is_confirmed(const struct mount_plan *plan, const struct left_path *old,
			      const struct jaco_use *now, enum left_fate fate)
{
	const char *target = now->mount->target;
	bool hides_part = fate == LEFT_HIDDEN && jaco_path_is_below(target, old->path) &&
			  left_stays(plan, old, now->service);

	if (left_is_for_one_push(plan->apply->req, old, now))
		return false;
	if (now->mount->engine_name) /* the user may have only just created and filled it */
		looks_want_volumes(plan->apply);
	return left_finds_files(plan, old, hides_part ? target : old->path, fate);
}

/* --- the answer --- */

/* --adopt can give a new name only to data that has one. */
static void left_add(const struct left_path *old, const struct jaco_service *now,
		     const char *target, enum left_fate fate, struct wire_applied *out)
{
	bool is_replaced = fate == LEFT_REPLACED;
	bool has_name =
		!old->is_anonymous || (is_replaced && old->use.mount && old->use.mount->source);
	struct wire_left_data left = {.service = now->name,
				      .former = left_is_renamed(old, now) ? old->use.service->name
									  : NULL,
				      .target = target,
				      .name = has_name ? old->use.name : JACO_SOURCES_ANONYMOUS,
				      .place = has_name ? old->place : JACO_SOURCES_ANONYMOUS,
				      .node = old->node,
				      .from = is_replaced ? NULL : old->path,
				      .shifted = !is_replaced || !jaco_str_eq(old->path, target)};

	if (out->left.n < JACO_SOURCES_LEFT_MAX && strlen(left.name) <= JACO_PATH_MAX &&
	    strlen(left.place) <= JACO_PATH_MAX && strlen(target) <= JACO_PATH_MAX &&
	    strlen(old->path) <= JACO_PATH_MAX)
		out->left.v[out->left.n++] = left;
}

static void left_add_rows(struct mount_plan *plan, const struct left_path *old,
			  const struct jaco_use *now, enum left_fate fate)
{
	const char *name = now->service->name, *target = now->mount->target;
	const char *const paths[] = {target, fate == LEFT_HIDDEN ? old->path : target};
	const char *effect =
		fate == LEFT_SHIFTED
			? jaco_arena_printf(plan->arena, "%s finds its files in %.200s, not %.200s",
					    name, target, old->path)
			: jaco_arena_printf(plan->arena,
					    "%s no longer sees any earlier files in %.200s", name,
					    target);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++) {
		struct jaco_use use = jaco_sources_get(plan->now, now->service, paths[i]);

		if (use.kind == JACO_USE_DATA)
			mounts_add_changed(plan, &use, effect);
	}
}

/* Services that share the new data of @mount need only one decision. */
static bool left_is_listed(const struct mount_plan *plan, const struct jaco_mount *mount,
			   const struct wire_applied *out)
{
	for (size_t i = 0; mount->source && i < out->left.n; i++) {
		const struct wire_left_data *one = &out->left.v[i];
		struct jaco_use other = mounts_get_use(plan, plan->now, one->service, one->target);

		if (!one->from && other.mount &&
		    jaco_str_eq(jaco_pieces_place(other.mount), jaco_pieces_place(mount)))
			return true;
	}
	return false;
}

/* --- all paths --- */

struct left_verdict {
	enum left_fate fate;
	const struct left_path *old;
	bool is_unchanged; /* the mount is not new */
};

static void left_compare(struct mount_plan *plan, const struct left_service *old,
			 const struct jaco_use *now, struct left_verdict *verdict)
{
	const char *target = now->mount->target;
	const struct left_path *nearest = NULL;

	for (size_t i = 0; i < old->n; i++)
		if (*old->v[i].path && jaco_path_is_below(target, old->v[i].path) &&
		    (!nearest || strlen(old->v[i].path) > strlen(nearest->path)))
			nearest = &old->v[i];
	verdict->is_unchanged |= nearest && jaco_str_eq(nearest->path, target) &&
				 (left_stays(plan, nearest, now->service) ||
				  (now->kind == JACO_USE_COPY && nearest->use.kind == now->kind));
	for (size_t i = 0; !verdict->is_unchanged && i < old->n; i++) {
		const struct left_path *one = &old->v[i];
		bool is_at_path = jaco_str_eq(one->path, target);
		enum left_fate fate;

		if (!one->is_data || !*one->path ||
		    (verdict->fate == LEFT_REPLACED && !is_at_path) ||
		    !(jaco_path_is_below(target, one->path) ||
		      jaco_path_is_below(one->path, target)))
			continue;
		fate = left_judge(plan, one, now, one == nearest);
		if (fate && !left_is_confirmed(plan, one, now, fate))
			continue;
		if (fate > verdict->fate || (fate && fate == verdict->fate && is_at_path &&
					     !jaco_str_eq(verdict->old->path, target)))
			*verdict = (struct left_verdict){fate, one};
	}
}

/* A major upgrade of a database writes its files anew, wherever they are mounted. */
static void left_check_mount(struct mount_plan *plan, const struct left_service *olds,
			     const struct jaco_service *service, const struct jaco_mount *mount,
			     struct wire_applied *out)
{
	struct jaco_use now = jaco_sources_get_data(plan->now, service, mount->target);
	bool is_new = !jaco_manifest_service(plan->old, service->name);
	struct left_verdict verdict = {.fate = LEFT_NOTHING};

	if (!now.kind || service->job || mount->is_withdrawn || left_is_listed(plan, mount, out))
		return;
	now.mount = mount;
	for (size_t i = 0; i < plan->old->n_services; i++)
		if (olds[i].same == (is_new ? NULL : service))
			left_compare(plan, &olds[i], &now, &verdict);
	if (!verdict.fate || verdict.is_unchanged)
		return;
	if (verdict.fate != LEFT_REPLACED) {
		if (jaco_str_eq(plan->apply->upgrade.plan.service, service->name))
			return;
		left_add_rows(plan, verdict.old, &now, verdict.fate);
	}
	left_add(verdict.old, service, mount->target, verdict.fate, out);
}

/* The image of a new service may declare the same volume, and no node need have that image yet. */
static void left_check_removed(const struct mount_plan *plan, const struct left_path *old,
			       struct wire_applied *out)
{
	const struct jaco_service *heir = NULL;

	if (!old->is_anonymous || !old->is_data || !old->is_unused)
		return;
	for (size_t i = 0; i < out->left.n; i++) {
		const struct wire_left_data *one = &out->left.v[i];

		if (jaco_str_eq(one->former, old->use.service->name) &&
		    jaco_str_eq(one->from ? one->from : one->target, old->path))
			return;
	}
	for (size_t i = 0; !heir && i < plan->now->n_services; i++) {
		const struct jaco_service *now = &plan->now->services[i];

		if (!now->job && !jaco_manifest_service(plan->old, now->name) &&
		    !left_find_mount(now, old->path))
			heir = now;
	}
	if (heir && left_finds_files(plan, old, old->path, LEFT_HIDDEN))
		left_add(old, heir, old->path, LEFT_HIDDEN, out);
}

void plan_left_list(struct mount_plan *plan, struct wire_applied *out)
{
	struct left_service *olds;

	if (!plan->old || plan->now->preview_of)
		return;
	out->left.v = jaco_arena_alloc_n(plan->arena, JACO_SOURCES_LEFT_MAX, sizeof(*out->left.v));
	olds = jaco_arena_alloc_n(plan->arena, plan->old->n_services + 1, sizeof(*olds));
	for (size_t i = 0; i < plan->old->n_services; i++)
		olds[i] = left_read_service(plan, &plan->old->services[i]);
	/* A reader comes last, since the decision about a writer of the same data covers it. */
	for (int are_readers = 0; are_readers < 2; are_readers++)
		for (size_t i = 0; i < plan->now->n_services; i++) {
			const struct jaco_service *service = &plan->now->services[i];

			for (size_t k = 0;
			     k < service->n_mounts && out->left.n < JACO_SOURCES_LEFT_MAX; k++)
				if (service->mounts[k].read_only == are_readers)
					left_check_mount(plan, olds, service, &service->mounts[k],
							 out);
		}
	for (size_t i = 0; i < plan->old->n_services; i++)
		for (size_t k = 0; !olds[i].same && k < olds[i].n; k++)
			left_check_removed(plan, &olds[i].v[k], out);
}
