/* SPDX-License-Identifier: Apache-2.0
 *
 * import_compare.h - reports differences between the containers of a compose project and its
 * files. */
#pragma once

#include <jansson.h>

#include "libjaco/model/manifest/manifest.h"

struct import_project {
	const char *engine, *name; /* "docker"; the project's name */
	const json_t *containers;  /* output of the engine's inspect command */
};

/* The label "com.docker.compose.<key>", or "" if the container does not have it. */
const char *import_label(const json_t *container, const char *key);
const char *import_container_name(const json_t *container);
bool import_is_up(const json_t *container);
bool import_is_one_off(const json_t *container); /* of docker compose run */

/* The containers of @service, without those of docker compose run. */
size_t import_count_replicas(const struct import_project *project, const char *service);

/* Add an error to @findings for each difference in services, images, volumes and environment;
 * values of variables are never shown. */
void import_compare(const struct import_project *project, const struct jaco_manifest *manifest,
		    struct jaco_findings *findings);
