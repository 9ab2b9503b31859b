/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/converts.h"

#include "libjaco/base/str.h"

static bool converts_is_written(const struct jaco_mount *mount)
{
	return !mount->read_only &&
	       (mount->type == JACO_MOUNT_VOLUME || mount->type == JACO_MOUNT_BIND);
}

static bool converts_has_new_mount(const struct jaco_service *old, const struct jaco_service *now)
{
	for (size_t i = 0; i < now->n_mounts; i++) {
		const struct jaco_mount *mount = &now->mounts[i];
		const struct jaco_mount *before =
			JACO_FIND(old->mounts, old->n_mounts, .target, mount->target);

		if (converts_is_written(mount) &&
		    (!before || !jaco_str_eq(before->source, mount->source) ||
		     !jaco_str_eq(before->engine_name, mount->engine_name) ||
		     !jaco_str_eq(before->subpath, mount->subpath)))
			return true;
	}
	return false;
}

bool converts_data(const struct apply *apply)
{
	if (!apply->old_manifest)
		return true;
	for (size_t i = 0; i < apply->manifest->n_services; i++) {
		const struct jaco_service *now = &apply->manifest->services[i];
		const struct jaco_service *old =
			jaco_manifest_service(apply->old_manifest, now->name);

		if (!now->is_stateful || now->job)
			continue;
		if (!old || converts_has_new_mount(old, now))
			return true;
	}
	return false;
}
