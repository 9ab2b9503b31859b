/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_directories.c - links bind mounts to the directories next to the compose file. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

/* Admission checks mounts, so a directory that no service mounts must have no effect. */
static bool directories_is_mounted(const struct compose_doc *doc, const char *path, bool must_write)
{
	for (size_t i = 0; i < doc->n_services; i++)
		for (size_t k = 0; k < doc->services[i]->s.n_mounts; k++) {
			const struct jaco_mount *mount = &doc->services[i]->s.mounts[k];

			if (mount->type == JACO_MOUNT_BIND && !(must_write && mount->read_only) &&
			    jaco_str_eq(mount->source, path))
				return true;
		}
	return false;
}

static void directories_link(const struct jaco_manifest *manifest, struct jaco_mount *mount)
{
	for (size_t i = 0; mount->type == JACO_MOUNT_BIND && i < manifest->n_directories; i++) {
		const char *path = manifest->directories[i].path;

		if (jaco_str_starts(mount->source, path) &&
		    strchr("/", mount->source[strlen(path)]))
			mount->directory = &manifest->directories[i];
	}
}

static void directories_resolve_paths(struct resolve *resolve)
{
	const struct compose_doc *doc = resolve->compose;
	struct jaco_manifest *manifest = resolve->manifest;

	manifest->paths = jaco_arena_alloc_n(resolve->read->arena, doc->n_paths + 1,
					     sizeof(*manifest->paths));
	for (size_t i = 0; i < doc->n_paths; i++)
		if (directories_is_mounted(doc, doc->paths[i].path,
					   doc->paths[i].type == JACO_PATH_DIRECTORY ||
						   doc->paths[i].type == JACO_PATH_FILE))
			manifest->paths[manifest->n_paths++] = doc->paths[i];
	JACO_SORT(manifest->paths, manifest->n_paths, path);
}

void jaco_resolve_directories(struct resolve *resolve)
{
	const struct compose_doc *doc = resolve->compose;
	struct jaco_manifest *manifest = resolve->manifest;

	manifest->directories = jaco_arena_alloc_n(resolve->read->arena, doc->n_directories + 1,
						   sizeof(*manifest->directories));
	for (size_t i = 0; i < doc->n_directories; i++)
		if (directories_is_mounted(doc, doc->directories[i].path, true) &&
		    !jaco_resolve_volume(resolve, doc->directories[i].name))
			manifest->directories[manifest->n_directories++] = doc->directories[i];
	for (size_t i = 0; i < doc->n_services; i++)
		for (size_t k = 0; k < doc->services[i]->s.n_mounts; k++)
			directories_link(manifest, &doc->services[i]->s.mounts[k]);
	directories_resolve_paths(resolve);
}
