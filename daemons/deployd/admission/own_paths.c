/* SPDX-License-Identifier: Apache-2.0
 *
 * own_paths.c - see own_paths.h.
 *
 * The token chooses the containers that write to such a path, and they can leave symbolic links.
 * The engine follows a link in a mount's source.  So nothing may be mounted from below the path,
 * and no container may write above it.  The revision in force counts too, since a failed release
 * returns to it. */
#include "daemons/deployd/admission/own_paths.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/sources.h"

static bool own_paths_overlap(const char *path, const char *other, bool is_written)
{
	return other && *other == '/' && !jaco_str_eq(path, other) &&
	       (jaco_path_is_below(other, path) || (is_written && jaco_path_is_below(path, other)));
}

/* A path that @manifest mounts, and that makes @path unsafe; or NULL. */
static const char *own_paths_find_overlap(const struct jaco_manifest *manifest, const char *path)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[k];
			const char *other = mount->type == JACO_MOUNT_BIND ? mount->source : NULL;

			if (mount->type == JACO_MOUNT_VOLUME && mount->source)
				other = jaco_mounts_find_bound(
					jaco_manifest_volume(manifest, mount->source));
			if (own_paths_overlap(path, other, !mount->read_only))
				return other;
		}
	return NULL;
}

/* The records omit what is only read inside a directory, so a second writer of @path counts too. */
static const char *own_paths_find_neighbour(const struct apply *apply, const char *path)
{
	JACO_VIEW_FOREACH_RECORD(apply->facts->view, "/deployment/", wire_deployment, other) {
		if (jaco_str_eq(other->name, apply->manifest->deployment))
			continue;
		for (size_t i = 0; i < other->pieces.n; i++) {
			const struct wire_piece *piece = &other->pieces.v[i];

			if (own_paths_overlap(path, piece->place, piece->writers.n > 0) ||
			    (piece->name && jaco_str_eq(path, piece->place)))
				return other->name;
		}
	}
	return NULL;
}

/* Relabelling and propagation act on the node.  Engines read what follows a colon as options. */
static bool own_paths_has_options(const struct jaco_manifest *old, const struct jaco_mount *mount)
{
	if (strchr(mount->target, ':'))
		return false;
	for (size_t i = 0; i < old->n_services; i++)
		for (size_t k = 0; k < old->services[i].n_mounts; k++) {
			const struct jaco_mount *before = &old->services[i].mounts[k];

			if (jaco_str_eq(before->source, mount->source) &&
			    (!mount->selinux || jaco_str_eq(before->selinux, mount->selinux)) &&
			    (!mount->propagation ||
			     jaco_str_eq(before->propagation, mount->propagation)))
				return true;
		}
	return false;
}

/* Why the caller may not keep @path; "" if it may. */
static const char *own_paths_find_obstacle(const struct apply *apply, const char *path)
{
	const struct jaco_manifest *now = apply->manifest;
	const char *other = own_paths_find_overlap(apply->old_manifest, path);

	other = other ? other : own_paths_find_overlap(now, path);
	if (other)
		return jaco_arena_printf(apply->arena, "it overlaps the mount of %.150s", other);
	other = own_paths_find_neighbour(apply, path);
	if (other)
		return jaco_arena_printf(apply->arena, "it overlaps a mount of deployment %s",
					 other);
	for (size_t i = 0; i < now->n_services; i++)
		for (size_t k = 0; k < now->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &now->services[i].mounts[k];

			if (jaco_str_eq(mount->source, path) &&
			    !own_paths_has_options(apply->old_manifest, mount))
				return "its mount has new options";
		}
	/* the records of other deployments omit such paths */
	return jaco_pieces_is_system(path) ? "it is in a directory of the system" : "";
}

/* The project's own directory, or one beside it, may have an administrator's files and keys. */
static void own_paths_add(const struct apply *apply, struct jaco_pairs *out, const char *source,
			  const char *path)
{
	if (jaco_str_starts(source, "./"))
		*JACO_ARENA_APPEND(apply->arena, out->items, out->n) =
			(struct jaco_pair){path, own_paths_find_obstacle(apply, path)};
}

struct jaco_pairs own_paths_list(const struct apply *apply)
{
	const struct jaco_manifest *old = apply->old_manifest;
	struct jaco_pairs out = {.n = 0};

	if (apply->call->allow_privileged || !old || !jaco_sources_are_few(old) ||
	    !jaco_sources_are_few(apply->manifest))
		return out;
	for (size_t i = 0; i < old->n_directories; i++)
		own_paths_add(apply, &out, old->directories[i].source, old->directories[i].path);
	for (size_t i = 0; i < old->n_paths; i++)
		if (old->paths[i].type == JACO_PATH_FILE)
			own_paths_add(apply, &out, old->paths[i].source, old->paths[i].path);
	return out;
}
