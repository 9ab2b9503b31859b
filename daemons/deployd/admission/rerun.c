/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/rerun.h"

#include <string.h>

#include "libjaco/api/deployment.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compare/rerun.h"

/* Such a container may have been created before the volume had a name, see cover.h. */
static bool rerun_has_covered(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].is_covered)
			return true;
	return false;
}

/* A rollback restores the hashes of its revision, like everything else. */
static const char *rerun_choose_hash(const struct rerun_release *release,
				     const struct wire_service *service, struct jaco_arena *arena)
{
	const struct wire_service *old = deploy_service(release->old, service->name);
	const struct jaco_service *before = jaco_manifest_service(release->before, service->name);
	const struct jaco_service *after = jaco_manifest_service(release->after, service->name);
	const struct jaco_change_item *change = jaco_rerun_find(release->diff, service->name);

	if (!old || !before || !after || after->job)
		return service->spec_hash;
	if (release->restored && !wire_strs_has(release->refilled, service->name)) {
		const char *then = wire_dict_get(&release->restored->specs, service->name);

		if (jaco_str_eq(before->spec_hash, after->spec_hash) && !after->is_one_shot &&
		    rerun_has_covered(after))
			return old->spec_hash;
		return then ? then : service->spec_hash;
	}
	if (!jaco_str_eq(before->spec_hash, after->spec_hash))
		return service->spec_hash;
	return change && change->recreates
		       ? deploy_derive_hash(old->spec_hash, release->old->revision, arena)
		       : old->spec_hash;
}

void rerun_set_hashes(const struct rerun_release *release, struct wire_deployment *deployment,
		      struct wire_dict *specs, struct jaco_arena *arena)
{
	for (size_t i = 0; release->before && i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];

		service->spec_hash = rerun_choose_hash(release, service, arena);
		deploy_list_hash(jaco_manifest_service(release->after, service->name), service,
				 specs, arena);
	}
}

const bool *rerun_find_restarted(const struct wire_deployment *deployment, const char *service,
				 struct jaco_arena *arena)
{
	const struct wire_service *all = deployment->services.v;
	bool *is_restarted = jaco_arena_alloc_n(arena, deployment->services.n + 1, sizeof(bool));

	for (size_t i = 0; i < deployment->services.n; i++) { /* they are in dependency order */
		is_restarted[i] = !service || jaco_str_eq(all[i].name, service);
		for (size_t k = 0; k < all[i].depends_on.n && !all[i].job; k++) {
			const struct wire_depend *edge = &all[i].depends_on.v[k];
			const struct wire_service *other =
				edge->restart ? deploy_service(deployment, edge->service) : NULL;

			is_restarted[i] |= other && is_restarted[other - all];
		}
	}
	return is_restarted;
}
