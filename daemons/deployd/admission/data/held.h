/* SPDX-License-Identifier: Apache-2.0
 *
 * held.h - refuses a manifest that mounts the copy of a standby, or data that is being filled. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"

/* @old: the manifest in force, or NULL.  Errors: CONFLICT. */
int held_check(const struct jaco_view *view, const struct jaco_manifest *manifest,
	       const struct jaco_manifest *old, struct jaco_err *err);
