/* SPDX-License-Identifier: Apache-2.0
 *
 * node_path.h - decides which paths of a node a token may reach, directly or through a volume.
 *
 * Without --allow-privileged, these are the paths that it could mount (resolve_gate.c). */
#pragma once

#include "libjaco/api/api_facts.h"

bool node_path_is_allowed(const struct jaco_call *call, const char *path);

/* Always fails with PERMISSION_DENIED. */
int node_path_refuse(const struct jaco_call *call, const char *path, struct jaco_err *err);

/* Check that no node reports the engine's @volume as bound to a path that @call may not reach.  The
 * files cannot tell: a volume keeps the driver_opts that it was created with.
 * Errors: PERMISSION_DENIED. */
int node_path_check_volume(const struct api_facts *facts, const struct jaco_call *call,
			   const char *volume, struct jaco_err *err);
