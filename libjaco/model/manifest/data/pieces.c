/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/data/pieces.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

const char *jaco_pieces_place(const struct jaco_mount *mount)
{
	return mount->type == JACO_MOUNT_BIND ? mount->source : mount->engine_name;
}

const char *jaco_pieces_name(const struct jaco_mount *mount)
{
	if (mount->directory)
		return mount->directory->name;
	return mount->type == JACO_MOUNT_VOLUME ? mount->source : NULL;
}

const char *jaco_pieces_get_written(const struct jaco_volume *volume)
{
	return volume->is_kept ? volume->said_name : volume->engine_name;
}

const char *jaco_pieces_get_bound(const struct jaco_volume *volume)
{
	return volume->bound_name ? volume->bound_name : volume->engine_name;
}

void jaco_pieces_redirect(const struct jaco_manifest *manifest, const char *name,
			  const char *engine_name)
{
	struct jaco_volume *volume = JACO_FIND(manifest->volumes, manifest->n_volumes, .name, name);

	if (!volume || jaco_str_eq(volume->engine_name, engine_name))
		return;
	volume->bound_name = jaco_pieces_get_bound(volume);
	volume->said_name = jaco_pieces_get_written(volume);
	volume->is_kept = !jaco_str_eq(volume->said_name, engine_name);
	volume->engine_name = engine_name;
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			struct jaco_mount *mount = &manifest->services[i].mounts[k];

			if (mount->engine_name && jaco_str_eq(mount->source, name))
				mount->engine_name = engine_name;
		}
}

bool jaco_pieces_is_system(const char *place)
{
	static const char *const trees[] = {"/bin",           "/boot",
					    "/dev",           "/etc",
					    "/lib",           "/proc",
					    "/run",           "/sbin",
					    "/sys",           "/usr/bin",
					    "/usr/lib",       "/usr/sbin",
					    "/usr/local/bin", "/usr/share/zoneinfo",
					    "/var/lock",      "/var/log",
					    "/var/run"};

	return jaco_path_is_below_any(place, trees, JACO_ARRAY_SIZE(trees)) ||
	       jaco_str_eq(place, "/tmp") || jaco_str_eq(place, "/");
}

bool jaco_pieces_is_hidden(const char *path)
{
	return jaco_path_is_below(path, "/tmp") || jaco_path_is_below(path, "/var/tmp") ||
	       jaco_path_is_below(path, "/dev");
}

const char *jaco_pieces_find_address(const char *place)
{
	return place && jaco_str_starts(place, JACO_PIECES_ADDRESS)
		       ? place + sizeof(JACO_PIECES_ADDRESS) - 1
		       : NULL;
}

static bool pieces_is_reached(const char *own, const char *place, enum jaco_reach reach)
{
	if (reach == JACO_REACH_EXACT || *own != '/' || *place != '/')
		return jaco_str_eq(own, place);
	return reach == JACO_REACH_INSIDE ? jaco_path_is_below(own, place)
					  : jaco_path_is_below(place, own);
}

enum jaco_access jaco_pieces_access(const struct jaco_service *service, const char *place,
				    enum jaco_reach reach)
{
	enum jaco_access access = JACO_ACCESS_NONE;

	for (size_t i = 0; service && place && i < service->n_mounts; i++) {
		const char *own = jaco_pieces_place(&service->mounts[i]);

		if (!own || !pieces_is_reached(own, place, reach))
			continue;
		if (!service->mounts[i].read_only)
			return JACO_ACCESS_WRITE;
		access = JACO_ACCESS_READ;
	}
	return access;
}

enum jaco_access jaco_pieces_access_by_any(const struct jaco_manifest *manifest, const char *place)
{
	enum jaco_access most = JACO_ACCESS_NONE;

	for (size_t i = 0; manifest && i < manifest->n_services; i++) {
		enum jaco_access one =
			jaco_pieces_access(&manifest->services[i], place, JACO_REACH_EXACT);

		most = JACO_MAX(most, one);
	}
	return most;
}

/* --- data that moves together --- */

enum jaco_access jaco_pieces_access_to_any(const struct jaco_manifest *manifest,
					   const struct jaco_service *service,
					   const struct jaco_strings *names)
{
	enum jaco_access most = JACO_ACCESS_NONE;

	for (size_t i = 0; service->n_mounts > 0 && i < names->n; i++) {
		const struct jaco_volume *volume = jaco_manifest_volume(manifest, names->items[i]);
		const struct jaco_directory *directory =
			jaco_manifest_directory(manifest, names->items[i]);
		const char *place = directory ? directory->path
				    : volume  ? volume->engine_name
					      : NULL;
		enum jaco_access one = jaco_pieces_access(service, place, JACO_REACH_INSIDE);

		most = JACO_MAX(most, one);
	}
	return most;
}

void jaco_pieces_add_names(struct jaco_strings *names, const struct jaco_service *service,
			   struct jaco_arena *arena)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const char *name = jaco_pieces_name(&service->mounts[i]);

		if (name && !service->mounts[i].is_remote && !jaco_strings_has(names, name))
			jaco_strings_add(arena, names, name);
	}
}

const char *jaco_pieces_find_owner(const struct jaco_service *service)
{
	if (service->job)
		return NULL;
	return service->network_service ? service->network_service : service->beside;
}

bool jaco_pieces_can_follow(const struct jaco_service *service)
{
	return service->placement != JACO_PLACE_GLOBAL && service->replicas <= 1 &&
	       !service->per_host && service->hosts.n != 1;
}

static const char *pieces_name_namespace(const struct jaco_service *service)
{
	return jaco_pieces_find_owner(service) ? jaco_pieces_find_owner(service) : service->name;
}

/* Add the data of the services that must run on the node of @service, and could move with it. */
static void pieces_add_mates(struct jaco_strings *names, const struct jaco_manifest *manifest,
			     const struct jaco_service *service, struct jaco_arena *arena)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];

		if (jaco_str_eq(pieces_name_namespace(s), pieces_name_namespace(service)) &&
		    jaco_pieces_can_follow(s))
			jaco_pieces_add_names(names, s, arena);
	}
}

void jaco_pieces_join(struct jaco_strings *names, const struct jaco_manifest *manifest, size_t max,
		      bool joins_namespaces, struct jaco_arena *arena)
{
	bool *is_added = jaco_arena_alloc_n(arena, manifest->n_services + 1, sizeof(*is_added));

	for (size_t next = 0; next < names->n && names->n <= max; next++) {
		const char *name = names->items[next];

		for (size_t i = 0; i < manifest->n_services; i++) {
			if (is_added[i] ||
			    !jaco_pieces_access_to_any(manifest, &manifest->services[i],
						       &(struct jaco_strings){&name, 1}))
				continue;
			is_added[i] = true;
			jaco_pieces_add_names(names, &manifest->services[i], arena);
			if (joins_namespaces)
				pieces_add_mates(names, manifest, &manifest->services[i], arena);
		}
	}
}
