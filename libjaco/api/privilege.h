/* SPDX-License-Identifier: Apache-2.0
 *
 * privilege.h - decides which rights a token needs to act inside the containers of a service. */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"

/* Does service @name have access that @call may use only with --allow-privileged?  With
 * @allows_own_data, its relative directories do not count. */
bool privilege_is_needed(const struct jaco_call *call, const struct jaco_manifest *manifest,
			 const char *name, bool allows_own_data);

/* Check that @call may use the shared networks that service @name is in.
 * Errors: PERMISSION_DENIED. */
int privilege_check_networks(const struct jaco_view *census, struct jaco_call *call,
			     const struct jaco_manifest *manifest, const char *name,
			     struct jaco_err *err);
