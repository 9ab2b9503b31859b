/* SPDX-License-Identifier: Apache-2.0
 *
 * removed_names.h - remembers which names of services the releases of a deployment have removed. */
#pragma once

#include "libjaco/wire/records.h"

/* Fill in removed_names of @now, the revision after @old.  A name that has returned is dropped. */
void jaco_removed_names_update(struct wire_deployment *now, const struct wire_deployment *old,
			       struct jaco_arena *arena);
