/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/data/sources.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"

#define MOUNTS_MAX 2000

bool jaco_sources_are_few(const struct jaco_manifest *manifest)
{
	size_t n = 0;

	for (size_t i = 0; manifest && i < manifest->n_services; i++)
		n += manifest->services[i].n_mounts;
	return n <= MOUNTS_MAX;
}

/* Nothing tells whether an absolute source is a directory, so a name such as app.conf decides. */
static bool sources_is_host_data(const struct jaco_service *service, const struct jaco_mount *mount)
{
	enum jaco_mounts_role role = jaco_mounts_role(service, mount);

	return (role == JACO_MOUNTS_DATA || role == JACO_MOUNTS_FOREIGN) &&
	       !jaco_pieces_is_system(mount->source) &&
	       (!strchr(strrchr(mount->target, '/'), '.') || strstr(mount->target, "/."));
}

static struct jaco_use sources_describe(const struct jaco_manifest *manifest,
					const struct jaco_service *service,
					const struct jaco_mount *mount)
{
	struct jaco_use use = {.kind = JACO_USE_DATA, .service = service, .mount = mount};

	if (mount->is_sent) {
		use.kind = JACO_USE_COPY;
	} else if (mount->type == JACO_MOUNT_VOLUME && mount->source) {
		use.name = mount->source;
		use.place = mount->engine_name;
	} else if (mount->type != JACO_MOUNT_BIND) {
		use = (struct jaco_use){.service = service};
	} else {
		use.path = jaco_manifest_path(manifest, mount->source);
		use.place = mount->directory ? mount->directory->path : mount->source;
		use.name = mount->directory ? mount->directory->source
			   : use.path       ? use.path->source
					    : mount->source;
		if (!mount->directory && (use.path ? use.path->type != JACO_PATH_FILE
						   : !sources_is_host_data(service, mount)))
			use.kind = JACO_USE_PATH;
	}
	return use;
}

struct jaco_use jaco_sources_get(const struct jaco_manifest *manifest,
				 const struct jaco_service *service, const char *target)
{
	struct jaco_use use = {.service = service};

	for (size_t i = 0; service && i < service->n_mounts && !use.kind; i++)
		if (jaco_str_eq(service->mounts[i].target, target))
			use = sources_describe(manifest, service, &service->mounts[i]);
	for (size_t i = 0; service && i < service->n_files && !use.kind; i++)
		if (jaco_path_is_below(service->files[i].target, target))
			use.kind = JACO_USE_COPY;
	return use;
}

static bool sources_is_anonymous(const struct jaco_service *service, const struct jaco_mount *mount)
{
	return !service->job && jaco_mounts_role(service, mount) == JACO_MOUNTS_ANONYMOUS;
}

struct jaco_use jaco_sources_get_data(const struct jaco_manifest *manifest,
				      const struct jaco_service *service, const char *target)
{
	for (size_t i = 0; service && i < service->n_mounts; i++)
		if (jaco_str_eq(service->mounts[i].target, target) &&
		    sources_is_anonymous(service, &service->mounts[i]))
			return (struct jaco_use){.kind = JACO_USE_DATA,
						 .service = service,
						 .mount = &service->mounts[i],
						 .name = JACO_SOURCES_ANONYMOUS,
						 .place = JACO_SOURCES_ANONYMOUS};
	return jaco_sources_get(manifest, service, target);
}

/* --- copies --- */

static bool sources_has_file(const struct jaco_service *service, const struct jaco_file *file)
{
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *own = &service->files[i];

		if (jaco_str_eq(own->target, file->target))
			return own->mode == file->mode && own->content && file->content &&
			       own->content_bytes == file->content_bytes &&
			       memcmp(own->content, file->content, file->content_bytes) == 0;
	}
	return false;
}

static bool sources_has_files(const struct jaco_service *service, const struct jaco_service *of,
			      const char *target)
{
	for (size_t i = 0; i < of->n_files; i++)
		if (!of->files[i].is_secret && of->files[i].content_bytes > 0 &&
		    jaco_path_is_below(of->files[i].target, target) &&
		    !sources_has_file(service, &of->files[i]))
			return false;
	return true;
}

bool jaco_sources_are_same(const struct jaco_use *a, const struct jaco_use *b, const char *target)
{
	if (a->kind != b->kind || !a->mount != !b->mount)
		return false;
	if (a->kind == JACO_USE_COPY)
		return a->mount ? jaco_imageref_is_same_content(a->mount->source, b->mount->source)
				: sources_has_files(a->service, b->service, target) &&
					  sources_has_files(b->service, a->service, target);
	return !a->mount || (jaco_str_eq(a->mount->source, b->mount->source) &&
			     jaco_str_eq(a->place, b->place) && jaco_str_eq(a->name, b->name));
}

/* --- data --- */

/* A service that mounts all of /srv to back it up does not keep the data in use. */
static const struct jaco_service *sources_find(const struct jaco_manifest *manifest,
					       const char *place, bool must_write)
{
	for (size_t i = 0; manifest && i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		enum jaco_access access = jaco_pieces_access(service, place, JACO_REACH_ABOVE);

		if (must_write ? access == JACO_ACCESS_WRITE && !service->job : access)
			return service;
	}
	return NULL;
}

const struct jaco_service *jaco_sources_find_user(const struct jaco_manifest *manifest,
						  const char *place)
{
	const struct jaco_service *writer = sources_find(manifest, place, true);

	return writer ? writer : sources_find(manifest, place, false);
}

const struct jaco_service *jaco_sources_find_writer(const struct jaco_manifest *manifest,
						    const char *place)
{
	return sources_find(manifest, place, true);
}

struct jaco_use jaco_sources_find_alias(const struct jaco_manifest *manifest,
					const struct jaco_use *use)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		for (size_t k = 0; k < manifest->services[i].n_mounts; k++) {
			const struct jaco_service *service = &manifest->services[i];
			const struct jaco_mount *mount = &service->mounts[k];
			bool is_named = mount->directory || mount->type == JACO_MOUNT_VOLUME;

			if (is_named && mount->source &&
			    jaco_str_eq(mount->directory ? mount->directory->path
							 : mount->engine_name,
					use->place) &&
			    !jaco_str_eq(mount->directory ? mount->directory->source
							  : mount->source,
					 use->name))
				return sources_describe(manifest, service, mount);
		}
	return (struct jaco_use){.kind = JACO_USE_NOTHING};
}

bool jaco_sources_is_precious(const struct jaco_use *use)
{
	enum jaco_mounts_role role;

	if (use->kind != JACO_USE_DATA || use->mount->read_only || use->service->job)
		return false;
	role = jaco_mounts_role(use->service, use->mount);
	/* what a service writes below /etc is its configuration, such as certificates */
	return role == JACO_MOUNTS_DATA || role == JACO_MOUNTS_FOREIGN ||
	       role == JACO_MOUNTS_ANONYMOUS || jaco_path_is_below(use->mount->target, "/etc");
}

bool jaco_sources_is_known(const struct jaco_manifest *manifest, const struct jaco_use *use)
{
	return jaco_pieces_access_by_any(manifest, jaco_pieces_place(use->mount));
}
