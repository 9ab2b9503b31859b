/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_volumes_from.c - volumes_from: the mounts that another service of the file writes.
 *
 * The engine would copy those of a container.  Here none has to run first: what is written is
 * copied, and so are the files that were sent along in the place of a mount.  As with the engine a
 * service's own mount wins over a copied one, and of two copied ones the later. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/resolve/resolve.h"

#define DEPTH_MAX  32
#define COPIES_MAX 2000 /* mounts looked at in one deployment */

struct copying {
	struct resolve *resolve;
	size_t n;
};

static void refuse(struct copying *copying, const struct compose_service *service,
		   const struct compose_from *from, enum jaco_code code, const char *remedy,
		   const char *message)
{
	jaco_resolve_error(copying->resolve, code, from->pos, service->s.name, "volumes_from",
			   remedy, "%s", message);
}

static void add_mount(struct resolve *resolve, struct jaco_service *s, struct jaco_mount mount,
		      bool is_read_only)
{
	mount.order = (uint32_t)s->n_mounts;
	mount.read_only |= is_read_only;
	*JACO_ARENA_APPEND(resolve->read->arena, s->mounts, s->n_mounts) = mount;
}

/* What volumes: has as a file sent along, and no configs or secrets. */
static bool is_of_mount(const struct jaco_file *file)
{
	return *file->name == '/';
}

/* Does @mount only hide what the image has below the files that are sent there? */
static bool is_of_files(const struct jaco_service *s, const struct jaco_mount *mount)
{
	size_t n = strlen(mount->target);

	for (size_t i = 0; mount->type == JACO_MOUNT_TMPFS && i < s->n_files; i++)
		if (is_of_mount(&s->files[i]) &&
		    strncmp(s->files[i].target, mount->target, n) == 0 &&
		    s->files[i].target[n] == '/')
			return true;
	return false;
}

static size_t copy_files(struct resolve *resolve, struct jaco_service *s,
			 const struct jaco_service *source, const struct jaco_strmap *own)
{
	size_t n = 0;

	for (size_t i = 0; i < source->n_files; i++) {
		const struct jaco_file *file = &source->files[i];
		size_t at = 0;

		if (!is_of_mount(file))
			continue;
		n++;
		if (jaco_strmap_find(own, file->target))
			continue;
		while (at < s->n_files && strcmp(s->files[at].target, file->target) != 0)
			at++;
		if (at < s->n_files)
			s->files[at] = *file;
		else
			jaco_compose_add_file(resolve->read, s, file);
	}
	return n;
}

/* "db_var_lib_data" */
static const char *name_volume(struct jaco_arena *arena, const char *service, const char *target)
{
	char *name = jaco_arena_printf(arena, "%.24s%.36s", service, target);

	for (char *at = name; *at; at++)
		if (!jaco_ascii_is_alnum(*at) && *at != '-' && *at != '.')
			*at = '_';
	return name;
}

/* Who has nothing but volumes without a name gives them one, so that two containers can have them.
 * Beside others they stay what they are: their data would be lost. */
static void name_anonymous(struct copying *copying, struct compose_service *source)
{
	struct resolve *resolve = copying->resolve;

	for (size_t i = 0; i < source->s.n_mounts; i++)
		if (source->s.mounts[i].type != JACO_MOUNT_TMPFS && source->s.mounts[i].source &&
		    !source->s.mounts[i].is_covered)
			return;
	for (size_t i = 0; i < source->s.n_files; i++)
		if (is_of_mount(&source->s.files[i]))
			return;
	for (size_t i = 0; i < source->s.n_mounts; i++) {
		struct jaco_mount *mount = &source->s.mounts[i];

		if (mount->type == JACO_MOUNT_TMPFS || mount->is_covered)
			continue;
		mount->source = name_volume(resolve->read->arena, source->s.name, mount->target);
		(void)jaco_resolve_declare_volume(resolve, mount);
	}
}

