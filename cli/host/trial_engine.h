/* SPDX-License-Identifier: Apache-2.0
 *
 * trial_engine.h - queries the container engine for jaco doctor, and makes it run a container.  It
 * speaks plain HTTP/1.0, since the command has no libcurl. */
#pragma once

#include <jansson.h>

#include "libjaco/base/err.h"

/* The JSON at @path of the engine at @socket_path, or NULL.  The caller releases it. */
json_t *trial_engine_get(const char *socket_path, const char *path);

/* Run a container that exits at once, from an image with only this machine's dynamic loader, and
 * remove both.  Errors: DOCKER_ERROR - the engine cannot start it; others - nothing is known. */
int trial_engine_run(const char *socket_path, struct jaco_err *err);
