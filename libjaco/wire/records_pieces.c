/* SPDX-License-Identifier: Apache-2.0
 *
 * records_pieces.c - builds the table of a deployment's data from the mounts of its services. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/wire/records.h"

struct piece_use {
	const char *place;
	const struct jaco_service *service;
	const struct jaco_mount *mount;
};

struct piece_uses {
	struct piece_use *v;
	size_t n;
};

static const struct jaco_volume *piece_find_volume(const struct jaco_manifest *manifest,
						   const struct jaco_mount *mount)
{
	return mount->type == JACO_MOUNT_VOLUME ? jaco_manifest_volume(manifest, mount->source)
						: NULL;
}

static const char *piece_find_bound(const struct jaco_manifest *manifest,
				    const struct jaco_mount *mount)
{
	const char *path = jaco_mounts_find_bound(piece_find_volume(manifest, mount));

	return path && !jaco_pieces_is_system(path) ? path : NULL;
}

/* A file server has its volumes on no node.  A path of the system is data if it has a backup. */
static bool piece_is_tracked(const struct jaco_manifest *manifest, const struct jaco_mount *mount)
{
	const struct jaco_volume *volume = piece_find_volume(manifest, mount);

	if (volume)
		return !jaco_mounts_find_server(volume);
	if (mount->directory || !jaco_pieces_is_system(mount->source))
		return true;
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].backup &&
		    jaco_str_eq(manifest->services[i].backup->path, mount->source))
			return true;
	return false;
}

static void piece_add_use(struct piece_uses *uses, struct piece_use use, struct jaco_arena *arena)
{
	if (strlen(use.place) > JACO_PLACE_MAX)
		return;
	*JACO_ARENA_APPEND(arena, uses->v, uses->n) = use;
}

static int piece_compare_uses(const void *a, const void *b)
{
	const struct piece_use *x = a, *y = b;
	int rc = strcmp(x->place, y->place);

	return rc ? rc : strcmp(x->service->name, y->service->name);
}

/* With ./data and ./data/db, both are pieces: either can go missing. */
static struct piece_uses piece_list_uses(const struct jaco_manifest *manifest,
					 struct jaco_arena *arena)
{
	struct piece_uses uses = {.n = 0};

	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *mount = &manifest->services[i].mounts[k];
			struct piece_use use = {jaco_pieces_place(mount), &manifest->services[i],
						mount};

			if (!use.place || !piece_is_tracked(manifest, mount))
				continue;
			if (!mount->directory || !mount->read_only || use.service->backup)
				piece_add_use(&uses, use, arena);
			use.place = mount->directory ? mount->directory->path
						     : piece_find_bound(manifest, mount);
			if (use.place)
				piece_add_use(&uses, use, arena);
		}
	if (uses.n > 1)
		qsort(uses.v, uses.n, sizeof(*uses.v), piece_compare_uses);
	return uses;
}

static void piece_add_user(struct wire_strs *users, const char *name)
{
	if (users->n == 0 || !jaco_str_eq(users->v[users->n - 1], name))
		users->v[users->n++] = name;
}

/* A volume with driver_opts is a view of data that is somewhere else.  If it binds a directory,
 * that is a second piece, with the name of the volume. */
static struct wire_piece piece_describe(const struct jaco_manifest *manifest,
					const struct piece_use *uses, size_t n,
					struct jaco_arena *arena)
{
	const struct jaco_volume *volume =
		*uses->place == '/' ? NULL : piece_find_volume(manifest, uses->mount);
	struct wire_piece piece = {
		.place = uses->place,
		.writers.v = jaco_arena_alloc_n(arena, n, sizeof(char *)),
		.readers.v = jaco_arena_alloc_n(arena, n, sizeof(char *)),
		.disposable = manifest->preview_of ||
			      (volume && volume->driver_opts.n > 0 && !volume->is_kept)};
	bool is_scratch = true;

	for (const struct piece_use *use = uses; use < uses + n; use++) {
		const struct jaco_service *service = use->service;
		enum jaco_reach reach =
			use->mount->directory ? JACO_REACH_INSIDE : JACO_REACH_EXACT;
		const char *mounted =
			use->mount->engine_name ? use->mount->engine_name : piece.place;
		bool writes = jaco_pieces_access(service, mounted, reach) == JACO_ACCESS_WRITE;

		piece.name = piece.name ? piece.name : jaco_pieces_name(use->mount);
		piece.covered |= use->mount->is_covered && !use->mount->is_withdrawn;
		piece.excluded |= jaco_protect_is_excluded(manifest, use->mount);
		piece_add_user(writes ? &piece.writers : &piece.readers, service->name);
		piece.disposable |= writes && !service->job && !service->failover_stay;
		if (writes || service->backup)
			is_scratch &=
				!service->backup && jaco_mounts_is_scratch(use->mount->target);
	}
	piece.disposable |= is_scratch && piece.writers.n > 0;
	return piece;
}

void jaco_records_set_pieces(struct wire_deployment *out, const struct jaco_manifest *manifest,
			     struct jaco_arena *arena)
{
	struct piece_uses uses = piece_list_uses(manifest, arena);

	out->pieces.v = jaco_arena_alloc_n(arena, uses.n + 1, sizeof(*out->pieces.v));
	out->pieces.n = 0;
	out->has_pieces = true;
	for (size_t i = 0, end = 0; i < uses.n && out->pieces.n < JACO_PIECES_MAX; i = end) {
		while (end < uses.n && jaco_str_eq(uses.v[end].place, uses.v[i].place))
			end++;
		out->pieces.v[out->pieces.n++] =
			piece_describe(manifest, &uses.v[i], end - i, arena);
	}
}

static int piece_compare_place(const void *place, const void *piece)
{
	return strcmp(place, ((const struct wire_piece *)piece)->place);
}

const struct wire_piece *jaco_records_piece(const struct wire_deployment *deployment,
					    const char *place)
{
	return deployment && deployment->pieces.n > 0
		       ? bsearch(place, deployment->pieces.v, deployment->pieces.n,
				 sizeof(*deployment->pieces.v), piece_compare_place)
		       : NULL;
}

bool jaco_records_is_user(const struct wire_piece *piece, const char *service)
{
	return piece &&
	       (wire_strs_has(&piece->writers, service) || wire_strs_has(&piece->readers, service));
}
