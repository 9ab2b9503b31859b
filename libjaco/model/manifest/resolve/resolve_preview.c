/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_preview.c - removes everything from a preview that could use the data or the ports of
 * other deployments. */
#include <string.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/model/manifest/resolve/resolve.h"

void jaco_preview_reduce(struct overlay *overlay)
{
	overlay->backup = (struct overlay_backup){.is_written = true}; /* deliberately none */
	overlay->default_backend = false;
	for (size_t i = 0; i < overlay->n_services; i++) {
		struct overlay_service *service = &overlay->services[i];

		service->replicas = service->per_host = (struct jaco_opt_i64){.is_set = false};
		service->placement_is_set = service->has_standby = false;
		service->hosts = (struct jaco_strings){.n = 0};
	}
}

static void preview_unpublish(struct jaco_port *ports, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		ports[i].mode = JACO_PORT_EXPOSED;
		ports[i].published = ports[i].more = ports[i].last = 0;
		ports[i].host_ip = NULL;
	}
}

/* Addresses and host networking would collide with the deployment on the same node. */
static void preview_clear_addresses(struct jaco_service *service)
{
	if (service->network_mode == JACO_NETMODE_HOST)
		service->network_mode = JACO_NETMODE_NETWORKS;
	service->mac_address = NULL;
	for (size_t i = 0; i < service->n_attachments; i++) {
		service->attachments[i].mac_address = NULL;
		service->attachments[i].address = 0;
		service->attachments[i].address6 = NULL;
	}
}

/* These are often mounted without :ro, and a volume cannot replace a file of the image. */
static bool preview_is_zone_file(const char *path)
{
	return jaco_str_eq(path, "/etc/localtime") || jaco_str_eq(path, "/etc/timezone");
}

/* The host paths that services mount, each with one of its mounts. */
struct preview_binds {
	struct jaco_strmap all, shared, written;
};

/* False: @paths has it already. */
static bool preview_add_bind(struct jaco_strmap *paths, struct jaco_mount *mount)
{
	if (jaco_strmap_find(paths, mount->source))
		return false;
	jaco_strmap_put(paths, mount->source, mount);
	return true;
}

static void preview_list_binds(struct jaco_service *service, struct preview_binds *binds)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		struct jaco_mount *mount = &service->mounts[i];

		if (mount->type != JACO_MOUNT_BIND || !mount->source)
			continue;
		mount->read_only |= preview_is_zone_file(mount->source);
		if (!preview_add_bind(&binds->all, mount))
			(void)preview_add_bind(&binds->shared, mount);
		if (!mount->read_only)
			(void)preview_add_bind(&binds->written, mount);
	}
}

/* No volume can stand for a part of another: its type is unknown, and it does not exist yet. */
static void preview_find_writer(struct jaco_mount *mount, const struct preview_binds *binds,
				struct jaco_arena *arena)
{
	char *above, *slash;

	if (mount->type != JACO_MOUNT_BIND || !mount->source || !mount->read_only)
		return;
	above = jaco_arena_strdup(arena, mount->source);
	while (!mount->written_at && (slash = strrchr(above, '/'))) {
		const struct jaco_mount *writer;

		*slash = '\0';
		writer = jaco_strmap_find(&binds->written, above);
		if (writer)
			mount->written_at = jaco_arena_printf(arena, "%s%s", writer->target,
							      mount->source + strlen(above));
	}
}

/* Replace the paths that a service writes to with volumes.  One that is mounted twice gets a name,
 * so that all its users see the same files. */
static void preview_replace_binds(struct jaco_service *service, const struct preview_binds *binds,
				  struct jaco_arena *arena)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		struct jaco_mount *mount = &service->mounts[i];
		const char *path = mount->source;

		preview_find_writer(mount, binds, arena);
		if (mount->type != JACO_MOUNT_BIND || !path ||
		    !jaco_strmap_find(&binds->written, path))
			continue;
		*mount = (struct jaco_mount){.type = JACO_MOUNT_VOLUME,
					     .target = mount->target,
					     .read_only = mount->read_only,
					     .no_copy = mount->read_only,
					     .order = mount->order,
					     .pos = mount->pos};
		if (jaco_strmap_find(&binds->shared, path))
			mount->source = jaco_arena_printf(
				arena, "directory-%016llx",
				(unsigned long long)jaco_hash_text(JACO_HASH_START, path));
	}
}

const char *jaco_preview_volume(struct jaco_read *read, const char *volume)
{
	return jaco_arena_printf(read->arena, "jaco_%s_.%s", read->deployment, volume);
}

void jaco_preview_empty(struct jaco_read *read, struct compose_doc *doc)
{
	struct preview_binds binds = {.all = {.n = 0}};

	for (size_t i = 0; i < doc->n_services; i++)
		preview_list_binds(&doc->services[i]->s, &binds);
	for (size_t i = 0; i < doc->n_services; i++) {
		struct compose_service *service = doc->services[i];

		service->scale = service->deploy_replicas = (struct jaco_opt_i64){.is_set = false};
		service->is_global = false;
		preview_unpublish(service->s.ports, service->s.n_ports);
		preview_unpublish(service->written, service->n_written);
		preview_clear_addresses(&service->s);
		preview_replace_binds(&service->s, &binds, read->arena);
	}
	jaco_strmap_fini(&binds.all);
	jaco_strmap_fini(&binds.shared);
	jaco_strmap_fini(&binds.written);
	for (size_t i = 0; i < doc->n_networks; i++) {
		doc->networks[i].n.subnet = (struct jaco_cidr){.bits = 0};
		doc->networks[i].n.subnet6 = NULL;
	}
	for (size_t i = 0; i < doc->n_volumes; i++) {
		struct jaco_volume *volume = &doc->volumes[i];

		*volume =
			(struct jaco_volume){.name = volume->name,
					     .engine_name = jaco_preview_volume(read, volume->name),
					     .is_undeclared = true,
					     .pos = volume->pos};
		jaco_compose_keep_name(doc, volume);
	}
}

void jaco_preview_drop_jobs(struct jaco_manifest *manifest)
{
	size_t n = 0;

	for (size_t i = 0; i < manifest->n_services; i++)
		if (!manifest->services[i].job)
			manifest->services[n++] = manifest->services[i];
	manifest->n_services = n;
}