/* False after a report. */
static bool copy_mounts(struct copying *copying, struct compose_service *service,
			const struct compose_from *from, const struct compose_service *source,
			const struct jaco_strmap *own)
{
	size_t n_anonymous = 0;
	size_t n_shared = 0;
	size_t n_files;

	copying->n += source->s.n_mounts + source->s.n_files;
	if (copying->n > COPIES_MAX) {
		refuse(copying, service, from, JACO_LIMIT_EXCEEDED,
		       "name the volumes in fewer services",
		       "volumes_from copies too many volumes");
		return false;
	}
	n_files = copy_files(copying->resolve, &service->s, &source->s, own);
	for (size_t i = 0; i < source->s.n_mounts; i++) {
		const struct jaco_mount *mount = &source->s.mounts[i];

		/* a tmpfs is its container's own for the engine, too */
		if (mount->type == JACO_MOUNT_TMPFS && !is_of_files(&source->s, mount))
			continue;
		if (mount->type != JACO_MOUNT_TMPFS && (!mount->source || mount->is_covered)) {
			n_anonymous++;
			continue;
		}
		n_files += mount->is_sent;
		n_shared += mount->type != JACO_MOUNT_TMPFS && !mount->is_sent;
		if (!jaco_strmap_find(own, mount->target))
			add_mount(copying->resolve, &service->s, *mount, from->is_read_only);
	}
	if (n_shared + n_files > 0 && n_anonymous > 0)
		jaco_resolve_warn(copying->resolve, from->pos, service->s.name, "volumes_from",
				  "anonymous volumes of \"%.63s\" are not shared: give them names",
				  from->service);
	if (n_shared > 0 && !service->sharing)
		service->sharing = from;
	/* one that wanted to copy them itself has been told why it could not */
	if (n_shared + n_files == 0 && (source->n_volumes_from == 0 || source->sharing))
		refuse(copying, service, from, JACO_VALIDATION_FAILED,
		       "mount one named volume in both services",
		       jaco_arena_printf(copying->resolve->read->arena,
					 "\"%.63s\" has no volume with a name or a path",
					 from->service));
	return true;
}

static void copy_all(struct copying *copying, struct compose_service *service, unsigned depth);

static bool copy_from(struct copying *copying, struct compose_service *service,
		      const struct compose_from *from, const struct jaco_strmap *own,
		      unsigned depth)
{
	struct compose_service *source = jaco_resolve_find(copying->resolve, from->service);

	if (!source) {
		refuse(copying, service, from, JACO_UNKNOWN_SERVICE, "name a service of this file",
		       jaco_arena_printf(copying->resolve->read->arena,
					 "service \"%.63s\" does not exist", from->service));
		return true;
	}
	if (source->copies == COMPOSE_COPIES_BEGUN || depth >= DEPTH_MAX) {
		refuse(copying, service, from, JACO_VALIDATION_FAILED, "break the cycle",
		       "volumes_from refers to itself through other services");
		return true;
	}
	copy_all(copying, source, depth + 1);
	name_anonymous(copying, source);
	return copy_mounts(copying, service, from, source, own);
}

/* Recursion is bounded by DEPTH_MAX. */
static void copy_all(struct copying *copying, struct compose_service *service, unsigned depth)
{
	jaco_auto(jaco_strmap) struct jaco_strmap own = JACO_STRMAP_INIT;

	if (service->copies == COMPOSE_COPIES_DONE || service->n_volumes_from == 0)
		return;
	service->copies = COMPOSE_COPIES_BEGUN;
	for (size_t i = 0; i < service->s.n_mounts; i++)
		jaco_strmap_put(&own, service->s.mounts[i].target, service);
	for (size_t i = 0; i < service->s.n_files; i++)
		if (service->s.files[i].target)
			jaco_strmap_put(&own, service->s.files[i].target, service);
	for (size_t i = 0; i < service->n_volumes_from && copying->n <= COPIES_MAX; i++)
		if (!copy_from(copying, service, &service->volumes_from[i], &own, depth))
			break;
	service->copies = COMPOSE_COPIES_DONE;
}

void jaco_resolve_volumes_from(struct resolve *resolve)
{
	struct copying copying = {.resolve = resolve};

	for (size_t i = 0; i < resolve->compose->n_services; i++)
		copy_all(&copying, resolve->compose->services[i], 0);
}

static bool is_everywhere(const struct jaco_service *s)
{
	return s->placement == JACO_PLACE_HOSTS || s->placement == JACO_PLACE_GLOBAL;
}

void jaco_resolve_volumes_from_place(struct resolve *resolve)
{
	for (size_t i = 0; i < resolve->compose->n_services; i++) {
		const struct compose_service *service = resolve->compose->services[i];
		const struct compose_from *from = service->sharing;
		const struct compose_service *source =
			from ? jaco_resolve_find(resolve, from->service) : NULL;

		if (!source || (is_everywhere(&service->s) && is_everywhere(&source->s)))
			continue;
		jaco_findings_warn(
			resolve->read->findings, service->volumes_from[0].pos,
			jaco_arena_printf(resolve->read->arena, "services.%s.volumes_from",
					  service->s.name),
			"with several nodes, give both placement: hosts",
			"the volumes of \"%.63s\" are shared only if both run on the same node",
			source->s.name);
	}
}
