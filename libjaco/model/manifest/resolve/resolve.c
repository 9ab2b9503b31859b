/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve.c - from the two typed documents to one manifest. */
#include "libjaco/model/manifest/resolve/resolve.h"

#include "libjaco/model/manifest/data/protect.h"

#define WEEK_MS (7 * 24 * 3600 * 1000LL)

static const char *overlay_path(struct resolve *resolve, size_t index, const char *key)
{
	return jaco_arena_printf(resolve->read->arena, "services[%zu].%s", index, key);
}

/* The overlay's entry for each compose service, NULL where there is none. */
static const struct overlay_service **match_overlay(struct resolve *resolve)
{
	const struct overlay *overlay = resolve->overlay;
	const struct overlay_service **matched =
		jaco_arena_alloc_n(resolve->read->arena, resolve->compose->n_services + 1,
				   sizeof(const struct overlay_service *));

	for (size_t i = 0; i < overlay->n_services; i++) {
		const struct overlay_service *entry = &overlay->services[i];
		struct compose_service **found = jaco_resolve_place(resolve, entry->name);

		if (!found) {
			jaco_findings_error(resolve->read->findings, JACO_UNKNOWN_SERVICE,
					    entry->pos, overlay_path(resolve, i, "name"),
					    "name a service of the compose file",
					    "service \"%.63s\" is not in the compose file",
					    entry->name);
			continue;
		}
		if (matched[found - resolve->compose->services])
			jaco_findings_error(resolve->read->findings, JACO_VALIDATION_FAILED,
					    entry->pos, overlay_path(resolve, i, "name"),
					    "keep one entry", "service \"%.63s\" appears twice",
					    entry->name);
		matched[found - resolve->compose->services] = entry;
	}
	return matched;
}

static void collect_services(struct resolve *resolve)
{
	struct jaco_manifest *manifest = resolve->manifest;
	size_t n = resolve->compose->n_services;
	uint64_t replicas = 0;

	manifest->services = jaco_arena_alloc_n(resolve->read->arena,
						n + resolve->overlay->n_jobs + 1,
						sizeof(*manifest->services));
	manifest->n_services = n;
	for (size_t i = 0; i < n; i++) {
		manifest->services[i] = resolve->compose->services[i]->s;
		replicas += manifest->services[i].replicas;
	}
	if (replicas > JACO_REPLICAS_MAX)
		jaco_findings_error(resolve->read->findings, JACO_LIMIT_EXCEEDED,
				    manifest->services[0].pos, "services", "use fewer replicas",
				    "%llu replicas, at most %d fit into a deployment",
				    (unsigned long long)replicas, JACO_REPLICAS_MAX);
}

void jaco_resolve_run(struct resolve *resolve)
{
	const struct overlay *overlay = resolve->overlay;
	const struct overlay_service **matched = match_overlay(resolve);
	struct jaco_manifest *manifest = resolve->manifest;

	*manifest = (struct jaco_manifest){
		.deployment = overlay->deployment,
		.environment = overlay->environment,
		.acme = overlay->acme,
		.acme_email = overlay->acme_email,
		.has_backup = overlay->backup.is_written,
		.is_protected = overlay->is_protected && !overlay->preview.of,
		.protect_notes = resolve->compose->protect_notes,
		.preview_of = overlay->preview.of,
		.preview_ms = overlay->preview.keep.is_set ? overlay->preview.keep.value : WEEK_MS,
	};
	for (size_t i = 0; i < overlay->protect_exclude.n; i++)
		jaco_strings_add(
			resolve->read->arena, &resolve->manifest->protect_exclude,
			jaco_protect_trim(resolve->read->arena, overlay->protect_exclude.items[i]));
	jaco_resolve_containers(resolve);
	jaco_resolve_volumes_from(resolve);
	for (size_t i = 0; i < resolve->compose->n_services; i++)
		jaco_resolve_service(resolve, resolve->compose->services[i], matched[i]);
	jaco_resolve_volumes_from_place(resolve);
	jaco_resolve_directories(resolve);
	jaco_resolve_names(resolve);
	jaco_resolve_dependencies(resolve);
	jaco_resolve_sockets(resolve);
	jaco_resolve_networks(resolve);
	jaco_resolve_routes(resolve);
	jaco_resolve_ports(resolve);
	jaco_resolve_pages(resolve);
	manifest->volumes = resolve->compose->volumes;
	manifest->n_volumes = resolve->compose->n_volumes;
	collect_services(resolve);
	jaco_resolve_jobs(resolve);
	if (manifest->preview_of)
		jaco_preview_drop_jobs(manifest);
	jaco_resolve_backups(resolve);
	jaco_resolve_idle(resolve);
	jaco_resolve_standbys(resolve);
}
