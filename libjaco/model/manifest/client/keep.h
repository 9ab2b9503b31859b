/* SPDX-License-Identifier: Apache-2.0
 *
 * keep.h - adds deployed services to resolved files, so that an apply leaves them as they are. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* Add @services of the compose document @deployed to @files.  Their volumes, networks, configs,
 * secrets and directories come along, unless @files have their own of that name.
 * Errors: as jaco_manifest_load(); @files are then unchanged. */
int jaco_keep_services(struct jaco_resolved *files, const struct jaco_document *deployed,
		       const struct jaco_strings *services, struct jaco_arena *arena,
		       struct jaco_err *err);
