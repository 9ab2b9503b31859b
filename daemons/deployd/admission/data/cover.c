/* SPDX-License-Identifier: Apache-2.0
 *
 * cover.c - carries the covered volumes over to the revision of an apply. */
#include "daemons/deployd/admission/data/cover.h"

#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/protect.h"

/* Would a container of @service get the engine's volume of @mount without its name too? */
static bool cover_is_redundant(const struct api_facts *facts, const char *deployment,
			       const char *service, const struct jaco_mount *mount)
{
	const char *prefix = deploy_replicas_prefix(facts->arena, deployment, service);
	char name[JACO_REPLICA_VOLUME_BYTES];

	JACO_VIEW_FOREACH_RECORD(facts->view, prefix, wire_replica, replica) {
		jaco_replica_volume_render(name, deployment, replica->id, mount->target);
		return jaco_str_eq(name, mount->engine_name);
	}
	return false;
}

/* @mount is a covered one of @before. */
static bool cover_stays(const struct api_facts *facts, const struct jaco_manifest *manifest,
			const struct jaco_service *before, const struct jaco_mount *mount)
{
	const struct jaco_service *now = jaco_manifest_service(manifest, before->name);
	const struct jaco_mount *own =
		now ? JACO_FIND(now->mounts, now->n_mounts, .target, mount->target) : NULL;
	char if_written[JACO_NAME_MAX + 1];
	bool is_removed;

	jaco_covered_name_render(if_written, before->name, mount->target, true);
	is_removed = !own && jaco_str_eq(if_written, mount->source);
	if (!now || (own && (own->source || own->type != JACO_MOUNT_VOLUME)) ||
	    JACO_FIND(now->tmpfs, now->n_tmpfs, .target, mount->target))
		return false;
	return (jaco_protect_covers(manifest, now) && !is_removed) ||
	       !cover_is_redundant(facts, manifest->deployment, now->name, mount);
}

void cover_keep(const struct api_facts *facts, const struct jaco_manifest *old,
		const struct jaco_manifest *manifest, struct documents *files,
		struct wire_dict *out_engine_names)
{
	for (size_t i = 0; old && i < old->n_services; i++)
		for (size_t k = 0; k < old->services[i].n_mounts; k++) {
			const struct jaco_service *service = &old->services[i];
			const struct jaco_mount *mount = &service->mounts[k];

			if (!mount->is_covered || wire_dict_get(&files->anonymous, mount->source) ||
			    !cover_stays(facts, manifest, service, mount))
				continue;
			wire_dict_add(&files->anonymous, mount->source,
				      jaco_manifest_volume(old, mount->source)->anonymous_at,
				      facts->arena);
			wire_dict_add(out_engine_names, mount->source, mount->engine_name,
				      facts->arena);
			JACO_SORT(files->anonymous.v, files->anonymous.n, key);
		}
}

void cover_check_replicas(const struct jaco_manifest *manifest, struct jaco_findings *findings)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *s = &manifest->services[i];

		for (size_t k = 0; !jaco_protect_is_single(s) && k < s->n_mounts; k++)
			if (s->mounts[k].is_covered && !s->mounts[k].is_withdrawn)
				jaco_findings_error(
					findings, JACO_VALIDATION_FAILED, s->pos,
					jaco_arena_printf(findings->arena, "services.%s", s->name),
					"to share it, mount a named volume there, which takes over "
					"the data; to do without it, mount a tmpfs",
					"several replicas would write to the protected anonymous "
					"volume at %.200s",
					s->mounts[k].target);
	}
}
