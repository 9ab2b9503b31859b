/* SPDX-License-Identifier: Apache-2.0
 *
 * appendix.h - the lists that the cluster appends to a stored compose document.  Pure. */
#pragma once

#include "libjaco/model/manifest/load/appended.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/wire.h"

#define VOLUME_LIST_KEY "x-jaco-volumes"

/* Returns @compose without the part that the cluster appended. */
struct wire_bin appendix_strip(struct wire_bin compose);

/* Returns @compose without the list of volumes that an earlier release has appended. */
struct wire_bin appendix_strip_volumes(struct wire_bin compose, struct jaco_arena *arena);

/* Returns @compose, followed by the comment and key @mark and by @list, unless that is empty. */
struct wire_bin appendix_add(struct wire_bin compose, const char *mark,
			     const struct wire_dict *list, struct jaco_arena *arena);

/* The engine names of @manifest that its compose file does not have, as for revision.volumes. */
struct wire_dict appendix_list_volumes(const struct jaco_manifest *manifest,
				       struct jaco_arena *arena);
