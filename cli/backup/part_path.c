/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/part_path.h"

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"

/* Where @path of a container is in the saved data, as "" or "/a/b"; NULL if @mount does not show
 * it. */
static const char *part_path_follow_mount(const struct jaco_backup *backup,
					  const struct jaco_mount *mount, const char *path,
					  struct jaco_arena *arena)
{
	const char *target = jaco_compose_clean_path(arena, mount->target), *rest;

	if (mount->type != (backup->path ? JACO_MOUNT_BIND : JACO_MOUNT_VOLUME) ||
	    !jaco_path_is_below(path, target))
		return NULL;
	rest = path + strlen(target);
	if (backup->path) {
		rest = jaco_arena_printf(arena, "%s%s", mount->source, rest);
		return jaco_path_is_below(rest, backup->path) ? rest + strlen(backup->path) : NULL;
	}
	if (!jaco_str_eq(mount->source, backup->part))
		return NULL;
	return mount->subpath ? jaco_arena_printf(arena, "/%s%s", mount->subpath, rest) : rest;
}

/* A path that no mount explains starts at the top of the data. */
static const char *part_path_from_absolute(const struct jaco_manifest *manifest,
					   const struct jaco_backup *backup, const char *path,
					   struct jaco_arena *arena)
{
	const char *found = NULL;
	size_t longest = 0;

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];

		for (size_t k = 0; !service->backup && k < service->n_mounts; k++) {
			const struct jaco_mount *mount = &service->mounts[k];
			const char *inner = part_path_follow_mount(backup, mount, path, arena);

			if (!inner || strlen(mount->target) <= longest)
				continue;
			found = inner;
			longest = strlen(mount->target);
		}
	}
	if (!found && backup->path && jaco_path_is_below(path, backup->path))
		return path + strlen(backup->path);
	return found ? found : path;
}

const char *part_path_resolve(const struct jaco_manifest *manifest,
			      const struct jaco_backup *backup, const char *text,
			      struct jaco_arena *arena, struct jaco_err *err)
{
	const char *path = jaco_compose_clean_path(arena, text);

	if (!*text || strstr(jaco_arena_printf(arena, "/%s/", text), "/../")) {
		jaco_err_set(err, JACO_VALIDATION_FAILED,
			     "name a path inside the volume, without \"..\"");
		return NULL;
	}
	if (strchr(text, '\n') || !jaco_str_is_utf8(text, strlen(text))) {
		jaco_err_set(err, JACO_VALIDATION_FAILED,
			     "the path has a line break, or is not UTF-8. Name its directory");
		return NULL;
	}
	if (*text == '/')
		path = jaco_compose_clean_path(
			arena, part_path_from_absolute(manifest, backup, path, arena));
	return path[1] ? path + 1 : ".";
}
