/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/data/mounts.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/yaml/read.h"
#include "libjaco/model/recipe/recipe.h"

/* Is @path one of the NULL-terminated @trees, or below one? */
static bool mounts_is_below(const char *path, const char *const *trees)
{
	for (; *trees; trees++)
		if (jaco_path_is_below(path, *trees))
			return true;
	return false;
}

static bool mounts_is_named(const struct jaco_mount *mount)
{
	return mount->type == JACO_MOUNT_VOLUME && mount->source && !mount->read_only;
}

bool jaco_mounts_is_scratch(const char *target)
{
	static const char *const scratch[] = {"/var/log", "/var/run", "/run", "/tmp", "/dev", NULL};

	return mounts_is_below(target, scratch);
}

bool jaco_mounts_is_time_zone(const char *path)
{
	return jaco_str_eq(path, "/etc/timezone") || jaco_str_eq(path, "/etc/localtime");
}

bool jaco_mounts_is_named_like_file(const char *path)
{
	const char *name = jaco_path_name(path);
	const char *dot = strrchr(name, '.');

	return dot && dot > name && dot[1] && strcmp(dot, ".d") != 0 && strlen(dot) <= 9 &&
	       !jaco_ascii_is_digit(dot[1]);
}

bool jaco_mounts_is_input(const char *target)
{
	static const char *const inputs[] = {"/etc", "/usr/local/etc",
					     "/docker-entrypoint-initdb.d", NULL};

	return mounts_is_below(target, inputs);
}

/* What the target alone says of a writable mount; DATA: it may hold the database. */
static enum jaco_mounts_role mounts_target_role(const char *target)
{
	return jaco_mounts_is_input(target)     ? JACO_MOUNTS_INPUT
	       : jaco_mounts_is_scratch(target) ? JACO_MOUNTS_SCRATCH
						: JACO_MOUNTS_DATA;
}

/* Directories of the host itself are never renamed. */
static bool mounts_is_replaceable(const struct jaco_service *service, const char *path)
{
	for (size_t i = 0; i < service->n_mounts; i++)
		if (mounts_is_named(&service->mounts[i]) &&
		    mounts_target_role(service->mounts[i].target) == JACO_MOUNTS_DATA)
			return false;
	return !jaco_pieces_is_system(path) && !strchr(path, ':');
}

enum jaco_mounts_role jaco_mounts_role(const struct jaco_service *service,
				       const struct jaco_mount *mount)
{
	enum jaco_mounts_role role = mounts_target_role(mount->target);

	if (mount->read_only || mount->type == JACO_MOUNT_TMPFS || mount->type == JACO_MOUNT_IMAGE)
		return JACO_MOUNTS_INPUT;
	if (mount->type == JACO_MOUNT_VOLUME) /* the service may have to write to its own /etc */
		return role != JACO_MOUNTS_DATA ? JACO_MOUNTS_SCRATCH
		       : mount->source          ? JACO_MOUNTS_DATA
						: JACO_MOUNTS_ANONYMOUS;
	if (role != JACO_MOUNTS_DATA)
		return role;
	return mounts_is_replaceable(service, mount->source) ? JACO_MOUNTS_DATA
							     : JACO_MOUNTS_FOREIGN;
}

static const struct jaco_mount *mounts_find_only(const struct jaco_service *service,
						 const char *except)
{
	const struct jaco_mount *found = NULL;

	for (size_t i = 0; i < service->n_mounts; i++) {
		if (jaco_mounts_role(service, &service->mounts[i]) != JACO_MOUNTS_DATA ||
		    jaco_str_eq(jaco_path_name(service->mounts[i].target), except))
			continue;
		if (found)
			return NULL;
		found = &service->mounts[i];
	}
	return found;
}

const struct jaco_mount *jaco_mounts_find_only_data(const struct jaco_service *service)
{
	return mounts_find_only(service, NULL);
}

/* MongoDB's image declares a second volume, which only a sharded cluster uses. */
const struct jaco_mount *jaco_mounts_find_database(const struct jaco_service *service)
{
	return mounts_find_only(service, "configdb");
}

bool jaco_mounts_is_configuration(const struct jaco_mount *mount)
{
	return mounts_is_named(mount) && mounts_target_role(mount->target) == JACO_MOUNTS_INPUT;
}

static bool mounts_is_durable(const struct jaco_service *service, const struct jaco_mount *mount)
{
	enum jaco_mounts_role role = jaco_mounts_role(service, mount);

	return role == JACO_MOUNTS_DATA || (role == JACO_MOUNTS_FOREIGN && mount->directory);
}

/* If no mount is known to have the databases, each of them may. */
bool jaco_mounts_is_outside_dump(const struct jaco_service *service, const struct jaco_mount *mount)
{
	if (!mounts_is_durable(service, mount) || jaco_recipe_is_data_directory(service, mount))
		return jaco_mounts_is_configuration(mount);
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *other = &service->mounts[i];

		if (mounts_is_durable(service, other) &&
		    jaco_recipe_is_data_directory(service, other))
			return !jaco_str_eq(other->source, mount->source);
	}
	return false;
}

const char *jaco_mounts_backup_name(const struct jaco_mount *mount)
{
	return mount->directory ? mount->directory->source : mount->source;
}

const char *jaco_mounts_find_server(const struct jaco_volume *volume)
{
	static const char *const types[] = {"nfs", "nfs4", "cifs", "smb3"};
	const char *type = jaco_pairs_get(&volume->driver_opts, "type");

	return type && !volume->is_kept && jaco_str_is_in(type, types, JACO_ARRAY_SIZE(types))
		       ? type
		       : NULL;
}

const char *jaco_mounts_find_bound(const struct jaco_volume *volume)
{
	const char *device, *options;

	if (!volume || volume->is_kept)
		return NULL;
	device = jaco_pairs_get(&volume->driver_opts, "device");
	options = jaco_pairs_get(&volume->driver_opts, "o");
	return device && *device == '/' && options && strstr(options, "bind") ? device : NULL;
}

int jaco_mounts_check_load(const struct jaco_manifest *manifest, const struct jaco_service *service,
			   struct jaco_err *err)
{
	const struct jaco_mount *only = jaco_mounts_find_only_data(service);

	if (only && mounts_is_named(only) && !only->subpath &&
	    jaco_mounts_find_bound(jaco_manifest_volume(manifest, only->source)))
		return 0;
	return jaco_mounts_check(manifest, service, err);
}

int jaco_mounts_check(const struct jaco_manifest *manifest, const struct jaco_service *service,
		      struct jaco_err *err)
{
	bool has_data = false;

	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		const struct jaco_volume *volume;

		if (jaco_mounts_role(service, mount) != JACO_MOUNTS_DATA)
			continue;
		has_data = true;
		volume = mounts_is_named(mount) ? jaco_manifest_volume(manifest, mount->source)
						: NULL;
		if (volume && (mount->subpath || (volume->driver_opts.n > 0 && !volume->is_kept)))
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s writes to %s, which cannot be replaced because it "
					    "has %s. Use a plain volume or a host directory",
					    service->name, mount->target,
					    mount->subpath ? "a subpath" : "driver_opts");
	}
	return has_data ? 0
			: jaco_err_set(err, JACO_VALIDATION_FAILED,
				       "%s has no named volume or host directory, so its data "
				       "cannot be replaced. Add one to the compose file",
				       service->name);
}
