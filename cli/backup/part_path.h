/* SPDX-License-Identifier: Apache-2.0
 *
 * part_path.h - turns a path that a user typed into one inside a backup.  Pure. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* @text is relative to the data that @backup saves, or as a container of @manifest or the host sees
 * it.  Returns a relative path without "." components, or "."; NULL on error.
 * Errors: VALIDATION_FAILED. */
const char *part_path_resolve(const struct jaco_manifest *manifest,
			      const struct jaco_backup *backup, const char *text,
			      struct jaco_arena *arena, struct jaco_err *err);
