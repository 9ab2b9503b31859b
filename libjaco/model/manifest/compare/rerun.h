/* SPDX-License-Identifier: Apache-2.0
 *
 * rerun.h - finds the services that a release starts again although their definition is the same:
 * the migrations of a changed service, and its dependents with `restart: true`. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* Add them to @diff, which leads to @manifest, as services whose containers are replaced. */
void jaco_rerun_add(const struct jaco_manifest *manifest, struct jaco_diff *diff,
		    struct jaco_arena *arena);

/* The change of @service in @diff, or NULL. */
struct jaco_change_item *jaco_rerun_find(const struct jaco_diff *diff, const char *service);
